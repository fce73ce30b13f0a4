/** After a restore, the backup says what was asked for, and history and agents say what has happened since. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobCall } from '../../../src/jobs/core/events.js';
import { unreportedStops } from '../../../src/jobs/core/stops.js';
import { recordOf } from '../../../src/jobs/shell/job-record.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { runIn } from '../../../src/protocol/stored/job-runs.js';
import fc from '../../property.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WORK: JobSpec = { name: 'work', command: 'x', labels: ends('finish', 4000) };
const ARRAY: JobSpec = { ...WORK, count: 3, parallelism: 2 };
const GANG: JobSpec = { ...WORK, count: 2, gang: true };
const SETTLE_MS = 40_000;

function cluster(maxReportedTasks = 10_000): ControlledCluster {
  return new ControlledCluster(2, [], { maxReportedTasks, agentPingTimeoutMs: 10_000 });
}

const plays = fc.record({
  spec: fc.constantFrom<JobSpec>(
    WORK,
    ARRAY,
    GANG,
    { ...ARRAY, requeue: false },
    { ...ARRAY, labels: ends('fail', 4000), retries: 1 },
    { ...GANG, requeue: false },
    { ...GANG, labels: ends('fail', 4000) },
    { ...WORK, gang: true, firstOnly: true, tasks: { count: 10 } },
  ),
  steps: fc.array(
    fc.constantFrom<JobCall | number>(
      1300,
      4700,
      9100,
      { type: 'STOP', name: 'work', ifActive: true },
      { type: 'CANCEL', name: 'work', indices: [0] },
      { type: 'CANCEL', name: 'work', indices: [2] },
      { type: 'REQUEUE', name: 'work' },
      { type: 'REQUEUE', name: 'work', indices: [1] },
      { type: 'REQUEUE', name: 'next' },
      { type: 'RETRY', name: 'work' },
      { type: 'HOLD', name: 'work' },
      { type: 'HOLD', name: 'next' },
      { type: 'RELEASE', name: 'work' },
      { type: 'ADJUST', name: 'work', changes: { duration: '2hrs', nice: 3 } },
      { type: 'ADJUST', name: 'work', changes: { duration: null } },
      { type: 'RESTART', name: 'work' },
    ),
    { minLength: 1, maxLength: 7 },
  ),
  backupAt: fc.nat(6),
  afterOnce: fc.boolean(),
  condition: fc.constantFrom('succeeded', 'ended', 'started'),
  followerMs: fc.constantFrom(50, 6000),
  follower: fc.constantFrom<Partial<JobSpec>>(
    {},
    { count: 3, parallelism: 2 },
    { labels: ends('fail', 6000), retries: 1 },
  ),
  hasThird: fc.boolean(),
});
type Play = typeof plays extends fc.Arbitrary<infer Value> ? Value : never;

/** A failover loses nothing, so it is the reference for a restore. */
function outcomeOf(play: Play, fault: 'failover' | 'restore') {
  const { spec, steps, backupAt, afterOnce, condition = 'succeeded', followerMs = 50, follower, hasThird } = play;
  const on = cluster();
  on.apply(spec);
  const labels = ends('finish', followerMs);
  on.apply({ ...WORK, name: 'next', after: { work: condition }, afterOnce, labels, ...follower });
  if (hasThird) on.apply({ ...WORK, name: 'third', after: { next: condition } });

  let restore = on.backUp();
  for (const [at, step] of steps.entries()) {
    if (at === backupAt % steps.length) restore = on.backUp();
    if (typeof step !== 'number') on.call(step);
    on.advance(typeof step === 'number' ? step : 450);
  }

  if (fault === 'restore') restore();
  else on.failOver();
  on.advance(2 * SETTLE_MS);

  const results = ['work', 'next'].map((name) => `${on.job(name).state} ${on.job(name).succeeded}`);
  const specs = ['work', 'next'].map((name) => on.view(name).spec);
  return { results, specs, launched: on.launched.sort().join(), running: on.infos().length };
}

