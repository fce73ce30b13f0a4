/**
 * Chooses the agents on which resources are claimed (kept free) for a waiting request. Each agent has at most one such
 * claim, and older claims choose first. While an older claim cannot get enough agents, younger claims may not take any
 * agent that it could use. Otherwise they could starve the older claim.
 */
import type { AllocatorState } from '../../state.js';
import { awaitsPing, groupOf, hasCapacity, capacityOn } from '../cluster/filters.js';
import { sectionsFor, sumOf } from '../cluster/sections.js';
import { amountsOn, claimsOnQuota, exceedsLimit, fitsQuotaBesideServices, quotaStartMs } from '../cluster/quotas.js';
import type { SchedulerCache, Claim, TaskClass, Placement, Host, Shape } from '../model.js';
import { outranks } from '../order.js';
import { addClaim, endClaim, hasParts, newClaim, takeAgents } from './claims.js';
import { updateLending } from './lending.js';
import { LATE_MS, placementsOf, type Search, type TimeSlot, soonestSlots, visitSlots } from './soonest.js';

/**
 * The age at which a claim for a single task takes a second agent, if its start time is still unknown. The first agent
 * may never become free. The second agent is replaced each time the claim's age doubles: at 30 s, 60 s, and so on.
 */
const SECOND_AGENT_MS = 15_000;

/**
 * The number of agents that optional searches may examine, which bounds their CPU time. It is used for two limits:
 *
 * - Searches for better agents for existing claims may examine this many in each pass.
 * - Searches for the start times of new claims may examine this many in each allocation interval.
 */
const HOSTS_PER_PASS = 50_000;

/** A search counts as examining at least this many agents, to cover its fixed cost. */
const HOSTS_PER_SEARCH = 50;

type Choice = Pick<Claim, 'fromMs' | 'isPromised' | 'lacksQuota'> & { readonly placements: readonly Placement[] };

/** How many times all agents can be searched without exceeding the work limit `HOSTS_PER_PASS`. */
export function spareSearches({ hosts }: SchedulerCache): number {
  return Math.ceil(HOSTS_PER_PASS / Math.max(HOSTS_PER_SEARCH, hosts.length));
}

/**
 * Whether a claim could help the request: once all batch work has ended, the agents would have enough free resources
 * for it, and its quota would allow it to start.
 */
export function mayClaim(state: AllocatorState, cache: SchedulerCache, taskClass: TaskClass): boolean {
  return hasCapacity(cache, taskClass) && fitsQuotaBesideServices(state, cache, taskClass);
}

/**
 * Whether any agent has reserved resources that the task class may use. Tasks need no spare quota to run on those,
 * because a reservation already counts against the quota limit while it is idle.
 */
export function hasReservations(cache: SchedulerCache, taskClass: TaskClass): boolean {
  return cache.reservedHosts > 0 && cache.hosts.some((host) => sectionsFor(cache, taskClass, host).length > 1);
}

function searchFor({ clockMs }: AllocatorState, cache: SchedulerCache, claim: Claim, hosts: readonly Host[]): Search {
  const { owner } = claim;
  const taskClass = owner.taskClass!;

  const waiting: TaskClass[] = [];
  let isOlder = true;
  for (const other of cache.claims) {
    isOlder &&= other !== claim;
    const comesFirst = isOlder ? !outranks(owner, other.owner) : outranks(other.owner, owner);
    if (comesFirst && other.parts.length === 0 && !other.lacksQuota && !other.awaitsAgents)
      waiting.push(other.owner.taskClass!);
  }

  const holderOf = (host: Host): Claim | undefined => host.parts.find((part) => part.claim.kind === 'start')?.claim;
  const isAllowed = (host: Host): boolean => {
    const holder = holderOf(host);

    // A silent agent may answer again in time, so a promised start stays there until the agent is unreachable.
    if (holder === claim && claim.isPromised) return true;
    if (awaitsPing(taskClass, host)) return false;
    if (holder === claim) return true;
    if (holder !== undefined && (holder.awaitsAgents || !outranks(owner, holder.owner))) return false;

    return !waiting.some((other) => capacityOn(cache, other, host) > 0);
  };
  const isPreferred = (host: Host): boolean => host.parts.length > 0 && holderOf(host) === claim;
  return {
    taskClass,
    nowMs: clockMs,
    hosts,
    count: taskClass.gangSize,
    usesEstimates: !claim.isPromised,
    isAllowed,
    isPreferred,
  };
}

