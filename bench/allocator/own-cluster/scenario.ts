/** Both engines on the cluster of a user (`mete bench --agents …` or `--snapshot FILE`). */
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { OfferRows } from '../../../src/allocator/model.js';
import type { AllocatorOptions } from '../../../src/allocator/state.js';
import { loadSorters, type Sorters, type SorterTexts } from '../../../src/daemon/settings/sorters.js';
import { limitsFromRecord } from '../../../src/resources/limits.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import { playRounds, totalMs, WARM_UP_ROUNDS } from '../../../src/sim/in-use/play.js';
import { workloadOn } from '../../../src/sim/in-use/workload.js';
import { IDLE_SORTER_WARNINGS, idleSortersAmong } from '../../../src/sim/workloads/idle-sorters.js';
import { amountsOf } from '../../../src/sim/workloads/model/amounts.js';
import { reportRows } from '../../harness/batches.js';
import { agentId, createEach, frameworkId, INTERVAL_MS, MULTI_ROLE } from '../../harness/cluster.js';
import { engineFactory } from '../../harness/contenders.js';
import { IN_USE_MAIN_STEPS } from '../../harness/in-use.js';
import { type Benchmark, type Case, type ContenderName, ms, problem, type Problem } from '../../harness/problem.js';
import { durationMsOf, type Run } from '../../harness/run.js';
import {
  type ClusterCounts,
  type ClusterInput,
  type DescribedCluster,
  namedRoles,
  readSnapshot,
} from './description.js';
import { scaledGroups } from './sweep.js';

const ROUNDS = 3;
const ROUNDS_PER_SAMPLE = 3;

/** V8 has compiled the code after so many offers. A small cluster needs more rounds for them, up to a limit. */
const WARM_UP_OFFERS = 40_000;
const MOST_WARM_UP_ROUNDS = 2000;

const CAPABILITIES = [...MULTI_ROLE, 'GPU_RESOURCES', 'RESERVATION_REFINEMENT'];

/** Frameworks go to the roles in turn. */
function build(cluster: DescribedCluster, size: ClusterCounts, options: AllocatorOptions): HierarchicalAllocator {
  const allocator = new HierarchicalAllocator(options);
  const roles = new Set(namedRoles(cluster));
  for (let i = 1; roles.size < size.roles; i++) roles.add(`role-${i}`);
  const names = [...roles];

  allocator.updateWeights(Object.entries(cluster.weights).map(([role, weight]) => ({ role, weight })));
  for (const [role, text] of Object.entries(cluster.quotas)) {
    allocator.updateQuota(role, { guarantees: quantitiesFromRecord(amountsOf(text)), limits: limitsFromRecord({}) });
  }
  for (let i = 0; i < size.frameworks; i++) {
    allocator.addFramework({ id: frameworkId(i), roles: [names[i % names.length]!], capabilities: CAPABILITIES });
  }

  let added = 0;
  for (const { count, resources } of scaledGroups(cluster.groups, size.agents)) {
    allocator.addAgents({ ids: createEach(count, () => agentId(added++)), total: parseResources(resources) });
  }
  return allocator;
}

/** Reads files now, and returns the step that creates the allocator. */
function creatorOf(input: ClusterInput, size: ClusterCounts, options: AllocatorOptions): () => HierarchicalAllocator {
  if (!('snapshot' in input)) return () => build(input, size, options);

  const snapshot = readSnapshot(input.snapshot);
  return () => HierarchicalAllocator.restore(snapshot, options);
}

/** In most snapshots everything is offered or used, so a cycle would have nothing to do. */
function releaseAll(allocator: HierarchicalAllocator): void {
  const { agents, frameworks } = allocator.list();
  for (const id of agents) {
    for (const { frameworkId: holder, role, resources } of [...allocator.agent(id).held]) {
      allocator.recoverResources(holder, id, role, resources, null);
    }
  }
  for (const id of frameworks) allocator.reviveOffers(id);
  allocator.resume();
  allocator.counters();
}