test('whatever users did since the backup, a restore leads to the same runs and results as a failover', async () => {
  const property = fc.property(plays, (play) =>
    assert.deepEqual(outcomeOf(play, 'restore'), outcomeOf(play, 'failover')),
  );
  await fc.assert(property, { numRuns: Number(process.env['METE_RUNS'] ?? 40) });
});

test('an index that was requeued while it ran does not get its retries back by a restore', () => {
  const spec = { ...ARRAY, labels: ends('fail', 4000), retries: 1 };
  const play: Play = { spec, steps: [4700, 1300, { type: 'REQUEUE', name: 'work' }], backupAt: 0, afterOnce: false };
  assert.deepEqual(outcomeOf(play, 'restore'), outcomeOf(play, 'failover'));
});

for (const condition of ['succeeded', 'started'] as const) {
  test(`a follower waits again until a job has ${condition} that was requeued, and has not launched yet`, () => {
    const steps = [{ type: 'HOLD', name: 'work' }, 9100, { type: 'REQUEUE', name: 'work' }, 1300] as Play['steps'];
    for (const backupAt of [0, 2, 3]) {
      const { results } = outcomeOf({ spec: WORK, steps, backupAt, afterOnce: false, condition }, 'restore');
      assert.deepEqual(results, ['WAITING 0', 'WAITING 0'], `backup before step ${backupAt}`);
    }
  });
}

test('a follower that its predecessor has overtaken runs once more after a restore', () => {
  const stop = { type: 'STOP', name: 'work', ifActive: true } as const;
  const runsAtBackup = { steps: [stop, { type: 'RETRY', name: 'work' }], backupAt: 0, condition: 'started' };
  const steps = [stop, { type: 'REQUEUE', name: 'work' }, 4700];
  const runsAtRestore = { steps, backupAt: 1, condition: 'ended', followerMs: 6000 };

  for (const play of [runsAtBackup, runsAtRestore]) {
    const { launched } = outcomeOf({ spec: WORK, afterOnce: false, ...play } as Play, 'restore');
    assert.equal(launched, 'next.0,next.0,work.0,work.0', play.condition);
  }
});

const requeue = (name: string, indices?: number[]) => ({ type: 'REQUEUE', name, indices });
const FOLLOWING_ARRAY = { followerMs: 6000, follower: { count: 3, parallelism: 2 } };

for (const [kind, follower, launched] of [
  ['several indices', FOLLOWING_ARRAY.follower, 'next.0,next.0,next.1,next.1,next.2,next.2'],
  ['retries', { labels: ends('fail', 6000), retries: 1 }, 'next.0,next.0,next.0,next.0'],
] as const) {
  test(`a restore neither repeats nor loses tasks of a follower with ${kind} whose predecessor has run again`, () => {
    for (const steps of [
      [4700, 1300, requeue('work'), 4700, 1300],
      [9100, 4700, requeue('work')],
    ]) {
      const play = { spec: WORK, steps, backupAt: 0, afterOnce: false, followerMs: 6000, follower } as Play;
      assert.equal(outcomeOf(play, 'restore').launched, `${launched},work.0,work.0`);
    }
  });
}

for (const [what, play] of Object.entries({
  'the end of a chain runs for each result': { steps: [7300, requeue('work')], hasThird: true },
  'a requeued follower keeps its start': {
    ...FOLLOWING_ARRAY,
    steps: [4700, requeue('work'), 1300, requeue('next', [1])],
    condition: 'started',
  },
  'a follower that was stopped while it waited again has no result': {
    steps: [9100, requeue('work'), { type: 'STOP', name: 'next' }],
  },
  'an index that was cancelled between two retries gets them back with a requeue': {
    spec: { ...ARRAY, labels: ends('fail', 4000), retries: 1 },
    steps: [4700, { type: 'CANCEL', name: 'work', indices: [0] }, 9100, requeue('work')],
  },
})) {
  test(`after a restore, ${what}`, () => {
    const whole = { spec: WORK, backupAt: 0, afterOnce: false, ...play } as Play;
    assert.deepEqual(outcomeOf(whole, 'restore'), outcomeOf(whole, 'failover'));
  });
}

