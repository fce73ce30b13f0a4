/** The verdict of a load test, and the search for the highest rate. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Row } from '../../../src/sim/load/figures.js';
import { noCounts } from '../../../src/sim/load/measures.js';
import { parseObjective } from '../../../src/sim/load/objective.js';
import type { Measured } from '../../../src/sim/load/result.js';
import { DEFAULT_LIMIT, searchRate } from '../../../src/sim/load/search.js';
import { type Evidence, judge, type Outcome } from '../../../src/sim/load/verdict.js';

const BUSY: Row = { masterCpus: 0.95, generatorCpus: 0.4, generatorUse: 0.5, clusterUse: 0.2, machineUse: 0.7 };

/** Ten seconds at 1,000 tasks per second, with this backlog at each millisecond. */
function verdictOf(backlogAt: (ms: number) => number, figures: Row = {}, more: Partial<Evidence> = {}) {
  const backlog = Array.from({ length: 201 }, (_, i) => ({
    atMs: 50 * i,
    submitted: 50 * i,
    tasks: backlogAt(50 * i),
  }));
  const all = { ...BUSY, ...figures };
  return judge({ kind: 'rate', backlog, figures: all, seconds: [all], processes: 1, ...more });
}

const outcomeOf = (...given: Parameters<typeof verdictOf>): Outcome => verdictOf(...given).outcome;

const growing = (ms: number): number => ms * 0.03;

test('few tasks show that a full cluster is too small, and nothing else', () => {
  const backlog = Array.from({ length: 31 }, (_, i) => ({ atMs: 200 * i, submitted: i, tasks: Math.floor(0.8 * i) }));
  assert.equal(outcomeOf(growing, { clusterUse: 1 }, { backlog }), 'cluster');
  assert.equal(outcomeOf(growing, { clusterUse: 0.2 }, { backlog }), 'inconclusive');
});

test('a rate is held if the backlog does not grow', () => {
  assert.equal(
    outcomeOf(() => 0),
    'held',
  );
  assert.equal(
    outcomeOf(() => 5000),
    'held',
  );
  assert.equal(
    outcomeOf((ms) => (ms % 1000 === 0 ? 3000 : 10)),
    'held',
    'bursts',
  );
  assert.equal(
    outcomeOf((ms) => (ms > 4000 && ms < 6000 ? 2000 : 0)),
    'held',
    'a pause that it recovers from',
  );
  assert.equal(outcomeOf(growing), 'master', '3 % too slow');
  assert.equal(
    outcomeOf((ms) => (ms > 8800 ? 1500 : 0)),
    'master',
    'a stall at the end',
  );
});

test('a backlog that shrinks between batches is judged by what each batch finds', () => {
  const outcomeWith = (batches, endsPerSecond) => {
    let tasks = 0;
    const backlog = Array.from({ length: 50 * batches }, (_, i) => {
      tasks = Math.max(0, tasks - endsPerSecond / 10) + (i % 50 === 0 ? 100 : 0);
      return { atMs: 100 * i, submitted: 100 * (1 + Math.floor(i / 50)), tasks };
    });
    return outcomeOf(() => 0, { clusterUse: 1 }, { backlog });
  };
  assert.deepEqual([outcomeWith(2, 8), outcomeWith(3, 8), outcomeWith(3, 30)], ['inconclusive', 'cluster', 'held']);
});

test('one batch that is on its way is no backlog', () => {
  const backlog = Array.from({ length: 80 }, (_, i) => {
    return { atMs: 100 * i, submitted: 100 * Math.floor(i / 10), tasks: i > 50 && i % 10 === 9 ? 100 : 0 };
  });
  const outcomes = [150, 3000].map((p99) => outcomeOf(() => 0, { 'taskLatencyMs.p99': p99 }, { backlog }));
  assert.deepEqual(outcomes, ['held', 'master']);
});

test('a backlog that shrinks only after the last submission has grown', () => {
  const backlog = Array.from({ length: 100 }, (_, i) => {
    const submitted = 1000 * Math.min(i, 10);
    return { atMs: 100 * i, submitted, tasks: Math.max(0, submitted - 200 * i) };
  });
  assert.equal(
    outcomeOf(() => 0, {}, { backlog }),
    'master',
  );
});