/** Frameworks take any offer, so the demand that a snapshot states is dropped. */
function timeWithTasks(run: Run, allocator: HierarchicalAllocator): void {
  const { agents, frameworks } = allocator.list();
  releaseAll(allocator);
  for (const id of frameworks) for (const role of allocator.framework(id).roles) allocator.setDemand(id, role, null);

  const workload = workloadOn(agents.map((id) => allocator.agent(id).total));
  const warmUps = Math.max(WARM_UP_ROUNDS, Math.min(MOST_WARM_UP_ROUNDS, Math.ceil(WARM_UP_OFFERS / agents.length)));
  const result = playRounds(allocator, workload, durationMsOf, 'objects', warmUps);
  allocator.close();

  const times = result.measuredRounds.map(totalMs);
  while (times.length > 0) {
    run.addSample('round in use', times.splice(0, ROUNDS_PER_SAMPLE).reduce((a, b) => a + b) / ROUNDS_PER_SAMPLE);
  }
  run.addSample('longest cycle', result.longestCycleMs);
  run.report('offers in use', `${result.runningTasks} tasks run, digest ${result.digest}`);
  if (result.runningTasks === 0) run.warnings.push('no task fits into the offers, so the cluster stays idle');
}

function sorterWarnings(allocator: HierarchicalAllocator, sorters: Sorters): string[] {
  if (Object.keys(sorters).length === 0) return [];

  const clients = allocator.list().frameworks.flatMap((id) => allocator.framework(id).roles.map((role) => ({ role })));
  return idleSortersAmong(clients)
    .filter((option) => sorters[option] !== undefined)
    .map((option) => IDLE_SORTER_WARNINGS[option]);
}

function on(contender: ContenderName): Benchmark<ClusterCounts> {
  return async (run, size, input) => {
    const sorters = await loadSorters(size as SorterTexts);
    const create = creatorOf(input as ClusterInput, size, { ...sorters, engine: engineFactory(contender) });
    const allocator = run.once('set up', () => {
      const created = create();
      created.counters();
      return created;
    });
    run.allocator = allocator;
    const cycle = (): OfferRows => allocator.allocateRows(allocator.clockMs + INTERVAL_MS);

    reportRows(run, 'first cycle', run.once('first cycle', cycle));
    reportRows(run, 'idle cycle', run.once('idle cycle', cycle));

    releaseAll(allocator);
    let rows = run.once('offer everything', cycle);
    reportRows(run, 'everything', rows);
    if (rows.count === 0 && run.warnings.length === 0) run.warnings.push('no framework can be offered anything');

    const rounds = (): void => {
      for (let round = 0; round < ROUNDS; round++) {
        allocator.recoverRows(rows, null, {});
        rows = cycle();
      }
    };
    run.once('round', rounds, ROUNDS);
    reportRows(run, 'rounds', rows);
    run.reportCounters(allocator.counters());
    for (const text of sorterWarnings(allocator, sorters)) if (!run.warnings.includes(text)) run.warnings.push(text);
    allocator.close();
    run.lastSteps = () => timeWithTasks(run, create());
  };
}

const OWN_CLUSTER = problem<ClusterCounts>({
  name: 'own-cluster',
  title: 'Your cluster: the C++ engine against the TypeScript engine',
  shape:
    'The allocator of the described cluster, or of a snapshot: with the tasks of cluster-in-use, scaled to its ' +
    'agents, and without tasks.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks', roles: 'roles' },
  metrics: {
    'round in use': { ...ms('a cycle, the answers to its offers and the ends of tasks'), group: 'in use' },
    'longest cycle': ms('the longest cycle of 30 such rounds'),
    'set up': { ...ms('add roles, frameworks and agents, or restore the snapshot'), group: 'without tasks' },
    'first cycle': ms('a cycle in that state'),
    'idle cycle': ms('a cycle after no change'),
    'offer everything': ms('a cycle after all resources were released and all frameworks have revived'),
    round: ms('decline all offers and run a cycle'),
  },
  mainSteps: IN_USE_MAIN_STEPS,
  setting: 'on your cluster in use',
  scales: { tiny: [], quick: [], default: [] },
  phaseNotes: [
    'In use, tasks of 500 sizes start and end. Offer everything: a cycle after all',
    'resources were released. A round without tasks declines all offers for 5 s.',
  ],
  contenders: { native: on('native'), typescript: on('typescript') },
});

/** The problem with these cases. */
export function ownCluster(given: readonly Case[]): Problem {
  const cases = (repeats: number, processes: number): Case[] => given.map((one) => ({ ...one, repeats, processes }));
  return { ...OWN_CLUSTER, scales: { tiny: cases(1, 1), quick: cases(5, 1), default: cases(9, 3) } };
}

export default OWN_CLUSTER;