for (const [kind, spec] of Object.entries({ 'a job': WORK, 'an array': ARRAY, 'a gang': GANG })) {
  test(`${kind} that was stopped while it ran stays stopped, although the history is lost`, () => {
    const on = cluster();
    on.apply({ ...spec, hold: true });
    const restore = on.backUp();
    on.call({ type: 'RELEASE', name: 'work' });
    on.advance(2000);
    on.call({ type: 'STOP', name: 'work' });
    on.advance(2000);

    const launched = [...on.launched];
    on.notes.length = 0;
    restore();
    on.advance(SETTLE_MS);
    assert.deepEqual([on.job('work').state, on.launched], ['STOPPED', launched]);
  });

  test(`${kind} that only its agents know is listed with its number, and can be stopped after a failover`, () => {
    const on = cluster();
    const restore = on.backUp();
    on.apply({ ...WORK, name: 'done' });
    on.apply({ ...spec, labels: {}, displayName: 'my run' });
    on.advance(10_000);

    const facts = () =>
      ['done', 'work']
        .map((name) => on.job(name))
        .map((job) => [job.state, job.number, job.display_name, job.count, job.running]);
    const before = facts();
    on.notes.length = 0;
    restore();
    on.advance(SETTLE_MS);
    assert.deepEqual(facts(), before);

    on.failOver();
    on.advance(SETTLE_MS);
    assert.match(on.call({ type: 'REQUEUE', name: 'work' }).message, /lost the description/);
    on.call({ type: 'STOP', name: 'work' });
    on.apply({ ...WORK, name: 'new' });
    on.advance(10_000);
    assert.deepEqual([on.job('work').state, on.infos()], ['STOPPED', []]);
    assert.ok(on.job('new').number! > 1_000_000);
  });
}

test('a lost job fails instead of waiting for ever, and its file then runs only the missing indices', () => {
  const on = cluster();
  const restore = on.backUp();
  on.apply(ARRAY);
  on.apply({ ...WORK, name: 'next', after: { work: 'succeeded' } });
  on.advance(2000);

  restore();
  on.advance(SETTLE_MS);
  assert.deepEqual([on.job('work').state, on.job('work').succeeded, on.job('next').state], ['FAILED', 2, 'FAILED']);

  on.applyAll([ARRAY, { ...WORK, name: 'next', after: { work: 'succeeded' } }]);
  on.advance(SETTLE_MS);
  assert.deepEqual(on.launched.sort(), ['next.0', 'work.0', 'work.1', 'work.2']);
});

test('a second restore leaves the indices of a lost job the results that the first has given them', () => {
  const on = cluster();
  const restore = on.backUp();
  on.apply({ ...ARRAY, labels: {} });
  on.advance(2000);

  restore();
  on.advance(SETTLE_MS);
  on.call({ type: 'STOP', name: 'work' });
  on.advance(10_000);
  assert.equal(on.job('work').failed, 1);

  restore();
  on.advance(SETTLE_MS);
  assert.deepEqual([on.job('work').state, on.job('work').failed], ['STOPPED', 1]);
});

test('the stop of a job is pending while an agent that may run it has not reported since the restore', () => {
  const on = cluster();
  on.advance(2000);
  const restore = on.backUp();
  on.apply({ ...ARRAY, labels: {} });
  on.advance(2000);

  for (const agent of ['a1', 'a2']) on.network.cut(agent, 'master');
  restore();
  on.advance(15_000);
  on.call({ type: 'STOP', name: 'work' });
  const pending = () => unreportedStops(on.cluster.jobs!.state.jobs.get('work')!);
  assert.deepEqual([pending(), on.infos().length], [[0, 1, 2], 2]);
  assert.match(on.job('work').message, /its stop is pending/);

  on.network.healAll();
  on.advance(2 * SETTLE_MS);
  assert.deepEqual([pending(), on.infos(), on.job('work').state], [[], [], 'STOPPED']);
});

