/** The main process of a load test, with workers that only return numbers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MeteError } from '../../../src/base/errors.js';
import { createLatencySet, packLatencies } from '../../../src/sim/load/histograms.js';
import { type Counts, noCounts } from '../../../src/sim/load/measures.js';
import { parseObjective } from '../../../src/sim/load/objective.js';
import type { RemoteWorker } from '../../../src/sim/load/worker-channel.js';
import type { Measured } from '../../../src/sim/load/result.js';
import { type LoadOptions, runLoad } from '../../../src/sim/load/run-load.js';
import { findScenario, workloadOf } from '../../../src/sim/load/scenarios.js';
import { Watch } from '../../../src/sim/load/watch.js';
import { recordDuration } from '../../../src/sim/workloads/model/duration-histogram.js';

function worker(counts: Partial<Counts>, more: Partial<RemoteWorker> = {}): RemoteWorker {
  const all = { ...noCounts(), agents: 100, frameworks: 20, ...counts };
  const sample = (): ReturnType<RemoteWorker['sample']> => Promise.resolve({ counts: all, latencies: {} });
  const calls = { follow: () => undefined, begin: () => undefined, submitOne: () => undefined };
  return { ...calls, stop: () => undefined, sample, ...more };
}

function options(own: RemoteWorker, durationMs: number, more: Partial<LoadOptions> = {}): LoadOptions {
  const parameters = { ...findScenario('steady').parameters, warmUpMs: 0, durationMs };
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
    onRow: () => undefined,
    isStopped: () => false,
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
  assert.deepEqual(problems, ['5 tasks still run, or their terminal status is not acknowledged']);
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
      sample: () => Promise.resolve({ counts, latencies: {} }),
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
        return Promise.resolve({ counts: { ...counts }, latencies: {} });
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
    return Promise.resolve({ counts, latencies: {} });
  };
  const { problems } = await runLoad(options(worker({}, { sample }), 100));
  assert.deepEqual(problems, []);
});

test('agents that the master rejects end the test, with the reason and their principal', async () => {
  const refusal = 'the agent is not authenticated';
  const sample = { counts: { ...noCounts(), frameworks: 20 }, latencies: {}, refusal };
  const own = worker({}, { sample: () => Promise.resolve(sample) });
  await assert.rejects(runLoad(options(own, 100, { principal: 'load' })), (error: MeteError) => {
    assert.equal(error.code, 'NOT_AUTHENTICATED');
    assert.match(error.message, /^NOT_AUTHENTICATED: --principal "load": .*: the agent is not authenticated; /);
    return true;
  });
});

test('agents that do not reconnect after the master was killed are reported', async () => {
  let isKilled = false;
  const counts = { ...noCounts(), agents: 100, frameworks: 20 };
  const sample = (): ReturnType<RemoteWorker['sample']> =>
    Promise.resolve({ counts: { ...counts, ...(isKilled ? { agents: 99, runningAfterKill: 1 } : {}) }, latencies: {} });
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
      sample: () => Promise.resolve({ counts: withdrawn ? { ...counts, waiting: 0 } : counts, latencies: {} }),
    },
  );
  const { objective } = await runLoad(options(own, 600_000, { objective: parseObjective('endsPerSecond < 0') }));
  assert.equal(objective?.isReached, true, 'too many waiting tasks count as reached');
});

/** A worker that gets a hundred tasks at each sample; the master launches them until it stops. */
function stoppingPart(lastLook: number): RemoteWorker {
  const launchedMs = createLatencySet();
  let looks = 0;
  let isOver = false;
  return worker(
    {},
    {
      stop: () => void (isOver = true),
      sample: () => {
        const submitted = ++looks * 100;
        const launched = Math.min(looks, lastLook) * 100;
        launchedMs.offerLatencyMs.reset();
        if (looks <= lastLook) recordDuration(launchedMs.offerLatencyMs, 5, 100);
        const waiting = isOver ? 0 : submitted - launched;
        const counts = { ...noCounts(), agents: 100, frameworks: 20, submitted, launched, ended: submitted, waiting };
        return Promise.resolve({ counts, latencies: packLatencies(launchedMs) });
      },
    },
  );
}

async function untilBroken(text: string): Promise<Measured> {
  const given = options(stoppingPart(30), 50_000, { objective: parseObjective(text) });
  return runLoad({ ...given, setup: { ...given.setup, parameters: { ...given.setup.parameters, stepMs: 500 } } });
}

test('a master that stops launching tasks reaches a latency objective, because waiting tasks count', async () => {
  const { objective, steady } = await untilBroken('offerLatencyMs.p99 > 100');
  assert.equal(objective?.isReached, true);
  assert.ok(objective.steps.at(-1)!.figures['offerLatencyMs.p99']! > 100);
  assert.deepEqual(steady, objective.steps.at(-2)?.figures, 'the result is the last step within the objective');
});

test('it does so even if the figure of the objective is unknown then', async () => {
  const { objective } = await untilBroken('startLatencyMs.p99 > 100');
  assert.equal(objective?.isReached, true);
  assert.equal(objective.steps.at(-1)?.figures['launchesPerSecond'], 0);
});

test('a window has no latencies from before its start', async () => {
  const timed = createLatencySet();
  recordDuration(timed.offerLatencyMs, 10);
  const own = worker(
    {},
    {
      sample: (latencies) => {
        const packed = latencies ? packLatencies(timed) : {};
        if (latencies) timed.offerLatencyMs.reset();
        return Promise.resolve({ counts: noCounts(), latencies: packed });
      },
    },
  );
  const watch = new Watch(options(own, 0));
  await watch.until('warm-up', () => true); // the first sample produces a row
  recordDuration(timed.offerLatencyMs, 20);
  await watch.until('warm-up', () => true);
  const window = watch.window();
  recordDuration(timed.offerLatencyMs, 30);
  await window.end();
  assert.equal(window.latencies.offerLatencyMs.totalCount, 1);
});
