/** The secured setup of the docs, upgraded from an older registry format and taken back, as docs/operate/upgrade.md says. */
import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { PORTABLE, startCluster } from '../e2e/cluster.js';
import { openGround, waitFor } from '../e2e/ground.js';
import { SECURED } from '../e2e/setups.js';
import { releasedProgram } from './released-program.js';

/** The last release whose jobs ran as the master's user, and which cannot read today's registry. */
const released = await releasedProgram('5ecaead9');
const skip = SECURED.missing || ('missing' in released && released.missing);
const RELEASED = 'program' in released ? released.program : '';

test('a master can be downgraded until it has stored a job; after that, with a backup', { skip }, async (t) => {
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
  // The release needs an absolute path, rejects lists that it does not know, and runs jobs as its own user.
  const [path, config] = [join(ground.directory, 'etc', 'acls.json'), join(ground.directory, 'etc', 'master.json')];
  writeFileSync(config, readFileSync(config, 'utf8').replace('"acls.json"', JSON.stringify(path)));
  const {
    set_priorities: _priorities,
    manage_jobs: _teams,
    read_jobs: _readers,
    ...acls
  } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
  const anyUser = [{ principals: { type: 'ANY' }, users: { values: ['mete-task', 'daemon'] } }];
  writeFileSync(path, JSON.stringify({ ...acls, run_tasks: anyUser }));

  await restartAs(RELEASED);
  await submit({ name: 'old', command: 'exec sleep 600', restart: 'always' });
  const {
    instances: [first],
  } = await jobWhen('old', ({ running }) => running === 1);
  await ground.succeed(['registry', 'backup', 'backup.json', ...workDir]);

  await restartAs();
  await submit({ name: 'new', command: 'id -u' });
  await jobWhen('new', ({ state }) => state === 'SUCCEEDED');
  const uid = await ground.succeed(['logs', '--master', cluster.master, 'new'], cluster.site.as('ops'));
  assert.match(uid, /^605\d\d\n$/, 'the framework of the jobs no longer has the user of the master');
  assert.equal((await jobWhen('old', ({ running }) => running === 1)).instances[0]!.task_id, first!.task_id);

  await assert.rejects(cluster.restartMaster(RELEASED), /REGISTRY_TOO_NEW/);
  const asMaster = { ...cluster.site.masterOptions, program: RELEASED };
  chmodSync(join(ground.directory, 'backup.json'), 0o644);
  await ground.succeed(['registry', 'restore', 'backup.json', '--force', ...workDir], asMaster);
  await restartAs(RELEASED);
  assert.equal((await jobWhen('old', ({ running }) => running === 1)).instances[0]!.task_id, first!.task_id);
});
