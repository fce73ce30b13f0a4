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

/**
 * The key into `waitingSinceMs`: priority, role and framework. Spaces can separate them, since role names have none.
 */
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

/**
 * Records when each client began to wait with tasks that do not fit, and when each role became starved (fell below its
 * guarantee, or far below its fair share). Drops entries that no longer apply.
 */
export function noteWaits(search: Search, shortages: readonly Shortage[]): void {
  const { state, preemption: own } = search;
  const { nowMs } = state;
  const isNewLeader = nowMs - state.electedMs! < own.settings.waitMs;
  const waiting = new Map<string, number>();

  // A starved role (one below its guarantee or fair share) stays marked as starved while a preemption runs for it.
  // Rechecking the role now would count its waiting tasks twice, because the ledger already counts them as running.
  const preempting = new Set([...own.running].map(({ cause }) => cause.role));
  const starved = new Map([...own.starvedSinceMs].filter(([role]) => preempting.has(role)));

  for (const shortage of shortages) {
    const { role, request, taskClass } = shortage;
    const key = waitKey(shortage);

    // A job's wait counts from the time stored here or from its submission, whichever is later. A new leader stores
    // -Infinity, so that a failover does not make jobs wait all over again before they may preempt.
    waiting.set(key, own.waitingSinceMs.get(key) ?? (isNewLeader && taskClass !== null ? -Infinity : nowMs));
    if (!starved.has(role) && againstOtherRoles(search, shortage, request).length > 0) {
      starved.set(role, own.starvedSinceMs.get(role) ?? nowMs);
    }
  }

  own.waitingSinceMs = waiting;
  own.starvedSinceMs = starved;
}

/**
 * Returns the rules under which these waiting tasks may preempt now, in the order to try them: quota, fair share,
 * priority. Each result covers at most `tasks` waiting tasks, except that a gang is never split.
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
 * Whether waiting tasks with this role and priority might be allowed to preempt, now or later. A positive priority is
 * always enough, because a possible victim with the default priority 0 can start at any time.
 */
export function mayGetRights(search: Search, role: string, priority: number): boolean {
  const { state, preemption: own } = search;
  const hasQuota = state.quotas.has(topLevelRole(role));
  return own.settings.fairShare > 0 || hasQuota || priority > 0 || priority > search.lowestPriority(role);
}

/**
 * Describes which tasks the shortage could preempt once it has waited long enough; null if no rule entitles it to
 * preempt. Running tasks count even if they have not reached their minimum run time yet.
 */
export function rightsOf(search: Search, shortage: Shortage): Rights | null {
  const { state, preemption: own } = search;
  const { request } = shortage;
  const all = [...againstOtherRoles(search, shortage, request), ...againstOwnRole(search, shortage, request)];
  if (all.length === 0) return null;

  const mayBeVictim = (task: Task): boolean => {
    const isProtected = minRuntimeMs(own, task) === Infinity || formerPreemptors(task).length >= MAX_PREEMPTIONS;
    const isCovered = (one: Entitlement): boolean => one.concerns(task.role, priorityOf(state, task));
    // A task that is already a victim (it is in `endings`) skips the test of the rules. The ledger no longer counts
    // that task's resources, so the rules could wrongly find that its role has nothing to give up.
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

/**
 * Counts the waiting tasks that need no preemption, because the scheduler has promised to start them soon anyway.
 * "Soon" means within `noticeMs + waitMs` from now.
 */
export function tasksStartingSoon({ allocator, preemption, nowMs }: MasterState, shortage: Shortage): number {
  const { noticeMs, waitMs } = preemption!.settings;
  return allocator.preemption.tasksStartingBy(shortage, nowMs + noticeMs + waitMs);
}
