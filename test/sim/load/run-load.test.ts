/** The main process of a load test, with workers that only return numbers. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { MeteError } from '../../../src/base/errors.js';
import { LatencyRecorder } from '../../../src/sim/load/latency-recorder.js';
import { type Counts, noCounts } from '../../../src/sim/load/measures.js';
import { parseObjective } from '../../../src/sim/load/objective.js';
import type { RemoteWorker } from '../../../src/sim/load/worker-channel.js';
import type { Measured } from '../../../src/sim/load/result.js';
import { type LoadOptions, runLoad } from '../../../src/sim/load/run-load.js';
import { findScenario, workloadOf } from '../../../src/sim/load/scenarios.js';
import { lackText } from '../../../src/sim/load/lack-advice.js';

function worker(counts: Partial<Counts>, more: Partial<RemoteWorker> = {}): RemoteWorker {
  const all = { ...noCounts(), agents: 100, frameworks: 20, ...counts };
  const sample = (): ReturnType<RemoteWorker['sample']> => Promise.resolve({ counts: all, latencies: [] });
  const calls = {
    follow: () => undefined,
    prepare: () => undefined,
    begin: () => undefined,
    submitOne: () => undefined,
  };
  return { ...calls, stop: () => undefined, sample, ...more };
}

function options(own: RemoteWorker, durationMs: number, more: Partial<LoadOptions> = {}): LoadOptions {
  const parameters = { ...findScenario('steady').parameters, warmUpMs: 0, taskLengthMs: 0, durationMs };
  const none = (): Promise<Record<string, number>> => Promise.resolve({});
  const setup = { scenario: 'steady', parameters, seed: 1 };
  return {
    setup,
    workload: workloadOf(setup),
    workers: [own],
    drainMs: 60_000,
    objective: null,
    nameSuffix: '',
    readAll: none,
    readMaster: none,
    killMaster: null,
    // Otherwise the verdict would depend on how busy this machine is.
    isRemote: true,
    onRow: () => undefined,
    isStopped: () => false,
    onFailure: (error) => assert.fail(String(error)),
    ...more,
  };
}

test('a test that is interrupted while draining does not report that nothing was lost', async () => {
  let isStopped = false;
  const own = worker({ live: 5 }, { stop: () => void (isStopped = true) });
  const { isCut } = await runLoad(options(own, 100, { isStopped: () => isStopped }));
  assert.equal(isCut, true);
});

test('a test whose tasks outlast the time for draining reports them at the first check', async () => {
  let checks = 0;
  const readAll = () => {
    checks++;
    return Promise.resolve({});
  };
  const readMaster = () => Promise.resolve({ 'process/rss_bytes': 1 });
  const { problems } = await runLoad(options(worker({ live: 5 }), 100, { drainMs: 100, readAll, readMaster }));
  assert.match(problems.join('\n'), /^--drain 100ms expired with 0 tasks waiting and 5 running .*$/);
  // The other two readings are before and after the test.
  assert.equal(checks, 3);
});

test('a test with a limited number of tasks ends when all run', { timeout: 30_000 }, async () => {
  let isOver = false;
  const counts = { ...noCounts(), agents: 100, frameworks: 20, submitted: 50, running: 52, lost: 9, lostRunning: 2 };
  const own = worker(
    {},
    {
      stop: () => void (isOver = true),
      sample: () => Promise.resolve({ counts, latencies: [] }),
    },
  );
  const given = options(own, Infinity, { isStopped: () => isOver });
  const parameters = { ...given.setup.parameters, tasks: 50 };
  await runLoad({ ...given, setup: { ...given.setup, parameters } });
  assert.ok(isOver);
});

test('a workload with a last task ends with it, and the result has its duration', { timeout: 30_000 }, async () => {
  const own = worker({ submitted: 50, running: 50, ended: 50 });
  const { makespanMs } = await runLoad(options(own, 0, { allTasks: 50 }));
  assert.equal(typeof makespanMs, 'number');
});

test('a workload does not end before its last task if one was submitted when the master was killed', async () => {
  let looks = 0;
  let endedAtStop = 0;
  const counts = { ...noCounts(), agents: 100, frameworks: 20, submitted: 51, ended: 49 };
  const own = worker(
    {},
    {
      stop: () => void (endedAtStop = counts.ended),
      sample: () => {
        if (looks > 0) Object.assign(counts, { runningAfterKill: 1, ended: ++looks < 10 ? 50 : 51 });
        return Promise.resolve({ counts: { ...counts }, latencies: [] });
      },
    },
  );
  const given = options(own, 0, { allTasks: 50, killMaster: () => Promise.resolve(void (looks = 1)) });
  const parameters = { ...given.setup.parameters, restartAtMs: 1 };
  const { problems } = await runLoad({ ...given, setup: { ...given.setup, parameters } });
  assert.deepEqual([endedAtStop, problems], [51, []]);
});

test('a test that ends before the master is to be killed says so', async () => {
  const given = options(worker({}), 100, { killMaster: () => Promise.reject(new Error('it was killed')) });
  const parameters = { ...given.setup.parameters, restartAtMs: 600_000 };
  const { problems } = await runLoad({ ...given, setup: { ...given.setup, parameters } });
  assert.deepEqual(problems, ['the master was not killed: the test ended before --restart-at']);
});

test('the time in which workers read a trace is not that of agents to register', async (t) => {
  let nowMs = 0;
  let looks = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const sample = (): ReturnType<RemoteWorker['sample']> => {
    nowMs += looks++ === 0 ? 600_000 : 50;
    const counts = { ...noCounts(), agents: looks < 5 ? 0 : 100, frameworks: 20 };
    return Promise.resolve({ counts, latencies: [] });
  };
  const { problems } = await runLoad(options(worker({}, { sample }), 100));
  assert.deepEqual(problems, []);
});

test('agents that the master rejects end the test, with the reason and their principal', async () => {
  const refusal = 'the agent is not authenticated';
  const sample = { counts: { ...noCounts(), frameworks: 20 }, latencies: [], refusal };
  const own = worker({}, { sample: () => Promise.resolve(sample) });
  const errors: MeteError[] = [];
  const onFailure = (error: unknown): void => void errors.push(error as MeteError);
  const { failure, verdict } = await runLoad(options(own, 100, { principal: 'load', onFailure }));
  assert.deepEqual(
    errors.map(({ code }) => code),
    ['NOT_AUTHENTICATED'],
  );
  assert.match(failure!, /^NOT_AUTHENTICATED: --principal "load": .*: the agent is not authenticated; /);
  assert.equal(verdict?.outcome, 'inconclusive');
});

test('agents that do not reconnect after the master was killed are reported', async () => {
  let isKilled = false;
  const counts = { ...noCounts(), agents: 100, frameworks: 20 };
  const sample = (): ReturnType<RemoteWorker['sample']> =>
    Promise.resolve({ counts: { ...counts, ...(isKilled ? { agents: 99, runningAfterKill: 1 } : {}) }, latencies: [] });
  const followed: string[] = [];
  const submitOne = (): void => void followed.push('one more task');
  const own = worker({}, { sample, submitOne, follow: (master) => void followed.push(master) });
  const given = options(own, 100);
  const parameters = { ...given.setup.parameters, restartAtMs: 1, agents: 100 };
  const { problems, marks } = await runLoad({
    ...given,
    setup: { ...given.setup, parameters },
    killMaster: ({ mark, follow }) => {
      isKilled = true;
      mark('another one leads');
      follow('another:1');
      return Promise.resolve();
    },
    joinTimeoutMs: 200,
  });
  assert.deepEqual(followed, ['another:1', 'one more task']);
  const back = ['all frameworks have reconnected', 'a task submitted at the kill runs'];
  const came = ['master killed', 'another one leads', ...back];
  assert.deepEqual(
    marks.map(({ text }) => text),
    came,
  );
  assert.deepEqual(problems, ['only 99 of 100 agents have reconnected']);
});

test('a growing rate ends at a million waiting tasks', { timeout: 30_000 }, async () => {
  let withdrawn = false;
  const counts = { ...noCounts(), agents: 100, frameworks: 20, waiting: 1_000_001 };
  const own = worker(
    {},
    {
      stop: (withdraw) => void (withdrawn = withdraw),
      sample: () => Promise.resolve({ counts: withdrawn ? { ...counts, waiting: 0 } : counts, latencies: [] }),
    },
  );
  const { objective } = await runLoad(options(own, 600_000, { objective: parseObjective('endsPerSecond < 0') }));
  assert.equal(objective?.isReached, true, 'too many waiting tasks count as reached');
});

interface Queue {
  /** Tasks that are launched per sample. */
  readonly capacity: (look: number) => number;
  readonly stepMs?: number;
  readonly warmUpMs?: number;
}