test('a condition does not count as failed while an agent has not reported since the restore', () => {
  const on = cluster();
  on.applyAll([WORK, { ...WORK, name: 'next', after: { work: 'failed' } }]);
  on.advance(10_000);

  const reason = () => {
    const { state } = on.cluster.jobs!;
    return recordOf({ state, job: state.jobs.get('next')! }, on.job('next')).waits_for;
  };
  on.network.cut('a1', 'master');
  on.backUp()();
  on.advance(15_000);
  assert.equal(reason(), 'jobs');

  on.network.healAll();
  on.advance(SETTLE_MS);
  assert.equal(reason(), 'failed-jobs');
});

for (const spec of [WORK, GANG]) {
  for (const when of ['before', 'after']) {
    test(`${spec.gang ? 'a gang' : 'a job'} that began ${when} the backup is held if its end is unknown`, () => {
      const on = cluster(0);
      on.apply({ ...spec, requeue: false, hold: when === 'after' });
      on.advance(2000);
      const restore = on.backUp();
      on.call({ type: 'RELEASE', name: 'work' });
      on.advance(10_000);

      restore();
      on.advance(SETTLE_MS);
      assert.equal(on.launched.length, spec.count ?? 1);
      assert.match(on.job('work').message, /^it is held: instance \d began before a restore.*mete release work/);

      on.call({ type: 'RELEASE', name: 'work' });
      on.advance(10_000);
      assert.equal(on.job('work').state, 'SUCCEEDED');
    });
  }
}

test('a schedule and its follower repeat no run, and go on', () => {
  const on = cluster();
  on.apply({ ...ARRAY, schedule: '* * * * *' });
  on.apply({ ...WORK, name: 'next', after: { work: 'succeeded' } });
  const restore = on.backUp();
  on.advance(on.job('work').next_run! * 1000 - on.world.nowMs + 80_000);
  assert.equal(on.launched.length, 8);

  restore();
  on.advance(30_000);
  assert.deepEqual([on.launched.length, on.job('work').last_run?.state], [8, 'SUCCEEDED']);
  on.advance(30_000);
  assert.equal(on.launched.length, 12);
});

test('an overtaken array whose tasks name no start, as those of 0.7.0, repeats no index early', () => {
  const on = cluster();
  on.apply(WORK);
  on.apply({ ...ARRAY, name: 'next', after: { work: 'succeeded' }, hold: true, labels: ends('finish', 30_000) });
  const restore = on.backUp();
  on.advance(5000);

  delete on.cluster.jobs!.state.jobs.get('next')!.stored.startSequence;
  for (const { run } of on.notes) delete run.startSequence;
  on.call({ type: 'RELEASE', name: 'next' });
  on.advance(32_000);
  on.call(requeue('work') as JobCall);
  on.advance(1000);

  restore();
  on.advance(4 * SETTLE_MS);
  assert.equal(on.launched.sort().join(), 'next.0,next.0,next.1,next.1,next.2,next.2,work.0,work.0');
});