test('the verdict names the limit', () => {
  const idle = { masterCpus: 0.1, generatorUse: 0.1 };
  assert.equal(outcomeOf(growing, { clusterUse: 1 }), 'cluster');
  assert.equal(outcomeOf(growing, { ...idle, clusterUse: 0.7 }), 'cluster', 'the tasks fit into no fragment');
  assert.equal(outcomeOf(growing, idle), 'offers', 'most of the cluster is free');
  assert.equal(outcomeOf(growing, { ...idle, machineUse: 1, masterLoopDelayMs: 20 }), 'offers', 'others are busy');
  assert.equal(outcomeOf(growing, { ...idle, machineUse: 1, masterLoopDelayMs: 900 }), 'machine', 'it gets no cpu');
  assert.equal(outcomeOf(growing, { clusterUse: 1, 'startLatencyMs.p50': 900 }), 'master', 'its view is out of date');
  assert.equal(outcomeOf(growing, { ...idle, 'startLatencyMs.p50': 900 }), 'master', 'its responses are slow');
  assert.equal(outcomeOf(growing, idle, { seconds: [BUSY, {}] }), 'master', 'it did not respond for a second');
  assert.equal(outcomeOf(growing, { masterCpus: 0.6, generatorCpus: 0.95, generatorUse: 1 }), 'generator');
  assert.equal(
    outcomeOf(() => 5000, { clusterUse: 1 }, { kind: 'backlog' }),
    'cluster',
  );
  assert.equal(
    outcomeOf(() => 5000, { clusterUse: 1 }, { kind: 'requests' }),
    'master',
  );
});

test('a master that was stopped or gone is the limit, also on a saturated machine', () => {
  const starved = { masterCpus: 0.1, generatorUse: 0.1, machineUse: 1, masterLoopDelayMs: 900 };
  assert.equal(outcomeOf(growing, { ...starved, masterPauseMs: 6000, generatorPauseMs: 20 }), 'master');
  assert.equal(outcomeOf(growing, { ...starved, masterPauseMs: 6000, generatorPauseMs: 2000 }), 'machine');
  assert.equal(outcomeOf(growing, starved, { hasOutage: true }), 'master');
});

test('few tasks, or a short time, are not enough data', () => {
  const samples = (ms: number, submitted: number): Partial<Evidence> => {
    return {
      backlog: [
        { atMs: 0, submitted: 0, tasks: 0 },
        { atMs: ms, submitted, tasks: 0 },
      ],
    };
  };
  for (const more of [{ backlog: [] }, samples(10_000, 99), samples(100, 5000)]) {
    assert.equal(
      outcomeOf(() => 0, {}, more),
      'inconclusive',
    );
  }
});

test('a rate is not held while the cluster still fills, but a limit shows at any time', () => {
  const outcomes = [6000, 7000, 30_000].map((filledAtMs) => outcomeOf(() => 0, {}, { filledAtMs }));
  assert.deepEqual(outcomes, ['held', 'inconclusive', 'inconclusive']);
  assert.equal(outcomeOf(growing, {}, { filledAtMs: 30_000 }), 'master');
});

test('a verdict is about the achieved rate', () => {
  const [full, lower, untested] = [1020, 1500, 8000].map((requestedRate) =>
    verdictOf(() => 0, { submittedPerSecond: 1000 }, { requestedRate }),
  );
  assert.deepEqual([full.rate, lower.rate, lower.outcome, untested.lacks], [undefined, 1000, 'held', 'rate']);
});

test('a cluster that is full below the requested rate has not held that rate', () => {
  const { outcome, lacks } = verdictOf(() => 0, { submittedPerSecond: 1000, clusterUse: 1 }, { requestedRate: 1500 });
  assert.deepEqual([outcome, lacks], ['inconclusive', 'rate']);
});

