/** Turns the grants of a cycle into rows of offers and records them; the engine has counted them already. */
import { type Lot, scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { countOffered, sendDemand } from '../demand/demand.js';
import { keepPiece, refreshGang } from '../demand/gangs.js';
import { priorityOf } from '../demand/priorities.js';
import { GRANT_STRIDE, GRANT_WHOLE } from '../engine/engine.js';
import type { Client } from '../model.js';
import { thingsIn } from '../program/encoding.js';
import type { AllocatorState } from '../state.js';
import type { OfferColumns } from './offer-rows.js';

export function takeGrants(state: AllocatorState, count: number, offers: OfferColumns): void {
  if (count === 0) return;
  const { agents, clients } = state;
  const { grants, amounts } = state.program.engine;
  const end = count * GRANT_STRIDE;
  const mayReachGang = new Set<Client>();
  const moreRows: MoreRows = new Map();
  offers.reserve(count);
  agents.noteOffers(offers.agents, offers.agentIds);
  for (let at = 0; at < end; at += GRANT_STRIDE) {
    at = takeWholeAgents(state, grants, at, end, offers);
    if (at === end) break;
    const client = clients.records[grants[at]!]!;
    const index = grants[at + 1]!;
    const resources = book(state, client, index, at);
    if (client.demand !== null) {
      const tasks = countOffered(client.demand, amounts, tasksAt(state, grants, at));
      if (client.gang?.collects === true) {
        keepPiece(client.gang, agents.ids[index]!, resources, tasks);
        continue;
      }
      if (client.demand.length > 1 || client.priority !== 0) {
        // In the order of their last grants, which met what is before the gang.
        mayReachGang.delete(client);
        mayReachGang.add(client);
      }
    }
    mergeOffer(state, index, client, resources, offers, moreRows);
  }
  for (const client of mayReachGang) {
    refreshGang(state, client);
    openLowerPriority(state, client);
  }
}

/**
 * The fast path: takes grants from `start` on while each is the only one on its agent, and has all that is available
 * there. Their clients state no demand. Returns where it stopped.
 */
function takeWholeAgents(
  state: AllocatorState,
  grants: Int32Array,
  start: number,
  end: number,
  offers: OfferColumns,
): number {
  const { agents, inMaintenance, scheduler, windows } = state;
  if (inMaintenance.size > 0 || scheduler.withheld.size > 0) return start;
  const firstRow = offers.count;
  const stop = grantWholeAgents(state, grants, start, end, offers);
  const count = firstRow + (stop - start) / GRANT_STRIDE;
  if (count === firstRow) return stop;
  gather(offers.agentIds, agents.ids, offers.agents, firstRow, count);
  gather(offers.values, agents.available, offers.agents, firstRow, count);
  offers.count = count;
  offers.wholeRun = firstRow === 0 ? state.run : null;
  scheduler.touchAgents(offers.agents, firstRow, count);
  if (windows.isAnyOpen || state.steer !== null)
    for (let row = firstRow; row < count; row++) useRoom(offers.clients[row]!);
  return stop;
}

/**
 * Fills the slots, and the agents and clients of the next rows. The loop has a function of its own: V8 compiles it
 * while it runs, and would deoptimize at any code after it.
 */
function grantWholeAgents(
  { agents, clients, run }: AllocatorState,
  grants: Int32Array,
  start: number,
  end: number,
  { agents: agentOf, clients: clientOf, count }: OfferColumns,
): number {
  for (let at = start, row = count; at < end; at += GRANT_STRIDE, row++) {
    const client = grants[at]!;
    const index = grants[at + 1]!;
    if (grants[at + 2] !== GRANT_WHOLE || !agents.isSlotEmpty(index)) return at;
    agents.grantAll(index, client);
    agents.offeredRun[index] = run;
    agentOf[row] = index;
    clientOf[row] = clients.records[client]!;
  }
  return end;
}

/** Copies one column of agents to rows. Only in a loop this short does the processor wait for many reads at once. */
function gather<T>(to: T[], column: readonly T[], indexes: readonly number[], start: number, end: number): void {
  for (let row = start; row < end; row++) to[row] = column[indexes[row]!]!;
}

function useRoom(client: Client): void {
  if (client.room > 0) client.room--;
  else if (client.room === 0) client.overdraft--;
}

/** Moves the resources of the grant at this position from the agent to the client, and returns them. */
function book(state: AllocatorState, client: Client, index: number, at: number): Resources {
  const { agents, scheduler } = state;
  const { grants, amounts } = state.program.engine;
  const before = agents.availableOf(index);
  scheduler.touchAgent(index);
  useRoom(client);
  if (grants[at + 2] !== GRANT_WHOLE) {
    const sent = agents.sent[index]!;
    const resources = partialGrant(state, sent.resources, amounts, grants[at + 3]!, grants[at + 2]!);
    const isAll = resources === before && before === sent.resources;
    agents.setAvailable(index, isAll ? sent.sharedPart : before.minus(resources.nonShared()));
    agents.grant(index, client.index, resources);
    return resources;
  }
  if (scheduler.withheld.size > 0 && scheduler.withheld.has(index)) {
    const resources = before.minus(scheduler.withheld.get(index)!);
    agents.setAvailable(index, before.minus(resources));
    agents.hold(index, client.index, resources);
    return resources;
  }
  agents.emptySlot(index);
  agents.grantAll(index, client.index);
  return before;
}

/** The rows after the first one, for agents with several offers. */
type MoreRows = Map<number, number[]>;

/** A client gets one offer of an agent in a run. */
function mergeOffer(
  state: AllocatorState,
  index: number,
  client: Client,
  resources: Resources,
  offers: OfferColumns,
  moreRows: MoreRows,
): void {
  const { offeredRun, firstOffer } = state.agents;
  if (offeredRun[index] !== state.run) {
    offeredRun[index] = state.run;
    firstOffer[index] = addOffer(state, index, client, resources, offers);
    return;
  }
  const more = moreRows.get(index) ?? [];
  const own = [firstOffer[index]!, ...more].find((row) => offers.clients[row] === client);
  if (own === undefined) moreRows.set(index, [...more, addOffer(state, index, client, resources, offers)]);
  else offers.values[own] = offers.resources(own).plus(resources);
}

/** Once all tasks of the highest priority are offered, those of the next one are open for the next run. */
function openLowerPriority(state: AllocatorState, client: Client): void {
  if (priorityOf(client) === client.priority) return;
  sendDemand(state, client);
  if (client.demand!.some(({ wanted }) => wanted > 0)) state.needsAnotherRun = true;
}

/** The position of the numbers of tasks in the amounts of a partial grant. */
function tasksAt({ encoding }: AllocatorState, grants: Int32Array, at: number): number {
  return grants[at + 3]! + encoding.kinds + 2 * grants[at + 2]! + 1;
}

/**
 * The resources of a partial grant: amounts of plain kinds, then (lot, amount) pairs by ascending lot. They are
 * selected from `resources`, which the engine knows, in its order. Complete lots, and a complete value, are reused.
 */
export function partialGrant(
  { arithmetic, encoding }: AllocatorState,
  resources: Resources,
  amounts: Float64Array,
  offset: number,
  lotCount: number,
): Resources {
  const lots: Lot[] = [];
  const end = offset + encoding.kinds + 2 * lotCount;
  let at = offset + encoding.kinds;
  let special = 0;
  for (const lot of resources.lots) {
    if (lot.descriptor.plain) {
      const amount = amounts[offset + encoding.kind(lot.descriptor.name)]!;
      if (amount > 0) lots.push(amount === lot.amountMilli ? lot : scalarLot(lot.descriptor, amount));
      continue;
    }
    const first = at;
    for (const next = special + thingsIn(lot); special < next; special++) {
      if (at < end && amounts[at] === special) at += 2;
    }
    if (at > first) lots.push(partOfLot(lot, amounts[first + 1]!, (at - first) / 2));
  }
  // Tasks repeat, and equal offers share their messages and their encoding.
  return isSameList(lots, resources.lots) ? resources : arithmetic.share(Resources.ofNormal(lots));
}

function isSameList(a: readonly Lot[], b: readonly Lot[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** The granted part of a lot: an amount, or a number of items; a shared lot is granted as one copy. */
function partOfLot(lot: Lot, amount: number, things: number): Lot {
  const { descriptor, amountMilli, copies } = lot;
  if (!descriptor.divisible) return copies === things ? lot : scalarLot(descriptor, amountMilli, things);
  return descriptor.type !== 'SCALAR' || amount === amountMilli ? lot : scalarLot(descriptor, amount);
}

/** Returns the row of the new offer. */
function addOffer(
  { agents, inMaintenance }: AllocatorState,
  index: number,
  client: Client,
  resources: Resources,
  offers: OfferColumns,
): number {
  const row = offers.add(index, agents.ids[index]!, client, resources);
  const unavailability = inMaintenance.size === 0 ? undefined : agents.records[index]?.maintenance?.unavailability;
  if (unavailability !== undefined) offers.describe(row, { ...offers.offer(row), unavailability });
  return row;
}
