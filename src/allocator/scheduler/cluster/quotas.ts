/**
 * Computes how much a request may take under its role's quota limit and the guarantees of other roles. Quota restricts
 * only unreserved resources.
 */
import type { Quantities } from '../../../resources/quantities.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { isDefaultQuota } from '../../roles/role-tree.js';
import type { AllocatorState } from '../../state.js';
import type { SchedulerCache, Claim, Entry, TaskClass, Placement, Host, Shape } from '../model.js';
import { outranks } from '../order.js';
import { mayBorrow, candidateGroups, suits, tasksOnEmpty } from './filters.js';
import { needOn } from './needs.js';
import { pack, packFirst } from './packing.js';
import { sectionsFor, sumOf } from './sections.js';

/** Copies the quotas into the cache. Returns whether the set of roles with a quota has changed. */
export function readQuotas({ roleTree }: AllocatorState, { quotas, names }: SchedulerCache): boolean {
  const gone = new Set(quotas.keys());
  let isAdded = false;

  for (const { name: role, quota, reserved } of roleTree.roles()) {
    if (isDefaultQuota(quota)) continue;

    const unreserved = (amounts: Quantities, absent: number): number[] => {
      return names.map((name) => Math.max(0, (amounts.get(name) ?? absent) - (reserved.get(name) ?? 0)));
    };
    const amounts = { guarantees: unreserved(quota.guarantees, 0), limits: unreserved(quota.limits, Infinity) };
    if (gone.delete(role)) {
      Object.assign(quotas.get(role)!, amounts);
      continue;
    }

    quotas.set(role, { ...amounts, used: names.map(() => 0) });
    isAdded = true;
  }

  for (const role of gone) quotas.delete(role);
  return isAdded || gone.size > 0;
}

/** The amount that must stay free for the unmet guarantees of all roles but `except`. */
export function headroomOf({ quotas }: SchedulerCache, kind: number, except?: string): number {
  let headroom = 0;
  for (const [role, { guarantees, used }] of quotas) {
    if (role !== except) headroom += Math.max(0, guarantees[kind]! - used[kind]!);
  }
  return headroom;
}

/** The total resources that these placements take, in the order of `Shape.kinds`. */
export function amountsOn(cache: SchedulerCache, shape: Shape, placements: readonly Placement[]): number[] {
  return shape.amounts.map((_, at) => {
    return placements.reduce((sum, { host, tasks }) => sum + needOn(cache, shape, host, at, tasks), 0);
  });
}

/** Sorts agents by size, smallest first. A task that takes a whole agent uses less quota on a smaller agent. */
export function smallestFirst(cache: SchedulerCache, shape: Shape, candidates: readonly Placement[]): Placement[] {
  const sized = candidates.map((candidate) => ({
    candidate,
    sizes: amountsOn(cache, shape, [{ host: candidate.host, tasks: 1 }]),
  }));
  sized.sort((a, b) => a.sizes.reduce((order, size, at) => order || size - b.sizes[at]!, 0));
  return sized.map(({ candidate }) => candidate);
}

/**
 * The total resources that the request's next task or gang needs, in the order of `Shape.kinds`. If the request takes
 * whole agents, the result assumes that it gets the smallest suitable agents.
 */
export function startAmounts(cache: SchedulerCache, shape: Shape): readonly number[] {
  const { layout, amounts, least, gangSize } = shape;
  if (layout === null) return gangSize === 1 ? amounts : amounts.map((amount) => amount * gangSize);
  if (layout.start?.scan === cache.scan) return layout.start.amounts;

  const tasksOn = (host: Host): number => (suits(shape, host) ? tasksOnEmpty(cache, shape, host, true) : 0);
  const packed = candidateGroups(shape, cache.hosts, tasksOn).map((candidates) => {
    const smallest = layout.isWhole.includes(true) ? packFirst(shape, smallestFirst(cache, shape, candidates)) : null;
    return smallest ?? pack(shape, candidates);
  });

  const placements = packed.find((some) => some !== null);
  const fallback = amounts.map((amount, at) => Math.max(amount * gangSize, least[at]!));
  layout.start = { scan: cache.scan, amounts: placements ? amountsOn(cache, shape, placements) : fallback };
  return layout.start.amounts;
}

