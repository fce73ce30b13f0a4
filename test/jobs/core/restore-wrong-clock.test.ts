/** Whatever the clocks have said, a restore knows which run and which task is the later one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const DAY_MS = 86_400_000;
const RUN_MS = 25_000;
const WORK: JobSpec = { name: 'work', command: 'x', schedule: '* * * * *', labels: ends('finish', RUN_MS) };

function cluster(maxReportedTasks: number, spec = WORK): ControlledCluster {
  const on = new ControlledCluster(2, [], { maxReportedTasks, agentPingTimeoutMs: 10_000 });
  on.apply(spec);
  return on;
}

function setClock(on: ControlledCluster, offsetMs: number): void {
  on.cluster.jobs!.push({ type: 'ClockSet', at: on.world.nowMs, offsetMs });
}

/** Advances to this time after the next run is due. */
function passNextRun(on: ControlledCluster, afterMs: number): void {
  on.advance(on.job('work').next_run! * 1000 - on.world.nowMs + afterMs);
}

/** Runs once with a clock that is a day ahead, and once after its correction. Returns a restore for each backup. */
function passWrongClock(on: ControlledCluster): Record<string, () => void> {
  const before = on.backUp();
  setClock(on, DAY_MS);
  on.advance(RUN_MS + 1000);

  setClock(on, 0);
  on.advance(1000);
  const corrected = on.backUp();

  passNextRun(on, RUN_MS + 1000);
  return { 'before the wrong clock': before, 'after its correction': corrected, 'after a further run': on.backUp() };
}

const CASES = [
  { last: 'still runs', ageMs: 2000, hasHistory: true },
  { last: 'still runs, without a history', ageMs: 2000, hasHistory: false },
  { last: 'has ended', ageMs: RUN_MS + 2000, hasHistory: true },
  { last: 'has ended, without a history', ageMs: RUN_MS + 2000, hasHistory: false },
];

for (const backup of ['before the wrong clock', 'after its correction', 'after a further run']) {
  for (const { last, ageMs, hasHistory } of CASES) {
    test(`a backup from ${backup} does not repeat a run that ${last}`, () => {
      const on = cluster(10_000);
      const restore = passWrongClock(on)[backup]!;
      const dueAt = on.job('work').next_run!;
      passNextRun(on, ageMs);

      if (!hasHistory) on.notes.length = 0;
      restore();
      on.advance(55_000 - ageMs);

      const { last_run: run, next_run: next } = on.job('work');
      assert.deepEqual([on.launched.length, run?.state, run?.scheduled, next], [3, 'SUCCEEDED', dueAt, dueAt + 60]);
    });
  }

  test(`a backup from ${backup} takes the latest run from the history, if no agent reports it`, () => {
    const on = cluster(0);
    const restore = passWrongClock(on)[backup]!;
    const dueAt = on.job('work').next_run!;
    passNextRun(on, RUN_MS + 2000);

    const { started } = on.job('work').last_run!;
    restore();
    on.advance(20_000);

    const { last_run: run } = on.job('work');
    assert.deepEqual([run?.scheduled, run?.started], [dueAt, started]);
  });
}

// The next run is due 37 s after the backup.
const RESTORES = [
  { fate: 'outlasts the next due time', runMs: 80_000, afterMs: 45_000 },
  { fate: 'has ended', runMs: RUN_MS, afterMs: 33_000 },
  { fate: 'has a running successor', runMs: RUN_MS, afterMs: 45_000 },
  { fate: 'has an ended successor', runMs: RUN_MS, afterMs: 70_000 },
];

for (const { fate, runMs, afterMs } of RESTORES) {
  test(`a backup from during a run of a wrong clock that ${fate} leads to the runs of a failover`, () => {
    const outcomeOf = (fault: 'failover' | 'restore') => {
      const on = cluster(10_000, { ...WORK, labels: ends('finish', runMs) });
      setClock(on, DAY_MS);
      on.advance(1000);
      setClock(on, 0);
      on.advance(1000);

      const restore = on.backUp();
      on.advance(afterMs);
      if (fault === 'restore') restore();
      else on.failOver();
      on.advance(190_000 - afterMs);

      return [on.launched, on.view('work').runs.map((run) => `${run.scheduled} ${run.state}`)];
    };

    assert.deepEqual(outcomeOf('restore'), outcomeOf('failover'));
  });
}

