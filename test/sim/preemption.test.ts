/** Preemption in simulations: random workloads, random faults, and the preview for a running cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../src/base/random.js';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import { MAX_PREEMPTIONS } from '../../src/master/core/preemption/candidates.js';
import { PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { checkMaster } from '../../src/sim/faults/invariants.js';
import { createPreemptionPlay } from '../../src/sim/faults/preemption-play.js';
import { describeBreach, runSeeds } from '../../src/sim/faults/seeds.js';
import type { Preempted } from '../../src/sim/workloads/preemption-preview.js';
import { simulateWorkload } from '../../src/sim/workloads/simulate-workload.js';
import { Simulation } from '../../src/sim/workloads/simulation.js';
import { forecast } from '../../src/sim/workloads/what-if.js';
import { DEFAULT_BEHAVIOR, type TaskBatch, type Workload } from '../../src/sim/workloads/model/workload.js';
import { agentOf, frameworkOf, snapshotOf, taskOf } from './snapshot-parts.js';

const engine = createEngineFactory('typescript');
const behavior = { ...DEFAULT_BEHAVIOR, statesDemand: true };
const SECOND = 1000;
const RUNS = Number(process.env['METE_RUNS'] ?? 10);

/** Three times more work than the agents can run, with guarantees that are met when all is done. */
function randomWorkload(seed: number): Workload {
  const random = createRandom(seed);
  const roles = ['ads', 'ads', 'eng/web', 'eng/ml'];
  const batches = Array.from({ length: 30 }, (_, job): TaskBatch => ({
    atMs: job * 10 * SECOND,
    framework: random.whole(0, roles.length - 1),
    job,
    count: random.pick([1, 1, 1, 2]),
    isGang: true,
    need: { cpus: random.whole(1, 3), mem: 64 * random.whole(1, 4) },
    lengthMs: random.whole(10, 300) * SECOND,
    priority: random.whole(0, 2),
  }));
  return {
    name: 'random',
    agents: [{ count: 3, resources: 'cpus:4;mem:512' }],
    frameworks: roles.map((role, n) => ({ name: `f${n}`, role, behavior })),
    quotas: random.chance(0.5) ? { ads: 'cpus:3' } : {},
    limits: random.chance(0.5) ? { ads: 'cpus:8' } : {},
    batches: () => batches,
  };
}

test(`in ${RUNS} random workloads all work ends, and no job is preempted more than 8 times`, () => {
  let preempted = 0;
  for (let seed = 1; seed <= RUNS; seed++) {
    const kills = new Map<string, Set<number>>();
    const preemption = { ...PREEMPTION_DEFAULTS, waitMs: 20 * SECOND, fairShare: (seed % 3) / 2, maxLoss: 100 };
    const simulation: Simulation = new Simulation({
      workload: randomWorkload(seed),
      seed,
      allocator: { engine, allocationIntervalMs: 10 * SECOND },
      master: { preemption },
      toMaster(message) {
        if (message.type !== 'STATUS_UPDATE' || message.update.status.state !== 'TASK_KILLED') return message;
        const { state } = simulation.master;
        const task = state.frameworks.get(message.update.frameworkId)!.tasks.get(message.update.status.taskId)!;
        const { killedMs } = state.preemption!.endings.get(task)!;
        const times = kills.get(task.name) ?? new Set();
        kills.set(task.name, times.add(killedMs));
        assert.ok(times.size <= MAX_PREEMPTIONS, `seed ${seed}: ${task.name}`);
        preempted++;
        return message;
      },
    });
    while (!simulation.isSubmitted || simulation.openTasks > 0) {
      simulation.advance(30 * SECOND);
      assert.deepEqual(checkMaster(simulation.master.state), [], `seed ${seed}`);
      assert.ok(!simulation.isStuck, `seed ${seed} does not end`);
    }
  }
  assert.ok(preempted > 3 * RUNS, `${preempted} tasks were preempted`);
});