/** The amount of one resource that the claim's tasks will take. */
function claimedOf(cache: SchedulerCache, { owner, parts }: Claim, kind: number): number {
  const shape = owner.taskClass ?? owner.shape;
  const at = shape.kinds?.indexOf(kind) ?? -1;
  if (at < 0) return 0;
  if (shape.layout === null) return shape.gangSize * shape.amounts[at]!;

  // A claim for a single task may hold a second agent as a fallback. The task runs on only one, so count only the first
  // agent.
  const onParts = amountsOn(cache, shape, parts.slice(0, shape.gangSize))[at]!;
  return parts.length === 0 ? startAmounts(cache, shape)[at]! : onParts;
}

/**
 * Lists the claims of other requests for which the request `entry` must leave quota unused:
 *
 * - Claims with a known start time.
 * - Older claims that are waiting for quota, unless `entry` itself has a claim with a known start time.
 *
 * Two exceptions are not listed: claims of a lower tier in the same role, and claims from which `entry` may borrow for
 * a task that starts at `startMs` and lasts `durationMs`.
 */
export function claimsOnQuota(cache: SchedulerCache, entry: Entry, startMs = 0, durationMs = Infinity): Claim[] {
  const own = entry.taskClass?.claimGroup.claim;
  let isBefore = !(own?.owner === entry && own.fromMs < Infinity);

  return [...cache.claims].filter((claim) => {
    isBefore &&= claim.owner !== entry;
    if (claim.owner === entry || outranks(entry, claim.owner)) return false;

    return (
      !mayBorrow(claim, entry.shape, startMs, durationMs) && (claim.fromMs < Infinity || (claim.lacksQuota && isBefore))
    );
  });
}

/**
 * How much quota the role has left for each resource in `shape.kinds`, after subtracting the amounts needed by
 * `claims`. Null if no quota applies.
 */
export function quotaLeftOf(cache: SchedulerCache, shape: Shape, claims: readonly Claim[]): number[] | null {
  const { quotaRole, kinds } = shape;
  const quota = cache.quotas.get(quotaRole);

  const quotaLeft = (kinds ?? []).map((kind) => {
    const headroom = headroomOf(cache, kind, quotaRole);
    let belowLimit = quota === undefined ? Infinity : quota.limits[kind]! - quota.used[kind]!;
    let surplus = headroom === 0 ? Infinity : cache.free[kind]! - headroom;
    for (const claim of claims) {
      const claimed = claimedOf(cache, claim, kind);
      surplus -= claimed;
      if (claim.owner.shape.quotaRole === quotaRole) belowLimit -= claimed;
    }

    const guaranteed = quota === undefined ? 0 : quota.guarantees[kind]! - quota.used[kind]!;
    return Math.max(0, Math.min(belowLimit, Math.max(surplus, guaranteed)));
  });
  return quotaLeft.every((amount) => amount === Infinity) ? null : quotaLeft;
}

/** How much quota a request may use now, excluding quota saved for other requests. Null if no quota applies. */
export function quotaLeftNow(cache: SchedulerCache, entry: Entry, shape: Shape, nowMs: number): number[] | null {
  if (cache.quotas.size === 0) return null;

  // Once this request's planned start time has come, ignore the claims of other requests. The remaining quota was saved
  // for this request: while it held its claim, new tasks had to leave that quota unused.
  const own = entry.taskClass?.claimGroup.claim;
  const isDue = own?.owner === entry && own.fromMs <= nowMs;
  return quotaLeftOf(cache, shape, isDue ? [] : claimsOnQuota(cache, entry, nowMs, shape.durationMs));
}

/** Whether the remaining quota is too small for the request's next task or gang. Ignores reservations. */
export function isShortOf(cache: SchedulerCache, quotaLeft: readonly number[] | null, shape: Shape): boolean {
  return quotaLeft !== null && startAmounts(cache, shape).some((amount, at) => amount > quotaLeft[at]!);
}

