/**
 * The plan's part of an allocation run (docs/run/plan.md). Before the engine's cycle it offers the planned tasks that
 * are due, and withholds what promised starts need. After the cycle it offers what competitors have left.
 */
import type { Offer } from '../../model.js';
import { fillGaps } from '../search/gaps.js';
import { countOf, type PlannedStart, type Waiting } from '../search/plan-model.js';
import { planIn } from '../search/planner.js';
import { stepStartMs } from '../search/time-line.js';
import type { AllocatorState } from '../../state.js';
import {
  beginHold,
  endPlannableHolds,
  Holds,
  isUnprotected,
  OVERTAKE_MS,
  withoutOvertakers,
} from '../../queue/holds.js';
import { tierOf } from '../../queue/records.js';
import { dropLaterStarts, requestsAbove, sortSubqueues, yieldToHigherTiers } from '../../queue/subqueues.js';
import { updateAgents } from './plan-cache.js';
import { PlannedOffers } from './offers.js';
import { Competitors } from './competitors.js';
import { unsortQueues, waitingRoles } from './roles.js';
import type { PlanCache, Entry } from './table.js';
import { updateCache } from './update.js';
import { updatePromised, withhold, withholdNothing } from './withheld.js';

/** Later starts in a plan, besides one for each role. */
export const LATER_STARTS = 32;

/** A plan examines all queued requests, so each of them makes the time between two plans longer by this. */
const PLAN_INTERVAL_PER_REQUEST_MS = 0.2;

/** With more queued requests, a higher priority waits for the next regular plan to displace later starts. */
const MAX_URGENT_REQUESTS = 2000;

/** Adds the offers that are due. With `isFirst`, starts may wait for competitors; returns whether some do. */
export function runPlan(state: AllocatorState, offers: Offer[], isFirst: boolean, before = state.plan.cache): boolean {
  const { plan } = state;
  const cache = updateCache(state);
  if (cache === null) {
    if (plan.withheld.size > 0) withholdNothing(state);
    if (plan.cache !== null) updatePromised(plan.cache);
    if (plan.cache !== null) plan.cache.holds = [];
    return false;
  }
  const isPlanDue = isTimeToPlan(state);
  if (!isPlanDue && cache.changed.size + cache.fresh.size === 0) return false;
  if (isPlanDue) prepareQueues(state, cache);
  const holds = new Holds(state, cache);
  // If requests with a hold can start, the others follow in a second pass.
  const isHoldOver = holds.due.length > 0;
  const planned = isHoldOver ? holds.due : isPlanDue ? replan(state, cache) : fill(state, cache);
  holds.release();
  updatePromised(cache);
  const placed = new Map<Entry, number>();
  for (const { request, slots } of planned) {
    cache.space.release(request.work, slots);
    for (const { agent } of slots) cache.changed.add(agent);
    placed.set(request, (placed.get(request) ?? 0) + countOf(slots));
    // The search has ended with its last task. If one is not offered or is declined, other agents may have room.
    if (placed.get(request) === request.count) cache.fresh.add(request.id);
  }
  const due = cache.subqueues.size === 0 ? planned : withoutOvertakers(state, cache, planned);
  if (isPlanDue && !isHoldOver && cache.subqueues.size > 0) holdAgainstCompetitors(state, cache, placed);
  if (due.length < planned.length) {
    for (const { request } of planned) cache.fresh.add(request.id);
    state.gangs.isMoreOpen = true;
  }
  const offered = offers.length;
  const isDeferred = due.length > 0 && offerDue(state, cache, due, offers, isFirst);
  if (isHoldOver && offers.length > offered) return runPlan(state, offers, isFirst, before);
  updateAgents(state, cache);
  withhold(state, cache, cache !== before);
  return isDeferred;
}

/** A new plan is made in each step of the time line, and after changes at most once per allocation interval. */
function isTimeToPlan({ plan: { plannedMs, isStale, isUrgent, queues }, clockMs, settings }: AllocatorState): boolean {
  const { size } = queues.waiting;
  if (isUrgent && size <= MAX_URGENT_REQUESTS) return true;
  if (plannedMs === null || stepStartMs(plannedMs) !== stepStartMs(clockMs)) return true;
  return isStale && clockMs - plannedMs >= Math.max(settings.allocationIntervalMs, size * PLAN_INTERVAL_PER_REQUEST_MS);
}

function prepareQueues(state: AllocatorState, cache: PlanCache): void {
  if (cache.subqueues.size === 0) return;
  // Also those of a request with a promise: holds must get their slots, or new promises would.
  dropLaterStarts(cache, ({ isPromised }) => !isPromised);
  sortSubqueues(state, cache);
  yieldToHigherTiers(state, cache);
  endPlannableHolds(state, cache);
}

/** The cycle takes what becomes free piece by piece. So the first request of a role that is not ahead gets a hold. */
function holdAgainstCompetitors(state: AllocatorState, cache: PlanCache, placed: ReadonlyMap<Entry, number>): void {
  const competitors = new Competitors(state);
  if (competitors.isEmpty) return;
  const holding = new Set([...state.plan.queues.holders].map(({ client }) => client.role));
  for (const [role, subqueues] of cache.subqueues) {
    if (state.plan.cooldowns.has(role.name) || holding.has(role)) continue;
    const firsts = subqueues.filter(({ tier }) => tier === subqueues[0]!.tier).map(({ entries }) => entries[0]!);
    const oldest = firsts.reduce((a, b) => (b.sinceMs < a.sinceMs ? b : a));
    if (placed.has(oldest) || state.clockMs - oldest.sinceMs < OVERTAKE_MS) continue;
    if (isUnprotected(cache, oldest, null) && competitors.deficitBefore(oldest) === 0) beginHold(state, oldest);
  }
}

