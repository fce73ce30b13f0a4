/**
 * The queued requests in the planner's numbers. Each is in the subqueue of its user and tier, so a change of one
 * request does not touch the others.
 */
import { insertionPoint } from '../../base/insertion-point.js';
import type { RoleClients } from '../model.js';
import { type PlannedStart, type PlannedWork, type Spread, startsById } from '../planner/search/plan-model.js';
import { comparison, ordered, type Ranking } from '../planner/search/request-order.js';
import { entryOf } from '../planner/state/entries.js';
import type { PlanCache, Entry, QueuedEntry, Subqueue } from '../planner/state/table.js';
import type { AllocatorState } from '../state.js';
import { competes, exceedsLimit, hasRoom, roomOn, tasksOnEmpty } from './capacity.js';
import { isQueued, keepsPlace, type QueuedRecord, tasksByAgent, tierOf } from './records.js';

/** Only the highest tiers of a role get later starts. The others start in gaps, or on agents that are held for them. */
const PLANNED_TIERS = 16;

/** A request is compared with this many subqueues of higher tiers, and with this many requests of each. */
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
    const isKeeping = keepsPlace(record);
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
export function updateQueued(state: AllocatorState, cache: PlanCache, record: QueuedRecord): void {
  const { serial } = record.identity;
  const before = cache.queued.get(serial);
  const isWaiting = state.plan.queues.waiting.has(record);
  if (before !== undefined && isWaiting && hasSameWork(before) && record.wanted > 0 && before.count > 0) {
    before.count = record.wanted;
    return;
  }
  if (before !== undefined) leaveSubqueue(cache, before);
  cache.queued.delete(serial);
  cache.fresh.delete(serial);
  const entry = isWaiting ? queuedEntry(state, cache, record) : null;
  if (entry !== null) cache.queued.set(serial, entry);
  if (entry !== null && entry.count > 0 && entry.isFeasible) {
    joinSubqueue(state, cache, entry);
    cache.fresh.add(serial);
    if (before === undefined && outranksPlanned(cache, entry)) state.plan.isUrgent = true;
  } else if (before !== undefined) dropLaterStarts(cache, ({ request }) => request.id === serial);
}

export function dropLaterStarts(cache: PlanCache, isDropped: (start: PlannedStart<Entry>) => boolean): void {
  const later = cache.later.filter((start) => {
    if (!isDropped(start)) return true;
    const { request, slots } = start;
    cache.space.release(request.work, slots);
    for (const { agent } of slots) cache.changed.add(agent);
    return false;
  });
  if (later.length < cache.later.length) cache.later = later;
}

function outranksPlanned({ later }: PlanCache, { client, record }: QueuedEntry): boolean {
  return later.some(({ request }) => request.client.role === client.role && tierOf(request.record) < tierOf(record));
}

function hasSameWork({ record, basis, work, capabilities }: QueuedEntry): boolean {
  const { queued } = record;
  if (work.spread !== undefined || work.isGang || queued.maxPerAgent !== null) return false;
  const lists = ['avoided', 'failedOn', 'excluded'] as const;
  const isSame = lists.every((key) => queued[key].join() === basis[key].join());
  return isSame && capabilities === record.client.framework.capabilities;
}

export function queuedEntry(state: AllocatorState, cache: PlanCache, record: QueuedRecord): QueuedEntry {
  const { client, queued } = record;
  const plain = entryOf(state, cache, client, record);
  const spread = spreadOf(state, cache, record);
  const without = (entry: Entry, agents: readonly string[]): Entry => {
    if (agents.length === 0) return entry;
    const excluded = entry.work.excluded?.slice() ?? new Uint8Array(cache.agents.length);
    for (const agent of placesOf(state, cache, agents)) excluded[agent] = 1;
    return { ...entry, work: { ...entry.work, excluded } };
  };
  const work: PlannedWork = { ...plain.work, declined: undefined, spread };
  let entry = without({ ...plain, work }, queued.excluded);
  const failing = [...(state.plan.queues.byClient.get(client)?.failing.keys() ?? [])];
  // A service only prefers other agents: it must not lose its place to wait for one.
  const unwanted = queued.isService ? [] : [failing, queued.avoided, ...queued.failedOn.map((id) => [id]).reverse()];
  for (const agents of unwanted) {
    const narrower = without(entry, agents);
    if (narrower !== entry && hasRoom(cache, narrower, (at) => roomOn(state, cache, narrower, at))) entry = narrower;
  }
  const isFeasible = !exceedsLimit(cache, entry) && hasRoom(cache, entry, (at) => tasksOnEmpty(cache, entry, at));
  return { ...entry, record, basis: queued, subqueue: null, isFeasible };
}

/** The planner's numbers of those agents that are registered. */
export function placesOf({ agents }: AllocatorState, { places }: PlanCache, ids: Iterable<string>): number[] {
  const found: number[] = [];
  for (const id of ids) {
    const agent = agents.get(id);
    if (agent !== undefined) found.push(places[agent.index]!);
  }
  return found;
}

function spreadOf(state: AllocatorState, cache: PlanCache, record: QueuedRecord): Spread | undefined {
  const { isService, maxPerAgent, avoided } = record.queued;
  if (!isService && maxPerAgent === null) return undefined;
  const running = new Map<number, number>();
  for (const [agentId, tasks] of tasksByAgent(record)) {
    for (const agent of placesOf(state, cache, [agentId])) running.set(agent, tasks);
  }
  const failing = state.plan.queues.byClient.get(record.client)?.failing.keys() ?? [];
  const last = new Set(placesOf(state, cache, [...avoided, ...failing]));
  return { running, planned: new Map(), most: maxPerAgent ?? Infinity, isEven: isService, last };
}

