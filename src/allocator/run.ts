/**
 * Allocation runs: processes timers in order, runs one engine cycle for each, and turns grants into offers.
 *
 * Timers fire by deadline, then by creation. A batch timer is set again after its run, relative to the time then. A
 * pending event-driven run was triggered before the clock moved, so it runs first, at the old time.
 */
import { invalid } from '../base/errors.js';
import { type Lot, scalarLot } from '../resources/lot.js';
import { Resources } from '../resources/resources.js';
import type { AgentSet } from './agents/agent-set.js';
import { checkTime } from './checks/checks.js';
import { countOffered, sendAwaiting, sendDemand } from './demand/demand.js';
import { thingsIn } from './program/encoding.js';
import { GRANT_STRIDE, GRANT_WHOLE } from './engine/engine.js';
import {
  completeGangs,
  expireGathering,
  keepPiece,
  makeGangsDue,
  refreshGang,
  returnPieces,
  startGangs,
} from './demand/gangs.js';
import { makeInverseOffers } from './offers/inverse-offers.js';
import { OfferColumns } from './offers/offer-rows.js';
import type { Allocation, Client, Offer } from './model.js';
import { runPlan } from './planner/state/run.js';
import { priorityOf, sendRanks } from './demand/priorities.js';
import { compactIfWorthwhile } from './program/rebuild.js';
import { sendTotals } from './program/send.js';
import type { AllocatorState } from './state.js';
import { triggerAgent, triggerAll } from './triggers.js';
import { advanceUsage } from './roles/usage.js';
import type { AwaitedFrameworks, Due } from './filters/windows.js';

/** Maximum number of durations kept for metrics. */
const TIMES_KEPT = 1000;

const ALL_GENERATIONS = Infinity;

const NO_FRAMEWORKS: AwaitedFrameworks = new Set();

/** Processes everything due at `atMs`. */
export function runRows(state: AllocatorState, atMs: number, awaited = NO_FRAMEWORKS): OfferColumns {
  checkTime('atMs', atMs);
  checkAwaited(awaited);
  const offers = new OfferColumns(state.agents);
  const beforeMs = state.clockMs;
  if (atMs > beforeMs) state.clockMs = atMs;
  advanceUsage(state);
  runPending(state, beforeMs, offers);
  const now = state.clockMs;
  const dueMs = state.nextBatchMs;
  if (dueMs <= now) batch(state, { dueMs, generation: state.generation }, awaited, offers);
  if (state.resumeAtMs <= now) resume(state);
  state.filters.expire(now, ALL_GENERATIONS);
  expireGathering(state, { dueMs: now, generation: ALL_GENERATIONS });
  growWindows(state, awaited);
  return offers;
}

export function allocate(state: AllocatorState, atMs: number, awaited = NO_FRAMEWORKS): Allocation {
  return allocateRows(state, atMs, awaited).toAllocation();
}

/** Runs a batch over all agents at `atMs`, regardless of the timer. */
export function allocateRows(state: AllocatorState, atMs: number, awaited = NO_FRAMEWORKS): OfferColumns {
  checkTime('atMs', atMs);
  checkAwaited(awaited);
  const offers = new OfferColumns(state.agents);
  // Timers due at the current time have fired already; of those due at a later time, only older ones fire first.
  const generation = atMs > state.clockMs ? state.generation : ALL_GENERATIONS;
  if (atMs > state.clockMs) state.clockMs = atMs;
  advanceUsage(state);
  state.pending = false;
  batch(state, { dueMs: state.clockMs, generation }, awaited, offers);
  if (state.resumeAtMs <= state.clockMs) resume(state);
  state.filters.expire(state.clockMs, ALL_GENERATIONS);
  expireGathering(state, { dueMs: state.clockMs, generation: ALL_GENERATIONS });
  growWindows(state, awaited);
  return offers;
}

function checkAwaited(awaited: unknown): void {
  if (awaited instanceof Set) return;
  throw invalid('awaited', awaited, 'it is not a Set', 'give a Set of framework ids');
}

