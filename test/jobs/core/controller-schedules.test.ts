/** The job controller on a simulated cluster: schedules, retries, priorities and notifications. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const MINUTE_MS = 60_000;
const NOTIFY = { url: 'http://hooks.invalid/' } as const;
const BACKUP: JobSpec = { name: 'backup', command: 'x', schedule: '* * * * *', labels: ends('finish', 5000) };

/** The simulated time begins at 2023-11-14T22:13:20Z. */
function until(on: ControlledCluster, time: string): void {
  on.world.runUntil(Date.parse(`2023-11-14T${time}Z`));
}

/** The runs, the oldest first, as `22:14 SUCCEEDED`. */
function runsOf(on: ControlledCluster): string[] {
  return on
    .view('backup')
    .runs.map(({ scheduled, state, count }) => {
      const time = scheduled === null ? 'by hand' : new Date(scheduled * 1000).toISOString().slice(11, 16);
      return `${time} ${state}${count === 1 ? '' : ` x${count}`}`;
    })
    .reverse();
}

test('a job runs at the times of its schedule in its time zone', () => {
  const on = new ControlledCluster(1);
  on.apply({ ...BACKUP, schedule: '15,16 23 * * *', timezone: 'Europe/Berlin', count: 2 });
  const firstSeconds = Date.parse('2023-11-14T22:15:00Z') / 1000;
  assert.deepEqual([on.job('backup').state, on.job('backup').next_run], ['SCHEDULED', firstSeconds]);
  until(on, '22:14:59');
  assert.equal(on.tasks().size, 0);
  until(on, '22:15:01');
  assert.deepEqual([on.tasks().size, runsOf(on)], [2, ['22:15 RUNNING']]);
  const variable = on.infos()[0]!.command!.environment!.variables.find(({ name }) => name === 'METE_SCHEDULED');
  assert.equal(variable?.value, String(firstSeconds));
  until(on, '22:18:00');
  assert.deepEqual(runsOf(on), ['22:15 SUCCEEDED', '22:16 SUCCEEDED']);
  assert.deepEqual([on.job('backup').state, on.job('backup').next_run], ['SCHEDULED', firstSeconds + 86_400]);
  const unknown = on.call({ type: 'APPLY', spec: { ...BACKUP, timezone: 'Europe/Bonn' } });
  assert.deepEqual([unknown.status, /unknown time zone/.test(unknown.message)], [400, true]);
});

test('a run that is due while the last one runs is skipped, or replaces it', () => {
  const on = new ControlledCluster(1);
  const slow = { ...BACKUP, labels: ends('finish', 2.5 * MINUTE_MS) };
  on.apply(slow);
  until(on, '22:17:10');
  assert.deepEqual(runsOf(on), ['22:14 SUCCEEDED', '22:16 SKIPPED x2', '22:17 RUNNING']);
  const before = on.tasks().get('backup.0');
  on.apply({ ...slow, concurrencyPolicy: 'replace' });
  assert.deepEqual(on.tasks().get('backup.0'), before);
  until(on, '22:18:10');
  assert.deepEqual(runsOf(on).slice(2), ['22:17 REPLACED', '22:18 RUNNING']);
  assert.equal(on.tasks().get('backup.0')!.length, 1);
  assert.notDeepEqual(on.tasks().get('backup.0'), before);
});

test('a new leader repeats no run, starts the latest missed one within its deadline, and records the others', () => {
  for (const [more, wanted] of [
    [{}, ['22:14 SUCCEEDED', '22:16 MISSED x2', '22:17 SUCCEEDED']],
    [{ startingDeadline: '10s' }, ['22:14 SUCCEEDED', '22:17 MISSED x3']],
  ] as const) {
    const on = new ControlledCluster(1);
    on.apply({ ...BACKUP, ...more, notify: { ...NOTIFY, on: 'failure' } });
    until(on, '22:14:01');
    on.failOver();
    until(on, '22:14:50');
    on.failOver(2.5 * MINUTE_MS);
    until(on, '22:17:59');
    assert.deepEqual([runsOf(on), on.notified.map(({ event }) => event)], [wanted, ['missed']]);
    assert.equal(on.notified[0]!.succeeded, 0);
  }
});

test('a schedule follows the time of day when that is set, and repeats no run', () => {
  const on = new ControlledCluster(1);
  on.apply(BACKUP);
  const set = (offsetMs: number): void => on.cluster.jobs!.push({ type: 'ClockSet', at: on.world.nowMs, offsetMs });
  set(2 * MINUTE_MS);
  until(on, '22:14:10');
  assert.deepEqual(runsOf(on), ['22:14 MISSED', '22:15 SUCCEEDED', '22:16 SUCCEEDED']);
  set(0);
  until(on, '22:17:01');
  assert.deepEqual(runsOf(on).slice(3), ['22:17 RUNNING']);
});