/**
 * Lists where the gang's tasks will fit by its start time (`fromMs`), as time slots, latest first. The gang takes the
 * latest slots, which leaves the earlier ones for other requests. For a 12:00 start, an agent that becomes free at
 * 11:55 is a better choice than an agent that becomes free at 10:00.
 */
function latestSlots(cache: SchedulerCache, search: Search, last: TimeSlot, fromMs: number): TimeSlot[] {
  const group = groupOf(search.taskClass, last.host);
  const slots: TimeSlot[] = [];
  for (const host of search.hosts) {
    if (groupOf(search.taskClass, host) !== group) continue;

    visitSlots(cache, search, host, fromMs, (slot) => {
      if (slot.startMs <= fromMs) slots.push(slot);
    });
  }
  return slots.sort((a, b) => b.startMs - a.startMs || Number(b.isPreferred) - Number(a.isPreferred));
}

/** Picks a second agent for a long-waiting claim, since the tasks on the first agent may never end. */
function secondAgent(cache: SchedulerCache, search: Search, { sinceMs }: Claim, first: Host): Placement[] {
  const doublings = Math.floor(Math.log2((search.nowMs - sinceMs) / SECOND_AGENT_MS));
  if (!(doublings >= 0) || search.count > 1) return [];

  const others = cache.hosts.filter(
    (host) => host !== first && capacityOn(cache, search.taskClass, host) > 0 && search.isAllowed(host),
  );
  return others.length === 0 ? [] : [{ host: others[doublings % others.length]!, tasks: 1 }];
}

/**
 * When quota will let the claim's request start: 0 if it does now, Infinity if the time is unknown.
 *
 * Normally the quota must cover other requests' claims too (`claimsOnQuota`). But those claims cannot postpone a start
 * that is already planned (`fromMs`). If the start is planned for 12:00, and the quota covers this claim from 11:00 but
 * all claims only from 13:00, the result is 12:00.
 */
function quotaStartOf(cache: SchedulerCache, { owner, fromMs }: Claim, shape: Shape, nowMs: number): number {
  if (cache.quotas.size === 0) return 0;

  const startBeside = (claims: readonly Claim[]): number => quotaStartMs(cache, shape, claims, nowMs - LATE_MS);
  const startMs = startBeside(claimsOnQuota(cache, owner));
  return startMs <= fromMs ? startMs : Math.max(fromMs, startBeside([]));
}

/** Describes all the placed tasks as one large task, so that the quota checks for one task apply to their total. */
function shapeOn(cache: SchedulerCache, taskClass: TaskClass, placements: readonly Placement[]): Shape {
  const amounts = amountsOn(cache, taskClass, placements);
  return { ...taskClass, amounts, least: amounts, layout: null, gangSize: 1 };
}

