/**
 * Allocation runs: processes timers in order, runs one engine cycle for each, and turns grants into offers.
 *
 * Timers fire by deadline, then by creation. A batch timer is set again after its run, relative to the time then. A
 * pending event-driven run was triggered before the clock moved, so it runs first, at the old time.
 */
import { type Lot, scalarLot } from '../resources/lot.js';
import { Resources } from '../resources/resources.js';
import type { AgentRecord } from './agents/agent-record.js';
import type { AgentSet } from './agents/agent-set.js';
import { checkTime, invalid } from './checks/checks.js';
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
import { addHeld } from './offers/holdings.js';
import { makeInverseOffers } from './offers/inverse-offers.js';
import type { Allocation, Client, Offer, Unavailability } from './model.js';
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
export function run(state: AllocatorState, atMs: number, awaited = NO_FRAMEWORKS): Allocation {
  checkTime('atMs', atMs);
  checkAwaited(awaited);
  const allocation: Allocation = { offers: [], inverseOffers: [] };
  const beforeMs = state.clockMs;
  if (atMs > beforeMs) state.clockMs = atMs;
  advanceUsage(state);
  runPending(state, beforeMs, allocation);
  const now = state.clockMs;
  const dueMs = state.nextBatchMs;
  if (dueMs <= now) batch(state, { dueMs, generation: state.generation }, awaited, allocation);
  if (state.resumeAtMs <= now) resume(state);
  state.filters.expire(now, ALL_GENERATIONS);
  expireGathering(state, { dueMs: now, generation: ALL_GENERATIONS });
  growWindows(state, awaited);
  return allocation;
}

/** Runs a batch over all agents at `atMs`, regardless of the timer. */
export function allocate(state: AllocatorState, atMs: number, awaited = NO_FRAMEWORKS): Allocation {
  checkTime('atMs', atMs);
  checkAwaited(awaited);
  const allocation: Allocation = { offers: [], inverseOffers: [] };
  // Timers due at the current time have fired already; of those due at a later time, only older ones fire first.
  const generation = atMs > state.clockMs ? state.generation : ALL_GENERATIONS;
  if (atMs > state.clockMs) state.clockMs = atMs;
  advanceUsage(state);
  state.pending = false;
  batch(state, { dueMs: state.clockMs, generation }, awaited, allocation);
  if (state.resumeAtMs <= state.clockMs) resume(state);
  state.filters.expire(state.clockMs, ALL_GENERATIONS);
  expireGathering(state, { dueMs: state.clockMs, generation: ALL_GENERATIONS });
  growWindows(state, awaited);
  return allocation;
}

function checkAwaited(awaited: unknown): void {
  if (awaited instanceof Set) return;
  throw invalid('awaited', awaited, 'it is not a Set', 'give a Set of framework ids');
}

/** A client with a used-up window that has grown triggers a run. */
function growWindows(state: AllocatorState, awaited: AwaitedFrameworks): void {
  if (state.windows.grow({ dueMs: state.clockMs, generation: ALL_GENERATIONS }, state, awaited)) triggerAll(state);
}

function batch(state: AllocatorState, due: Due, awaited: AwaitedFrameworks, allocation: Allocation): void {
  const { resumeAtMs, resumeGeneration } = state;
  if (resumeAtMs < due.dueMs || (resumeAtMs === due.dueMs && resumeGeneration < due.generation)) resume(state);
  state.filters.expire(due.dueMs, due.generation);
  state.windows.grow(due, state, awaited);
  expireGathering(state, due);
  makeGangsDue(state);
  state.pending = false;
  if (!state.paused) cycle(state, null, due, allocation);
  state.nextBatchMs = state.clockMs + state.settings.allocationIntervalMs;
  state.generation++;
}