test('a clock that is a day behind for a moment neither repeats the last run nor reports missed ones', () => {
  const on = new ControlledCluster(1);
  on.apply(BACKUP);
  until(on, '22:14:10');

  for (const offsetMs of [-24 * 60 * MINUTE_MS, 0]) {
    on.cluster.jobs!.push({ type: 'ClockSet', at: on.world.nowMs, offsetMs });
    on.advance(5000);
  }
  until(on, '22:15:10');
  assert.deepEqual(runsOf(on), ['22:14 SUCCEEDED', '22:15 SUCCEEDED']);
});

test('restart runs a job with a schedule now, retry repeats a run, and stop suspends the schedule', () => {
  const on = new ControlledCluster(1);
  on.apply({ ...BACKUP, labels: ends('fail', 1000) });
  on.call({ type: 'RESTART', name: 'backup' });
  on.advance(3000);
  assert.match(on.job('backup').last_run!.message, /^instance 0: TASK_FAILED/);
  on.call({ type: 'RETRY', name: 'backup' });
  assert.deepEqual(runsOf(on), ['by hand RUNNING']);
  on.advance(3000);
  on.call({ type: 'SCALE', name: 'backup', count: 3 });
  on.advance(500);
  assert.equal(on.tasks().size, 0);
  on.call({ type: 'STOP', name: 'backup' });
  until(on, '22:15:30');
  assert.deepEqual([on.job('backup').state, on.job('backup').next_run], ['STOPPED', null]);
  on.call({ type: 'RESTART', name: 'backup' });
  until(on, '22:16:30');
  assert.deepEqual([runsOf(on), on.job('backup').failed], [['by hand FAILED', '22:16 FAILED'], 3]);
});

test('a chain after a job with a schedule runs after each of its runs', () => {
  const on = new ControlledCluster(1);
  const common = { command: 'x', labels: ends('finish', 1000), notify: NOTIFY };
  on.apply({ ...BACKUP, notify: NOTIFY });
  on.apply({ ...common, name: 'report', after: { backup: 'succeeded' } });
  on.apply({ ...common, name: 'mail', after: { report: 'succeeded' } });
  until(on, '22:15:02');
  on.failOver();
  until(on, '22:15:59');
  assert.deepEqual(
    on.notified.map(({ job }) => job),
    ['backup', 'report', 'mail', 'backup', 'report', 'mail'],
  );
});

test('a notification is repeated until it is delivered, also by a new leader, or given up', () => {
  const on = new ControlledCluster(1);
  on.response = { outcome: 'failed', reason: 'down' };
  const spec = { name: 'sweep', command: 'x', retries: 2, labels: ends('fail', 100), notify: NOTIFY };
  on.apply(spec);
  on.advance(12_000);
  assert.deepEqual([on.job('sweep').state, on.notified.length], ['FAILED', 4]);
  on.response = { outcome: 'delivered' };
  on.failOver();
  on.advance(10_000);
  on.failOver();
  on.advance(10_000);
  assert.deepEqual([on.notified.length, new Set(on.notified.map(({ id }) => id)).size], [5, 1]);
  assert.equal(on.notified[0]!.text, 'job sweep: failed: instance 0: TASK_FAILED');
  on.response = { outcome: 'rejected', reason: 'the server responded with 404' };
  on.apply(spec);
  on.advance(20_000);
  assert.equal(on.notified.length, 6);
  assert.match(on.job('sweep').message, /^a notification was not delivered: the server responded with 404/);
});

test('a service that keeps failing notifies once in ten minutes', () => {
  const on = new ControlledCluster(1);
  on.create({ count: 3, labels: ends('fail', 100), notify: NOTIFY });
  on.advance(2 * MINUTE_MS);
  assert.deepEqual(
    on.notified.map(({ event }) => event),
    ['failing'],
  );
});

test('a job with a duration is killed after it, and the others of its framework are not', () => {
  const on = new ControlledCluster(1);
  const common = { command: 'x', count: 2, resources: { cpus: 2 } };
  on.apply({ name: 'full', command: 'x', resources: { cpus: 8 }, labels: ends('finish', 2000) });
  on.apply({ ...common, name: 'web', restart: 'always' });
  on.apply({ ...common, name: 'short', duration: '1hrs', priority: 1 });
  on.advance(10_000);
  const limits = on
    .infos()
    .map(({ name, maxCompletionTimeMs }) => `${name} ${maxCompletionTimeMs}`)
    .sort();
  assert.deepEqual(limits, ['short.0 3600000', 'short.1 3600000', 'web.0 undefined', 'web.1 undefined']);
});

test('of the jobs that wait, that with the highest priority starts first', () => {
  const on = new ControlledCluster(1);
  const big = { command: 'x', resources: { cpus: 8 }, labels: ends('finish', 2000), notify: NOTIFY };
  for (const [name, priority] of [
    ['first', 0],
    ['low', -1],
    ['plain', 0],
    ['high', 5],
  ] as const) {
    on.apply({ ...big, name, priority });
  }
  on.advance(30_000);
  assert.deepEqual(
    on.notified.map(({ job }) => job),
    ['first', 'high', 'plain', 'low'],
  );
});
