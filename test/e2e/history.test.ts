/** The history with the real program: it survives a killed master and a change of the leader. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { HistoryTasksJson, HistoryUsageJson } from '../../src/protocol/history-responses.js';
import { NO_ETCD, startEtcd } from '../platform/ha/etcd-server.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { openGround, waitFor } from './ground.js';
import { startMasters } from './masters.js';
import { forEachSetup } from './setups.js';

/** The address of an open master, or a cluster. */
type Master = string | Cluster;

async function ask<T>(master: Master, path: string): Promise<T> {
  if (typeof master === 'string') return (await fetch(`http://${master}${path}`)).json() as Promise<T>;
  return (await master.request('alice', path)).json() as Promise<T>;
}

/** Waits until a master lists so many completed tasks from its memory. */
async function untilCompleted(master: Master, count: number): Promise<void> {
  const look = (): Promise<{ total: number }> => ask(master, '/tasks/completed');
  await waitFor(`${count} completed tasks`, async () => (await look()).total === count, look);
}

async function endsOf(master: Master): Promise<string[]> {
  const { tasks } = await ask<HistoryTasksJson>(master, '/history/tasks');
  return tasks.map(({ job, state }) => `${job} ${state}`).sort();
}

forEachSetup((setup) => {
  test('[B57] a killed master forgets no task, and counts none twice', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const masterFlags = ['--work-dir', join(ground.directory, 'master'), '--history-prices', 'cpus:3600'];
    const resources = 'cpus:4;mem:2048';
    const cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, masterFlags, resources });
    const { master } = cluster;
    const run = async (name: string, ...rest: string[]): Promise<void> => {
      const { code, stderr } = await ground.run(['run', '--master', master, '--name', name, '--cpus', '0.5', ...rest]);
      assert.equal(code, name === 'broken' ? 3 : 0, stderr);
    };
    await run('web', '--restart', 'always', '--', 'sleep', '600');
    await run('sweep', '--count', '3', '--', 'true');
    await run('broken', '--', 'sh', '-c', 'exit 3');
    await untilCompleted(cluster, 4);
    const ended = ['broken TASK_FAILED', ...Array<string>(3).fill('sweep TASK_FINISHED')];
    await waitFor('the service', async () => (await endsOf(cluster)).includes('web TASK_RUNNING'));
    const { until: runningAt } = await ask<HistoryTasksJson>(cluster, '/history/tasks');

    // The first master may not have written the last task; the second has looked up all.
    for (let crash = 0; crash < 2; crash++) {
      await cluster.restartMaster();
      await untilCompleted(cluster, 4);
      assert.deepEqual(await endsOf(cluster), [...ended, 'web TASK_RUNNING']);
    }
    const usage = await ask<HistoryUsageJson>(cluster, '/history/usage?by=job&job=web');
    const [web] = (await ask<HistoryTasksJson>(cluster, '/history/tasks?job=web')).tasks;
    assert.ok(web!.start <= runningAt, 'the service has the start that its agent knows');
    assert.ok(Math.abs(usage.total.cost! - 0.5 * (usage.until - web!.start)) < 0.01);
    assert.deepEqual(usage.gaps, []);
    const csv = await ground.succeed(['history', 'broken', '--master', master, '-o', 'csv']);
    assert.match(csv, /\n.*,broken,.*,TASK_FAILED,\w*,Command exited with status 3,/);
    await ground.succeed(['stop', 'web', '--master', master]);
    await untilCompleted(cluster, 5);
  });
});

test('[B57] a new leader continues a shared history', { skip: NO_ETCD }, async (t) => {
  const etcd = await startEtcd();
  const ground = await openGround();
  t.after(() => ground.close().finally(() => etcd.close()));
  const url = etcd.url('/mete');
  const masterFlags = ['--history-dir', join(ground.directory, 'shared')];
  const masters = await startMasters(ground, { url, masters: 2, agents: 1, masterFlags, sessionTimeout: '4secs' });
  const first = await masters.leader();
  const run = (master: string, name: string): Promise<string> =>
    ground.succeed(['run', '--master', master, '--name', name, '--', 'true']);
  await run(first.address, 'before');
  await untilCompleted(first.address, 1);
  first.running.child.kill('SIGKILL');
  const { address } = await masters.leader(first);
  await untilCompleted(address, 1);
  await run(address, 'after');
  assert.deepEqual(await endsOf(address), ['after TASK_FINISHED', 'before TASK_FINISHED']);
  const json = await ground.succeed(['history', '--master', url, '--by', 'role', '--json']);
  const usage = JSON.parse(json) as HistoryUsageJson;
  assert.deepEqual([usage.total.tasks, usage.gaps], [2, []]);
});
