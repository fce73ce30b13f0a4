/** The secured setup of the docs, upgraded from the last release and taken back, as docs/operate/upgrade.md says. */
import assert from 'node:assert/strict';
import { chmodSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { PORTABLE, startCluster } from '../e2e/cluster.js';
import { openGround, waitFor } from '../e2e/ground.js';
import { SECURED } from '../e2e/setups.js';
import { LAST_RELEASE, releasedProgram } from './released-program.js';

const released = await releasedProgram(LAST_RELEASE);
const skip = SECURED.missing || ('missing' in released && released.missing);
const RELEASED = 'program' in released ? released.program : '';

test('the last release refuses the registry of this version, and restores its own backup', { skip }, async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const workDir = ['--work-dir', join(ground.directory, 'master')];
  const resources = 'cpus:2;mem:1024';
  const cluster = await startCluster(ground, PORTABLE, { setup: SECURED, agents: 1, masterFlags: workDir, resources });
  const restartAs = async (program?: string): Promise<void> => {
    await cluster.restartMaster(program);
    await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  };
  const jobWhen = (name: string, holds: (job: JobView) => boolean): Promise<JobView> => {
    const look = (): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);
    return waitFor(`job ${name}`, () => look().then((job) => holds(job) && job), look);
  };
  const submit = async (job: object): Promise<void> => {
    const response = await cluster.request('ops', '/jobs', { resources: { cpus: 0.1 }, ...job });
    assert.equal(response.status, 200, await response.text());
  };

  // The cluster has started with this version, so the release begins with a registry of its own.
  await cluster.restartMaster(RELEASED, () => {
    for (const name of ['registry', 'registry.mark']) rmSync(join(workDir[1]!, name), { recursive: true });
    return Promise.resolve();
  });
  await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  await submit({ name: 'old', command: 'exec sleep 600', restart: 'always' });
  const {
    instances: [first],
  } = await jobWhen('old', ({ running }) => running === 1);
  await ground.succeed(['registry', 'backup', 'backup.json', ...workDir], { program: RELEASED });

  await restartAs();
  await submit({ name: 'new', command: 'id -u' });
  await jobWhen('new', ({ state }) => state === 'SUCCEEDED');
  assert.equal((await jobWhen('old', ({ running }) => running === 1)).instances[0]!.task_id, first!.task_id);

  await assert.rejects(cluster.restartMaster(RELEASED), /REGISTRY_TOO_NEW/);
  const asMaster = { ...cluster.site.masterOptions, program: RELEASED };
  chmodSync(join(ground.directory, 'backup.json'), 0o644);
  await ground.succeed(['registry', 'restore', 'backup.json', '--force', ...workDir], asMaster);
  await restartAs(RELEASED);
  assert.equal((await jobWhen('old', ({ running }) => running === 1)).instances[0]!.task_id, first!.task_id);
});
