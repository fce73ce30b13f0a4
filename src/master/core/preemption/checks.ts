/** The periodic check: which claimants have waited long enough, and a search for victims for some of them. */
import type { WaitingRequest } from '../../../allocator/preemption/preemption-calls.js';
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../../resources/quantities.js';
import type { MasterEffect } from '../events.js';
import type { MasterState } from '../state.js';
import { isLive, type Search } from './candidates.js';
import { type Entitlement, priorityClaim, quotaClaim, shareClaim } from './claims.js';
import { startPreemption } from './course.js';
import { decide, MAX_WORK } from './decision.js';
import { Ledger, scaled } from './ledger.js';
import { type Claim, type Claimant, claimantKey, type PreemptionState, type Wait } from './model.js';
import { checkIntervalMs } from './settings.js';
import { priorityOf } from './task-facts.js';

export interface Waiting extends Claimant {
  readonly requests: readonly WaitingRequest[];
}

/** A check starts no further search after so many, or once it has done the work of a full one. */
const MAX_SEARCHES = 32;

/** The first requests of a claimant that are considered. */
const MAX_REQUESTS = 4;

/** After a search without result, the next one follows after at most so many intervals. */
const MAX_BACKOFF = 16;

export function waitingClaimants({ frameworks, allocator, preemption }: MasterState): Waiting[] {
  return [...frameworks.values()].flatMap((framework) => {
    return [...framework.demandRoles].flatMap((role) => {
      const claimant = { framework, frameworkId: framework.id, role };
      const names = preemption?.names.get(framework)?.get(role);
      const stated = allocator.preemption.waiting(claimant);
      const requests = names === undefined ? stated : stated.map((one) => ({ ...one, name: names[one.index] }));
      return requests.length === 0 ? [] : [{ ...claimant, requests }];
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
export function openRequests({ requests }: Waiting): WaitingRequest[] {
  const { gang, priority = 0 } = requests[0]!;
  const end = requests.findIndex((request) => request.gang === true || (request.priority ?? 0) !== priority);
  return requests.slice(0, gang === true ? 1 : Math.min(MAX_REQUESTS, end < 0 ? Infinity : end));
}

function lowestPriorities({ frameworks }: MasterState): Map<string, number> {
  const lowest = new Map<string, number>();
  for (const { tasks } of frameworks.values()) {
    for (const task of tasks.values()) {
      const priority = priorityOf(task);
      if (priority < (lowest.get(task.role) ?? Infinity) && isLive(task)) lowest.set(task.role, priority);
    }
  }
  return lowest;
}

/** Claims against other roles. */
function roleClaims({ ledger, preemption }: Search, waiting: Waiting): Entitlement[] {
  const { requests: _, ...claimant } = waiting;
  const { fairShare } = preemption.settings;
  const open = openRequests(waiting);
  const quota = open.flatMap((request) => quotaClaim(ledger, claimant, request) ?? []);
  if (fairShare === 0) return quota;
  return [...quota, ...open.flatMap((request) => shareClaim(ledger, claimant, request, fairShare) ?? [])];
}

function updatedWait(search: Search, waiting: Waiting, before: Wait | undefined): Wait {
  const { nowMs } = search.state;
  const { priority = 0 } = waiting.requests[0]!;
  const isStarved = roleClaims(search, waiting).length > 0;
  const starvedSinceMs = isStarved ? (before?.starvedSinceMs ?? nowMs) : null;
  if (before?.priority === priority) return { ...before, starvedSinceMs };
  return { priority, prioritySinceMs: nowMs, starvedSinceMs, failures: 0, obstacle: null, retryMs: 0, cursor: 0 };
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
  const search: Search = {
    state,
    preemption: own,
    ledger: new Ledger(state, running.values(), settings.fairShare === 0 ? null : demandByRole(waiting)),
    lowestPriority: (role) => (lowest ??= lowestPriorities(state)).get(role) ?? Infinity,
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
    const claims = dueClaims(search, one, wait);
    if (claims.length === 0) wait.obstacle = null;
    else {
      searches++;
      preemptFor(search, claims, wait, effects);
    }
  }
}

/** Other roles give way before the claimant's own role does. */
function dueClaims(search: Search, waiting: Waiting, wait: Wait): Entitlement[] {
  const { requests: _, ...claimant } = waiting;
  const { state: { nowMs }, preemption: { settings }, ledger } = search;
  const starvedMs = nowMs - (wait.starvedSinceMs ?? Infinity);
  const claims = (starvedMs >= settings.waitMs ? roleClaims(search, waiting) : []).map((claim) => {
    if (claim.trigger !== 'share') return claim;
    return { ...claim, maxCost: settings.maxLoss * starvedMs * ledger.share(claim.request.resources) };
  });
  const isEarly = nowMs - wait.prioritySinceMs < settings.waitMs;
  if (isEarly || wait.priority <= search.lowestPriority(waiting.role)) return claims;
  return [...claims, ...openRequests(waiting).map((request) => priorityClaim(claimant, request))];
}

/** Whether the plan has promised a start that is at most one waiting time later than a preemption could be. */
function startsInTime({ state, preemption: { settings } }: Search, { frameworkId, role, request }: Claim): boolean {
  if (request.durationMs === undefined) return false;
  const start = state.allocator.plannedStart(frameworkId, role, request.index);
  return start?.isPromised === true && start.startMs <= state.nowMs + settings.noticeMs + settings.waitMs;
}

function preemptFor(search: Search, claims: readonly Entitlement[], wait: Wait, effects: MasterEffect[]): void {
  const { state, preemption: own, ledger } = search;
  let advance = state.agents.size;
  for (const claim of claims) {
    const scan = { cursor: wait.cursor };
    const decision = startsInTime(search, claim) ? 'planned' : decide(search, claim, scan);
    if (decision !== 'planned') advance = Math.min(advance, scan.cursor - wait.cursor);
    if (typeof decision === 'string') {
      wait.obstacle = decision;
      continue;
    }
    const { places, victims } = startPreemption(state, own, claim, decision, effects);
    for (const { room } of places) ledger.change(claim.role, room, 1);
    for (const { role, resources } of [...decision.offers, ...victims.flatMap(({ tasks }) => tasks)]) {
      ledger.change(role, resources, -1);
    }
    Object.assign(wait, { failures: 0, obstacle: null, retryMs: state.nowMs, cursor: wait.cursor + advance });
    return;
  }
  wait.retryMs = state.nowMs + checkIntervalMs(own.settings) * Math.min(2 ** Math.floor(wait.failures), MAX_BACKOFF);
  wait.failures += advance / Math.max(1, state.agents.size);
  wait.cursor += advance;
}