/** A client with a used-up window that has grown triggers a run. */
function growWindows(state: AllocatorState, awaited: AwaitedFrameworks): void {
  if (state.windows.grow({ dueMs: state.clockMs, generation: ALL_GENERATIONS }, state, awaited)) triggerAll(state);
}

function batch(state: AllocatorState, due: Due, awaited: AwaitedFrameworks, offers: OfferColumns): void {
  const { resumeAtMs, resumeGeneration } = state;
  if (resumeAtMs < due.dueMs || (resumeAtMs === due.dueMs && resumeGeneration < due.generation)) resume(state);
  state.filters.expire(due.dueMs, due.generation);
  state.windows.grow(due, state, awaited);
  expireGathering(state, due);
  makeGangsDue(state);
  state.pending = false;
  if (!state.paused) cycle(state, null, due, offers);
  state.nextBatchMs = state.clockMs + state.settings.allocationIntervalMs;
  state.generation++;
}

function runPending(state: AllocatorState, dueMs: number, offers: OfferColumns): void {
  if (!state.pending) return;
  state.pending = false;
  if (state.paused) return;
  const due = { dueMs, generation: ALL_GENERATIONS };
  cycle(state, state.pendingAll ? null : state.pendingAgents, due, offers);
}

/** The next time at which `run` has work; the current time if a run is pending. */
export function nextDeadlineMs(state: AllocatorState): number {
  if (state.pending && !state.paused) return state.clockMs;
  const { filters, windows, gangs, paused, nextBatchMs, resumeAtMs } = state;
  const holdMs = gangs.gathering?.untilMs ?? Infinity;
  return Math.min(paused ? Infinity : nextBatchMs, resumeAtMs, filters.nextDeadlineMs(), windows.nextMs(), holdMs);
}

export function pause(state: AllocatorState): void {
  state.paused = true;
}

export function resume(state: AllocatorState): void {
  state.paused = false;
  state.resumeAtMs = Infinity;
  state.expectedAgents = null;
}

/** Runs one cycle over all agents (`candidates` null) or some; afterwards there are no candidates. */
function cycle(
  state: AllocatorState,
  candidates: AgentSet | null,
  due: Due,
  offers: OfferColumns,
): void {
  const { stopwatch } = state.settings;
  const startedMs = stopwatch?.();
  compactIfWorthwhile(state);
  state.run++;
  state.runsMade++;
  const { program } = state;
  sendTotals(state);
  if (state.rerankedRoles.size > 0) sendRanks(state);
  if (state.awaitingKinds.size > 0) sendAwaiting(state);
  const { plan } = state;
  const isDeferred = (plan.clients.size > 0 || plan.cache !== null) && offerPlanned(state, offers, true);
  // Planned offers may have met the requests of a priority.
  if (state.rerankedRoles.size > 0) sendRanks(state);
  if (candidates === null || candidates.size === state.agents.size) startGangs(state);
  if (candidates !== null) for (const index of candidates.indexes()) program.nameAgent(index);
  program.flush();
  const grants = program.engine.cycle(state.run, candidates === null);
  takeGrants(state, grants, offers);
  const ofGangs = completeGangs(state);
  for (const { agentId } of ofGangs) state.agents.offeredRun[state.agents.indexOf(agentId)] = state.run;
  offers.addAll(ofGangs);
  if (isDeferred) offerPlanned(state, offers, false);
  if (state.inMaintenance.size > 0) {
    offers.inverseOffers = offers.inverseOffers.concat(makeInverseOffers(state, candidates, due.dueMs, due.generation));
  }
  state.windows.begin(state);
  const rest = grants < state.settings.offersPerRun ? [] : withoutOffer(state, candidates);
  state.pendingAll = false;
  state.pendingAgents.clear();
  for (const index of rest) triggerAgent(state, { index });
  if (state.gangs.queue.size > 0 || state.gangs.isMoreOpen) returnPieces(state);
  if (startedMs !== undefined) noteTimes(state, startedMs, stopwatch!());
}

/** Candidates without an offer in this run: a run that ended early leaves them to the next one. */
function withoutOffer({ agents, run }: AllocatorState, candidates: AgentSet | null): number[] {
  return [...(candidates ?? agents).indexes()].filter((index) => agents.offeredRun[index] !== run);
}

