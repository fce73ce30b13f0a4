/** The periodic check: which claimants have waited long enough, and a search for victims for some of them. */
import type { WaitingRequest } from '../../../allocator/preemption/preemption-calls.js';
import { START_MARGIN_MS } from '../../../allocator/scheduler/model.js';
import { backoffMs } from '../../../base/backoff.js';
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../../resources/quantities.js';
import type { MasterEffect } from '../events.js';
import type { MasterState } from '../state.js';
import { isLive, type Search } from './candidates.js';
import { type Entitlement, priorityClaim, quotaClaim, shareClaim } from './claims.js';
import { startPreemption } from './lifecycle.js';
import { decide, MAX_WORK } from './decision.js';
import { Ledger, scaled } from './ledger.js';
import { type Claim, type Claimant, claimantKey, type Obstacle, type PreemptionState, type Wait } from './model.js';
import { checkIntervalMs } from './settings.js';
import { claimantLabel, formerClaimants, priorityOf } from './task-facts.js';

export interface Waiting extends Claimant {
  readonly requests: readonly WaitingRequest[];
  /** The requests of a queue do not wait for each other. */
  readonly isQueue: boolean;
}

/** A check starts no further search after so many, or once it has done the work of a full one. */
const MAX_SEARCHES = 32;

/** The first requests of a claimant that are considered. */
const MAX_REQUESTS = 4;

/** The requests of a queue that one check tries. The next check goes on with the others. */
const QUEUED_PER_CHECK = 16;

/** After a search without result, the next one follows after at most so many intervals. */
const MAX_BACKOFF = 16;

export function waitingClaimants({ frameworks, allocator, preemption }: MasterState): Waiting[] {
  return [...frameworks.values()].flatMap((framework) => {
    return [...framework.demandRoles].flatMap((role) => {
      const claimant = { framework, frameworkId: framework.id, role };
      const names = preemption?.names.get(framework)?.get(role);
      const stated = allocator.preemption.waiting(claimant);
      const isQueue = allocator.queue.has(claimant);
      const requests = stated.map((one) => ({ ...one, name: isQueue ? one.id?.split('/')[0] : names?.[one.index] }));
      return requests.length === 0 ? [] : [{ ...claimant, requests, isQueue }];
    });
  });
}

/** What the waiting requests of each role need. */
export function demandByRole(waiting: readonly Waiting[]): Map<string, Quantities> {
  const byRole = new Map<string, Quantities>();
  for (const { role, requests } of waiting) {
    const needs = requests.map(({ resources, wanted }) => scaled(resources, wanted));
    byRole.set(role, needs.reduce(addQuantities, byRole.get(role) ?? NO_QUANTITIES));
  }
  return byRole;
}

/** Requests after a gang, or with a lower priority, wait for those before them. */
export function openRequests({ requests, isQueue }: Waiting): readonly WaitingRequest[] {
  if (isQueue) return requests;
  const { gang, priority = 0 } = requests[0]!;
  const end = requests.findIndex((request) => request.gang === true || (request.priority ?? 0) !== priority);
  return requests.slice(0, gang === true ? 1 : Math.min(MAX_REQUESTS, end < 0 ? Infinity : end));
}

export function lowestPriorities(state: MasterState): Map<string, number> {
  const lowest = new Map<string, number>();
  for (const { tasks } of state.frameworks.values()) {
    for (const task of tasks.values()) {
      const priority = priorityOf(state, task);
      if (priority < (lowest.get(task.role) ?? Infinity) && isLive(task)) lowest.set(task.role, priority);
    }
  }
  return lowest;
}

function formerClaimantsOfAll({ frameworks }: MasterState): Set<string> {
  const labels = new Set<string>();
  for (const { tasks } of frameworks.values()) {
    for (const task of tasks.values()) if (isLive(task)) for (const label of formerClaimants(task)) labels.add(label);
  }
  return labels;
}