/**
 * A worker in virtual time, in which each sample takes 100 ms and brings 100 tasks. They are launched in order, and
 * end at once.
 */
function queueingWorker(t: TestContext, { capacity, stepMs, warmUpMs = 0 }: Queue): RemoteWorker {
  const periods = { warmUpMs, stepMs: stepMs ?? null };
  const [recorder, withdrawn] = [new LatencyRecorder(periods), new LatencyRecorder(periods)];
  const counts = { ...noCounts(), agents: 100, frameworks: 20 };
  let nowMs = 0;
  let phase: 'joins' | 'submits' | 'drains' = 'joins';
  let waiting: number[] = [];
  t.mock.method(performance, 'now', () => nowMs);
  const record = (to: LatencyRecorder, tasks: readonly number[]): LatencyRecorder => {
    for (const plannedMs of tasks) to.record('offerLatencyMs', nowMs - plannedMs, plannedMs);
    return to;
  };
  const advance = (): void => {
    if (phase === 'submits') waiting.push(...Array<number>(100).fill(nowMs + 95));
    if (phase === 'submits') counts.submitted += 100;
    nowMs += 100;
    const launched = waiting.splice(0, capacity(nowMs / 100));
    record(recorder, launched);
    counts.launched = counts.ended += launched.length;
  };
  return worker(
    {},
    {
      begin: () => void (phase = 'submits'),
      stop(withdraw) {
        phase = 'drains';
        if (!withdraw) return;
        record(withdrawn, waiting);
        counts.withdrawn = waiting.length;
        waiting = [];
      },
      sample(detail) {
        if (phase !== 'joins') advance();
        const unfinished = [...withdrawn.pack(), ...record(new LatencyRecorder(periods), waiting).pack()];
        return Promise.resolve({
          counts: { ...counts, waiting: waiting.length },
          latencies: detail === 'counts' ? [] : recorder.take(),
          ...(detail === 'unfinished' ? { unfinished } : {}),
        });
      },
    },
  );
}