for (const [what, { backupAt, isHistoryLost = false, waitMs = 0 }] of Object.entries({
  'before its start': { backupAt: 0 },
  'before that result': { backupAt: 1 },
  'before the requeue': { backupAt: 2 },
  'before that result, and no history': { backupAt: 1, isHistoryLost: true },
  'before the requeue, and no history': { backupAt: 2, isHistoryLost: true },
  'before the requeue, if its task ends during the restore': { backupAt: 2, waitMs: 22_000 },
})) {
  test(`a follower that 0.7.0 has requeued after a new result runs again, with a backup ${what}`, () => {
    const on = cluster();
    on.apply(WORK);
    on.apply({ ...WORK, name: 'next', after: { work: 'succeeded' }, hold: true, labels: ends('finish', 30_000) });
    const restores = [on.backUp()];
    on.advance(5000);

    delete on.cluster.jobs!.state.jobs.get('next')!.stored.startSequence;
    for (const call of [{ type: 'RELEASE', name: 'next' }, { type: 'RESTART', name: 'work' }, requeue('next')]) {
      on.call(call as JobCall);
      on.advance(5000);
      restores.push(on.backUp());
    }

    for (const { run, marks } of on.notes) {
      delete run.startSequence;
      for (const mark of marks) delete mark.killed;
    }
    if (isHistoryLost) on.notes.length = 0;
    on.advance(waitMs);
    restores[backupAt]!();
    on.advance(4 * SETTLE_MS);
    assert.equal(on.launched.sort().join(), 'next.0,next.0,next.0,work.0,work.0');
  });
}

test('a follower of two schedules still waits for the second one after a restore', () => {
  const on = cluster();
  on.applyAll(['work', 'other'].map((name) => ({ ...WORK, name, schedule: '0 0 1 1 *' })));
  on.apply({ ...WORK, name: 'next', after: { work: 'succeeded', other: 'succeeded' } });
  const restore = on.backUp();
  for (const name of ['work', 'other', 'work']) {
    on.call({ type: 'RESTART', name });
    on.advance(10_000);
  }

  restore();
  on.advance(SETTLE_MS);
  assert.deepEqual([on.job('next').state, on.launched.sort().join()], ['WAITING', 'next.0,other.0,work.0,work.0']);

  on.call({ type: 'RESTART', name: 'other' });
  on.advance(10_000);
  assert.equal(on.job('next').state, 'SUCCEEDED');
});

test('a run of a clock that was a day ahead does not replace the runs that start after the restore', () => {
  const on = cluster();
  on.apply({ ...WORK, schedule: '* * * * *' });
  const restore = on.backUp();
  on.cluster.jobs!.push({ type: 'ClockSet', at: on.world.nowMs, offsetMs: 86_400_000 });
  on.advance(10_000);
  assert.equal(on.launched.length, 1);

  restore();
  on.advance(20_000);
  const dueAt = on.job('work').next_run!;
  on.advance(dueAt * 1000 - on.world.nowMs + 70_000);

  const { last_run: last, next_run: next } = on.job('work');
  assert.deepEqual([on.launched.length, last?.state, last?.scheduled, next], [3, 'SUCCEEDED', dueAt + 60, dueAt + 120]);
});

test('no number is given twice, also if no source knows the jobs, and one backup is restored twice', () => {
  const on = cluster();
  on.apply(WORK);
  const restore = on.backUp();

  const numbers = [1, 2, 3].map(() => {
    on.apply({ ...WORK, name: 'waiting', hold: true });
    const { number } = on.job('waiting');
    on.notes.length = 0;
    restore();
    on.advance(SETTLE_MS);
    return number;
  });
  assert.equal(new Set(numbers).size, 3);
});

test('a malformed label names no run', async () => {
  const property = fc.property(
    fc.oneof(fc.string(), fc.json()),
    (value) => runIn([{ key: 'mete.run', value }]) === null,
  );
  await fc.assert(property);
});

for (const runMs of [0, 130_000]) {
  test(`a schedule that was held ${runMs === 0 ? 'before' : 'after'} its first run stays held`, () => {
    const on = cluster();
    on.apply({ ...WORK, schedule: '* * * * *' });
    const restore = on.backUp();
    on.advance(runMs);
    on.call({ type: 'HOLD', name: 'work' });
    const launched = on.launched.length;

    restore();
    on.advance(200_000);
    assert.equal(on.launched.length, launched);
  });
}