function rankingOf({ plan, settings, clockMs }: AllocatorState, cache: PlanCache, { isTimed }: Subqueue): Ranking {
  const { promised } = startsById(cache.later);
  const nowMs = plan.plannedMs ?? clockMs;
  return { order: isTimed ? settings.planOrder : 'fifo', nowMs, total: cache.total, promised };
}

function joinSubqueue(state: AllocatorState, cache: PlanCache, entry: QueuedEntry): void {
  const { client, record } = entry;
  const { user } = record.queued;
  const tier = tierOf(record);
  const isTimed = record.durationMs !== undefined;
  const key = `${client.index} ${tier} ${isTimed} ${user}`;
  let subqueue = cache.subqueuesByKey.get(key);
  if (subqueue === undefined) {
    subqueue = { key, client, user, tier, isTimed, entries: [], isOutranked: false };
    cache.subqueuesByKey.set(key, subqueue);
    const ofRole = cache.subqueues.get(client.role) ?? [];
    if (ofRole.length === 0) cache.tree = null;
    ofRole.splice(
      insertionPoint(ofRole, (other) => other.tier >= tier),
      0,
      subqueue,
    );
    cache.subqueues.set(client.role, ofRole);
  }
  const compare = comparison(rankingOf(state, cache, subqueue));
  subqueue.entries.splice(
    insertionPoint(subqueue.entries, (other) => compare(other, entry) < 0),
    0,
    entry,
  );
  entry.subqueue = subqueue;
  cache.space.index.admit(entry.work.need);
}

function leaveSubqueue(cache: PlanCache, entry: QueuedEntry): void {
  const { subqueue } = entry;
  if (subqueue === null) return;
  entry.subqueue = null;
  subqueue.entries.splice(subqueue.entries.indexOf(entry), 1);
  if (subqueue.entries.length > 0) return;
  cache.subqueuesByKey.delete(subqueue.key);
  const ofRole = cache.subqueues.get(subqueue.client.role)!;
  ofRole.splice(ofRole.indexOf(subqueue), 1);
  if (ofRole.length > 0) return;
  cache.subqueues.delete(subqueue.client.role);
  cache.tree = null;
}

/** Sorts the requests by their present ages and promises. */
export function sortSubqueues(state: AllocatorState, cache: PlanCache, isNewCache = false): void {
  for (const subqueue of cache.subqueuesByKey.values()) {
    const ranking = rankingOf(state, cache, subqueue);
    const { entries } = subqueue;
    // Only a promise takes a request out of the order of arrival, and only to the front.
    const [first, second] = entries;
    const isSorted = ranking.order === 'fifo' && (second === undefined || comparison(ranking)(first!, second) < 0);
    if (!isSorted || isNewCache) subqueue.entries = ordered(entries, ranking);
  }
}

function subqueuesAbove({ subqueues }: PlanCache, role: RoleClients, tier: number): Subqueue[] {
  return (subqueues.get(role) ?? []).slice(0, COMPARED).filter((subqueue) => subqueue.tier > tier);
}

/** The first request of each subqueue of a role above this tier. */
export function firstAbove(cache: PlanCache, role: RoleClients, tier: number): QueuedEntry[] {
  return subqueuesAbove(cache, role, tier).map(({ entries }) => entries[0]!);
}

/** The requests of a role above this tier, as far as they are compared. */
export function requestsAbove(cache: PlanCache, role: RoleClients, tier: number): QueuedEntry[] {
  return subqueuesAbove(cache, role, tier).flatMap(({ entries }) => entries.slice(0, COMPARED));
}

/** Before a new plan: lower tiers get no later starts, and lose their promises, where higher ones wait. */
export function yieldToHigherTiers(state: AllocatorState, cache: PlanCache): void {
  for (const [role, ofRole] of cache.subqueues) {
    let tiers = 0;
    ofRole.forEach((subqueue, at) => {
      if (subqueue.tier !== ofRole[at - 1]?.tier) tiers++;
      subqueue.isOutranked = tiers > PLANNED_TIERS || (tiers > 1 && isOutranked(state, cache, role, subqueue));
    });
  }
  const { promised } = startsById(cache.later);
  const yielding = cache.later.filter(({ request, slots, isPromised }) => {
    if (!isPromised) return false;
    if (isQueued(request.record) && cache.queued.get(request.id)?.subqueue?.isOutranked === true) return true;
    const isCompeting = (entry: Entry): boolean =>
      slots.some(({ agent }) => competes(state, cache, entry, request, agent));
    return subqueuesAbove(cache, request.client.role, tierOf(request.record)).some(({ entries }) => {
      // The first request may have no use for these agents, for example because of their services.
      const competitor = entries.slice(0, COMPARED).find(isCompeting);
      return competitor !== undefined && !promised.has(competitor.id);
    });
  });
  if (yielding.length > 0) dropLaterStarts(cache, (start) => yielding.includes(start));
}

/** Whether higher tiers wait for every agent of a subqueue's first requests, with tasks that cannot start now. */
function isOutranked(state: AllocatorState, cache: PlanCache, role: RoleClients, { tier, entries }: Subqueue): boolean {
  const examined = entries.slice(0, COMPARED);
  const higher = firstAbove(cache, role, tier).filter(({ id, count, work }) => {
    if (!cache.fresh.has(id)) return true;
    const slots = cache.space.place(work, count, true);
    cache.space.release(work, slots);
    return slots.reduce((sum, slot) => sum + slot.count, 0) < count;
  });
  return cache.agents.every((_, agent) => {
    if (higher.some((first) => competes(state, cache, first, entries[0]!, agent))) return true;
    return examined.every((entry) => roomOn(state, cache, entry, agent) === 0);
  });
}
