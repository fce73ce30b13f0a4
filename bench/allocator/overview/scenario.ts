/**
 * The problem of `mete bench` without arguments: a cluster in use, sorter, resource arithmetic, whole and small cycles on
 * both engines. Each repetition times each step once, so the first sample of a step is cold and the last ones are warm.
 */
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import { NodeState, Op } from '../../../src/allocator/engine/opcodes.js';
import type { Offer } from '../../../src/allocator/model.js';
import { EngineProgram } from '../../../src/allocator/program/program.js';
import { scalar } from '../../../src/resources/lot.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { Resources } from '../../../src/resources/resources.js';
import { tenthOf } from '../../../src/sim/in-use/workload.js';
import { engineSorter } from '../full-sort/subject.js';
import { addAndRun, type ClusterSize, playRound, prepareCluster, reportRows } from '../../harness/batches.js';
import { agentId, createEach, FOREVER, INTERVAL_MS, recoverAll } from '../../harness/cluster.js';
import { engineFactory } from '../../harness/contenders.js';
import { IN_USE_MAIN_STEPS, IN_USE_METRICS, timeBothWays } from '../../harness/in-use.js';
import { type Benchmark, type ContenderName, ms, ns, problem, us } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';

const RESORTS = 100;
const SUMS = 5000;
const ROUNDS = 3;
const SMALL_CYCLES = 200;
const FIRST_OFFERS = 8;

function timeSorter(run: Run, contender: ContenderName, clients: number): void {
  const sorter = engineSorter(contender);
  const names = createEach(clients, String);
  const portions = createEach(61, (i) => parseResources(`cpus:0.${1 + i};mem:${1 + ((5 * i) % 61)}`));
  sorter.addAgent(agentId(0), parseResources('cpus:24000;mem:4096000').scalarQuantities());
  run.once('add clients', () => {
    for (const name of names) {
      sorter.add(name);
      sorter.activate(name);
    }
    sorter.settle();
  });
  names.forEach((name, i) => sorter.allocated(name, agentId(0), portions[(i * i) % portions.length]!));
  sorter.settle();
  run.reportNames(
    'full sort',
    run.once('sort all clients', () => sorter.sort()),
  );
  const resort = (): void => {
    for (let i = 0; i < RESORTS; i++) {
      sorter.allocated(names[i % clients]!, agentId(0), portions[i % portions.length]!);
      sorter.sortNodes?.();
    }
  };
  run.once('sort after a change', resort, RESORTS);
  run.reportNames('after changes', sorter.sort());
  sorter.close();
}

/** The engine adds vectors of four amounts to a leaf and its root. `Resources` are TypeScript with either engine. */
function timeArithmetic(run: Run, contender: ContenderName): void {
  const flags = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false, incremental: true };
  const program = new EngineProgram(engineFactory(contender)({ kinds: 4, seed: 0, ...flags }));
  program.addNode(0, -1, 0, NodeState.INTERNAL, 1);
  program.addNode(1, 0, 0, NodeState.ACTIVE, 1);
  program.flush();

  // The operations are written directly, because a program would run most of them before the timed step.
  const ops = Array.from({ length: SUMS }, (_, i) => [Op.ALLOCATE, 1, 1, 1000 + i, 128_000, -i, 0]).flat();
  program.engine.ops.set(ops);
  run.once('sum in the engine', () => program.engine.apply(ops.length), SUMS);
  const sums = new Float64Array(6);
  program.engine.readNode(0, sums);
  program.engine.close();
  run.report('sums of the engine', sums.join());
  const one = parseResources('cpus:1;gpus:1;mem:128;disk:256');
  const addUp = (): Resources => {
    let sum = one;
    for (let i = 0; i < SUMS; i++) sum = sum.plus(one);
    return sum;
  };
  run.reportResources('sum of values', run.once('Resources.plus', addUp, SUMS));
}

function timeCycles(run: Run, contender: ContenderName, size: ClusterSize): void {
  const allocator = new HierarchicalAllocator({ engine: engineFactory(contender) });
  run.allocator = allocator;
  const agents = prepareCluster(allocator, size);
  let rows = run.once('add agents', () => addAndRun(allocator, agents));
  const withRows = (): void => {
    for (let round = 0; round < ROUNDS; round++) rows = playRound(allocator, rows);
  };
  run.once('round with rows', withRows, ROUNDS);
  reportRows(run, 'rounds with rows', rows);
  let offers = createEach(rows.count, (row) => rows.offer(row));
  const withObjects = (): void => {
    for (let round = 0; round < ROUNDS; round++) {
      recoverAll(allocator, offers, FOREVER);
      offers = allocator.run(allocator.clockMs + INTERVAL_MS).offers;
    }
  };
  run.once('round with objects', withObjects, ROUNDS);
  run.reportOffers('rounds with objects', offers);
  const total = agents.total.plus(Resources.of([scalar('cpus', 10, { revocable: true })]));
  rows = run.once('update agents', () => {
    allocator.updateAgents(agents.ids, { total });
    return allocator.runRows(allocator.clockMs);
  });
  reportRows(run, 'after updating', rows);
  run.reportCounters(allocator.counters());
  allocator.close();
}

