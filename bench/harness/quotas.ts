/** Shared by the quota benchmarks: one quota per role, and a cluster set up as in Mesos' benchmarks. */
import type { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { Quota } from '../../src/allocator/roles/role-tree.js';
import { limitsFromRecord } from '../../src/resources/limits.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import { agentId, createEach, INTERVAL_MS, MULTI_ROLE } from './cluster.js';
import type { Run } from './run.js';

/** Equal guarantees and limits. */
export function quotaOf(amounts: Readonly<Record<string, number>>): Quota {
  return { guarantees: quantitiesFromRecord(amounts), limits: limitsFromRecord(amounts) };
}

export interface QuotaRole {
  readonly name: string;
  /** Null: no quota. */
  readonly quota: Quota | null;
  readonly frameworks: readonly string[];
}

/**
 * Adds agents, then frameworks and quotas while paused, and times two batch cycles: one that offers everything, and one
 * without free resources.
 */
export function quotaCycles(
  run: Run,
  allocator: HierarchicalAllocator,
  agentCount: number,
  agent: string,
  roles: readonly QuotaRole[],
): void {
  const agents = createEach(agentCount, (i) => ({ id: agentId(i), total: parseResources(agent) }));
  for (const options of agents) allocator.addAgent(options);
  allocator.run(0);
  allocator.pause();
  for (const { name, frameworks } of roles) {
    for (const id of frameworks) allocator.addFramework({ id, roles: [name], capabilities: MULTI_ROLE });
  }
  for (const { name, quota } of roles) if (quota !== null) allocator.updateQuota(name, quota);
  allocator.resume();
  allocator.counters();
  const first = run.once('first cycle', () => allocator.run(INTERVAL_MS));
  run.reportOffers('first cycle', first.offers);
  const second = run.once('second cycle', () => allocator.run(2 * INTERVAL_MS));
  run.reportOffers('second cycle', second.offers);
  run.reportCounters(allocator.counters());
  allocator.close();
}