function runPending(state: AllocatorState, dueMs: number, allocation: Allocation): void {
  if (!state.pending) return;
  state.pending = false;
  if (state.paused) return;
  const due = { dueMs, generation: ALL_GENERATIONS };
  cycle(state, state.pendingAll ? null : state.pendingAgents, due, allocation);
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
  allocation: Allocation,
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
  const isDeferred = (plan.clients.size > 0 || plan.board !== null) && runPlan(state, allocation.offers, true);
  // Planned offers may have met the requests of a priority.
  if (state.rerankedRoles.size > 0) sendRanks(state);
  if (candidates === null || candidates.size === state.agents.size) startGangs(state);
  if (candidates !== null) for (const agent of candidates) program.nameAgent(agent.index);
  program.flush();
  const grants = program.engine.cycle(state.run, candidates === null);
  takeGrants(state, grants, allocation.offers);
  for (const offer of completeGangs(state)) {
    state.agentColumns.offeredRun[state.agents.get(offer.agentId)!.index] = state.run;
    allocation.offers.push(offer);
  }
  if (isDeferred) runPlan(state, allocation.offers, false);
  if (state.inMaintenance.size > 0) {
    allocation.inverseOffers.push(...makeInverseOffers(state, candidates, due.dueMs, due.generation));
  }
  state.windows.begin(state);
  const rest = grants < state.settings.offersPerRun ? [] : withoutOffer(state, candidates);
  state.pendingAll = false;
  state.pendingAgents.clear();
  for (const agent of rest) triggerAgent(state, agent);
  if (state.gangs.queue.size > 0 || state.gangs.isMoreOpen) returnPieces(state);
  if (startedMs !== undefined) noteTimes(state, startedMs, stopwatch!());
}

/** Candidates without an offer in this run: a run that ended early leaves them to the next one. */
function withoutOffer(state: AllocatorState, candidates: AgentSet | null): AgentRecord[] {
  const { offeredRun } = state.agentColumns;
  return [...(candidates ?? state.agents.values())].filter(({ index }) => offeredRun[index] !== state.run);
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
function takeGrants(state: AllocatorState, count: number, offers: Offer[]): void {
  if (count === 0) return;
  const { agentColumns: columns, clientsByIndex, plan } = state;
  const { grants, amounts } = state.program.engine;
  const mayReachGang = new Set<Client>();
  columns.moreOffers.clear();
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
      if (!columns.grant(index, client, resources)) addHeld(state.agentsByIndex[index]!, client, resources);
    } else if (plan.withheld.size > 0 && plan.withheld.has(index)) {
      const before = resources;
      resources = before.minus(plan.withheld.get(index)!);
      columns.setAvailable(index, before.minus(resources));
      addHeld(state.agentsByIndex[index]!, client, resources);
    } else if (!columns.grantAll(index, client)) {
      columns.setAvailable(index, Resources.EMPTY);
      addHeld(state.agentsByIndex[index]!, client, resources);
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
    addOffer(state, index, client, resources, offers);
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
  { encoding }: AllocatorState,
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
  return isSameList(lots, resources.lots) ? resources : Resources.ofNormal(lots);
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

/** Adds an offer, or extends the client's offer on this agent from the same run. */
function addOffer(state: AllocatorState, index: number, client: Client, resources: Resources, offers: Offer[]): void {
  const { agentColumns: columns } = state;
  const frameworkId = client.framework.id;
  const role = client.role.name;
  const again = columns.offeredRun[index] === state.run;
  if (again) {
    for (const offer of [offers[columns.firstOffer[index]!]!, ...(columns.moreOffers.get(index) ?? [])]) {
      if (offer.frameworkId !== frameworkId || offer.role !== role) continue;
      offer.resources = offer.resources.plus(resources);
      return;
    }
  }
  const unavailability = state.inMaintenance.size === 0 ? null : windowOf(state, index);
  const offer: Offer = { frameworkId, role, agentId: columns.ids[index]!, resources, unavailability };
  const place = offers.push(offer) - 1;
  if (again) columns.noteMore(index, offer);
  else columns.noteOffer(index, place, state.run);
}

function windowOf(state: AllocatorState, index: number): Unavailability | null {
  return state.agentsByIndex[index]!.maintenance?.unavailability ?? null;
}