function runQueue(
  t: TestContext,
  queue: Queue,
  durationMs: number,
  more: Partial<LoadOptions> = {},
): Promise<Measured> {
  const given = options(queueingWorker(t, queue), durationMs, more);
  const { stepMs = 5000, warmUpMs = 0 } = queue;
  return runLoad({ ...given, setup: { ...given.setup, parameters: { ...given.setup.parameters, stepMs, warmUpMs } } });
}

test('tasks that are launched while the test drains count with their whole wait', async (t) => {
  const { steady, verdict, unfinishedTasks, problems } = await runQueue(t, { capacity: () => 25 }, 2000);
  assert.ok(steady['offerLatencyMs.max']! > 6000, 'the tasks of 2 s take 8 s');
  assert.deepEqual([verdict?.outcome, unfinishedTasks, problems], ['master', 0, []]);
});

test('tasks that never end count with their wait until the end', async (t) => {
  const capacity = (look: number): number => (look <= 10 ? 100 : 0);
  const { steady, counts, unfinishedTasks } = await runQueue(t, { capacity }, 2000, { drainMs: 1000 });
  assert.equal(unfinishedTasks, counts.submitted - 1000);
  assert.ok(steady['offerLatencyMs.p99']! > 2000);
});

test('tasks of the warm-up do not count, even if they end after it', async (t) => {
  const capacity = (look: number): number => (look <= 10 ? 0 : 10_000);
  const { steady, verdict } = await runQueue(t, { capacity, warmUpMs: 1000 }, 3000);
  assert.ok(steady['offerLatencyMs.max']! < 10);
  assert.equal(verdict?.outcome, 'held');
});

const STOPS_AFTER_THREE_STEPS: Queue = { capacity: (look) => (look <= 31 ? 100 : 0), stepMs: 1000 };