/** Whether starting a task of the shape `second` would use quota for which the task class `first` is waiting. */
export function competesForQuota(cache: SchedulerCache, first: TaskClass, second: Shape, nowMs: number): boolean {
  const quotaLeft = quotaLeftNow(cache, first.entries[0]!, first, nowMs);
  if (quotaLeft === null) return false;

  const needs = startAmounts(cache, first);
  return first.kinds!.some((kind, at) => {
    const isLacking = needs[at]! > quotaLeft[at]! && second.kinds!.includes(kind);
    return isLacking && (first.quotaRole === second.quotaRole || headroomOf(cache, kind, first.quotaRole) > 0);
  });
}

/**
 * Predicts when the role will have enough quota for both `claims` and a new task or gang (`shape`), as its running
 * tasks reach their time limits. Ends before `firstMs` are ignored as overdue.
 *
 * Returns 0 if the quota suffices now. Returns Infinity if the time is unknown, for example because the resources are
 * held back for the guarantees of other roles.
 */
export function quotaStartMs(cache: SchedulerCache, shape: Shape, claims: readonly Claim[], firstMs: number): number {
  if (cache.quotas.size === 0 || !isShortOf(cache, quotaLeftOf(cache, shape, claims), shape)) return 0;

  const quota = cache.quotas.get(shape.quotaRole);
  if (quota === undefined) return Infinity;

  const later = { ...quota, used: [...quota.used] };
  const future: SchedulerCache = {
    ...cache,
    free: [...cache.free],
    quotas: new Map(cache.quotas).set(shape.quotaRole, later),
  };
  const ends = cache.hosts.flatMap((host) => host.ends.filter((end) => end.quota === quota && !end.isEstimate));
  for (const { endMs, amounts } of ends.filter((end) => end.endMs >= firstMs).sort((a, b) => a.endMs - b.endMs)) {
    for (const kind of shape.kinds!) {
      later.used[kind]! -= amounts[kind]!;
      future.free[kind]! += amounts[kind]!;
    }
    if (!isShortOf(cache, quotaLeftOf(future, shape, claims), shape)) return endMs;
  }
  return Infinity;
}

/** Whether a single task or gang of this size exceeds the role's quota limit, even with nothing else running. */
export function exceedsLimit(cache: SchedulerCache, shape: Shape): boolean {
  const limits = cache.quotas.get(shape.quotaRole)?.limits;
  if (limits === undefined || shape.kinds === null) return false;

  const needs = startAmounts(cache, shape);
  return shape.kinds.some((kind, at) => needs[at]! > limits[kind]!);
}

/** Sums one resource over all reservations in the cluster that these tasks may use. */
function reservedFor(cache: SchedulerCache, shape: Shape, kind: number): number {
  if (cache.reservedHosts === 0) return 0;

  let sum = 0;
  for (const host of cache.hosts) {
    if (host.sections.length > 1 && suits(shape, host))
      sum += sumOf(host.total, sectionsFor(cache, shape, host), kind) - host.total[kind]!;
  }
  return sum;
}

/** Whether the role would have enough quota for the next task or gang if all batch work ended. */
export function fitsQuotaBesideServices({ scheduler }: AllocatorState, cache: SchedulerCache, shape: Shape): boolean {
  const { quotaRole, kinds } = shape;
  if (cache.quotas.size === 0 || kinds === null) return true;

  const needs = startAmounts(cache, shape);
  const queues = [...scheduler.queues.byClient].filter(([{ role }]) => topLevelRole(role.name) === quotaRole);
  return kinds.every((kind, at) => {
    const services = queues.reduce((sum, [, queue]) => sum + (queue.services.get(cache.names[kind]!) ?? 0), 0);
    const limit = cache.quotas.get(quotaRole)?.limits[kind] ?? Infinity;

    let guaranteed = 0;
    for (const [role, { guarantees }] of cache.quotas) if (role !== quotaRole) guaranteed += guarantees[kind]!;

    const most = Math.min(limit, guaranteed === 0 ? Infinity : cache.total[kind]! - guaranteed);
    return needs[at]! <= most - services + reservedFor(cache, shape, kind);
  });
}
