/** Simulation of a running master's cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeImportedSettings, importSettings } from '../../src/clients/cli/sim/imported-settings.js';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import type { OperatorFramework } from '../../src/protocol/messages/operator-shapes.js';
import { type ClusterSnapshot, simulateSnapshot } from '../../src/sim/workloads/cluster-snapshot.js';
import { Simulation } from '../../src/sim/workloads/simulation.js';
import {
  type Changes,
  type Forecast,
  forecast,
  type ForecastOptions,
  quotaOf,
  replaceGuarantees,
} from '../../src/sim/workloads/what-if.js';
import { agentOf, frameworkOf, snapshotOf, taskOf } from './snapshot-parts.js';

/** Two runs of one job with tasks of ten seconds; four are running and end one after the other. */
function picture(name = 'mete-pi', taskPrefix = ''): ClusterSnapshot {
  const ids = ['M-0001', 'M-0002'];
  const common = { agent: 'M-S0', resources: 'cpus:1;mem:32' };
  const tasks = [11, 13, 15, 17].map((since, i) => {
    return taskOf({ ...common, framework: ids[i % 2]!, id: `${taskPrefix}${since}`, since });
  });
  const completedTasks = ids.map((framework) => taskOf({ ...common, framework, id: '1', since: 1, until: 11 }));
  const frameworks = ids.map((id) => frameworkOf(id, name, '*'));
  return snapshotOf([agentOf('M-S0', 'cpus:4;mem:4096')], frameworks, { tasks, completedTasks });
}

test('two frameworks of the same name both continue', () => {
  const { agents, frameworks, batches } = simulateSnapshot(picture(), 1);
  const ended = [0, 0];
  const simulation = new Simulation({
    workload: { name: 'picture', agents: [], frameworks: frameworks.map(({ plan }) => plan), batches: () => batches },
    agents,
    frameworks,
    seed: 1,
    allocator: { engine: createEngineFactory('typescript') },
    stepped: (step, _task, _atMs, framework) => void (step === 'ended' && ended[framework]!++),
  });
  simulation.advance(600_000);
  assert.ok(Math.min(...ended) > 100, `tasks that have ended: ${ended.join(' and ')}`);
});

const engine = createEngineFactory('typescript');
const AS_IT_IS: Changes = { agents: [], frameworks: [], weights: {}, quotas: [] };

function look(from: ClusterSnapshot, changes: Partial<Changes> = {}, more: Partial<ForecastOptions> = {}): Forecast[] {
  const options = { engine, seed: 1, afterMs: 60_000, allocator: {}, master: {}, ...more };
  return forecast(from, { ...AS_IT_IS, ...changes }, options);
}

test('frameworks may have slashes in their names, and tasks long ids', () => {
  const cpus = look(picture('etl/daily', 'x'.repeat(240))).map(({ name, later }) => [name, Math.round(later[0]!)]);
  assert.deepEqual(cpus, [
    ['etl/daily', 2],
    ['etl/daily', 2],
  ]);
});

/** Agents without tasks, and whether the master offers them. */
function idle(active: readonly boolean[], frameworks: OperatorFramework[] = []): ClusterSnapshot {
  return snapshotOf(
    active.map((isActive, i) => agentOf(`X-S${i}`, 'cpus:4;mem:4096', isActive)),
    frameworks,
  );
}

test('agents that are not offered get no new tasks, and disconnected frameworks get no offers', () => {
  const newcomer = { role: 'ads', tasks: 100, need: { cpus: 1, mem: 64 } };
  const cpusOf = (outlooks: Forecast[]): number[] => outlooks.map(({ later }) => Math.round(later[0]!));
  assert.deepEqual(cpusOf(look(idle([true, true]), { frameworks: [newcomer] })), [8]);
  assert.deepEqual(cpusOf(look(idle([true, false]), { frameworks: [newcomer] })), [4]);
  const joined = { frameworks: [newcomer], agents: [{ count: 1, resources: 'cpus:2;mem:4096' }] };
  assert.deepEqual(cpusOf(look(idle([false, false]), joined)), [2], 'agents that come are offered');

  const away = picture();
  const [first, second] = away.state.getFrameworks.frameworks!;
  const state = { ...away.state, getFrameworks: { frameworks: [first!, { ...second!, active: false }] } };
  const [there, gone] = look({ ...away, state });
  assert.deepEqual([there!.now[0], gone!.now[0]], [2, 2], 'both hold what they have');
  assert.deepEqual([Math.round(there!.later[0]!), gone!.later[0]], [4, 0], 'as tasks end, the other one takes over');
});

test('an idle framework is offered free resources, even if it is the only one', () => {
  const web = frameworkOf('X-0', 'web', 'web');
  assert.equal(look(idle([true], [web]))[0]!.offered[0], 4);
});

