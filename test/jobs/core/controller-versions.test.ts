/** The job controller on a simulated cluster: versions, failures that it reports, arrays, and a wrong clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { restoreRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'v1', restart: 'always', notify: { url: 'http://hooks.invalid/' } };
const CRASHES = { labels: ends('fail', 100) };

function deploy(on: ControlledCluster, more: Partial<JobSpec>, ms = 30_000): void {
  on.applyAll([{ ...WEB, ...more }]);
  on.advance(ms);
}

test('a service never returns to a version that was never healthy', () => {
  const on = new ControlledCluster(1);
  deploy(on, CRASHES);
  deploy(on, { ...CRASHES, command: 'v2' }, 60_000);
  assert.deepEqual([on.view().spec.command, on.view().previous], ['v2', null]);
  assert.match(on.call({ type: 'ROLLBACK', name: 'web' }).message, /no previous version that was healthy/);
});

test('the healthy version outlives twelve failed ones and a failover, and each failure is reported', () => {
  const on = new ControlledCluster(1);
  deploy(on, {});
  for (let n = 2; n < 14; n++) deploy(on, { ...CRASHES, command: `v${n}` }, 0);
  on.failOver();
  on.advance(60_000);
  assert.deepEqual([on.view().spec.command, on.view().versions!.length], ['v1', 11]);
  assert.match(on.job().change_failure!, /^revision 13 was rolled back/);
  deploy(on, {});
  assert.equal(on.job().change_failure, null, 'the file of the running version is applied');
});

test('a rollback goes to the last healthy version, or to the one that is named', () => {
  const on = new ControlledCluster(1);
  for (const command of ['v1', 'v2', 'v3']) deploy(on, { command });
  deploy(on, { ...CRASHES, command: 'v4' });
  const rollBack = (more: { revision?: number } = {}): unknown => {
    assert.equal(on.call({ type: 'ROLLBACK', name: 'web', ...more }).status, 200);
    on.advance(30_000);
    return on
      .infos()
      .map(({ command }) => command?.value)
      .join();
  };
  assert.deepEqual([rollBack(), rollBack({ revision: 1 }), on.job().change_failure], ['v2', 'v1', null]);
});

test('a version that was applied to a stopped service is on trial when that is resumed', () => {
  const on = new ControlledCluster(1);
  deploy(on, {});
  on.call({ type: 'STOP', name: 'web' });
  on.advance(5000);
  deploy(on, { ...CRASHES, command: 'v2' });
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(30_000);
  assert.deepEqual([on.view().spec.command, on.job().healthy], ['v1', 1]);
});

test('a restart without room is given up at its deadline', () => {
  const on = new ControlledCluster(2);
  deploy(on, { count: 2, maxPerAgent: 1, update: { progressDeadline: '1mins' } });
  const before = on.tasks();
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(61_000);
  assert.deepEqual([on.job().state, on.tasks()], ['RUNNING', before]);
  assert.match(on.job().change_failure!, /^the restart was given up: no progress for 1mins: instance 2 waits/);
});

test('after scaling down, a healthy instance serves until the remaining one is healthy', () => {
  const on = new ControlledCluster(1);
  deploy(on, { count: 6 });
  const [first] = on.infos().filter(({ name }) => name === 'web.0');
  on.cluster.operate({ type: 'KILL_TASK', frameworkId: on.view().framework_id as never, taskId: first!.taskId });
  on.advance(500);
  on.call({ type: 'SCALE', name: 'web', count: 1 });
  on.failOver();
  on.advance(100);
  for (let ms = 0; ms < 20_000; ms += 100) {
    assert.equal(on.listed().length > 0, true, `at ${ms} ms`);
    on.advance(100);
  }
  assert.deepEqual([on.job().state, [...on.tasks().keys()]], ['RUNNING', ['web.0']]);
});

test('a slow crash loop and a service that cannot be placed are reported', () => {
  const on = new ControlledCluster(1);
  deploy(on, { labels: ends('fail', 60_000) }, 200_000);
  assert.deepEqual([on.job().state, on.view().instances[0]!.failures], ['RUNNING', 3]);
  assert.match(on.job().message, /^instance 0 kept failing/);
  deploy(on, { name: 'big', resources: { cpus: 64 } }, 31_000);
  const texts = on.notified.map(({ text }) => text.replace(/: TASK.*/, ''));
  assert.deepEqual(texts, [
    'job web: failing: instance 0 kept failing',
    'job big: failing: instance 0 waits for resources',
  ]);
});

test('an array keeps to its parallelism, in the order of its indices, also across a failover', () => {
  const on = new ControlledCluster(1);
  on.apply({ name: 'sweep', command: 'x', count: 9, parallelism: 2, labels: ends('finish', 1000) });
  for (let ms = 0; ms < 15_000; ms += 50) {
    if (ms === 2500) on.failOver();
    assert.ok(on.tasks().size <= 2);
    on.advance(50);
  }
  assert.equal(on.job('sweep').succeeded, 9);
  assert.deepEqual(on.launched.map((name) => name.slice(6)).join(''), '012345678');
});