/** What a master's allocator does for a few tasks in a cluster with room. */
function timeSmallCycles(run: Run, contender: ContenderName, agents: number): void {
  const allocator = new HierarchicalAllocator({ engine: engineFactory(contender), firstOffers: FIRST_OFFERS });
  allocator.addAgents({ ids: createEach(agents, agentId), total: parseResources('cpus:24;mem:4096') });
  allocator.addFramework({ id: 'small', roles: ['*'], suppressedRoles: ['*'] });
  allocator.run(0);

  const time = (step: string, askForOffers: () => void): void => {
    let offers: readonly Offer[] = [];
    const cycles = (): void => {
      for (let i = 0; i < SMALL_CYCLES; i++) {
        askForOffers();
        offers = allocator.run(0).offers;
        allocator.recoverOffers(offers);
      }
    };
    run.once(step, cycles, SMALL_CYCLES);
    run.reportOffers(step, offers);
  };
  time('first 8 offers', () => allocator.reviveOffers('small'));
  time('demand for a task', () => allocator.setDemand('small', '*', [{ resources: { cpus: 1 }, count: 1 }]));
  allocator.close();
}

function on(contender: ContenderName): Benchmark<ClusterSize> {
  return (run, size) => {
    timeSorter(run, contender, size.frameworks);
    timeArithmetic(run, contender);
    timeCycles(run, contender, size);
    timeSmallCycles(run, contender, size.agents);

    const make = (): HierarchicalAllocator => new HierarchicalAllocator({ engine: engineFactory(contender) });
    run.lastSteps = () => timeBothWays(run, make, tenthOf(size));
  };
}

export default problem<ClusterSize>({
  name: 'overview',
  title: 'Overview: the C++ engine against the TypeScript engine',
  shape:
    'cluster-in-use with ports, on a tenth of the agents and frameworks; a sorter with one client for each ' +
    'framework; sums of four amounts; and the cluster of decline-offers through the batch interface, where a round ' +
    'declines all offers for a year and runs a cycle.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, and clients of the sorter' },
  metrics: {
    'round in use': { ...IN_USE_METRICS['round in use'], group: 'a cluster in use, a tenth as large' },
    'longest cycle': IN_USE_METRICS['longest cycle'],
    'in use with rows': IN_USE_METRICS['in use with rows'],
    'add clients': { ...us('add and activate all clients'), group: 'sorter' },
    'sort all clients': us('sort after the share of every client changed, listing names'),
    'sort after a change': us('allocate to one client and sort, listing numbers'),
    'sum in the engine': { ...ns('add four amounts to a client and its parent'), group: 'resource arithmetic' },
    'Resources.plus': ns('sum of two values with four scalars; the same TypeScript with either engine'),
    'add agents': { ...ms('add all agents in a batch and run the triggered allocation'), group: 'whole cycles' },
    'round with rows': ms('recoverRows and runRows'),
    'round with objects': ms('recoverResources for each offer, and run'),
    'update agents': ms('add revocable cpus to all agents in a batch and run the triggered allocation'),
    'first 8 offers': { ...us('revive offers among idle agents, run, and return the offers'), group: 'small cycles' },
    'demand for a task': us('state the demand for one task, run, and return the offer'),
  },
  mainSteps: IN_USE_MAIN_STEPS,
  setting: 'on a cluster in use',
  sizeInUse(size) {
    const { agents, frameworks } = tenthOf(size);
    return { agents, frameworks };
  },
  scales: {
    tiny: [{ name: 'large', size: { agents: 20, frameworks: 9 } }],
    quick: [{ name: 'large', size: { agents: 1000, frameworks: 100 }, repeats: 5 }],
    default: [{ name: 'large', size: { agents: 10_000, frameworks: 1000 }, repeats: 13, processes: 3 }],
  },
  phaseNotes: [
    'In use, tasks of 500 sizes start, take ports and end; the other rounds decline all offers.',
    'Resources.plus is the same code with either engine.',
  ],
  contenders: { native: on('native'), typescript: on('typescript') },
});
