/** What a registry keeps for agents that report late does not keep 0.6.0 from opening it, or its backup. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { JobSummary } from '../../src/protocol/job-responses.js';
import { PORTABLE, startCluster } from '../e2e/cluster.js';
import { openGround, waitFor } from '../e2e/ground.js';
import { releasedProgram } from './released-program.js';

const released = await releasedProgram('3b598ac1');
const skip = 'missing' in released && released.missing;
const program = 'program' in released ? released.program : '';

test('masters can be downgraded to 0.6.0 after a restore and a deletion', { skip }, async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());

  const workDir = ['--work-dir', join(ground.directory, 'master')];
  const cluster = await startCluster(ground, PORTABLE, { agents: 1, masterFlags: workDir });
  const mete = (...args: string[]): Promise<string> => ground.succeed(args, { env: { METE_MASTER: cluster.master } });
  const names = async () => (await cluster.ask<{ jobs: JobSummary[] }>('/jobs')).jobs.map(({ name }) => name);
  for (const name of ['kept', 'deleted']) {
    await mete('run', '--name', name, '--restart', 'always', '--cpus', '0.1', '--', 'sleep', '600');
  }

  await mete('registry', 'backup', 'first.json', ...workDir);
  await cluster.restartMaster(undefined, () => mete('registry', 'restore', 'first.json', '--force', ...workDir));
  await mete('delete', 'deleted');
  await mete('registry', 'backup', 'second.json', ...workDir);

  await cluster.restartMaster(program);
  await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  assert.deepEqual(await names(), ['kept']);
  await mete('delete', 'kept');

  await cluster.restartMaster();
  await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
  assert.deepEqual(await names(), []);

  await ground.succeed(['registry', 'restore', 'second.json', '--work-dir', 'other'], { program });
});