function replan(state: AllocatorState, cache: PlanCache): readonly PlannedStart<Entry>[] {
  const { plan, settings, clockMs } = state;
  const { space } = cache;
  plan.plannedMs = clockMs;
  plan.isStale = false;
  plan.isUrgent = false;
  for (const [role, untilMs] of plan.cooldowns) if (untilMs <= clockMs) plan.cooldowns.delete(role);
  for (const { request, slots } of cache.later) space.release(request.work, slots);
  const promises = cache.later.filter(({ isPromised }) => isPromised);
  const options = { order: settings.planOrder, laterStarts: LATER_STARTS };
  unsortQueues(cache);
  const { due, later, broken } = planIn(space, waitingRoles(state, cache, 'plan'), promises, options);
  const known = new Map(promises.map((start) => [start.request.id, start]));
  // What is withheld for a promise that stays as it is need not be computed again.
  cache.later = later.map((start) => {
    const before = start.isPromised ? known.get(start.request.id) : undefined;
    return before?.request === start.request && haveSameSlots(before, start) ? before : start;
  });
  for (const {
    request: { id, record },
    isPromised,
  } of later) {
    if (isPromised && !known.has(id)) record.identity!.promisedMs = clockMs;
  }
  // A new promise can change the order of its role. One that has moved leaves room for requests before it.
  unsortQueues(cache);
  cache.changed.clear();
  cache.fresh.clear();
  cache.shortfalls.clear();
  const kept = new Set(cache.later);
  for (const start of promises) if (!kept.has(start)) for (const { agent } of start.slots) cache.changed.add(agent);
  if (broken === 0) return due;
  for (const { id } of [...[...cache.entries.values()].flat(), ...cache.queued.values()]) cache.fresh.add(id);
  return due;
}

function haveSameSlots({ slots: a }: PlannedStart<Entry>, { slots: b }: PlannedStart<Entry>): boolean {
  return (
    a.length === b.length &&
    a.every(({ agent, count, startMs, draws }, i) => {
      const other = b[i]!;
      return agent === other.agent && count === other.count && startMs === other.startMs && draws === other.draws;
    })
  );
}

function fill(state: AllocatorState, cache: PlanCache): readonly PlannedStart<Entry>[] {
  const { changed, fresh, shortfalls } = cache;
  const changes = { agents: changed, requests: fresh, shortfalls };
  const waiting = (isOnlyNew: boolean): Waiting<Entry> => waitingRoles(state, cache, isOnlyNew ? 'new' : 'all');
  const above = ({ client, record }: Entry): Entry[] => requestsAbove(cache, client.role, tierOf(record));
  const { due, later, released, isCut } = fillGaps(cache.space, { waiting, above }, cache.later, changes);
  cache.later = later;
  if (isCut) {
    state.gangs.isMoreOpen = true;
    return due;
  }
  changed.clear();
  fresh.clear();
  for (const agent of released) changed.add(agent);
  return due;
}

/** Promised starts come first. Returns whether a start waits for competitors. */
function offerDue(
  state: AllocatorState,
  cache: PlanCache,
  due: readonly PlannedStart<Entry>[],
  offers: Offer[],
  isFirst: boolean,
): boolean {
  const { total } = cache;
  const competitors = new Competitors(state);
  const starts = [...due.filter(({ isPromised }) => isPromised), ...due.filter(({ isPromised }) => !isPromised)];
  const planned = new PlannedOffers(state, cache, offers, starts);
  const free = cache.space.sums.free.slice(0, total.length);
  const most = offers.length + state.settings.offersPerRun;
  let isDeferred = false;
  let isLeft = false;
  let isOffered = false;
  for (const start of starts) {
    const { request, slots, isPromised } = start;
    const { need } = request.work;
    const count = countOf(slots);
    const deficit = isFirst ? competitors.deficitBefore(request) : 0;
    if (deficit > 0 && isPromised) startCooldown(state, request);
    else if (deficit > 0 && need.some((one, k) => one > 0 && one * count + deficit * total[k]! > free[k]!)) {
      isDeferred = true;
      continue;
    }
    const tasks = isPromised || offers.length < most ? planned.offer(start) : 0;
    for (let k = 0; k < need.length; k++) free[k]! -= need[k]! * tasks;
    isLeft ||= tasks < count;
    isOffered ||= tasks > 0;
  }
  planned.finish();
  if (isLeft && isOffered) state.gangs.isMoreOpen = true;
  return isDeferred;
}

/**
 * A promise has come before a competitor with a lower share. The role gets no new one for as long as this one has held.
 */
function startCooldown({ plan, clockMs }: AllocatorState, { client, record }: Entry): void {
  plan.cooldowns.set(client.role.name, 2 * clockMs - (record.identity!.promisedMs ?? clockMs));
}