function choose(state: AllocatorState, cache: SchedulerCache, claim: Claim, hosts: readonly Host[]): Choice {
  const search = searchFor(state, cache, claim, hosts);
  const { taskClass, nowMs, count } = search;
  const leastMs = quotaStartOf(cache, claim, taskClass, nowMs);

  // With no quota in sight (`leastMs` is Infinity), the tasks may still start on reserved resources, which need no
  // spare quota. The scheduler cannot predict when they will fit there, so the claim gets agents but no start time.
  const isUncertain = leastMs === Infinity && hasReservations(cache, taskClass);
  const soonest = leastMs === Infinity && !isUncertain ? [] : soonestSlots(cache, search);
  const last = soonest.at(-1);
  const unplaced = { placements: [], fromMs: Infinity, isPromised: false };
  if (last === undefined) return { ...unplaced, lacksQuota: leastMs > 0 && !isUncertain };

  // A request with per-agent requirements (`layout`) may take whole agents, and then needs more quota on larger ones.
  // So check the quota again, now that the agents are chosen.
  const sized =
    taskClass.layout === null || isUncertain ? null : shapeOn(cache, taskClass, placementsOf(soonest, count));
  if (sized !== null && exceedsLimit(cache, sized)) return { ...unplaced, lacksQuota: true };

  const quotaMs = isUncertain ? 0 : sized === null ? leastMs : quotaStartOf(cache, claim, sized, nowMs);
  const lacksQuota = quotaMs > 0;

  // The tasks can start once both the agents and the quota are available. A result of 0 means that both are available
  // already. Replace 0 with the current time (or the planned start, if earlier), so that the request starts in this
  // pass.
  const fromMs = Math.max(last.startMs, quotaMs) || Math.min(claim.fromMs, nowMs);
  if (fromMs === Infinity || isUncertain) {
    const placements = [...placementsOf(soonest, count), ...secondAgent(cache, search, claim, last.host)];
    return { placements, fromMs: Infinity, isPromised: false, lacksQuota };
  }

  const isPromised = soonest.every(({ isEstimate }) => !isEstimate);
  const isChosen = count === 1 || taskClass.layout !== null;
  const slots = isChosen ? soonest : latestSlots(cache, { ...search, usesEstimates: !isPromised }, last, fromMs);
  return { placements: placementsOf(slots, count), fromMs, isPromised, lacksQuota };
}

/**
 * Assigns the chosen agents and start time to a claim. A lower-priority claim that holds one of these agents loses all
 * its agents. Returns the agents that other claims have lost.
 */
function apply(
  { clockMs }: AllocatorState,
  cache: SchedulerCache,
  claim: Claim,
  { placements, ...facts }: Choice,
): readonly Host[] {
  const isSame = facts.fromMs === claim.fromMs && facts.isPromised === claim.isPromised && hasParts(claim, placements);
  Object.assign(claim, facts);
  claim.revisedMs = clockMs;
  cache.unassigned.delete(claim);
  return isSame ? [] : takeAgents(cache, claim, placements);
}

/** The agents on which every resource that the task class needs is at least partly free. */
function hostsWithSomething(cache: SchedulerCache, taskClass: TaskClass, hosts: readonly Host[]): Host[] {
  const needed = taskClass.kinds!.filter((_, at) => taskClass.least[at]! > 0);
  return hosts.filter((host) =>
    needed.every((kind) => sumOf(host.free, sectionsFor(cache, taskClass, host), kind) > 0),
  );
}

/**
 * Starts keeping resources free for the first request of the task class, by creating a claim. Returns the agents that
 * lower-priority claims have lost as a result.
 *
 * In a large cluster, the agents in `likely` are tried first, to avoid a full search. `reviseClaims` looks for better
 * agents later.
 */
export function beginClaim(
  state: AllocatorState,
  cache: SchedulerCache,
  taskClass: TaskClass,
  likely: readonly Host[],
): readonly Host[] {
  const claim = newClaim('start', taskClass.entries[0]!, state.clockMs);
  addClaim(cache, claim);

  const isLarge = cache.hosts.length * cache.claims.size > HOSTS_PER_PASS;
  const quick = isLarge ? choose(state, cache, claim, hostsWithSomething(cache, taskClass, likely)) : null;
  const choice = quick !== null && quick.placements.length > 0 ? quick : choose(state, cache, claim, cache.hosts);
  const lost = apply(state, cache, claim, choice);
  updateLending(state, cache, [claim]);
  return lost;
}

