/** Converts the quotas stored in the registry to the allocator's format. */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { Quota } from '../../allocator/roles/role-tree.js';
import type { QuotaEntry } from '../../protocol/stored/registry.js';
import { limitsFromRecord } from '../../resources/limits.js';
import { quantitiesFromRecord } from '../../resources/quantities.js';

/** Restores quotas. The allocator holds back offers until enough agents have reregistered. */
export function recoverQuotas(
  allocator: HierarchicalAllocator,
  entries: ReadonlyMap<string, QuotaEntry>,
  agentCount: number,
): void {
  if (entries.size === 0) return;
  allocator.recover(agentCount, new Map([...entries.values()].map((entry) => [entry.role, allocatorQuota(entry)])));
}

/**
 * Converts a quota to the allocator's format. A limit of zero stays in the result, since a missing limit would mean
 * "unlimited". Throws MeteError for invalid names and amounts.
 */
export function allocatorQuota({ guarantees = {}, limits = {} }: QuotaEntry): Quota {
  return { guarantees: quantitiesFromRecord(guarantees, 'guarantees'), limits: limitsFromRecord(limits) };
}
