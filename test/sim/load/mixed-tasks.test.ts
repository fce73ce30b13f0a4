/** The scenario `mixed-tasks` on a master in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { setupOf } from '../../../src/clients/cli/load/setup.js';
import { checkTasksFit, workloadOf } from '../../../src/sim/load/scenarios.js';
import { Simulation } from '../../../src/sim/workloads/simulation.js';

const SMALL = { seed: 1, agents: 10, rate: 10, tasks: 160, taskLengthMs: 20_000 };

/** The resources of the tasks that run after 10 s. Checks that all tasks end later. */
function runningTasks(given) {
  const workload = workloadOf(setupOf('mixed-tasks', { ...SMALL, ...given }));
  let ended = 0;
  const allocator = { engine: createEngineFactory('typescript') };
  const simulation = new Simulation({
    workload,
    seed: 1,
    allocator,
    stepped: (step) => (ended += Number(step === 'ended')),
  });

  simulation.advance(10_000);
  const tasks = [...simulation.master.state.frameworks.values()].flatMap((framework) => [...framework.tasks.values()]);
  const running = tasks.map(({ resources }) => resources);
  assert.ok(running.length >= 15, `${running.length} tasks run`);

  simulation.advance(600_000);
  assert.equal(ended, SMALL.tasks);
  return running;
}

const portsOf = ({ lots }) => lots.find(({ descriptor }) => descriptor.name === 'ports')?.ranges;
const countDistinct = (values) => new Set(values.map(String)).size;
const countSizes = (tasks) => countDistinct(tasks.map((task) => [task.amount('cpus'), task.amount('mem')]));

test('tasks have many sizes and take a random port; the variants leave out one and both', () => {
  const [ports, sizes, equal] = [undefined, 'sizes', 'equal'].map((size) => runningTasks({ size }));

  assert.ok(ports.map(portsOf).every((range) => range.length === 2 && range[0] === range[1]));
  assert.ok(countDistinct(ports.map(portsOf)) > ports.length / 2);
  assert.ok(countSizes(ports) > 4 && countSizes(sizes) > 4);
  assert.ok([...sizes, ...equal].every((task) => portsOf(task) === undefined));
  assert.equal(countSizes(equal), 1);
});

test('tasks wait if ports are scarce, also with stated demand, durations and gangs', () => {
  const agentResources = 'cpus:64;mem:256000;ports:[1-2,7-7]';
  for (const given of [{}, { demand: true }, { durations: true }, { gangs: 1 }]) {
    const tasks = runningTasks({ ...given, agentResources });

    assert.ok(tasks.length <= 30 && tasks.every((task) => portsOf(task) !== undefined));
  }
});

test('agents without ports, or too small for the largest task, are rejected', () => {
  const check = (agentResources) => () => {
    const setup = setupOf('mixed-tasks', { ...SMALL, agentResources });
    checkTasksFit(setup, workloadOf(setup));
  };

  assert.throws(check('cpus:64;mem:256000'), /tasks take ports, and no agent has any/);
  assert.throws(check('cpus:3;mem:256000;ports:[1-9]'), /a task of 4 cpus and 8192 MB fits no agent/);
});
