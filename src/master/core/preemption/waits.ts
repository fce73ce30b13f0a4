/** How long shortages have lasted, and which entitlements that gives them (docs/run/preemption.md, "When"). */
import type { Rights } from '../../../allocator/preemption/borrowers.js';
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { amountsFor } from '../../../resources/task-resources.js';
import type { MasterState, Task } from '../state.js';
import { MAX_PREEMPTIONS, type Search } from './candidates.js';
import { type Entitlement, priorityEntitlement, quotaEntitlement, shareEntitlement } from './entitlements.js';
import { formerClaimants, isLive, minRuntimeMs, priorityOf, sumOf } from './task-facts.js';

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

function againstOwnRole(search: Search, shortage: Shortage, request: WaitingRequest): Entitlement[] {
  return (request.priority ?? 0) > search.lowestPriority(shortage.role) ? [priorityEntitlement(shortage, request)] : [];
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

  return [...found, ...againstOwnRole(search, shortage, request)];
}

/** Whether any entitlement could apply to such work. A task of the default priority may start at any moment. */
export function mayGetRights(search: Search, role: string, priority: number): boolean {
  const { state, preemption: own } = search;
  const hasQuota = state.quotas.has(topLevelRole(role));
  return own.settings.fairShare > 0 || hasQuota || priority > 0 || priority > search.lowestPriority(role);
}

/** What a shortage may preempt once it has waited, and its victims are old enough; null if it has no such right. */
export function rightsOf(search: Search, shortage: Shortage): Rights | null {
  const { state, preemption: own } = search;
  const { request } = shortage;
  const all = [...againstOtherRoles(search, shortage, request), ...againstOwnRole(search, shortage, request)];
  if (all.length === 0) return null;

  const mayBeVictim = (task: Task): boolean => {
    const isProtected = minRuntimeMs(own, task) === Infinity || formerClaimants(task).length >= MAX_PREEMPTIONS;
    const isCovered = (one: Entitlement): boolean => one.concerns(task.role, priorityOf(state, task));
    // The ledger no longer counts a victim, so its role may seem to have nothing to give.
    return isLive(task) && (own.endings.has(task) || (!isProtected && all.some(isCovered)));
  };

  return {
    coversNewTask: (role, priority) =>
      own.settings.minRuntimeMs === 0 && all.some((one) => one.concerns(role, priority)),
    endlessVictimsOn(agentId) {
      const victims = [...(state.agents.get(agentId as AgentId)?.tasks ?? [])].filter(mayBeVictim);
      return victims.length === 0
        ? null
        : amountsFor(sumOf(victims.filter(({ latestEndMs }) => latestEndMs === undefined)));
    },
  };
}

/** How many tasks of a shortage will start at most one waiting time later than a preemption could let them. */
export function tasksStartingSoon({ allocator, preemption, nowMs }: MasterState, shortage: Shortage): number {
  const { noticeMs, waitMs } = preemption!.settings;
  return allocator.preemption.tasksStartingBy(shortage, nowMs + noticeMs + waitMs);
}
