/**
 * Tracks how long tasks have been waiting without fitting, and decides which rules entitle them to preempt
 * (docs/run/preemption.md, "When").
 */
import type { Rights } from '../../../allocator/preemption/borrowers.js';
import type { Shortage, WaitingRequest } from '../../../allocator/preemption/shortages.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { amountsFor } from '../../../resources/task-resources.js';
import type { MasterState, Task } from '../state.js';
import { MAX_PREEMPTIONS, type Search } from './candidates.js';
import { type Entitlement, priorityEntitlement, quotaEntitlement, shareEntitlement } from './entitlements.js';
import { formerPreemptors, isLive, minRuntimeMs, priorityOf, sumOf } from './task-facts.js';

/** The key for a client and priority. It is unambiguous, because role names contain no spaces. */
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

/** Starts the waiting time of new shortages, and forgets the shortages that have ended. */
export function noteWaits(search: Search, shortages: readonly Shortage[]): void {
  const { state, preemption: own } = search;
  const { nowMs } = state;
  const isNewLeader = nowMs - state.electedMs! < own.settings.waitMs;
  const waiting = new Map<string, number>();

  // A role keeps counting as starved (below its guarantee or fair share) while a preemption runs for it. Checking again
  // now would give a wrong result, because the preemptor's tasks count both as running and as waiting.
  const preempting = new Set([...own.running].map(({ cause }) => cause.role));
  const starved = new Map([...own.starvedSinceMs].filter(([role]) => preempting.has(role)));

  for (const shortage of shortages) {
    const { role, request, taskClass } = shortage;
    const key = waitKey(shortage);

    // Do not restart the wait of jobs after a failover: their submission times still apply.
    waiting.set(key, own.waitingSinceMs.get(key) ?? (isNewLeader && taskClass !== null ? -Infinity : nowMs));
    if (!starved.has(role) && againstOtherRoles(search, shortage, request).length > 0) {
      starved.set(role, own.starvedSinceMs.get(role) ?? nowMs);
    }
  }

  own.waitingSinceMs = waiting;
  own.starvedSinceMs = starved;
}

/**
 * Returns the rules under which a shortage may preempt now: quota first, then fair share, then priority. They cover at
 * most `tasks` waiting tasks, or else the whole gang.
 */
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

/**
 * Whether work with this role and priority might ever be entitled to preempt. That is true of any positive priority,
 * even without a possible victim now: a task with the default priority 0 can start later.
 */
export function mayGetRights(search: Search, role: string, priority: number): boolean {
  const { state, preemption: own } = search;
  const hasQuota = state.quotas.has(topLevelRole(role));
  return own.settings.fairShare > 0 || hasQuota || priority > 0 || priority > search.lowestPriority(role);
}

/** Which tasks a shortage could preempt if waiting times and minimum run times were over; null if none. */
export function rightsOf(search: Search, shortage: Shortage): Rights | null {
  const { state, preemption: own } = search;
  const { request } = shortage;
  const all = [...againstOtherRoles(search, shortage, request), ...againstOwnRole(search, shortage, request)];
  if (all.length === 0) return null;

  const mayBeVictim = (task: Task): boolean => {
    const isProtected = minRuntimeMs(own, task) === Infinity || formerPreemptors(task).length >= MAX_PREEMPTIONS;
    const isCovered = (one: Entitlement): boolean => one.concerns(task.role, priorityOf(state, task));
    // A task that is already a victim always counts as preemptible. The ledger has subtracted its resources from its
    // role, so checking the entitlements again could wrongly say that the role has nothing to give up.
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

/** How many tasks of a shortage are promised to start so soon that preempting for them would save at most `waitMs`. */
export function tasksStartingSoon({ allocator, preemption, nowMs }: MasterState, shortage: Shortage): number {
  const { noticeMs, waitMs } = preemption!.settings;
  return allocator.preemption.tasksStartingBy(shortage, nowMs + noticeMs + waitMs);
}
