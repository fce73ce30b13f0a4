/** Simulated frameworks with gangs and priorities on a real master core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { Simulation } from '../../../src/sim/workloads/simulation.js';
import { inRacks } from '../../../src/sim/workloads/model/agent-groups.js';
import type { LaunchedTask, TaskStep } from '../../../src/sim/workloads/model/framework-state.js';
import { frameworkReceives } from '../../../src/sim/workloads/model/simulated-framework.js';
import {
  DEFAULT_BEHAVIOR,
  type OfferBehavior,
  type TaskBatch,
  type Workload,
} from '../../../src/sim/workloads/model/workload.js';
import type { SchedulerCall } from '../../../src/protocol/messages/messages.js';

interface Played {
  readonly simulation: Simulation;
  /** In the order of their launches. */
  readonly launched: readonly LaunchedTask[];
}

/** Two frameworks on 16 cpus in two racks. */
function play(
  batches: readonly TaskBatch[],
  behavior: Partial<OfferBehavior> = { statesDemand: true },
  more: Partial<Workload> = {},
): Played {
  const launched: LaunchedTask[] = [];
  const simulation = new Simulation({
    workload: {
      name: 'test',
      agents: inRacks([{ count: 4, resources: 'cpus:4;mem:4096' }], 2),
      frameworks: ['a', 'b'].map((name) => ({ name, role: name, behavior: { ...DEFAULT_BEHAVIOR, ...behavior } })),
      batches: () => batches,
      ...more,
    },
    seed: 1,
    allocator: { engine: createEngineFactory('typescript') },
    stepped: (step, task) => void (step === 'launched' && launched.push(task)),
  });
  return { simulation, launched };
}

function job(number: number, count: number, cpus: number, more: Partial<TaskBatch> = {}): TaskBatch {
  return { atMs: 0, framework: 0, job: number, count, need: { cpus, mem: 10 }, lengthMs: 2000, ...more };
}

for (const statesDurations of [false, true]) {
  test(`gangs start together in one rack, ${statesDurations ? 'with' : 'without'} stated durations`, () => {
    const jobs = Array.from({ length: 30 }, (_, i) => {
      const gang = i % 4 === 3 ? {} : { isGang: true, near: 'rack' };
      return job(i, 2 + (i % 3), 1 + (i % 2), { ...gang, atMs: 100 * i, framework: i % 5 === 0 ? 1 : 0 });
    });
    const { simulation, launched } = play(jobs, { statesDemand: true, statesDurations });
    simulation.advance(300_000);
    assert.equal(simulation.openTasks, 0);
    const rackOf = ({ agentId }: LaunchedTask): string | undefined =>
      simulation.master.state.agents.get(agentId)!.info.attributes![0]!.text;
    for (const gang of jobs.filter(({ isGang }) => isGang === true)) {
      const tasks = launched.filter(({ batch }) => batch === gang);
      assert.equal(tasks.length, gang.count);
      assert.equal(new Set(tasks.map((task) => `${task.launchedMs} ${rackOf(task)}`)).size, 1, `job ${gang.job}`);
    }
  });
}

for (const statesDemand of [false, true]) {
  test(`jobs of higher priority start first, ${statesDemand ? 'with' : 'without'} stated demand`, () => {
    const waiting = [0, 5, -1, 5].map((priority, i) => job(i + 1, 4, 4, { atMs: 500, priority }));
    const { simulation, launched } = play([job(0, 4, 4), ...waiting], { statesDemand });
    simulation.advance(60_000);
    assert.deepEqual([...new Set(launched.map(({ batch }) => batch.job))], [0, 2, 4, 1, 3]);
  });
}

test('a role does not get more than its limit', () => {
  const { simulation, launched } = play([job(0, 9, 1)], { statesDemand: true }, { limits: { a: 'cpus:3' } });
  simulation.advance(1500);
  assert.equal(launched.length, 3);
});

test('if a task of a gang is lost, the others are killed, and the gang waits again before younger jobs', () => {
  const { simulation } = play([job(0, 3, 4, { isGang: true }), job(1, 2, 4, { isGang: true, atMs: 200 })]);
  simulation.advance(500);
  const framework = simulation.frameworks[0]!;
  const [calls, steps]: [SchedulerCall[], TaskStep[]] = [[], []];
  const outlet = {
    call: (call: SchedulerCall) => void calls.push(call),
    setTimer: () => undefined,
    stepped: (step: TaskStep) => void steps.push(step),
  };
  const [first, ...others] = framework.tasks.keys();
  const preempted = { taskId: first!, state: 'TASK_KILLED', reason: 'REASON_CONTAINER_PREEMPTED' } as const;
  frameworkReceives(framework, { type: 'UPDATE', status: preempted }, 600, outlet);
  assert.deepEqual(
    calls.splice(0).map((call) => call.type === 'KILL' && call.taskId),
    others,
  );
  for (const taskId of others) {
    frameworkReceives(framework, { type: 'UPDATE', status: { taskId, state: 'TASK_KILLED' } }, 700, outlet);
  }
  assert.deepEqual(steps, ['lost', 'lost', 'lost']);
  const stated = calls.map((call) => call.type === 'REVIVE' && call.demand?.['a']?.map((one) => [one.count, one.gang]));
  assert.deepEqual(stated, [
    [
      [3, true],
      [2, true],
    ],
  ]);
});
