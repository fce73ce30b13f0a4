/** What quota limits and the guarantees of other roles leave for a request. They concern unreserved resources. */
import type { Quantities } from '../../../resources/quantities.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { isDefaultQuota } from '../../roles/role-tree.js';
import type { AllocatorState } from '../../state.js';
import type { Board, Claim, Entry, Lane, Placement, Row, Shape } from '../model.js';
import { outranks } from '../order.js';
import { mayBorrow, roomsOf, suits, tasksOnEmpty } from './filters.js';
import { needOn } from './needs.js';
import { pack, packFirst } from './packing.js';
import { poolsFor, sumOf } from './pools.js';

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

/** What tasks take on these agents together, by the kinds of their shape. */
export function amountsOn(board: Board, shape: Shape, placements: readonly Placement[]): number[] {
  return shape.amounts.map((_, at) => {
    return placements.reduce((sum, { row, tasks }) => sum + needOn(board, shape, row, at, tasks), 0);
  });
}

/** The smallest agents first. Tasks that take whole agents then need the least of a quota. */
export function smallestFirst(board: Board, shape: Shape, rooms: readonly Placement[]): Placement[] {
  const sized = rooms.map((room) => ({ room, sizes: amountsOn(board, shape, [{ row: room.row, tasks: 1 }]) }));
  sized.sort((a, b) => a.sizes.reduce((order, size, at) => order || size - b.sizes[at]!, 0));
  return sized.map(({ room }) => room);
}

/** What one start needs, by the kinds of its shape. With a layout, that is on the smallest agents that could run it. */
export function startAmounts(board: Board, shape: Shape): readonly number[] {
  const { layout, amounts, least, together } = shape;
  if (layout === null) return together === 1 ? amounts : amounts.map((amount) => amount * together);
  if (layout.start?.round === board.round) return layout.start.amounts;

  const tasksOn = (row: Row): number => (suits(shape, row) ? tasksOnEmpty(board, shape, row, true) : 0);
  const packed = roomsOf(shape, board.rows, tasksOn).map((rooms) => {
    const smallest = layout.isWhole.includes(true) ? packFirst(shape, smallestFirst(board, shape, rooms)) : null;
    return smallest ?? pack(shape, rooms);
  });

  const placements = packed.find((some) => some !== null);
  const fallback = amounts.map((amount, at) => Math.max(amount * together, least[at]!));
  layout.start = { round: board.round, amounts: placements ? amountsOn(board, shape, placements) : fallback };
  return layout.start.amounts;
}

/** What the tasks of a claim need of a kind. */
function claimedOf(board: Board, { owner, parts }: Claim, kind: number): number {
  const shape = owner.lane ?? owner.shape;
  const at = shape.kinds?.indexOf(kind) ?? -1;
  if (at < 0) return 0;
  if (shape.layout === null) return shape.together * shape.amounts[at]!;

  // A single task may have a second agent to choose from.
  const onParts = amountsOn(board, shape, parts.slice(0, shape.together))[at]!;
  return parts.length === 0 ? startAmounts(board, shape)[at]! : onParts;
}

/**
 * The claims whose part of quota and headroom a request must leave, if it starts at a time: those with a time, and
 * those without one that wait for quota and come before its own claim.
 */
export function claimsOnQuota(board: Board, entry: Entry, startMs = 0, durationMs = Infinity): Claim[] {
  const own = entry.lane?.line.claim;
  let isBefore = !(own?.owner === entry && own.fromMs < Infinity);

  return [...board.claims].filter((claim) => {
    isBefore &&= claim.owner !== entry;
    if (claim.owner === entry || outranks(entry, claim.owner)) return false;

    return (
      !mayBorrow(claim, entry.shape, startMs, durationMs) && (claim.fromMs < Infinity || (claim.lacksQuota && isBefore))
    );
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
      const claimed = claimedOf(board, claim, kind);
      surplus -= claimed;
      if (claim.owner.shape.quotaRole === quotaRole) belowLimit -= claimed;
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
  return quotaRoomOf(board, shape, isDue ? [] : claimsOnQuota(board, entry, nowMs, shape.durationMs));
}

/** Whether the room is too small for the next start of a shape, if it uses no reservations. */
export function isShortOf(board: Board, room: readonly number[] | null, shape: Shape): boolean {
  return room !== null && startAmounts(board, shape).some((amount, at) => amount > room[at]!);
}

/** Whether a task of `second` would use limit or headroom that the head of `first` lacks. */
export function competesForQuota(board: Board, first: Lane, second: Shape, nowMs: number): boolean {
  const room = quotaRoomNow(board, first.entries[0]!, first, nowMs);
  if (room === null) return false;

  const needs = startAmounts(board, first);
  return first.kinds!.some((kind, at) => {
    const isLacking = needs[at]! > room[at]! && second.kinds!.includes(kind);
    return isLacking && (first.quotaRole === second.quotaRole || headroomOf(board, kind, first.quotaRole) > 0);
  });
}

/**
 * When the known ends of its role leave enough of the limit for a start, beside these claims. 0: the quota has room
 * now. Infinity: unknown, as if guarantees of other roles are in its way.
 */
export function quotaStartMs(board: Board, shape: Shape, claims: readonly Claim[], firstMs: number): number {
  if (board.quotas.size === 0 || !isShortOf(board, quotaRoomOf(board, shape, claims), shape)) return 0;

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
    if (!isShortOf(board, quotaRoomOf(future, shape, claims), shape)) return endMs;
  }
  return Infinity;
}

/** Whether a start needs more than the limit of its role, whatever else runs. */
export function exceedsLimit(board: Board, shape: Shape): boolean {
  const limits = board.quotas.get(shape.quotaRole)?.limits;
  if (limits === undefined || shape.kinds === null) return false;

  const needs = startAmounts(board, shape);
  return shape.kinds.some((kind, at) => needs[at]! > limits[kind]!);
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
export function fitsQuotaBesideServices({ scheduler }: AllocatorState, board: Board, shape: Shape): boolean {
  const { quotaRole, kinds } = shape;
  if (board.quotas.size === 0 || kinds === null) return true;

  const needs = startAmounts(board, shape);
  const queues = [...scheduler.queues.byClient].filter(([{ role }]) => topLevelRole(role.name) === quotaRole);
  return kinds.every((kind, at) => {
    const services = queues.reduce((sum, [, queue]) => sum + (queue.services.get(board.names[kind]!) ?? 0), 0);
    const limit = board.quotas.get(quotaRole)?.limits[kind] ?? Infinity;

    let guaranteed = 0;
    for (const [role, { guarantees }] of board.quotas) if (role !== quotaRole) guaranteed += guarantees[kind]!;

    const most = Math.min(limit, guaranteed === 0 ? Infinity : board.total[kind]! - guaranteed);
    return needs[at]! <= most - services + reservedFor(board, shape, kind);
  });
}
