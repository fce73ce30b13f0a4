/** The cluster of the benchmarks that decline offers, through the allocator's batch interface. */
import type { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { AgentBatch, OfferRows } from '../../src/allocator/model.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { agentId, createEach, FOREVER, frameworkId, frameworksIn, INTERVAL_MS, MULTI_ROLE } from './cluster.js';
import { DECLINE_TOTAL, DECLINE_USED } from './declining.js';
import type { Run } from './run.js';

export interface ClusterSize extends Readonly<Record<string, number>> {
  readonly agents: number;
  readonly frameworks: number;
}

/** So many offers of a run are compared between contenders; each depends on all grants before it. */
const COMPARED_OFFERS = 10_000;

/** Adds the frameworks, and returns the agents: agent i is partly used by framework i modulo their number. */
export function prepareCluster(allocator: HierarchicalAllocator, { agents, frameworks }: ClusterSize): AgentBatch {
  for (const one of frameworksIn('*', frameworks, [...MULTI_ROLE, 'REVOCABLE_RESOURCES'])) allocator.addFramework(one);
  const resources = parseResources(DECLINE_USED);
  const lists = createEach(frameworks, (i) => [{ frameworkId: frameworkId(i), role: '*', resources }]);
  const used = createEach(agents, (i) => lists[i % frameworks]!);
  return { ids: createEach(agents, agentId), total: parseResources(DECLINE_TOTAL), used };
}

export function addAndRun(allocator: HierarchicalAllocator, agents: AgentBatch): OfferRows {
  allocator.addAgents(agents);
  return allocator.runRows(0);
}

/** Declines all offers for a year, and runs the next batch. */
export function playRound(allocator: HierarchicalAllocator, offers: OfferRows): OfferRows {
  allocator.recoverRows(offers, null, FOREVER);
  return allocator.runRows(allocator.clockMs + INTERVAL_MS);
}

/** Reports the last offers of a run. */
export function reportRows(run: Run, label: string, offers: OfferRows): void {
  const count = Math.min(offers.count, COMPARED_OFFERS);
  run.reportOffers(
    `${label}, of ${offers.count}`,
    createEach(count, (i) => offers.offer(offers.count - count + i)),
  );
}