/** Claims against other roles. */
function roleClaims({ ledger, preemption }: Search, waiting: Waiting, open: readonly WaitingRequest[]): Entitlement[] {
  const { requests: _, isQueue: _isQueue, ...claimant } = waiting;
  const { fairShare } = preemption.settings;
  const quota = open.flatMap((request) => quotaClaim(ledger, claimant, request) ?? []);
  if (fairShare === 0) return quota;
  return [...quota, ...open.flatMap((request) => shareClaim(ledger, claimant, request, fairShare) ?? [])];
}

function updatedWait(search: Search, waiting: Waiting, before: Wait | undefined): Wait {
  const { nowMs } = search.state;
  const { priority = 0 } = waiting.requests[0]!;
  const isStarved = openRequests(waiting).some((request) => roleClaims(search, waiting, [request]).length > 0);
  const starvedSinceMs = isStarved ? (before?.starvedSinceMs ?? nowMs) : null;
  const newest = waiting.isQueue ? waiting.requests.reduce((most, { index }) => Math.max(most, index), 0) : 0;
  if (before?.priority === priority && newest <= before.newest) return { ...before, starvedSinceMs };
  const unused = { failures: 0, obstacle: null, obstacles: new Map<string, Obstacle>(), retryMs: 0 };
  // Each request of a queue has its own waiting time, and a new one ends the backoff.
  if (before !== undefined && waiting.isQueue) return { ...before, ...unused, priority, newest, starvedSinceMs };
  return { ...unused, priority, prioritySinceMs: nowMs, starvedSinceMs, cursor: 0, newest, skipped: 0 };
}

export function checkWaiting(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  const { settings, waits, running, unused } = own;
  const { nowMs } = state;
  const waiting = waitingClaimants(state);
  const before = new Map(waits);
  waits.clear();
  // After a failover, what roles hold is unknown until their agents are back.
  if (waiting.length === 0 || state.allocator.isPaused || state.recoveredAgents.size > 0) return;
  let lowest: Map<string, number> | undefined;
  let former: Set<string> | undefined;
  const search: Search = {
    state,
    preemption: own,
    ledger: new Ledger(state, running.values(), settings.fairShare === 0 ? null : demandByRole(waiting)),
    lowestPriority: (role) => (lowest ??= lowestPriorities(state)).get(role) ?? Infinity,
    hasPreempted: (label) => (former ??= formerClaimantsOfAll(state)).has(label),
    work: 0,
  };
  const due = waiting.flatMap((one) => {
    const key = claimantKey(one);
    const wait = updatedWait(search, one, before.get(key));
    waits.set(key, wait);
    const fromMs = Math.max(wait.retryMs, unused.get(one.framework)?.untilMs ?? 0);
    return running.has(key) || nowMs < fromMs ? [] : [{ waiting: one, wait }];
  });
  // A claimant that did not get its turn comes before those that did.
  due.sort((a, b) => a.wait.retryMs - b.wait.retryMs || b.wait.priority - a.wait.priority);
  let searches = 0;
  for (const { waiting: one, wait } of due) {
    if (search.work >= MAX_WORK || searches >= MAX_SEARCHES) break;
    const all = dueClaims(search, one, wait);
    if (wait.skipped >= all.length) wait.skipped = 0;
    const claims = one.isQueue ? all.slice(wait.skipped, wait.skipped + QUEUED_PER_CHECK) : all;
    if (claims.length === 0) {
      wait.obstacle = null;
      wait.obstacles.clear();
    } else {
      searches++;
      const isLast = wait.skipped + claims.length >= all.length;
      wait.skipped = preemptFor(search, claims, wait, isLast, effects) || isLast ? 0 : wait.skipped + claims.length;
    }
  }
}

