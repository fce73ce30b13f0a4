/**
 * A claim that waits for a task without a known end may wait for weeks. Meanwhile it lends its resources to short jobs.
 * It stops lending when only tasks with time limits are in its way, so borrowers delay it by one loan at most.
 *
 * A claim that may preempt could start as soon as its victims' notice is over. So it lends only to work that it could
 * preempt, too. The master knows the tasks, and reports which work that is (../../preemption/borrowers.ts).
 */
import type { Quantities } from '../../../resources/quantities.js';
import type { AllocatorState } from '../../state.js';
import { tasksWith } from '../cluster/needs.js';
import { poolsFor, sumOf } from '../cluster/pools.js';
import { isShortOf, quotaRoomOf } from '../cluster/quotas.js';
import { freeAfterLimits } from '../cluster/rows.js';
import type { SchedulerCache, Claim, ClaimPart } from '../model.js';

const NO_BORROWERS: ReadonlySet<string> = new Set();

/**
 * Whether the claim's tasks would not fit on the agent even if all tasks with a time limit ended and `more` were free.
 */
export function isBlocked(cache: SchedulerCache, { claim, row, tasks }: ClaimPart, more?: Quantities): boolean {
  const { shape } = claim.owner;
  const pools = poolsFor(cache, shape, row);
  const free = freeAfterLimits(row);
  const amountOf = (kind: number): number => sumOf(free, pools, kind) + (more?.get(cache.names[kind]!) ?? 0);
  return shape.kinds!.some((kind, at) => tasksWith(cache, shape, row, at, amountOf(kind)) < tasks);
}

/** A copy of the cache with the free amounts and quota use after all tasks with a time limit have ended. */
function afterLimits(cache: SchedulerCache): SchedulerCache {
  const free = [...cache.free];
  const later = new Map([...cache.quotas.values()].map((quota) => [quota, { ...quota, used: [...quota.used] }]));

  for (const { ends } of cache.rows) {
    for (const { amounts, quota, isEstimate } of ends) {
      const used = quota === null ? undefined : later.get(quota)?.used;
      for (let kind = 0; kind < free.length && !isEstimate; kind++) {
        free[kind]! += amounts[kind]!;
        if (used !== undefined) used[kind]! -= amounts[kind]!;
      }
    }
  }
  return { ...cache, free, quotas: new Map([...cache.quotas].map(([role, quota]) => [role, later.get(quota)!])) };
}

/** Decides for these claims whether they lend. A service comes before batch work, so its claim never does. */
export function updateLending({ scheduler }: AllocatorState, cache: SchedulerCache, claims: Iterable<Claim>): void {
  let later: SchedulerCache | undefined;
  const waitsForUnknownEnd = ({ owner, parts, lacksQuota }: Claim): boolean => {
    const taskClass = owner.taskClass!;

    // One blocked agent blocks a gang. A single task is blocked only if both of its alternative agents are.
    const blocked = parts.filter((part) => isBlocked(cache, part)).length;
    if (blocked > 0 && (taskClass.gangSize > 1 || blocked === parts.length)) return true;

    return lacksQuota && isShortOf(cache, quotaRoomOf((later ??= afterLimits(cache)), taskClass, []), taskClass);
  };

  for (const claim of claims) {
    const { shape } = claim.owner;
    claim.borrowers ??= scheduler.mayPreempt?.(shape) === true ? NO_BORROWERS : 'any';

    const isLending = !shape.isService && claim.fromMs === Infinity && waitsForUnknownEnd(claim);
    if (isLending && !claim.isLending) for (const { row } of claim.parts) cache.opened.add(row);
    claim.isLending = isLending;
  }
}