test('cancelled indices end for good until a retry, and an ended instance shows its last task', () => {
  const on = new ControlledCluster(1);
  on.apply({ name: 'sweep', command: 'x', count: 4, parallelism: 2, retries: 3, labels: ends('finish', 5000) });
  on.advance(1000);
  const [task] = on.tasks().get('sweep.0')!;
  on.call({ type: 'CANCEL', name: 'sweep', indices: [1, 2] });
  on.advance(15_000);
  on.failOver();
  on.advance(3000);
  const { state, instances } = on.view('sweep');
  const states = instances.map((one) => `${one.index} ${one.state}`);
  assert.deepEqual([state, states], ['FAILED', ['1 CANCELLED', '2 CANCELLED', '0 SUCCEEDED', '3 SUCCEEDED']]);
  const { task_id: id, agent_id: agent, started, ended } = instances[2]!;
  assert.deepEqual([id, agent !== null, Math.round(ended! - started!)], [task, true, 5]);
  on.call({ type: 'RETRY', name: 'sweep' });
  on.advance(10_000);
  assert.equal(on.job('sweep').state, 'SUCCEEDED');
});

test('a schedule continues after a clock that was a year ahead', () => {
  const on = new ControlledCluster(1);
  on.apply({ name: 'backup', command: 'x', schedule: '@hourly', labels: ends('finish', 100) });
  const { next_run: next } = on.job('backup');
  for (const offsetMs of [365 * 86_400_000, 0]) {
    on.cluster.jobs!.push({ type: 'ClockSet', at: on.world.nowMs, offsetMs });
    on.advance(2000);
  }
  assert.equal(on.job('backup').next_run, next);
});

test('a retry that a clock has dated a day ahead waits only for its backoff', () => {
  const on = new ControlledCluster(1);
  const { masters } = on.cluster;
  const delayed = () => masters.disk.load().jobs?.[0]?.instances?.find(({ retryMs }) => retryMs !== undefined);
  on.apply({ name: 'work', command: 'x', retries: 1, ...CRASHES });
  for (let step = 0; step < 100 && delayed() === undefined; step++) on.advance(100);

  const stored = masters.disk.load();
  stored.jobs![0]!.instances[0]!.retryMs! += 86_400_000;
  masters.crash('master');
  masters.disk.write(masters.disk.number, restoreRegistry(stored));
  masters.start('master');

  on.advance(30_000);
  assert.equal(on.job('work').state, 'FAILED');
});

test('a stopped service is rolled back without starting its bad version, and stays stopped', () => {
  const on = new ControlledCluster(1);
  deploy(on, {});
  deploy(on, { ...CRASHES, command: 'v2', suspend: true });
  assert.equal(on.call({ type: 'ROLLBACK', name: 'web', revision: 99 }).status, 400);
  assert.equal(on.call({ type: 'ROLLBACK', name: 'web' }).status, 200);
  on.failOver();
  on.advance(30_000);
  assert.deepEqual([on.job().state, on.view().spec.command, on.infos()], ['STOPPED', 'v1', []]);
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(30_000);
  assert.deepEqual([on.job().healthy, on.infos().map(({ command }) => command?.value)], [1, ['v1']]);
});

test('the rollback of a schedule keeps its count, and a stopped one gets no next run', () => {
  const on = new ControlledCluster(1);
  for (const command of ['v1', 'v2']) on.applyAll([{ name: 'nightly', command, schedule: '@daily' }]);
  on.call({ type: 'SCALE', name: 'nightly', count: 5 });
  on.call({ type: 'STOP', name: 'nightly' });
  assert.equal(on.call({ type: 'ROLLBACK', name: 'nightly' }).status, 200);
  const { spec, state, next_run: next } = on.view('nightly');
  assert.deepEqual([spec.command, spec.count, state, next], ['v1', 5, 'STOPPED', null]);
});

test('the late response to a notification of a deleted job does not count for a new job with its name', () => {
  const on = new ControlledCluster(1);
  on.response = { outcome: 'failed', reason: 'down' };
  deploy(on, { suspend: true }, 5000);
  const result = { outcome: 'delivered' } as const;
  on.cluster.jobs!.push({ type: 'WebhookPosted', at: on.world.nowMs, name: 'web', id: 'web.former', result });
  on.response = result;
  const before = on.notified.length;
  on.advance(60_000);
  assert.equal(on.notified.length, before + 1);
});

test('a version says what it has changed, without the values of variables, and who has restored it', () => {
  const on = new ControlledCluster(1);
  deploy(on, { env: { KEY: 'a' } });
  deploy(on, { env: { KEY: 'b' }, command: 'v2' });
  on.call({ type: 'ROLLBACK', name: 'web', by: 'carol' });
  on.failOver();
  on.advance(30_000);

  const [current] = on.view().versions!;
  assert.equal(current!.deployed_by, 'carol');
  assert.deepEqual(current!.changes, [
    { field: 'command', before: 'v2', after: 'v1' },
    { field: 'env', before: '["KEY"]', after: '["KEY"]' },
  ]);

  deploy(on, { command: 'v3' });
  assert.deepEqual(
    on.view().versions!.map(({ deployed_by: by }) => by),
    [null, 'carol', null],
  );
});

test('a service whose agents are awaited is not shown as running', () => {
  const on = new ControlledCluster(1);
  deploy(on, { count: 2, health: { type: 'command', command: 'true' } });
  assert.equal(on.job().state, 'RUNNING');

  on.cluster.crashAgent('a1');
  on.failOver();
  on.advance(5000);
  assert.deepEqual([on.job().state, on.job().message], ['STARTING', 'instance 0 waits for its agent to reregister']);
});

test('a healthy instance does not show the message of a failed attempt', () => {
  const on = new ControlledCluster(1);
  deploy(on, { labels: ends('fail', 20_000) });
  const { healthy, failures, message } = on.view().instances[0]!;
  assert.deepEqual([healthy, failures, message], [true, 1, '']);
});