test('frameworks that wait for nothing get no offers after the first ones', () => {
  const active = Array.from({ length: 20 }, (_, i) => frameworkOf(`F${i}`, `f${i}`, '*'));
  const { agents, frameworks } = simulateSnapshot(idle(Array<boolean>(50).fill(true), active), 1);
  const simulation = new Simulation({
    workload: { name: 'idle', agents: [], frameworks: frameworks.map(({ plan }) => plan), batches: () => [] },
    agents,
    frameworks,
    seed: 1,
    allocator: { engine },
  });
  simulation.advance(60_000);
  const { made } = simulation.offers;
  assert.ok(made >= 50, 'each agent was offered');
  simulation.advance(3_600_000);
  assert.equal(simulation.offers.made, made);
});

test('another guarantee keeps the limits of the role', () => {
  const quotas = [
    { role: 'ads', limits: { cpus: 2, mem: 1024 } },
    { role: 'web', guarantees: { cpus: 1 } },
  ];
  const changed = replaceGuarantees(quotas, [quotaOf('ads', 'cpus:1'), quotaOf('new', 'cpus:3')]);
  assert.deepEqual(changed, [
    { role: 'ads', guarantees: { cpus: 1 }, limits: { cpus: 2, mem: 1024 } },
    { role: 'web', guarantees: { cpus: 1 } },
    { role: 'new', guarantees: { cpus: 3 }, limits: {} },
  ]);
  assert.deepEqual(replaceGuarantees(quotas, [quotaOf('ads', 'cpus:3')])[0]!.limits, { cpus: 3, mem: 1024 });

  const newcomer = { role: 'ads', tasks: 100, need: { cpus: 1, mem: 64 } };
  const [limited] = look(idle([true]), { frameworks: [newcomer], quotas: changed.slice(0, 1) });
  assert.equal(Math.round(limited!.later[0]!), 2);
});

/** Ten agents whose gpus `graphics` has; a child role keeps their cpus, and its sibling wants gpus, too. */
function starving(): ClusterSnapshot {
  const roles = ['graphics', 'science/simulation', 'science/training'];
  const idOf = (role: string): string => role.replace('/', '-');
  const numbers = Array.from({ length: 10 }, (_, i) => i);
  const agents = numbers.map((i) => agentOf(`X-S${i}`, 'cpus:1;gpus:1;mem:1024'));
  const of = (role: string, kind: string) => ({ framework: idOf(role), resources: `${kind}:1;mem:32` });
  const tasks = numbers.flatMap((i) => [
    taskOf({ ...of('graphics', 'gpus'), id: `g${i}`, agent: `X-S${i}`, since: 10 + i }),
    taskOf({ ...of('science/simulation', 'cpus'), id: `s${i}`, agent: `X-S${i}`, since: 1 }),
  ]);
  const completedTasks = ['graphics', 'science/training'].map((role) => {
    return taskOf({ ...of(role, 'gpus'), id: 'old', agent: 'X-S0', since: 1, until: 11 });
  });
  return snapshotOf(
    agents,
    roles.map((role) => frameworkOf(idOf(role), idOf(role), role)),
    { tasks, completedTasks },
  );
}

test('roles are sorted as set in the master, unless another policy is given', () => {
  const [drf, hdrf] = (['drf', 'hdrf'] as const).map((roleSorter) => ({ allocator: { roleSorter } }));
  const gpusOfTraining = (changes: Partial<Changes>, more?: Partial<ForecastOptions>): number => {
    return look(starving(), changes, more)[2]!.later[2]!;
  };
  assert.equal(gpusOfTraining({}, drf), 0);
  assert.ok(gpusOfTraining({}, hdrf) > 4);
  assert.equal(gpusOfTraining({ policy: 'weighted' }, hdrf), 0);
  assert.ok(gpusOfTraining({ policy: 'hdrf' }, drf) > 4);
});

test('settings of the master that affect offers are adopted', () => {
  const flags = { role_sorter: 'hdrf', framework_sorter: 'drf', allocation_interval: '2secs', port: '5050' };
  const settings = Object.entries(flags).map(([name, value]) => ({ name, value }));
  const mesos = importSettings(settings);
  assert.deepEqual([mesos.sorters.roleSorter.name, mesos.allocator.allocationIntervalMs], ['hdrf', 2000]);
  assert.equal(mesos.master.reofferIntervalMs, 2000, 'Mesos offers released resources in the next batch');
  assert.equal(describeImportedSettings(mesos), 'role_sorter=hdrf, framework_sorter=drf, allocation_interval=2secs');
  assert.equal(importSettings([...settings, { name: 'reofferInterval', value: '7ms' }]).master.reofferIntervalMs, 7);
});

test("a master with --offer-flow mesos is simulated with Mesos' flow", () => {
  const flags = { offerFlow: 'mesos', reofferInterval: '5ms', firstOffers: '8' };
  const { master, allocator } = importSettings(Object.entries(flags).map(([name, value]) => ({ name, value })));
  assert.deepEqual([master, allocator.firstOffers], [{ adaptiveOffers: false }, undefined]);
});
