/** Saves and restores claims by the ids of their requests and agents, for snapshots and for rebuilding the cache. */
import type { ClaimSnapshot } from '../../snapshot/snapshot-format.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache } from '../model.js';
import { reorder } from '../requests/task-classes.js';
import { newClaim, setParts } from './claims.js';

/** Saves the claims of waiting requests, in order. The other kinds of claims can be rebuilt from the requests. */
export function saveClaims({ scheduler }: AllocatorState): readonly ClaimSnapshot[] {
  const { cache, savedClaims } = scheduler;
  if (cache === null) return savedClaims;

  return [...cache.claims].map((claim) => ({
    serial: claim.owner.serial,
    sinceMs: claim.sinceMs,
    parts: claim.parts.map(({ host, tasks }) => ({ agentId: host.agent.id, tasks })),
    fromMs: claim.fromMs === Infinity ? null : claim.fromMs,
    isPromised: claim.isPromised,
    lacksQuota: claim.lacksQuota,
    revisedMs: cache.unassigned.has(claim) ? null : claim.revisedMs,
  }));
}

/**
 * Restores saved claims, except those whose request no longer waits. A restored claim must choose its agents again if
 * one of them is gone, or is already claimed for another waiting request.
 */
export function restoreClaims(
  { agents }: AllocatorState,
  cache: SchedulerCache,
  saved: readonly ClaimSnapshot[],
): void {
  let isAnyDropped = false;
  for (const { serial, sinceMs, parts, fromMs, isPromised, lacksQuota, revisedMs } of saved) {
    const owner = cache.entries.get(serial);
    if (owner?.taskClass?.claimGroup.claim !== null || owner.shape.kinds === null) {
      isAnyDropped = true;
      continue;
    }

    const claim = Object.assign(newClaim('start', owner, sinceMs), {
      fromMs: fromMs ?? Infinity,
      isPromised,
      lacksQuota,
    });
    owner.taskClass.claimGroup.claim = claim;
    cache.claims.add(claim);
    reorder(owner);

    const placements = parts.flatMap(({ agentId, tasks }) => {
      const host = cache.hostOf.get(agents.indexOf(agentId));
      return host === undefined || host.parts.some((part) => part.claim.kind === 'start') ? [] : [{ host, tasks }];
    });
    if (placements.length === parts.length && revisedMs !== null) claim.revisedMs = revisedMs;
    else cache.unassigned.add(claim);
    setParts(cache, claim, placements);
  }

  for (const claim of isAnyDropped ? cache.claims : []) if (claim.parts.length === 0) cache.unassigned.add(claim);
}
