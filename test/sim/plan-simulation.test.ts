/** `mete sim … --policy plan`: jobs that state how long they take. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PLAN_ORDERS } from '../../src/allocator/scheduler/model.js';
import { createRandom } from '../../src/base/random.js';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import {
  combined,
  overstated,
  sampled,
  simulatePlan,
  simulateWithMaster,
} from '../../src/sim/workloads/plan-simulation.js';
import { inRacks } from '../../src/sim/workloads/model/agent-groups.js';
import { DEFAULT_BEHAVIOR, type TaskBatch, type Workload } from '../../src/sim/workloads/model/workload.js';
import { mete } from '../clients/cli/run-mete.js';

const MINUTE_MS = 60_000;

function workloadOf(jobs: readonly [atMinutes: number, cpus: number, minutes: number][]): Workload {
  const batches = jobs.map(([at, cpus, minutes], job): TaskBatch => {
    return { atMs: at * MINUTE_MS, framework: 0, job, count: 1, need: { cpus, mem: 1 }, lengthMs: minutes * MINUTE_MS };
  });
  return {
    name: 'jobs',
    agents: [{ count: 1, resources: 'cpus:4;mem:100' }],
    frameworks: [{ name: 'users', role: 'users', behavior: DEFAULT_BEHAVIOR }],
    batches: () => batches,
  };
}

test('small jobs fill the gap before a large one, and do not delay it', () => {
  // The last job ends before the large one starts, the one before it would not.
  const jobs = workloadOf([
    [0, 2, 60],
    [1, 4, 60],
    [2, 2, 60],
    [3, 2, 30],
  ]);
  const { meanWaitMs, longestWaitMs, meanSlowdown, neverStarted } = simulatePlan(jobs, 'fifo');
  const waits = [0, 59, 118, 0];
  assert.equal(meanWaitMs, (waits.reduce((sum, wait) => sum + wait) / 4) * MINUTE_MS);
  assert.equal(longestWaitMs, 118 * MINUTE_MS);
  assert.equal(meanSlowdown, (1 + 119 / 60 + 178 / 60 + 1) / 4);
  assert.equal(neverStarted, 0);
});

test('short jobs come first, or the oldest; in the order fair not before one with a promise', () => {
  const jobs = workloadOf([
    [0, 4, 10],
    [1, 4, 100],
    [2, 4, 1],
  ]);
  assert.equal(simulatePlan(jobs, 'short-first').longestWaitMs, 10 * MINUTE_MS);
  assert.equal(simulatePlan(jobs, 'fair').longestWaitMs, 108 * MINUTE_MS);
  const together = workloadOf([
    [0, 4, 10],
    [1, 4, 100],
    [1, 4, 1],
  ]);
  assert.equal(simulatePlan(together, 'fair').longestWaitMs, 10 * MINUTE_MS);
  assert.equal(simulatePlan(jobs, 'fifo').longestWaitMs, 108 * MINUTE_MS);
});

test('the scheduler alone and the whole master start jobs at about the same times', () => {
  const random = createRandom(1);
  const batches = Array.from({ length: 40 }, (_, job): TaskBatch => {
    const tasks = { count: random.whole(1, 4), need: { cpus: random.whole(1, 2), mem: 1 }, isGang: true, near: 'rack' };
    const lengthMs = random.whole(30_000, 300_000);
    return { atMs: job * 20_000, framework: job % 2, job, ...tasks, lengthMs, priority: random.whole(0, 1) };
  });
  const workload: Workload = {
    name: 'jobs',
    agents: inRacks([{ count: 4, resources: 'cpus:4;mem:100' }], 2),
    frameworks: ['a', 'b'].map((name) => ({ name, role: name, behavior: DEFAULT_BEHAVIOR })),
    batches: () => batches,
  };
  for (const order of PLAN_ORDERS) {
    const alone = simulatePlan(workload, order);
    const whole = simulateWithMaster(workload, order, { engine: createEngineFactory('typescript'), seed: 1 });
    assert.deepEqual([whole.count, whole.neverStarted], [40, 0]);
    assert.ok(alone.meanSlowdown > 2, 'jobs compete');
    const ratio = whole.meanWaitMs / alone.meanWaitMs;
    assert.ok(ratio > 0.85 && ratio < 1.15, `${order}: ${whole.meanWaitMs} and ${alone.meanWaitMs} ms`);
  }
});

test('samples, overstated durations and jobs that never fit', () => {
  const jobs = workloadOf([
    [0, 1, 1],
    [5, 8, 1],
    [6, 1, 1],
    [7, 1, 1],
  ]);
  assert.equal(simulatePlan(jobs, 'fair').neverStarted, 1);
  assert.deepEqual(
    [...sampled(jobs, 2, 1).batches()].map(({ job, atMs }) => [job, atMs]),
    [[2, 0]],
  );
  const stated = [...overstated(jobs, 5, 1).batches()].map(({ lengthMs, statedMs }) => statedMs! / lengthMs);
  assert.ok(stated.every((factor) => factor >= 1 && factor <= 5) && new Set(stated).size === 4, stated.join());
  const parts = [sampled(jobs, 0, 2), sampled(jobs, 2, 2)].map((part) => simulatePlan(part, 'fair'));
  const { count, meanSlowdown, neverStarted } = combined(parts);
  assert.deepEqual([count, meanSlowdown, neverStarted], [3, 1, 1]);
});

test('prints a table of orders; rejects flags without effect', async () => {
  const file = fileURLToPath(new URL('./workloads/samples/log.swf', import.meta.url));
  const plan = ['sim', 'trace', file, '--policy', 'plan'];
  const { out, code } = await mete(...plan, '--agents', '1*cpus:64;mem:65536');
  assert.equal(code, 0);
  assert.match(out, /\norder +jobs +mean slowdown +mean wait +longest wait +cpu utilisation\n/);
  assert.match(out, /\nfair +4 +1\.0 .*\nshort-first .*\nfifo /);
  const errors: readonly (readonly [args: readonly string[], error: RegExp])[] = [
    [[...plan, '--order', 'lifo'], /--order "?lifo"?: unknown order; use fair, short-first, fifo/],
    [[...plan, '--samples', 'all'], /--samples "?all"?: it is not a number of jobs/],
    [[...plan, '--samples', '4'], /--samples "?4"?: the trace has no job there/],
    [[...plan, '--html', 'x.html'], /--html "?x.html"?: it cannot be combined with --policy plan/],
    [[...plan, '--preemption'], /--preemption.*: it cannot be combined with --policy plan/],
    [[...plan, '--preemption-wait', '5secs'], /preemption is off/],
    [['sim', 'trace', file, '--forecasts', '1mins', '--preemption'], /it cannot be combined with --forecasts/],
    [['sim', 'trace', file, '--order', 'fair'], /--order "?fair"?: .* without --policy plan/],
    [['sim', 'trace', file, '--policy', 'plan,drf'], /with other policies; use the policy durations/],
    [['sim', 'kueue-topology', '--policy', 'plan'], /it ignores the quota limits of kueue-topology/],
  ];
  for (const [args, error] of errors) assert.match((await mete(...args)).err, error);
});
