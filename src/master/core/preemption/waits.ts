/** How long shortages have lasted, and which entitlements that gives them (docs/run/preemption.md, "When"). */
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { MasterState } from '../state.js';
import type { Search } from './candidates.js';
import { type Entitlement, priorityEntitlement, quotaEntitlement, shareEntitlement } from './entitlements.js';
import { isLive, priorityOf } from './task-facts.js';

/** Role names have no spaces. */
export function waitKey({ frameworkId, role, request }: Shortage): string {
  return `${request.priority ?? 0} ${role} ${frameworkId}`;
}

/** The lowest priority of the running tasks of each role. */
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

function againstOtherRoles({ ledger, preemption }: Search, shortage: Shortage, request: WaitingRequest): Entitlement[] {
  const { fairShare } = preemption.settings;
  const byShare = fairShare === 0 ? null : shareEntitlement(ledger, shortage, request, fairShare);
  return [quotaEntitlement(ledger, shortage, request), byShare].filter((one) => one !== null);
}

/** Begins the waits of new shortages, and forgets those that have ended. */
export function noteWaits(search: Search, shortages: readonly Shortage[]): void {
  const { state, preemption: own } = search;
  const { nowMs } = state;
  const isNewLeader = nowMs - state.electedMs! < own.settings.waitMs;
  const waiting = new Map<string, number>();

  // Tasks with room coming count twice: as held, and as waiting. So whether their role lacks more is known only later.
  const preempting = new Set([...own.running].map(({ cause }) => cause.role));
  const starved = new Map([...own.starvedSinceMs].filter(([role]) => preempting.has(role)));

  for (const shortage of shortages) {
    const { role, request, lane } = shortage;
    const key = waitKey(shortage);

    // Jobs have waited under the former leader, too, so only their own age counts.
    waiting.set(key, own.waitingSinceMs.get(key) ?? (isNewLeader && lane !== null ? -Infinity : nowMs));
    if (!starved.has(role) && againstOtherRoles(search, shortage, request).length > 0) {
      starved.set(role, own.starvedSinceMs.get(role) ?? nowMs);
    }
  }

  own.waitingSinceMs = waiting;
  own.starvedSinceMs = starved;
}

/** By which rights so many tasks of a shortage, or one gang, may preempt now. Other roles give way before its own. */
export function entitlementsOf(search: Search, shortage: Shortage, tasks: number): Entitlement[] {
  const { state, preemption: own, ledger } = search;
  const { waitMs, maxLoss } = own.settings;
  if (state.nowMs - own.waitingSinceMs.get(waitKey(shortage))! < waitMs) return [];

  const request = shortage.request.gang === true ? shortage.request : { ...shortage.request, wanted: tasks };
  const sinceMs = own.starvedSinceMs.get(shortage.role) ?? Infinity;
  const starvedMs = state.nowMs - sinceMs;
  const found = (starvedMs >= waitMs ? againstOtherRoles(search, shortage, request) : []).map((one) => {
    if (one.trigger !== 'share') return one;
    return { ...one, sinceMs, maxCost: maxLoss * starvedMs * ledger.share(request.resources) };
  });

  const hasLower = (request.priority ?? 0) > search.lowestPriority(shortage.role);
  return hasLower ? [...found, priorityEntitlement(shortage, request)] : found;
}

/** How many tasks of a shortage will start at most one waiting time later than a preemption could let them. */
export function tasksStartingSoon({ allocator, preemption, nowMs }: MasterState, shortage: Shortage): number {
  const { noticeMs, waitMs } = preemption!.settings;
  return allocator.preemption.tasksStartingBy(shortage, nowMs + noticeMs + waitMs);
}