test(`${RUNS} runs with random faults and preemption violate no invariant`, () => {
  let preempted = 0;
  const options = { firstSeed: 1, runs: RUNS, engine, playOf: createPreemptionPlay };
  const { breach } = runSeeds({ ...options, progress: (_, run) => (preempted += run.preempted) });
  assert.equal(breach && describeBreach(breach), null);
  assert.ok(preempted > 0);
});

test('a simulation reports lost work, and the waits with and without preemption', () => {
  const common = { framework: 0, count: 1, need: { cpus: 2, mem: 64 } };
  const batches = [
    { ...common, job: 0, atMs: 0, lengthMs: 300 * SECOND },
    { ...common, job: 1, atMs: 20 * SECOND, lengthMs: SECOND, priority: 1 },
  ];
  const workload: Workload = {
    name: 'two',
    agents: [{ count: 1, resources: 'cpus:2;mem:512' }],
    frameworks: [{ name: 'f', role: 'ads', behavior }],
    batches: () => batches,
  };
  const outcomes = [{ ...PREEMPTION_DEFAULTS, waitMs: 9 * SECOND }, null].map((preemption) => {
    const { lostWork } = simulateWorkload(workload, { engine, seed: 1, policy: 'weighted', preemption });
    const {
      tasks,
      cpuSeconds,
      waitingMs: [urgent],
    } = lostWork!;
    return [tasks, Math.round(cpuSeconds / 10) * 10, Math.round(urgent!.max / 10 / SECOND) * 10];
  });
  assert.deepEqual(outcomes, [
    [1, 80, 20],
    [0, 0, 280],
  ]);
});

test('the preview names the tasks of a running cluster that its stated demand would preempt', () => {
  const common = { framework: 'F1', agent: 'S0', resources: 'cpus:1;mem:32' };
  const tasks = [
    taskOf({ ...common, id: 'old', since: -600 }),
    taskOf({ ...common, id: 'middle', since: -200 }),
    { ...taskOf({ ...common, id: 'fixed', since: 10 }), labels: [{ key: 'mete.preemptible', value: 'false' }] },
  ];
  const frameworks = [frameworkOf('F1', 'batch', 'ads'), frameworkOf('F2', 'report', 'ads')];
  const demand = new Map([['F2', [{ role: 'ads', resources: { cpus: 1 }, count: 1, waiting: 1, priority: 10 }]]]);
  const snapshot = { ...snapshotOf([agentOf('S0', 'cpus:3;mem:512')], frameworks, { tasks }), demand };
  const preempted: Preempted[] = [];
  const preemption = { settings: PREEMPTION_DEFAULTS, preempted };
  const changes = { agents: [], frameworks: [], weights: {}, quotas: [], preemption };
  const after = forecast(snapshot, changes, { engine, seed: 1, afterMs: 120 * SECOND, allocator: {}, master: {} });
  assert.deepEqual(
    preempted.map(({ task, message }) => [task, message]),
    [['middle', 'preempted for ads/report by priority 10; 4 cpu-minutes lost']],
  );
  assert.deepEqual(
    after.map(({ later }) => Math.round(later[0]!)),
    [2, 1],
  );
});

test('in the preview, a job of the master preempts another one, although they share a framework', () => {
  const tasks = [taskOf({ framework: 'F1', agent: 'S0', resources: 'cpus:1;mem:32', id: 'crunch', since: -600 })];
  const demand = new Map([['F1', [{ role: 'ads', resources: { cpus: 1 }, count: 1, waiting: 1, priority: 5 }]]]);
  const victims = ['mete jobs', 'one job'].map((name) => {
    const cluster = snapshotOf([agentOf('S0', 'cpus:1;mem:512')], [frameworkOf('F1', name, 'ads')], { tasks });
    const preemption = { settings: PREEMPTION_DEFAULTS, preempted: [] as Preempted[] };
    const changes = { agents: [], frameworks: [], weights: {}, quotas: [], preemption };
    forecast({ ...cluster, demand }, changes, { engine, seed: 1, afterMs: 60 * SECOND, allocator: {}, master: {} });
    return preemption.preempted.map(({ task }) => task);
  });
  assert.deepEqual(victims, [['crunch'], []]);
});
