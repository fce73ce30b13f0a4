/** Simulated agents and frameworks on a real master core: all submitted tasks run and end with any offer behavior. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { Simulation } from '../../../src/sim/workloads/simulation.js';
import type { AgentCall, SchedulerCall } from '../../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../../../src/protocol/schema/schema.js';
import { agentReceives, createSimulatedAgent } from '../../../src/sim/workloads/model/simulated-agent.js';
import { createSimulatedFramework, type TaskStep } from '../../../src/sim/workloads/model/framework-state.js';
import { frameworkReceives, onFrameworkTimer, submit } from '../../../src/sim/workloads/model/simulated-framework.js';
import type { OfferBehavior, TaskBatch } from '../../../src/sim/workloads/model/workload.js';

const STEADY: OfferBehavior = { tasksPerOffer: 10, refuseSeconds: 5, holdMs: 0, suppresses: true, killShare: 0 };
const NEED = { cpus: 1, mem: 100 };

function play(
  behavior: readonly Partial<OfferBehavior>[],
  batches: readonly TaskBatch[],
  advanceMs = 600_000,
): { simulation: Simulation; steps: Map<string, number> } {
  const steps = new Map<string, number>();
  const simulation = new Simulation({
    workload: {
      name: 'test',
      agents: [
        { count: 2, resources: 'cpus:4;mem:4096', attributes: 'rack:r1' },
        { count: 2, resources: 'cpus:4;mem:4096', attributes: 'rack:r2' },
      ],
      frameworks: behavior.map((own, i) => ({ name: `f${i}`, role: `role${i}`, behavior: { ...STEADY, ...own } })),
      batches: () => batches,
    },
    seed: 1,
    allocator: { engine: createEngineFactory('typescript') },
    stepped(step: TaskStep, _task, _atMs, framework) {
      const key = `f${framework} ${step}`;
      steps.set(key, (steps.get(key) ?? 0) + 1);
    },
  });
  simulation.advance(advanceMs);
  return { simulation, steps };
}

const batch = (framework: number, more: Partial<TaskBatch> = {}): TaskBatch => {
  return { atMs: 0, framework, job: framework, count: 50, need: NEED, lengthMs: 3000, ...more };
};

test('every submitted task runs and ends; no resources remain allocated', () => {
  const { simulation, steps } = play([{}, { suppresses: false }], [batch(0), batch(1), batch(0, { atMs: 90_000 })]);
  assert.equal(simulation.openTasks, 0);
  assert.deepEqual(Object.fromEntries(steps), {
    'f0 launched': 100,
    'f0 running': 100,
    'f0 ended': 100,
    'f1 launched': 50,
    'f1 running': 50,
    'f1 ended': 50,
  });
  simulation.world.runUntil(simulation.world.nowMs + 10_000);
  for (const framework of simulation.master.state.frameworks.values()) assert.equal(framework.tasks.size, 0);
});

test('tasks of two frameworks with equal job names do not mix', () => {
  const { simulation } = play([{}, {}], [batch(0, { job: 1 }), batch(1, { job: 1 })]);
  assert.equal(simulation.openTasks, 0);
});

test('frameworks that delay responses, keep offers or kill tasks get their work done', () => {
  const { simulation, steps } = play([{ holdMs: 700 }, { killShare: 0.5 }], [batch(0), batch(1)]);
  assert.equal(simulation.openTasks, 0);
  assert.equal(steps.get('f0 ended'), 50);
  const work = [batch(0, { count: 1 }), batch(1, { atMs: 5000, count: 150 })];
  const modest = play([{}, {}], work, 60_000);
  assert.equal(modest.steps.get('f1 ended'), 150);
  const greedy = play([{ holdMs: Infinity }, {}], work, 60_000);
  assert.equal(greedy.steps.get('f0 ended'), 1);
  assert.equal(greedy.steps.get('f1 ended'), 150);
});

test('a picky framework runs only on matching agents', () => {
  const agents = new Set<string>();
  const { simulation } = play([{ requiredAttribute: 'rack:r2' }], [batch(0, { lengthMs: Infinity, count: 8 })], 10_000);
  for (const { agentId } of simulation.frameworks[0]!.tasks.values()) agents.add(agentId);
  const wanted = [...simulation.master.state.agents.values()].filter(({ info }) => {
    return info.attributes?.some(({ text }) => text === 'r2');
  });
  assert.deepEqual([...agents].sort(), wanted.map(({ id }) => id).sort());
});

test('real tasks on a simulated agent fail instead of appearing done', () => {
  const agent = createSimulatedAgent({ ordinal: 0, resources: [] });
  agent.id = 'S0' as AgentId;
  agent.isRegistered = true;
  const sent: AgentCall[] = [];
  const frameworkInfo = { id: 'F0' as FrameworkId, name: 'builds', user: 'nobody' };
  const task = { name: 'build', taskId: 't1' as TaskId, agentId: agent.id, command: { value: 'make release' } };
  const outlet = { send: (message: AgentCall) => void sent.push(message), setTimer: () => undefined };
  agentReceives(agent, 0, { type: 'RUN_TASK', frameworkInfo, task }, outlet);
  assert.deepEqual(
    sent.map((call) => call.type === 'STATUS_UPDATE' && call.update.status.state),
    ['TASK_FAILED'],
  );
});

test('a framework reconciles with a new master until the state of each task is known', () => {
  const framework = createSimulatedFramework({ name: 'f', role: 'r', behavior: { ...STEADY, suppresses: false } }, 1);
  const calls: SchedulerCall[] = [];
  const wakes: [atMs: number, key: string][] = [];
  const outlet = {
    call: (call: SchedulerCall) => void calls.push(call),
    setTimer: (atMs: number, key: string) => void wakes.push([atMs, key]),
    stepped: () => undefined,
  };
  const frameworkId = 'F0' as FrameworkId;
  const agentId = 'S0' as AgentId;
  const resources = [
    { name: 'cpus', type: 'SCALAR' as const, scalar: 2 },
    { name: 'mem', type: 'SCALAR' as const, scalar: 200 },
  ];
  const subscribed = { type: 'SUBSCRIBED' as const, frameworkId, heartbeatIntervalSeconds: 15 };
  const asked = (): (readonly string[])[] =>
    calls.splice(0).flatMap((call) => (call.type === 'RECONCILE' ? [call.tasks!.map(({ taskId }) => taskId)] : []));

  frameworkReceives(framework, subscribed, 0, outlet);
  submit(framework, batch(0, { count: 2 }), 0, outlet);
  const offer = { id: 'O0' as OfferId, frameworkId, agentId, hostname: 'a', resources };
  frameworkReceives(framework, { type: 'OFFERS', offers: [offer] }, 10, outlet);
  assert.deepEqual([asked(), wakes], [[], []], 'nothing is in doubt yet');

  const due = (): number => {
    const [atMs, key] = wakes.shift()!;
    onFrameworkTimer(framework, key, atMs, outlet);
    return atMs;
  };
  frameworkReceives(framework, subscribed, 1000, outlet);
  assert.deepEqual(asked(), [['f.1', 'f.2']]);
  const running = { taskId: 'f.1' as TaskId, agentId, state: 'TASK_RUNNING' as const };
  frameworkReceives(framework, { type: 'UPDATE', status: running }, 1500, outlet);
  frameworkReceives(framework, subscribed, 2000, outlet);
  assert.deepEqual(asked(), [['f.1', 'f.2']]);
  submit(framework, batch(0, { count: 1 }), 2100, outlet);
  frameworkReceives(framework, { type: 'OFFERS', offers: [offer] }, 2200, outlet);

  assert.deepEqual([due(), asked()], [3000, []], 'the subscription that set this time is over');
  assert.deepEqual([due(), asked()], [4000, [['f.2']]], 'f.2 has no status yet; f.3 is known');
  assert.deepEqual([due(), asked()], [6000, [['f.2']]]);
  frameworkReceives(framework, { type: 'UPDATE', status: { ...running, taskId: 'f.2' as TaskId } }, 7000, outlet);
  assert.deepEqual([due(), asked(), wakes], [10_000, [], []], 'all is known');
});

test('a framework launches a task again if the master does not know it', () => {
  const framework = createSimulatedFramework({ name: 'f', role: 'r', behavior: STEADY }, 1);
  const steps: TaskStep[] = [];
  const outlet = { call() {}, setTimer() {}, stepped: (step: TaskStep) => void steps.push(step) };
  const agentId = 'S0' as AgentId;
  const resources = ['cpus', 'mem'].map((name) => ({ name, type: 'SCALAR' as const, scalar: 1000 }));
  const offer = { id: 'O0' as OfferId, frameworkId: 'F0' as FrameworkId, agentId, hostname: 'a', resources };
  submit(framework, batch(0, { count: 1 }), 0, outlet);
  frameworkReceives(framework, { type: 'OFFERS', offers: [offer] }, 10, outlet);
  for (const state of ['TASK_RUNNING', 'TASK_UNKNOWN'] as const) {
    frameworkReceives(framework, { type: 'UPDATE', status: { taskId: 'f.1' as TaskId, agentId, state } }, 20, outlet);
  }
  frameworkReceives(framework, { type: 'OFFERS', offers: [offer] }, 30, outlet);
  assert.deepEqual(steps, ['launched', 'running', 'lost', 'launched']);
});

test('a framework reconciles many tasks in several calls', () => {
  const plan = { name: 'f', role: 'r', behavior: { ...STEADY, tasksPerOffer: 2500 } };
  const framework = createSimulatedFramework(plan, 1);
  const calls: SchedulerCall[] = [];
  const call = (one: SchedulerCall): void => void calls.push(one);
  const outlet = { call, setTimer: () => undefined, stepped: () => undefined };
  const frameworkId = 'F0' as FrameworkId;
  submit(framework, batch(0, { count: 2500 }), 0, outlet);
  const resources = ['cpus', 'mem'].map((name) => ({ name, type: 'SCALAR' as const, scalar: 1_000_000 }));
  const offer = { id: 'O0' as OfferId, frameworkId, agentId: 'S0' as AgentId, hostname: 'a', resources };
  frameworkReceives(framework, { type: 'OFFERS', offers: [offer] }, 10, outlet);
  frameworkReceives(framework, { type: 'SUBSCRIBED', frameworkId }, 1000, outlet);
  const asked = calls.flatMap((one) => (one.type === 'RECONCILE' ? [one.tasks!.length] : []));
  assert.deepEqual(asked, [1000, 1000, 500]);
});

test('a framework restates its demand for a long backlog a few times, not for every task', () => {
  const calls: SchedulerCall[] = [];
  const outlet = { call: (message: SchedulerCall) => void calls.push(message), setTimer() {}, stepped() {} };
  const behavior = { ...STEADY, suppresses: false, statesDemand: true };
  const framework = createSimulatedFramework({ name: 'f', role: 'r', behavior }, 1);
  framework.subscribedMs = 0;
  for (let i = 0; i < 5000; i++) submit(framework, batch(0, { count: 1, job: i }), i, outlet);
  const counts = calls.map((message) => (message.type === 'REVIVE' ? message.demand?.['r']?.[0]?.count : null));
  assert.deepEqual(counts, [1, 2, 4, 8, 16, 32, 64, 128, 256, 512]);
});

test('tasks of several sizes with stated demand do not wait for the end of a long task', () => {
  const sized = (cpus: number, count: number): TaskBatch[] =>
    Array.from({ length: count }, (_, job) => batch(0, { job, count: 1, need: { cpus, mem: 100 }, lengthMs: 1000 }));
  const long = batch(0, { count: 1, lengthMs: 600_000 });
  const short = [...sized(3, 40), ...sized(1, 40), ...sized(2, 10)];
  const { steps } = play([{ statesDemand: true, suppresses: false }], [long, ...short], 60_000);
  assert.equal(steps.get('f0 ended'), short.length);
});
