/**
 * Allocation runs: processes timers in order, and runs one engine cycle for each.
 *
 * Timers fire by deadline, then by creation. A batch timer is set again after its run, relative to the time then. A
 * pending event-driven run was triggered before the clock moved, so it runs first, at the old time. So a filter holds for at
 * least one allocation, however late that is.
 */
import { invalid } from '../base/errors.js';
import { checkTime } from './checks/checks.js';
import { sendAwaiting } from './demand/demand.js';
import { completeGangs, expireGathering, makeGangsDue, returnPieces, startGangs } from './demand/gangs.js';
import { CycleVisits } from './offers/cycle-visits.js';
import { makeInverseOffers } from './offers/inverse-offers.js';
import { OfferColumns } from './offers/offer-rows.js';
import { addOpenOffers, type OpenOffers } from './scheduler/pass/open-offers.js';
import { type PassResult, runPass } from './scheduler/pass/pass.js';
import type { Phase } from './scheduler/pass/scan.js';
import { sendRanks } from './demand/priorities.js';
import { compactIfWorthwhile } from './program/rebuild.js';
import { sendTotals } from './program/send.js';
import type { AllocatorState } from './state.js';
import { triggerAgents, triggerAll } from './triggers.js';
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

/** Grows the windows that are due, and triggers a run if a client had used up its window. */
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
  if (!state.paused) cycle(state, new CycleVisits(state, offers, null, true), due);
  state.nextBatchMs = state.clockMs + state.settings.allocationIntervalMs;
  state.generation++;
}

function runPending(state: AllocatorState, dueMs: number, offers: OfferColumns): void {
  if (!state.pending) return;
  state.pending = false;
  if (state.paused) return;
  const due = { dueMs, generation: ALL_GENERATIONS };
  const candidates = state.pendingAll ? null : state.pendingAgents;
  cycle(state, new CycleVisits(state, offers, candidates, false), due);
}

/** The next time at which `run` has work; the current time if a run is pending. */
export function nextDeadlineMs(state: AllocatorState): number {
  if (state.pending && !state.paused) return state.clockMs;
  return Math.min(state.paused ? Infinity : state.nextBatchMs, nextExpiryMs(state));
}

/** The next deadline besides that of the batch. */
export function nextExpiryMs({ filters, windows, gangs, resumeAtMs }: AllocatorState): number {
  return Math.min(resumeAtMs, filters.nextDeadlineMs(), windows.nextMs(), gangs.gathering?.untilMs ?? Infinity);
}

/**
 * Counts idle batches as done without running them. They must be counted, because a run's number seeds its order of
 * agents. The last batch before `untilMs` or the next expiry is not skipped, and it sets the clock. REQUIRES: the
 * latest batch has offered nothing, no stated demand waits, and there is no call before `untilMs`.
 */
export function skipBatches(state: AllocatorState, untilMs: number): void {
  const { clockMs, nextBatchMs } = state;
  const intervalMs = state.settings.allocationIntervalMs;
  const count = Math.ceil((Math.min(untilMs, nextExpiryMs(state)) - nextBatchMs) / intervalMs) - 1;
  if (count <= 0 || count === Infinity || state.pending || state.paused) return;

  // Decay past use batch by batch, because one long decay would be rounded differently from many short ones.
  for (let i = 0; state.usage !== null && i < count; i++) {
    state.clockMs = nextBatchMs + i * intervalMs;
    advanceUsage(state);
  }

  state.clockMs = clockMs;
  state.nextBatchMs += count * intervalMs;
  state.generation += count;
  state.run += count;
  state.runsMade += count;
}

export function pause(state: AllocatorState): void {
  state.paused = true;
}

export function resume(state: AllocatorState): void {
  state.paused = false;
  state.resumeAtMs = Infinity;
  state.expectedAgents = null;
}

/** Runs one cycle over the candidate agents. They stop being candidates, unless `offersPerRun` ends the cycle early. */
function cycle(state: AllocatorState, visits: CycleVisits, due: Due): void {
  const { candidates, offers } = visits;
  const { stopwatch } = state.settings;
  const startedMs = stopwatch?.();
  compactIfWorthwhile(state);
  state.run++;
  state.runsMade++;
  sendTotals(state);
  if (state.rerankedRoles.size > 0) sendRanks(state);
  if (state.awaitingKinds.size > 0) sendAwaiting(state);
  const { scheduler } = state;
  const hasRequests = scheduler.clients.size > 0 || scheduler.cache !== null;
  const passEnd = hasRequests ? offerPlanned(state, offers, 'before cycle') : 'complete';
  // Send the ranks again: planned offers may have met a client's top requests, and so lowered its priority.
  if (state.rerankedRoles.size > 0) sendRanks(state);
  const isAll = candidates === null || candidates.size === state.agents.size;
  if (isAll) startGangs(state);
  state.families.send(state);
  const firstRow = offers.count;
  if (state.steer === null) visits.visit(candidates);
  else state.steer.direct(visits);
  offers.addAll(completeGangs(state));
  const offered = visits.isCut ? offers.agentIds.slice(firstRow, offers.count) : null;
  if (scheduler.openOffers !== null) addOpenOffers(state, offersFrom(offers, firstRow));
  if (passEnd === 'deferred') offerPlanned(state, offers, 'after cycle');
  if (state.inMaintenance.size > 0) {
    offers.inverseOffers = offers.inverseOffers.concat(makeInverseOffers(state, candidates, due.dueMs, due.generation));
  }
  state.windows.begin(state);
  state.pendingAll = false;
  if (offered === null) state.pendingAgents.clear();
  else leaveRest(state, visits.hadAllAgents, offered);
  if (state.gangs.queue.size > 0 || state.needsAnotherRun) returnPieces(state);
  if (startedMs !== undefined) noteTimes(state, startedMs, stopwatch!());
}

function* offersFrom(offers: OfferColumns, firstRow: number): Generator<OpenOffers> {
  for (let row = firstRow; row < offers.count; row++) {
    const amounts = offers.resources(row).scalarQuantities();
    yield { frameworkId: offers.frameworkId(row), role: offers.role(row), amounts };
  }
}

/** After a run that ended early, triggers another run for the candidates that were not offered. */
function leaveRest(state: AllocatorState, hadAllAgents: boolean, offered: readonly string[]): void {
  const { agents, pendingAgents } = state;
  if (hadAllAgents) pendingAgents.assign(agents.all);
  for (const id of offered) pendingAgents.delete(agents.indexOf(id));
  if (pendingAgents.size > 0) triggerAgents(state, []);
}

/** Runs a pass of the scheduler, and adds its offers. */
function offerPlanned(state: AllocatorState, offers: OfferColumns, phase: Phase): PassResult['end'] {
  const pass = runPass(state, phase);
  offers.addAll(pass.offers);
  state.scheduler.unfit = pass.unfit;
  if (pass.end === 'cut') state.needsAnotherRun = true;
  return pass.end;
}

function noteTimes(state: AllocatorState, startedMs: number, endedMs: number): void {
  const { times } = state;
  times.runMs.push(endedMs - startedMs);
  times.latencyMs.push(startedMs - (times.pendingSinceMs ?? startedMs));
  times.pendingSinceMs = null;
  if (times.runMs.length > TIMES_KEPT) times.runMs.shift();
  if (times.latencyMs.length > TIMES_KEPT) times.latencyMs.shift();
}