test('a missed latency is put down to the generator or the machine only if they explain it', () => {
  const causeOf = (figures: Row) => verdictOf(() => 0, { 'taskLatencyMs.p99': 200, ...figures }).distortion;
  assert.equal(causeOf({ generatorPauseMs: 150, masterPauseMs: 15 }), 'generator');
  assert.equal(causeOf({ generatorPauseMs: 30, masterPauseMs: 15 }), undefined);
  assert.equal(causeOf({ generatorPauseMs: 150, masterPauseMs: 180 }), undefined);
  assert.equal(causeOf({ machineUse: 1, masterCpus: 0.18 }), 'machine');
  assert.equal(causeOf({ machineUse: 1 }), undefined, 'the master had a whole CPU');
  assert.equal(causeOf({ machineUse: 1, masterCpus: 0.18, 'taskLatencyMs.p99': 50 }), undefined);
});

function measured(outcome: Outcome, p99: number, more: Partial<Measured> = {}): Measured {
  return {
    rows: [],
    steady: { 'taskLatencyMs.p99': p99 },
    latencies: {},
    verdict: { outcome, isReached: p99 >= 100, backlog: { first: 0, last: 0 } },
    marks: [],
    counts: noCounts(),
    memory: { bytesPerAgent: null, bytesPerTask: null },
    isCut: false,
    problems: [],
    ...more,
  };
}

async function search(firstRate: number, runAt: (rate: number, isLong: boolean, stretch: number) => Measured) {
  const limit = parseObjective(DEFAULT_LIMIT);
  const found = await searchRate(
    firstRate,
    limit,
    (...given) => Promise.resolve(runAt(...given)),
    () => undefined,
  );
  return found.search;
}

test('the search finds the highest rate within 5 %, from below and from above, and confirms it', async () => {
  for (const firstRate of [1, 1000, 900_000]) {
    const { rate, trials } = await search(firstRate, (at) =>
      measured(at < 20 ? 'inconclusive' : 'held', at > 7300 ? 100 : 30),
    );
    assert.ok(rate! <= 7300 && rate! >= 7300 / 1.05, `${rate} from ${firstRate}`);
    assert.deepEqual(
      trials.filter(({ isLong }) => isLong),
      trials.slice(-1),
    );
  }
});

test('a rate that only short runs hold is lowered', async () => {
  const { rate, trials } = await search(1000, (at, isLong) =>
    measured(at > (isLong ? 3000 : 4000) ? 'master' : 'held', 30),
  );
  assert.equal(rate, 2920);
  assert.equal(trials.filter(({ isLong }) => isLong).length, 4);
});

test('the search confirms nothing if no rate holds, and ends with a run that loses tasks', async () => {
  assert.equal((await search(1000, (at) => measured(at < 20 ? 'inconclusive' : 'held', 500))).rate, null);
  assert.equal((await search(1000, () => measured('master', 500))).rate, null);
  const { rate, trials } = await search(1000, (at) => measured('held', 30, at > 1000 ? { problems: ['lost'] } : {}));
  assert.deepEqual([rate, trials.length], [null, 2]);
});

test('the search never raises a rate whose latency was too high, however little data it had', async () => {
  const { rate, trials } = await search(40, (at) => (at > 20 ? measured('inconclusive', 3000) : measured('held', 30)));
  assert.equal(rate, 20);
  assert.equal(Math.max(...trials.map((trial) => trial.rate)), 40);

  const lowered = await search(40, (at, isLong) => {
    if (isLong && at > 36) return measured('inconclusive', 3000);
    return measured('held', at > 40 ? 500 : 30);
  });
  assert.equal(lowered.rate, 36);
});

test('the search repeats a run without enough data for longer, and follows that verdict', async () => {
  const { rate, trials } = await search(40, (at, _isLong, stretch) =>
    measured(stretch === 1 ? 'inconclusive' : at > 20 ? 'cluster' : 'held', 30),
  );
  assert.equal(rate, 20);
  assert.deepEqual(
    trials.slice(0, 4).map((trial) => trial.rate),
    [40, 40, 20, 20],
  );
  assert.ok(trials.every(({ isRepeat = false }, at) => isRepeat === (at % 2 === 1)));
});
