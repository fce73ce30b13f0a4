/** The job controller on a simulated cluster: chains, and files of jobs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

function step(name: string, more: Partial<JobSpec> = {}): JobSpec {
  return { name, command: 'x', labels: ends('finish', 500), ...more };
}

const nightly = (name: string, more: Partial<JobSpec> = {}): JobSpec => step(name, { schedule: '@yearly', ...more });
const FAILS = { labels: ends('fail', 500) };

function runNow(on: ControlledCluster, ...names: string[]): void {
  for (const name of names) {
    assert.equal(on.call({ type: 'RESTART', name }).status, 200);
    on.advance(5000);
  }
}

test('a file that is applied again runs nothing again, also after a failover', () => {
  const on = new ControlledCluster(1);
  const file = [step('mail', { after: { export: 'succeeded' } }), nightly('export'), step('setup')];
  assert.deepEqual(on.applyAll(file), ['export create', 'mail create', 'setup create']);
  runNow(on, 'export');
  on.failOver();
  on.advance(5000);
  assert.deepEqual(on.applyAll(file), ['export unchanged', 'mail unchanged', 'setup unchanged']);
  on.applyAll([{ ...file[0]!, command: 'y' }]);
  on.call({ type: 'STOP', name: 'mail' });
  runNow(on, 'mail');
  assert.deepEqual(on.started(), ['setup', 'export', 'mail']);
  runNow(on, 'export');
  assert.deepEqual(on.started().slice(3), ['export', 'mail']);
});

test('a job after two schedules runs once when both have run, and not on the rest of a failed night', () => {
  const on = new ControlledCluster(1);
  const after = { orders: 'succeeded', stock: 'succeeded', setup: 'succeeded' } as const;
  on.applyAll([step('setup'), nightly('orders'), nightly('stock'), step('join', { after })]);
  runNow(on, 'orders', 'stock', 'orders');
  on.failOver();
  on.advance(5000);
  runNow(on, 'stock');
  assert.equal(on.started().join(' '), 'setup orders stock join orders stock join');
  on.applyAll([nightly('orders', FAILS)]);
  runNow(on, 'orders', 'stock');
  on.applyAll([nightly('orders')]);
  runNow(on, 'orders', 'stock');
  assert.equal(on.started().slice(7).join(' '), 'orders stock orders stock join');
});

test('a follower that still runs when its predecessor ends again runs afterwards', () => {
  const on = new ControlledCluster(1);
  const slow = { labels: ends('finish', 30_000), notify: { url: 'http://hooks.invalid/', on: 'failure' } } as const;
  on.applyAll([nightly('export'), step('mail', { after: { export: 'ended' }, ...slow })]);
  runNow(on, 'export', 'export', 'export');
  on.advance(90_000);
  assert.equal(on.started().join(' '), 'export mail export export mail');
  assert.deepEqual(
    on.notified.map(({ event }) => event),
    ['skipped'],
  );
});

test('a retry waits for the predecessors', () => {
  const on = new ControlledCluster(1);
  on.applyAll([step('first', { labels: ends('finish', 9000) }), step('second', { after: { first: 'succeeded' } })]);
  on.call({ type: 'STOP', name: 'second' });
  assert.equal(on.call({ type: 'RETRY', name: 'second' }).status, 200);
  on.advance(5000);
  assert.deepEqual(on.started(), ['first']);
  on.advance(9000);
  assert.deepEqual(on.started(), ['first', 'second']);
});

test('a script can submit the same chain again', () => {
  const on = new ControlledCluster(1);
  for (let round = 0; round < 2; round++) {
    for (const spec of [step('a'), step('b', { after: { a: 'succeeded' } })]) {
      assert.equal(on.call({ type: 'CREATE', spec }).status, 200);
      on.advance(3000);
    }
  }
  assert.equal(on.started().join(' '), 'a b a b');
});

test('a new version of a service waits for its migration, which need not be stored later', () => {
  const on = new ControlledCluster(1);
  const app = (command: string): JobSpec => ({
    name: 'web',
    command,
    restart: 'always',
    after: { migrate: 'succeeded' },
  });
  const commands = (): unknown[] => on.infos().map(({ command }) => command?.value);
  on.applyAll([app('v1'), step('migrate')]);
  on.advance(10_000);
  on.applyAll([app('v2'), step('migrate', FAILS)]);
  on.advance(2000);
  on.failOver();
  on.advance(20 * 60_000);
  assert.deepEqual([commands(), on.job().state], [['v1'], 'UPDATING']);
  assert.equal(on.job().change_failure, 'job migrate has failed');
  on.applyAll([app('v2'), step('migrate')]);
  on.advance(30_000);
  assert.deepEqual([commands(), on.job().state, on.job().change_failure], [['v2'], 'RUNNING', null]);
  assert.equal(on.call({ type: 'REMOVE', name: 'migrate' }).status, 200);
  on.applyAll([app('v3')]);
  on.advance(30_000);
  assert.deepEqual(commands(), ['v3']);
});

test('after a failed migration, a stopped service resumes with a version that was healthy, and with no other', () => {
  const on = new ControlledCluster(1);
  const app = (command: string): JobSpec => ({
    name: 'web',
    command,
    restart: 'always',
    after: { migrate: 'succeeded' },
  });
  const commandsAfter = (type: 'STOP' | 'RESTART' | 'ROLLBACK'): unknown[] => {
    assert.equal(on.call({ type, name: 'web' }).status, 200);
    on.advance(30_000);
    return on.infos().map(({ command }) => command?.value);
  };
  on.applyAll([app('v1'), step('migrate')]);
  on.advance(10_000);
  on.applyAll([app('v1'), step('migrate', FAILS)]);
  assert.deepEqual([commandsAfter('STOP'), commandsAfter('RESTART')], [[], ['v1']]);
  on.applyAll([app('v2')]);
  assert.deepEqual([commandsAfter('STOP'), commandsAfter('RESTART'), commandsAfter('ROLLBACK')], [[], [], ['v1']]);
  assert.equal(on.job().state, 'RUNNING');
});

test('a file with one fault changes nothing, and its dry run gives the same answer', () => {
  const on = new ControlledCluster(1);
  on.applyAll([{ name: 'busy', command: 'x' }]);
  on.advance(1000);
  const cases: [JobSpec[], RegExp][] = [
    [[{ name: 'busy', command: 'y' }], /job busy is running/],
    [[nightly('a', { timezone: 'Europe/Bonn' })], /job a: timezone/],
    [[step('a', { after: { ['constructor' as string]: 'ended' } })], /there is no other job constructor/],
    [[step('a', { after: { b: 'ended' } }), step('b', { after: { a: 'ended' } })], /wait for each other/],
    [[step('good')], /two jobs are called good/],
  ];
  for (const [faulty, wanted] of cases) {
    for (const dryRun of [true, false]) {
      assert.match(on.call({ type: 'APPLY_ALL', specs: [step('good'), ...faulty], dryRun }).message, wanted);
    }
  }
  assert.equal(on.call({ type: 'APPLY_ALL', specs: [step('good')], dryRun: true }).applied[0]!.action, 'create');
  assert.deepEqual([...on.cluster.jobs!.state.jobs.keys()], ['busy']);
});

test('a file undoes a scale or a stop only if it says so', () => {
  const on = new ControlledCluster(1);
  const web: JobSpec = { name: 'web', command: 'x', restart: 'always' };
  const seen = (): unknown[] => [on.job().count, on.job('backup').state];
  on.applyAll([web, nightly('backup')]);
  on.call({ type: 'SCALE', name: 'web', count: 3 });
  on.call({ type: 'STOP', name: 'backup' });
  assert.deepEqual(on.applyAll([web, nightly('backup')]), ['web unchanged', 'backup unchanged']);
  on.applyAll([{ ...web, command: 'y' }, nightly('backup', { command: 'y' })]);
  assert.deepEqual([...seen(), on.view('backup').spec.command], [3, 'STOPPED', 'y']);
  on.applyAll([{ ...web, count: 2 }, nightly('backup', { suspend: false })]);
  assert.deepEqual(seen(), [2, 'SCHEDULED']);
});

test('a job that waits can be changed', () => {
  const on = new ControlledCluster(1);
  on.applyAll([step('big', { resources: { cpus: 64 } })]);
  on.applyAll([step('big', { resources: { cpus: 4 } })]);
  on.advance(3000);
  assert.equal(on.job('big').state, 'SUCCEEDED');
});

test('only one-time jobs that nothing needs expire, and a long chain is applied in any order', () => {
  const on = new ControlledCluster(1);
  const web: JobSpec = { name: 'web', command: 'x', restart: 'always', after: { migrate: 'succeeded' } };
  on.applyAll([step('once'), step('migrate'), web, nightly('backup'), step('mail', { after: { backup: 'ended' } })]);
  runNow(on, 'backup');
  for (const name of ['web', 'backup']) on.call({ type: 'STOP', name });
  on.advance(5000);
  on.applyAll(Array.from({ length: 1010 }, (_, i) => step(`job${i}`, { count: 0 })));
  const { jobs } = on.cluster.jobs!.state;
  assert.deepEqual([...jobs.keys()].slice(0, 5), ['migrate', 'web', 'backup', 'mail', 'job10']);
  const link = (i: number): JobSpec =>
    step(`c${i}`, { count: 0, after: i === 0 ? {} : { [`c${i - 1}`]: 'succeeded' } });
  on.applyAll(Array.from({ length: 900 }, (_, i) => link(899 - i)));
  assert.equal(on.job('c899').state, 'SUCCEEDED');
});

test('a job that is stopped after it has succeeded has still succeeded', () => {
  const on = new ControlledCluster();
  on.applyAll([step('a')]);
  on.advance(5000);
  on.call({ type: 'STOP', name: 'a' });
  on.applyAll([step('next', { after: { a: 'succeeded' } }), step('undo', { after: { a: 'failed' } })]);
  on.advance(5000);
  assert.deepEqual(on.started(), ['a', 'next']);
});

test('each job of a long chain names the failure that blocks it, until that job is retried', () => {
  const on = new ControlledCluster(1);
  const names = Array.from({ length: 200 }, (_, i) => `step${i}`);
  const after = (i: number) => ({ slow: 'succeeded', [names[i - 1] ?? 'first']: 'succeeded' }) as const;
  const chain = names.map((name, i) => step(name, { after: after(i) }));
  const slow = step('slow', { after: { gate: 'succeeded' } });
  on.applyAll([step('first', FAILS), step('gate', { hold: true }), slow, ...chain]);
  const failures = () => new Set(['step100', ...names].map((name) => on.job(name).change_failure));
  assert.deepEqual(failures(), new Set([null]));

  on.advance(5000);
  assert.deepEqual(failures(), new Set(['job first has failed']));
  assert.equal(on.job('slow').change_failure, null);

  on.applyAll([step('first', { labels: ends('finish', 60_000) })]);
  assert.deepEqual(failures(), new Set([null]));
});
