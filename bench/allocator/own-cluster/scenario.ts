/** Both engines on the cluster of a user (`mete bench --agents …` or `--snapshot FILE`). */
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { OfferRows } from '../../../src/allocator/model.js';
import type { AllocatorOptions } from '../../../src/allocator/state.js';
import { loadSorters, type Sorters, type SorterTexts } from '../../../src/daemon/settings/sorters.js';
import { limitsFromRecord } from '../../../src/resources/limits.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import { IDLE_SORTER_WARNINGS, idleSortersAmong } from '../../../src/sim/workloads/idle-sorters.js';
import { amountsOf } from '../../../src/sim/workloads/model/amounts.js';
import { reportRows } from '../../harness/batches.js';
import { agentId, createEach, frameworkId, INTERVAL_MS, MULTI_ROLE } from '../../harness/cluster.js';
import { engineFactory } from '../../harness/contenders.js';
import { type Benchmark, type Case, type ContenderName, ms, problem, type Problem } from '../../harness/problem.js';
import {
  type ClusterCounts,
  type ClusterInput,
  type DescribedCluster,
  namedRoles,
  readSnapshot,
} from './description.js';
import { scaledGroups } from './sweep.js';

const ROUNDS = 3;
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
  };
}

const OWN_CLUSTER = problem<ClusterCounts>({
  name: 'own-cluster',
  title: 'Your cluster: the C++ engine against the TypeScript engine',
  shape:
    'The allocator of the described cluster, or of a snapshot. A round declines all offers for 5 s and runs a cycle.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks', roles: 'roles' },
  metrics: {
    'set up': ms('add roles, frameworks and agents, or restore the snapshot'),
    'first cycle': ms('a cycle in that state'),
    'idle cycle': ms('a cycle after no change'),
    'offer everything': ms('a cycle after all resources were released and all frameworks have revived'),
    round: ms('decline all offers and run a cycle'),
  },
  mainSteps: { round: 'a round of offers' },
  setting: 'on your cluster',
  scales: { tiny: [], quick: [], default: [] },
  phaseNotes: [
    'Offer everything: a cycle after all resources were released. A round declines',
    'all offers for 5 s and runs a cycle.',
  ],
  contenders: { native: on('native'), typescript: on('typescript') },
});

/** The problem with these cases. */
export function ownCluster(given: readonly Case[]): Problem {
  const cases = (repeats: number, processes: number): Case[] => given.map((one) => ({ ...one, repeats, processes }));
  return { ...OWN_CLUSTER, scales: { tiny: cases(1, 1), quick: cases(5, 1), default: cases(9, 3) } };
}

export default OWN_CLUSTER;