/** As `runPlan`. */
function offerPlanned(state: AllocatorState, offers: OfferColumns, isFirst: boolean): boolean {
  const planned: Offer[] = [];
  const isDeferred = runPlan(state, planned, isFirst);
  offers.addAll(planned);
  return isDeferred;
}

function noteTimes(state: AllocatorState, startedMs: number, endedMs: number): void {
  const { times } = state;
  times.runMs.push(endedMs - startedMs);
  times.latencyMs.push(startedMs - (times.pendingSinceMs ?? startedMs));
  times.pendingSinceMs = null;
  if (times.runMs.length > TIMES_KEPT) times.runMs.shift();
  if (times.latencyMs.length > TIMES_KEPT) times.latencyMs.shift();
}

/** Turns the engine's grants into offers and records them; the engine has counted them already. */
function takeGrants(state: AllocatorState, count: number, offers: OfferColumns): void {
  if (count === 0) return;
  const { agents: columns, clientsByIndex, plan } = state;
  const { grants, amounts } = state.program.engine;
  const mayReachGang = new Set<Client>();
  /** The rows after the first one, for agents with several offers. */
  const moreRows = new Map<number, number[]>();
  offers.reserve(count);
  for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
    const client = clientsByIndex[grants[at]!]!;
    const index = grants[at + 1]!;
    let resources = columns.availableOf(index);
    plan.touchAgent(index);
    if (grants[at + 2] !== GRANT_WHOLE) {
      const sent = columns.sent[index];
      const before = resources;
      resources = partialGrant(state, sent!.resources, amounts, grants[at + 3]!, grants[at + 2]!);
      const isAll = resources === before && before === sent!.resources;
      columns.setAvailable(index, isAll ? sent!.sharedPart : before.minus(resources.nonShared()));
      columns.grant(index, client, resources);
    } else if (plan.withheld.size > 0 && plan.withheld.has(index)) {
      const before = resources;
      resources = before.minus(plan.withheld.get(index)!);
      columns.setAvailable(index, before.minus(resources));
      columns.hold(index, client, resources);
    } else {
      columns.grantAll(index, client);
    }
    if (client.room > 0) client.room--;
    if (client.demand !== null) {
      const tasks = countOffered(client.demand, amounts, tasksAt(state, grants, at));
      if (client.gang?.collects === true) {
        keepPiece(client.gang, columns.ids[index]!, resources, tasks);
        continue;
      }
      if (client.demand.length > 1 || client.priority !== 0) {
        // In the order of their last grants, which met what is before the gang.
        mayReachGang.delete(client);
        mayReachGang.add(client);
      }
    }
    if (columns.offeredRun[index] !== state.run) {
      columns.noteOffer(index, addOffer(state, index, client, resources, offers), state.run);
      continue;
    }
    // A client gets one offer of an agent in a run.
    const more = moreRows.get(index) ?? [];
    const own = [columns.firstOffer[index]!, ...more].find((row) => offers.clients[row] === client);
    if (own === undefined) moreRows.set(index, [...more, addOffer(state, index, client, resources, offers)]);
    else offers.values[own] = offers.resources(own).plus(resources);
  }
  for (const client of mayReachGang) {
    refreshGang(state, client);
    openLowerPriority(state, client);
  }
}

/** Once all tasks of the highest priority are offered, those of the next one are open for the next run. */
function openLowerPriority(state: AllocatorState, client: Client): void {
  if (priorityOf(client) === client.priority) return;
  sendDemand(state, client);
  if (client.demand!.some(({ wanted }) => wanted > 0)) state.gangs.isMoreOpen = true;
}

/** The position of the numbers of tasks in the amounts of a partial grant. */
function tasksAt({ encoding }: AllocatorState, grants: Int32Array, at: number): number {
  return grants[at + 3]! + encoding.kinds + 2 * grants[at + 2]! + 1;
}

/**
 * The resources of a partial grant: amounts of plain kinds, then (lot, amount) pairs by ascending lot. They are
 * selected from `resources`, which the engine knows, in its order. Complete lots, and a complete value, are reused.
 */
function partialGrant(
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