/**
 * Finds when and where the first request of the task class could start if resources were kept free for it from now on.
 * This is a dry run: it claims nothing. Returns null if the start time cannot be predicted.
 */
export function findPromise(state: AllocatorState, cache: SchedulerCache, taskClass: TaskClass): Choice | null {
  const choice = choose(state, cache, newClaim('start', taskClass.entries[0]!, state.clockMs), cache.hosts);
  return choice.fromMs === Infinity ? null : choice;
}

/**
 * Creates a claim with the agents and start time from `findPromise`. Returns the agents that lower-priority claims have
 * lost as a result.
 */
export function beginPromise(
  state: AllocatorState,
  cache: SchedulerCache,
  taskClass: TaskClass,
  promise: Choice,
): readonly Host[] {
  const claim = newClaim('start', taskClass.entries[0]!, state.clockMs);
  addClaim(cache, claim);
  return apply(state, cache, claim, promise);
}

/**
 * Whether the claim's tasks will still fit on the claimed agents by the time `byMs`. They may not, if an agent was lost
 * or a request of a higher tier has taken the resources.
 */
function fitsBy(
  state: AllocatorState,
  cache: SchedulerCache,
  { parts, owner, isPromised }: Claim,
  byMs: number,
): boolean {
  const taskClass = owner.taskClass!;
  const any = (): boolean => true;
  const search = {
    taskClass,
    nowMs: state.clockMs,
    hosts: [],
    count: 0,
    usesEstimates: !isPromised,
    isAllowed: any,
    isPreferred: any,
  };

  return parts.every(({ host, tasks }) => {
    if (byMs === Infinity) return capacityOn(cache, taskClass, host) >= tasks;

    let inTime = 0;
    search.count = tasks;
    visitSlots(cache, search, host, byMs, (slot) => {
      if (slot.startMs <= byMs) inTime += slot.tasks;
    });
    return inTime >= tasks;
  });
}

/**
 * Moves a claim's start earlier if tasks on its agents have ended early. Otherwise other jobs would backfill those
 * agents until the old time. Does not search other agents.
 */
function moveUp(state: AllocatorState, cache: SchedulerCache, claim: Claim): void {
  const { fromMs, revisedMs, parts } = claim;
  const hasGap = fromMs > state.clockMs && fromMs < Infinity;
  if (!hasGap || revisedMs === state.clockMs || !fitsBy(state, cache, claim, fromMs - 1)) return;

  const hosts = parts.map(({ host }) => host);
  const choice = choose(state, cache, claim, hosts);
  if (choice.fromMs < fromMs) apply(state, cache, claim, choice);
  claim.revisedMs = revisedMs;
}

/**
 * Reconsiders the agents of each claim. A claim whose agents no longer suffice gets new agents at once. The other
 * claims search for agents with an earlier start, normally at least once per allocation interval. The number of these
 * searches is limited (`spareSearches`), so the least recently revised claims go first.
 */
export function reviseClaims(state: AllocatorState, cache: SchedulerCache): void {
  const periodMs = state.settings.allocationIntervalMs * Math.min(1, cache.claims.size / spareSearches(cache));
  const due = [...cache.claims].filter(
    (claim) => !cache.unassigned.has(claim) && state.clockMs - claim.revisedMs >= periodMs,
  );
  const chosen = new Set(due.sort((a, b) => a.revisedMs - b.revisedMs).slice(0, spareSearches(cache)));

  for (const claim of [...cache.claims]) {
    if (claim.awaitsAgents) {
      cache.unassigned.delete(claim);
      continue;
    }

    const keepsAgents = !cache.unassigned.has(claim) && !chosen.has(claim) && fitsBy(state, cache, claim, claim.fromMs);
    if (keepsAgents) moveUp(state, cache, claim);
    else if (mayClaim(state, cache, claim.owner.taskClass!))
      apply(state, cache, claim, choose(state, cache, claim, cache.hosts));
    else endClaim(cache, claim);
  }

  updateLending(state, cache, cache.claims);
}