for (const hasHistory of [true, false]) {
  test(`a daily run that a wrong clock has started early is not repeated${hasHistory ? '' : ', without a history'}`, () => {
    const on = cluster(10_000);
    const dueAt = on.job('work').next_run! + 60;
    const due = new Date(dueAt * 1000);
    on.apply({ ...WORK, schedule: `${due.getUTCMinutes()} ${due.getUTCHours()} * * *` });
    const restore = on.backUp();

    setClock(on, DAY_MS);
    on.advance(RUN_MS + 1000);
    setClock(on, 0);
    on.advance(120_000);

    if (!hasHistory) on.notes.length = 0;
    restore();
    on.advance(60_000);

    const { last_run: run, next_run: next } = on.job('work');
    assert.deepEqual([on.launched.length, run?.scheduled, next], [1, dueAt, dueAt + DAY_MS / 1000]);
  });
}

const BATCH: JobSpec = { name: 'work', command: 'x', count: 2, labels: ends('finish', 4000) };
const SETTLE_MS = 60_000;

/** As if the leader had started with a clock that is a day ahead. */
function skipAhead(on: ControlledCluster): void {
  on.cluster.jobs!.state.numbering.sequence += DAY_MS;
}

for (const hasHistory of [true, false]) {
  test(`a stop and a restart after a clock that was ahead outlast a restore${hasHistory ? '' : ', without a history'}`, () => {
    const on = cluster(10_000, { ...BATCH, name: 'first' });
    const restore = on.backUp();
    skipAhead(on);
    on.applyAll([BATCH, { ...BATCH, name: 'stopped', labels: {} }]);
    on.advance(10_000);
    const later = on.backUp();

    on.failOver();
    on.advance(10_000);
    on.call({ type: 'RESTART', name: 'work' });
    on.call({ type: 'STOP', name: 'stopped' });
    on.advance(10_000);

    const outcome = () => [
      on.launched.length,
      on.view('work').instances.map(({ task_id: id }) => id),
      on.job('stopped').state,
    ];
    const before = outcome();
    for (const step of [later, restore]) {
      if (!hasHistory) on.notes.length = 0;
      step();
      on.advance(SETTLE_MS);
      assert.deepEqual(outcome(), before);
    }
  });
}

/** A task that the backup lacks runs on a1, which misses the restore. Its number is higher than all later ones. */
function withLateTask(): ControlledCluster {
  const on = new ControlledCluster(1, [], { maxReportedTasks: 10_000, agentPingTimeoutMs: 10_000 });
  on.apply({ name: 'work', command: 'x', hold: true });
  const restore = on.backUp();
  skipAhead(on);
  on.call({ type: 'RELEASE', name: 'work' });
  on.advance(2000);

  on.network.cut('a1', 'master');
  on.notes.length = 0;
  restore();
  on.advance(SETTLE_MS);
  return on;
}

function reportLate(on: ControlledCluster): void {
  on.failOver();
  on.advance(SETTLE_MS);
  on.network.healAll();
  on.advance(SETTLE_MS);
}

test('a late task of a clock that was ahead does not undo a stop since the restore', () => {
  const on = withLateTask();
  on.call({ type: 'STOP', name: 'work' });
  reportLate(on);
  assert.deepEqual([on.job('work').state, on.infos()], ['STOPPED', []]);
});

test('a late task of a clock that was ahead does not replace one that has started since the restore', () => {
  const on = withLateTask();
  on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
  on.call({ type: 'RELEASE', name: 'work' });
  on.advance(SETTLE_MS);

  reportLate(on);
  assert.deepEqual([on.launched.length, on.infos()], [2, on.launchedInfos.slice(1)]);
});

test('a late task of a clock that was ahead is adopted if its index has not started again', () => {
  const on = withLateTask();
  reportLate(on);
  assert.deepEqual([on.job('work').state, on.launched.length], ['RUNNING', 1]);

  on.call({ type: 'STOP', name: 'work' });
  on.advance(10_000);
  assert.deepEqual(on.infos(), []);
});

test('a job that was deleted just before the backup stays deleted', () => {
  const on = cluster(10_000, BATCH);
  on.advance(10_000);
  on.call({ type: 'REMOVE', name: 'work' });
  on.backUp()();
  on.advance(SETTLE_MS);
  assert.equal(on.cluster.jobs!.state.jobs.size, 0);
});
