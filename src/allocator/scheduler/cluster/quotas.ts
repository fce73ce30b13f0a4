/** What quota limits and the guarantees of other roles leave for a request. They concern unreserved resources. */
import type { Quantities } from '../../../resources/quantities.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { isDefaultQuota } from '../../roles/role-tree.js';
import type { AllocatorState } from '../../state.js';
import type { Board, Claim, Entry, Lane, Shape } from '../model.js';
import { outranks } from '../order.js';
import { poolsFor, suits, sumOf } from './filters.js';

/** Reads the quotas. Returns whether other roles have one than before. */
export function readQuotas({ roleTree }: AllocatorState, { quotas, names }: Board): boolean {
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

/** What unmet guarantees need of the free resources, without the guarantee of the role `except`. */
export function headroomOf({ quotas }: Board, kind: number, except?: string): number {
  let headroom = 0;
  for (const [role, { guarantees, used }] of quotas) {
    if (role !== except) headroom += Math.max(0, guarantees[kind]! - used[kind]!);
  }
  return headroom;
}

/** What the tasks of a claim need of a kind. */
function claimedOf({ owner: { shape } }: Claim, kind: number): number {
  const at = shape.kinds?.indexOf(kind) ?? -1;
  return at < 0 ? 0 : shape.together * shape.amounts[at]!;
}

/**
 * The claims whose part of quota and headroom a request must leave, if it runs until `endMs`: those with a time, and
 * those without one that wait for quota and come before its own claim.
 */
export function claimsOnQuota(board: Board, entry: Entry, endMs: number): Claim[] {
  const own = entry.lane?.line.claim;
  let isBefore = !(own?.owner === entry && own.fromMs < Infinity);

  return [...board.claims].filter((claim) => {
    isBefore &&= claim.owner !== entry;
    if (claim.owner === entry || outranks(entry, claim.owner)) return false;

    return claim.fromMs < Infinity ? endMs > claim.fromMs : claim.lacksQuota && isBefore;
  });
}

/** How much a shape may take of each of its kinds, beside these claims; null: no quota concerns it. */
export function quotaRoomOf(board: Board, shape: Shape, claims: readonly Claim[]): number[] | null {
  const { quotaRole, kinds } = shape;
  const quota = board.quotas.get(quotaRole);

  const room = (kinds ?? []).map((kind) => {
    const headroom = headroomOf(board, kind, quotaRole);
    let belowLimit = quota === undefined ? Infinity : quota.limits[kind]! - quota.used[kind]!;
    let surplus = headroom === 0 ? Infinity : board.free[kind]! - headroom;
    for (const claim of claims) {
      surplus -= claimedOf(claim, kind);
      if (claim.owner.shape.quotaRole === quotaRole) belowLimit -= claimedOf(claim, kind);
    }

    const guaranteed = quota === undefined ? 0 : quota.guarantees[kind]! - quota.used[kind]!;
    return Math.max(0, Math.min(belowLimit, Math.max(surplus, guaranteed)));
  });
  return room.every((amount) => amount === Infinity) ? null : room;
}

/** The same for a request that starts now. */
export function quotaRoomNow(board: Board, entry: Entry, shape: Shape, nowMs: number): number[] | null {
  if (board.quotas.size === 0) return null;

  // All other starts have left room for a claim that is due.
  const own = entry.lane?.line.claim;
  const isDue = own?.owner === entry && own.fromMs <= nowMs;
  return quotaRoomOf(board, shape, isDue ? [] : claimsOnQuota(board, entry, nowMs + shape.durationMs));
}

/** Whether the room is too small for the next start of a shape, if it uses no reservations. */
export function isShortOf(room: readonly number[] | null, { amounts, together }: Shape): boolean {
  return room !== null && amounts.some((amount, at) => amount * together > room[at]!);
}

/** Whether a task of `second` would use limit or headroom that the head of `first` lacks. */
export function competesForQuota(board: Board, first: Lane, second: Shape, nowMs: number): boolean {
  const room = quotaRoomNow(board, first.entries[0]!, first, nowMs);
  if (room === null) return false;

  return first.kinds!.some((kind, at) => {
    const isLacking = first.amounts[at]! * first.together > room[at]! && second.kinds!.includes(kind);
    return isLacking && (first.quotaRole === second.quotaRole || headroomOf(board, kind, first.quotaRole) > 0);
  });
}

/**
 * When the known ends of its role leave enough of the limit for a start, beside these claims. 0: the quota has room
 * now. Infinity: unknown, as if guarantees of other roles are in its way.
 */
export function quotaStartMs(board: Board, shape: Shape, claims: readonly Claim[], firstMs: number): number {
  if (board.quotas.size === 0 || !isShortOf(quotaRoomOf(board, shape, claims), shape)) return 0;

  const quota = board.quotas.get(shape.quotaRole);
  if (quota === undefined) return Infinity;

  const later = { ...quota, used: [...quota.used] };
  const future: Board = { ...board, free: [...board.free], quotas: new Map(board.quotas).set(shape.quotaRole, later) };
  const ends = board.rows.flatMap((row) => row.ends.filter((end) => end.quota === quota && !end.isEstimate));
  for (const { endMs, amounts } of ends.filter((end) => end.endMs >= firstMs).sort((a, b) => a.endMs - b.endMs)) {
    for (const kind of shape.kinds!) {
      later.used[kind]! -= amounts[kind]!;
      future.free[kind]! += amounts[kind]!;
    }
    if (!isShortOf(quotaRoomOf(future, shape, claims), shape)) return endMs;
  }
  return Infinity;
}

/** Whether a start needs more than the limit of its role, whatever else runs. */
export function exceedsLimit({ quotas }: Board, { quotaRole, kinds, amounts, together }: Shape): boolean {
  const limits = quotas.get(quotaRole)?.limits;
  return limits !== undefined && kinds !== null && kinds.some((kind, at) => amounts[at]! * together > limits[kind]!);
}

/** The reservations that a shape may use. */
function reservedFor(board: Board, shape: Shape, kind: number): number {
  if (board.reservedRows === 0) return 0;

  let sum = 0;
  for (const row of board.rows) {
    if (row.pools.length > 1 && suits(shape, row))
      sum += sumOf(row.total, poolsFor(board, shape, row), kind) - row.total[kind]!;
  }
  return sum;
}

/** Whether limit and guarantees leave enough for a start when all work has ended, except services. */
export function fitsQuotaBesideServices({ plan }: AllocatorState, board: Board, shape: Shape): boolean {
  const { quotaRole, kinds, amounts, together } = shape;
  if (board.quotas.size === 0 || kinds === null) return true;

  const queues = [...plan.queues.byClient].filter(([{ role }]) => topLevelRole(role.name) === quotaRole);
  return kinds.every((kind, at) => {
    const services = queues.reduce((sum, [, queue]) => sum + (queue.services.get(board.names[kind]!) ?? 0), 0);
    const limit = board.quotas.get(quotaRole)?.limits[kind] ?? Infinity;

    let guaranteed = 0;
    for (const [role, { guarantees }] of board.quotas) if (role !== quotaRole) guaranteed += guarantees[kind]!;

    const most = Math.min(limit, guaranteed === 0 ? Infinity : board.total[kind]! - guaranteed);
    return amounts[at]! * together <= most - services + reservedFor(board, shape, kind);
  });
}