test('a master that stops launching tasks reaches a latency objective, because waiting tasks count', async (t) => {
  const more = { objective: parseObjective('offerLatencyMs.p99 > 100') };
  const { objective, steady } = await runQueue(t, STOPS_AFTER_THREE_STEPS, 50_000, more);
  assert.equal(objective?.isReached, true);
  assert.ok(objective.steps.at(-1)!.figures['offerLatencyMs.p99']! > 100);
  assert.deepEqual(steady, objective.steps.at(-2)?.figures, 'the result is the last step within the objective');
});

test('a step whose backlog grows fails, whatever the objective is', async (t) => {
  const more = { objective: parseObjective('offerLatencyMs.p99 > 100000') };
  const { objective } = await runQueue(t, STOPS_AFTER_THREE_STEPS, 50_000, more);
  assert.deepEqual(
    objective?.steps.map(({ verdict }) => verdict?.outcome),
    ['held', 'held', 'held', 'master'],
  );
});

test('a test that is shorter than its tasks has no verdict, and says what to change', async (t) => {
  const given = options(queueingWorker(t, { capacity: () => 100, warmUpMs: 0, stepMs: 1000 }), 2000);
  const setup = { ...given.setup, parameters: { ...given.setup.parameters, taskLengthMs: 30_000 } };
  const { verdict, counts } = await runLoad({ ...given, setup });
  assert.deepEqual([verdict?.outcome, verdict?.lacks], ['inconclusive', 'ends']);
  assert.match(lackText('ends', { setup, counts }), /^tasks take 30 s, .*--duration/);
});

test('a test whose master exits has the results until then, and is not held', async (t) => {
  const isStopped = (): boolean => {
    if (performance.now() < 2500) return false;
    throw new Error('the master exited');
  };
  const { failure, verdict, steady, rows } = await runQueue(t, { capacity: () => 100 }, 50_000, {
    isStopped,
    onFailure: () => undefined,
  });
  assert.deepEqual(
    [failure, verdict?.outcome, steady['endsPerSecond'], rows.length],
    ['the master exited', 'inconclusive', 1000, 2],
  );
});

test('a step that spans a growth of the rate reports the lower rate', async (t) => {
  const periods = { warmUpMs: 1500, stepMs: 1000 };
  const own = queueingWorker(t, { capacity: () => 100, ...periods });
  const given = options(own, 3000, { objective: parseObjective('offerLatencyMs.p99 > 100') });
  const parameters = { ...given.setup.parameters, ...periods, growth: 2 };
  const { objective } = await runLoad({ ...given, setup: { ...given.setup, parameters } });
  assert.equal(objective?.steps[0]?.rate, 2000);
});

test('no step passes an objective without samples', async (t) => {
  const more = { objective: parseObjective('probeLatencyMs.p99 > 0') };
  const { objective } = await runQueue(t, { capacity: () => 100, stepMs: 1000 }, 2000, more);
  assert.deepEqual(
    objective?.steps.map(({ verdict }) => verdict?.lacks),
    ['samples', 'samples'],
  );
});

test('a failover that the test has not caused is followed and recorded, and may repeat updates', async () => {
  const counts = { ...noCounts(), agents: 100, frameworks: 20 };
  const own = worker(
    {},
    {
      begin: () => void Object.assign(counts, { agents: 0, disconnects: 100, live: 1 }),
      follow: () => void Object.assign(counts, { agents: 100, endedAgain: 3, live: 0 }),
      sample: () => Promise.resolve({ counts: { ...counts }, latencies: [] }),
    },
  );
  const { events, problems } = await runLoad(options(own, 100, { findNewLeader: () => Promise.resolve('other:1') }));
  assert.deepEqual(
    events?.map(({ text }) => text),
    ['connections to the master lost', 'failover to other:1', 'all have reconnected'],
  );
  assert.deepEqual(problems, []);
});

test('each step of a growing rate gets its tasks, however long the first gap is', () => {
  const parameters = {
    ...findScenario('steady').parameters,
    rate: 2,
    growth: 8,
    stepMs: 2000,
    arrivals: 'even',
    tasks: 2400,
  };
  const byStep = [0, 0, 0, 0];
  for (const { atMs, count } of workloadOf({ scenario: 'steady', parameters, seed: 1 }).batches())
    byStep[Math.floor(atMs / 2000)] += count;
  assert.deepEqual(byStep, [100, 0, 200, 2100]);
});