/** Other roles give way before the claimant's own role does. */
function dueClaims(search: Search, waiting: Waiting, wait: Wait): Entitlement[] {
  const { requests: _, isQueue, ...claimant } = waiting;
  const {
    state: { nowMs },
    preemption: { settings },
    ledger,
  } = search;
  const open = isQueue ? distinctOf(search, waiting, nowMs - settings.waitMs) : openRequests(waiting);
  const starvedMs = nowMs - (wait.starvedSinceMs ?? Infinity);
  const claims = (starvedMs >= settings.waitMs ? roleClaims(search, waiting, open) : []).map((claim) => {
    if (claim.trigger !== 'share') return claim;
    const maxCost = settings.maxLoss * starvedMs * ledger.share(claim.request.resources);
    return { ...claim, maxCost, sinceMs: wait.starvedSinceMs! };
  });
  const isEarly = nowMs - wait.prioritySinceMs < settings.waitMs;
  const higher = isEarly ? [] : open.filter(({ priority = 0 }) => priority > search.lowestPriority(waiting.role));
  return [...claims, ...higher.map((request) => priorityClaim(claimant, request))];
}

/** Requests with equal shapes have the same victims. */
export function shapeOf({ resources, constraints, agentId, near, priority, gang, wanted }: WaitingRequest): string {
  return JSON.stringify([[...resources], constraints, agentId, priority, gang === true ? [wanted, near] : 0]);
}

/** Of the queued requests that have waited since this time, the first of those that would have the same victims. */
function distinctOf(search: Search, { requests, frameworkId, role }: Waiting, untilMs: number): WaitingRequest[] {
  const byShape = new Map<string, WaitingRequest>();
  for (const request of requests) {
    const { id = '', maxPerAgent, sinceMs = 0 } = request;
    // Its own tasks, or its earlier preemptions, keep a request from victims that an equal one could have.
    const isUnique = maxPerAgent !== undefined || search.hasPreempted(claimantLabel({ frameworkId, role, request }));
    const shape = isUnique ? id : shapeOf(request);
    if (sinceMs <= untilMs && !byShape.has(shape)) byShape.set(shape, request);
  }
  return [...byShape.values()];
}

/** Whether the plan has promised a start that is at most one waiting time later than a preemption could be. */
function startsInTime({ state, preemption: { settings } }: Search, { frameworkId, role, request }: Claim): boolean {
  if (request.durationMs === undefined) return false;
  const { allocator } = state;
  const start = allocator.queue.has({ frameworkId, role })
    ? allocator.queue.plannedStart({ frameworkId, role }, request.id!, true)
    : allocator.plannedStart(frameworkId, role, request.index);

  // Victims take a while to be killed, too.
  return (
    start?.isPromised === true && start.startMs - START_MARGIN_MS <= state.nowMs + settings.noticeMs + settings.waitMs
  );
}

/** Returns whether a preemption has begun. If not, and these were the last claims, the claimant backs off. */
function preemptFor(
  search: Search,
  claims: readonly Entitlement[],
  wait: Wait,
  isLast: boolean,
  effects: MasterEffect[],
): boolean {
  const { state, preemption: own, ledger } = search;
  let advance = state.agents.size;
  for (const claim of claims) {
    const scan = { cursor: wait.cursor };
    const decision = startsInTime(search, claim) ? 'planned' : decide(search, claim, scan);
    if (decision !== 'planned') advance = Math.min(advance, scan.cursor - wait.cursor);
    if (typeof decision === 'string') {
      wait.obstacle = decision;
      if (claim.request.id !== undefined) wait.obstacles.set(claim.request.id, decision);
      continue;
    }
    const { places, victims } = startPreemption(state, own, claim, decision, effects);
    for (const { room } of places) ledger.change(claim.role, room, 1);
    for (const { role, resources } of [...decision.offers, ...victims.flatMap(({ tasks }) => tasks)]) {
      ledger.change(role, resources, -1);
    }
    wait.obstacles.clear();
    Object.assign(wait, { failures: 0, obstacle: null, retryMs: state.nowMs, cursor: wait.cursor + advance });
    return true;
  }
  wait.retryMs = state.nowMs;
  if (!isLast) return false;
  const intervalMs = checkIntervalMs(own.settings);
  wait.retryMs = state.nowMs + backoffMs(Math.floor(wait.failures), intervalMs, intervalMs * MAX_BACKOFF);
  wait.failures += advance / Math.max(1, state.agents.size);
  wait.cursor += advance;
  return false;
}
