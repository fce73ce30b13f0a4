/**
 * The queued requests in the planner's numbers. Each is in the subqueue of its user and tier, so a change of one
 * request does not touch the others.
 */
import type { RoleClients } from '../model.js';
import { type PlannedWork, type Spread, startsById } from '../planner/search/plan-model.js';
import { comparison, ordered, type Ranking } from '../planner/search/request-order.js';
import { entryOf } from '../planner/state/entries.js';
import type { Board, Entry, QueuedEntry, Subqueue } from '../planner/state/table.js';
import type { AllocatorState } from '../state.js';
import { competes, exceedsLimit, hasRoom, roomOn, tasksOnEmpty } from './capacity.js';
import { isQueued, type QueuedRecord, tierOf } from './records.js';

/** Only the highest tiers of a role get later starts. The others start in gaps, or on agents that are held for them. */
const PLANNED_TIERS = 16;

/** The number of subqueues of higher tiers with which a request is compared. */
const COMPARED = 32;

/** Applies the changed records to the lists of the queue table, and returns them. */
export function takeChanged({ plan: { queues } }: AllocatorState): QueuedRecord[] {
  for (const [{ role, framework }, queue] of queues.byClient) {
    const isActive = role.frameworks.isActive(framework.id);
    if (isActive === queue.isActive && framework.capabilities === queue.capabilities) continue;
    queue.isActive = isActive;
    queue.capabilities = framework.capabilities;
    for (const record of queue.byId.values()) queues.changed.add(record);
  }
  const changed = [...queues.changed];
  queues.changed.clear();
  for (const record of changed) {
    const isKeeping = record.queued.keptOn.length > 0;
    const isWaiting = (record.wanted > 0 || isKeeping) && queues.byClient.get(record.client)?.isActive === true;
    if (record.wanted === 0) record.heldSinceMs = null;
    if (isWaiting) queues.waiting.add(record);
    else queues.waiting.delete(record);
    if (isWaiting && (isKeeping || record.heldSinceMs !== null)) queues.holders.add(record);
    else queues.holders.delete(record);
  }
  return changed;
}

/** Adds, replaces or removes the entry of a record. */
export function updateQueued(state: AllocatorState, board: Board, record: QueuedRecord): void {
  const { serial } = record.ticket;
  const before = board.queued.get(serial);
  const isWaiting = state.plan.queues.waiting.has(record);
  if (before !== undefined && isWaiting && hasSameWork(before) && record.wanted > 0 && before.count > 0) {
    before.count = record.wanted;
    return;
  }
  if (before !== undefined) leaveSubqueue(board, before);
  board.queued.delete(serial);
  board.fresh.delete(serial);
  const entry = isWaiting ? queuedEntry(state, board, record) : null;
  if (entry !== null) board.queued.set(serial, entry);
  if (entry !== null && entry.count > 0 && entry.isFeasible) {
    joinSubqueue(state, board, entry);
    board.fresh.add(serial);
    if (before === undefined && outranksPlanned(board, entry)) state.plan.isUrgent = true;
  } else if (before !== undefined) dropLaterStarts(board, (request) => request.id === serial);
}

export function dropLaterStarts(board: Board, isDropped: (request: Entry) => boolean): void {
  const later = board.later.filter(({ request, slots }) => {
    if (!isDropped(request)) return true;
    board.space.release(request.work, slots);
    for (const { agent } of slots) board.changed.add(agent);
    return false;
  });
  if (later.length < board.later.length) board.later = later;
}

function outranksPlanned({ later }: Board, { client, record }: QueuedEntry): boolean {
  return later.some(({ request }) => request.client.role === client.role && tierOf(request.record) < tierOf(record));
}

function hasSameWork({ record, basis, work, capabilities }: QueuedEntry): boolean {
  const { avoided, excluded, maxPerAgent } = record.queued;
  if (work.spread !== undefined || work.isGang || maxPerAgent !== null) return false;
  const isSame = avoided.join() === basis.avoided.join() && excluded.join() === basis.excluded.join();
  return isSame && capabilities === record.client.framework.capabilities;
}

export function queuedEntry(state: AllocatorState, board: Board, record: QueuedRecord): QueuedEntry {
  const { client, queued } = record;
  const plain = entryOf(state, board, client, record);
  const spread = spreadOf(state, board, record);
  const without = (entry: Entry, agents: readonly string[]): Entry => {
    if (agents.length === 0) return entry;
    const excluded = entry.work.excluded?.slice() ?? new Uint8Array(board.agents.length);
    for (const agent of placesOf(state, board, agents)) excluded[agent] = 1;
    return { ...entry, work: { ...entry.work, excluded } };
  };
  const work: PlannedWork = { ...plain.work, declined: undefined, spread };
  let entry = without({ ...plain, work }, queued.excluded);
  const failing = [...(state.plan.queues.byClient.get(client)?.failing.keys() ?? [])];
  // A service only prefers other agents: it must not lose its place to wait for one.
  for (const agents of queued.isService ? [] : [failing, queued.avoided]) {
    const narrower = without(entry, agents);
    if (narrower !== entry && hasRoom(board, narrower, (at) => roomOn(state, board, narrower, at))) entry = narrower;
  }
  const isFeasible = !exceedsLimit(board, entry) && hasRoom(board, entry, (at) => tasksOnEmpty(board, entry, at));
  return { ...entry, record, basis: queued, subqueue: null, isFeasible };
}

/** The planner's numbers of those agents that are registered. */
export function placesOf({ agents }: AllocatorState, { places }: Board, ids: Iterable<string>): number[] {
  const found: number[] = [];
  for (const id of ids) {
    const agent = agents.get(id);
    if (agent !== undefined) found.push(places[agent.index]!);
  }
  return found;
}

