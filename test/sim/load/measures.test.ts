/** Measurements of a load test: histograms, figures, objectives, and the check at the end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkEnd } from '../../../src/sim/load/end-check.js';
import { type Moment, overSeconds, rowOf } from '../../../src/sim/load/figures.js';
import { addLatencies, createLatencySet, packLatencies, PERCENTILES } from '../../../src/sim/load/histograms.js';
import {
  checkUnused,
  createMasterMetrics,
  MASTER_CPU_READ_MS,
  MASTER_CPU_SECS,
} from '../../../src/sim/load/master-metrics.js';
import { type Counts, noCounts } from '../../../src/sim/load/measures.js';
import { parseObjective } from '../../../src/sim/load/objective.js';
import { LatencyRecorder } from '../../../src/sim/load/latency-recorder.js';
import { percentileMs, recordDuration } from '../../../src/sim/workloads/model/duration-histogram.js';

test('histograms of several processes add up, with two significant digits', () => {
  const [one, other, sum] = [createLatencySet(), createLatencySet(), createLatencySet()];
  for (let ms = 1; ms <= 1000; ms++) recordDuration((ms % 2 === 0 ? one : other).taskLatencyMs, ms);
  for (const set of [one, other]) addLatencies(sum, JSON.parse(JSON.stringify(packLatencies(set))) as object);
  assert.equal(sum.taskLatencyMs.totalCount, 1000);
  for (const [name, ms] of [
    ['p50', 500],
    ['p90', 900],
    ['p99', 990],
    ['max', 1000],
  ] as const) {
    const readings = percentileMs(sum.taskLatencyMs, PERCENTILES[name]);
    assert.ok(Math.abs(readings - ms) <= ms / 100, `${name} is ${readings}`);
  }
  assert.equal(sum.offerLatencyMs.totalCount, 0);
});

test('latencies are kept by the period of their planned submission, clamped, and reported only once', () => {
  const recorder = new LatencyRecorder({ warmUpMs: 1500, stepMs: 1000 });
  for (const plannedMs of [0, 1499, 1500, 1999, 2000]) recorder.record('offerLatencyMs', -5, plannedMs);
  recorder.record('offerLatencyMs', 1e12, 1600, 10);
  const counts = recorder.take().map(({ period, latencies }) => {
    const set = createLatencySet();
    addLatencies(set, latencies);
    return [period, set.offerLatencyMs.totalCount];
  });
  assert.deepEqual(counts, [
    [-1, 2],
    [1, 12],
    [2, 1],
  ]);
  assert.deepEqual(recorder.take(), []);
});

const IDLE = { busyMs: 0, allMs: 0 };

test('figures are differences over the time between two moments', () => {
  const moment = (atMs: number, ended: number, cpuSecs: number): Moment => ({
    atMs,
    counts: { ...noCounts(), running: ended, ended, live: 7 },
    master: { [MASTER_CPU_SECS]: cpuSecs, [MASTER_CPU_READ_MS]: atMs },
    processors: { busyMs: atMs / 2, allMs: atMs * 2 },
  });
  const row = rowOf(moment(3000, 500, 3), moment(1000, 100, 2), createLatencySet());
  assert.equal(row['machineUse'], 0.25);
  assert.equal(row['endsPerSecond'], 200);
  assert.equal(row['masterCpus'], 0.5);
  assert.equal(row['masterTaskMs'], 2.5);
  assert.equal(row['liveTasks'], 7);
  assert.equal(row['offerLatencyMs.p99'], undefined);
});

test('offers are counted per second and per launch, and not at all in a test without offers', () => {
  const moment = (atMs: number, offers: number, launched: number): Moment => ({
    atMs,
    counts: { ...noCounts(), offers, launched },
    master: { [MASTER_CPU_SECS]: atMs / 2000, [MASTER_CPU_READ_MS]: atMs },
    processors: IDLE,
  });
  const figuresOf = (offers: number, launched: number): unknown[] => {
    const row = rowOf(moment(2000, offers, launched), moment(0, 0, 0), createLatencySet());
    return [row['offersPerSecond'], row['offersPerTask'], row['masterOfferMs']];
  };

  assert.deepEqual(figuresOf(500, 20), [250, 25, 2]);
  assert.deepEqual(figuresOf(500, 0), [250, undefined, 2]);
  assert.deepEqual(figuresOf(0, 20), [undefined, undefined, undefined]);
});

test('metrics missing from a response are unknown, and do not affect aggregates', () => {
  const counts = noCounts();
  const cpu = { [MASTER_CPU_SECS]: 2, [MASTER_CPU_READ_MS]: 1000 };
  const known: Moment = { atMs: 1000, counts, master: { ...cpu, 'runner/waiting': 8 }, processors: IDLE };
  const silent = rowOf({ ...known, atMs: 2000, master: cpu }, known, createLatencySet());
  for (const name of ['masterQueue', 'masterRssBytes', 'masterLoopDelayMs', 'masterCpus', 'masterTaskMs']) {
    assert.equal(silent[name], undefined, name);
  }
  const seconds = [{ masterQueue: 8, masterRssBytes: 5 }, silent, { masterQueue: 2, masterRssBytes: 3 }];
  const whole = overSeconds({ masterQueue: 2, masterRssBytes: 3, endsPerSecond: 4 }, seconds);
  assert.deepEqual([whole['masterQueue'], whole['masterRssBytes'], whole['endsPerSecond']], [5, 5, 4]);
});

test('a stopped master gets one request, which times out', async () => {
  let asked = 0;
  const ask = (): Promise<unknown> => (asked++, new Promise(() => undefined));
  const figures = createMasterMetrics({ leader: () => 'm:1', all: ['m:1'], requestAt: () => ask });
  const known = [MASTER_CPU_SECS, MASTER_CPU_READ_MS];
  for (let i = 0; i < 2; i++) assert.deepEqual(Object.keys(await figures.read()), known);
  assert.equal(asked, 1);
});

test('CPU time of the master keeps growing while it does not respond, and after a failover', async () => {
  const answers = [[100, 30], [101, 31], null, [1, 2], [2, 4]] as const;
  let asked = 0;
  const ask = (): Promise<unknown> => {
    const [uptime, user] = answers[asked++] ?? [];
    if (uptime === undefined) return Promise.reject(new Error('503'));
    return Promise.resolve({ 'process/uptime_secs': uptime, 'process/cpu_user_secs': user });
  };
  const figures = createMasterMetrics({ leader: () => 'm:1', all: ['m:1'], requestAt: () => ask });
  const readings: (number | undefined)[] = [];
  for (const _ of answers) readings.push((await figures.read())[MASTER_CPU_SECS]);
  assert.deepEqual(readings, [30, 31, 31, 33, 35]);
});

test('a master is unused if no agent and no framework is active', () => {
  checkUnused({ 'master/slaves_active': 0, 'master/frameworks_active': 0 }, 'm:5050');
  const refusal = /--master "m:5050": it is in use: 0 agents and 1 frameworks are active.*--shared-master/;
  assert.throws(() => checkUnused({ 'master/slaves_active': 0, 'master/frameworks_active': 1 }, 'm:5050'), refusal);
  assert.throws(() => checkUnused({ 'master/slaves_active': 2 }, 'm:5050'), /2 agents/);
  const fromEnvironment = /METE_MASTER "m:5050": .*unset METE_MASTER/;
  assert.throws(() => checkUnused({ 'master/slaves_active': 2 }, 'm:5050', 'METE_MASTER'), fromEnvironment);
});

test('an objective is a figure, an operator and a bound', () => {
  const objective = parseObjective(' offerLatencyMs.p99>100.5 ');
  assert.equal(objective.text, 'offerLatencyMs.p99>100.5');
  assert.ok(objective.isReached({ 'offerLatencyMs.p99': 100.6 }));
  assert.ok(!objective.isReached({ 'offerLatencyMs.p99': 100.5 }));
  assert.ok(!objective.isReached({}), 'nothing measured is no objective reached');
  assert.ok(parseObjective('endsPerSecond <= 5').isReached({ endsPerSecond: 5 }));
  for (const text of ['100', '100ms', '0.1s']) {
    assert.equal(parseObjective(`offerLatencyMs.p99 > ${text}`).bound, 100, text);
  }
  assert.throws(() => parseObjective('offerLatencyMs.p99 > 5x'), /5x is not a valid bound .* such as 500ms, 15s/);
  assert.throws(() => parseObjective('endsPerSecond > 5s'), /write a number$/);
  const unknown = /there is no metric offerLatencyMs\.p98.*offerLatencyMs\.p99/;
  assert.throws(() => parseObjective('offerLatencyMs.p98 > 1'), unknown);
  for (const text of ['', 'p99', 'offerLatencyMs.p99 = 3', 'offerLatencyMs.p99 > fast', '3 > 2']) {
    assert.throws(() => parseObjective(text), /INVALID_ARGUMENT: --until/, text);
  }
});

const ID = 'master/frameworks/batch-1%20of%207/F1/tasks/active';

function end(counts: Partial<Counts>, master: Record<string, number> = {}, nameSuffix = ' of 7'): string[] {
  const all = { ...noCounts(), submitted: 10, ended: 10, ...counts };
  return checkEnd({ counts: all, master, nameSuffix, mayRepeat: false, drainMs: 1000 });
}

test('the check at the end finds lost tasks, duplicate ends, and tasks left at the master', () => {
  assert.deepEqual(end({}, { [`${ID}/task_running`]: 0 }), []);
  assert.deepEqual(end({ ended: 9 }), ['expected 10 tasks to end, but 9 did']);
  assert.deepEqual(end({ ended: 8, withdrawn: 2 }), []);
  const unfinished = end({ ended: 7, waiting: 2, live: 1 }, { [`${ID}/task_running`]: 1 });
  assert.match(unfinished.join('\n'), /^--drain 1secs expired with 2 tasks waiting and 1 running .*; raise --drain.*$/);
  assert.match(end({ endedAgain: 1 })[0]!, /1 duplicate terminal status updates/);
  assert.deepEqual(end({ endedAgain: 1, toldAgain: 1 }), []);
  assert.deepEqual(end({ startedAgain: 2 }), ['2 instances of jobs ran twice']);
  const active = checkEnd({
    counts: noCounts(),
    master: {},
    activeJobs: 3,
    nameSuffix: '',
    mayRepeat: false,
    drainMs: 0,
  });
  assert.deepEqual(active, ['the master still lists 3 jobs as active']);
  const held = { [`${ID}/task_running`]: 3 };
  assert.deepEqual(end({}, held), ['the master still has 3 tasks in state running']);
  const busy = { ...held, 'master/cpus_used': 3 };
  assert.deepEqual(end({}, busy, ' of 8'), [], 'tasks of other frameworks do not count');
  assert.match(end({}, { 'master/cpus_used': 0.5 })[0]!, /still reports 0\.5 cpus/);
  const gone = { 'master/slaves_connected': 4, 'master/slaves_disconnected': 1 };
  assert.deepEqual(end({ agents: 4 }, gone, ''), ['the master has 5 agents, expected 4']);
  assert.deepEqual(end({ agents: 4 }, gone), [], 'agents of others, too');
});