function spreadOf(state: AllocatorState, board: Board, record: QueuedRecord): Spread | undefined {
  const { isService, maxPerAgent, runningOn, avoided } = record.queued;
  if (!isService && maxPerAgent === null) return undefined;
  const offeredOn = [...record.offered].flatMap(([id, tasks]) => new Array<string>(tasks).fill(id));
  const running = new Map<number, number>();
  for (const agent of placesOf(state, board, [...runningOn, ...offeredOn])) {
    running.set(agent, (running.get(agent) ?? 0) + 1);
  }
  const failing = state.plan.queues.byClient.get(record.client)?.failing.keys() ?? [];
  const last = new Set(placesOf(state, board, [...avoided, ...failing]));
  return { running, planned: new Map(), most: maxPerAgent ?? Infinity, isEven: isService, last };
}

function rankingOf({ plan, settings, clockMs }: AllocatorState, board: Board, { isTimed }: Subqueue): Ranking {
  const { promised } = startsById(board.later);
  const nowMs = plan.plannedMs ?? clockMs;
  return { order: isTimed ? settings.planOrder : 'fifo', nowMs, total: board.total, promised };
}

/** The first position whose item is not before the new one. */
function insertionPoint<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function joinSubqueue(state: AllocatorState, board: Board, entry: QueuedEntry): void {
  const { client, record } = entry;
  const { user } = record.queued;
  const tier = tierOf(record);
  const isTimed = record.durationMs !== undefined;
  const key = `${client.index} ${tier} ${isTimed} ${user}`;
  let subqueue = board.subqueuesByKey.get(key);
  if (subqueue === undefined) {
    subqueue = { key, client, user, tier, isTimed, entries: [], isOutranked: false };
    board.subqueuesByKey.set(key, subqueue);
    const ofRole = board.subqueues.get(client.role) ?? [];
    if (ofRole.length === 0) board.tree = null;
    ofRole.splice(insertionPoint(ofRole, (other) => other.tier >= tier), 0, subqueue);
    board.subqueues.set(client.role, ofRole);
  }
  const compare = comparison(rankingOf(state, board, subqueue));
  subqueue.entries.splice(insertionPoint(subqueue.entries, (other) => compare(other, entry) < 0), 0, entry);
  entry.subqueue = subqueue;
  board.space.index.admit(entry.work.need);
}

function leaveSubqueue(board: Board, entry: QueuedEntry): void {
  const { subqueue } = entry;
  if (subqueue === null) return;
  entry.subqueue = null;
  subqueue.entries.splice(subqueue.entries.indexOf(entry), 1);
  if (subqueue.entries.length > 0) return;
  board.subqueuesByKey.delete(subqueue.key);
  const ofRole = board.subqueues.get(subqueue.client.role)!;
  ofRole.splice(ofRole.indexOf(subqueue), 1);
  if (ofRole.length > 0) return;
  board.subqueues.delete(subqueue.client.role);
  board.tree = null;
}

/** Sorts the requests by their present ages and promises. */
export function sortSubqueues(state: AllocatorState, board: Board, isNewBoard = false): void {
  for (const subqueue of board.subqueuesByKey.values()) {
    const ranking = rankingOf(state, board, subqueue);
    const { entries } = subqueue;
    // Only a promise takes a request out of the order of arrival, and only to the front.
    const [first, second] = entries;
    const isSorted = ranking.order === 'fifo' && (second === undefined || comparison(ranking)(first!, second) < 0);
    if (!isSorted || isNewBoard) subqueue.entries = ordered(entries, ranking);
  }
}

/** The first request of each subqueue of a role above this tier. */
export function firstAbove({ subqueues }: Board, role: RoleClients, tier: number): QueuedEntry[] {
  const higher = (subqueues.get(role) ?? []).slice(0, COMPARED).filter((subqueue) => subqueue.tier > tier);
  return higher.map(({ entries }) => entries[0]!);
}

/** Before a new plan: lower tiers get no later starts, and lose their promises, where higher ones wait. */
export function yieldToHigherTiers(state: AllocatorState, board: Board): void {
  for (const [role, ofRole] of board.subqueues) {
    let tiers = 0;
    ofRole.forEach((subqueue, at) => {
      if (subqueue.tier !== ofRole[at - 1]?.tier) tiers++;
      subqueue.isOutranked = tiers > PLANNED_TIERS || (tiers > 1 && isOutranked(state, board, role, subqueue));
    });
  }
  const { promised } = startsById(board.later);
  const yielding = board.later.filter(({ request, slots, isPromised }) => {
    if (!isPromised) return false;
    if (isQueued(request.record) && board.queued.get(request.id)?.subqueue?.isOutranked === true) return true;
    return firstAbove(board, request.client.role, tierOf(request.record)).some((first) => {
      return !promised.has(first.id) && slots.some(({ agent }) => competes(state, board, first, request, agent));
    });
  });
  if (yielding.length > 0) dropLaterStarts(board, (request) => yielding.some((start) => start.request === request));
}

/** Whether higher tiers wait for every agent of a subqueue's first request, with tasks that cannot start now. */
function isOutranked(state: AllocatorState, board: Board, role: RoleClients, { tier, entries }: Subqueue): boolean {
  const own = entries[0]!;
  const higher = firstAbove(board, role, tier).filter(({ id, count, work }) => {
    if (!board.fresh.has(id)) return true;
    const slots = board.space.place(work, count, true);
    board.space.release(work, slots);
    return slots.reduce((sum, slot) => sum + slot.count, 0) < count;
  });
  return board.agents.every((_, agent) => {
    return roomOn(state, board, own, agent) === 0 || higher.some((first) => competes(state, board, first, own, agent));
  });
}
