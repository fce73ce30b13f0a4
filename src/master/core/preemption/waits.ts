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

/**
 * Records since when each client has had tasks that do not fit, and since when each role has been starved. Entries that
 * no longer apply are dropped.
 */
export function noteWaits(search: Search, shortages: readonly Shortage[]): void {
  const { state, preemption: own } = search;
  const { nowMs } = state;
  const isNewLeader = nowMs - state.electedMs! < own.settings.waitMs;
  const waiting = new Map<string, number>();

  // While a preemption is in progress for a role, keep treating the role as starved (below its guarantee or fair
  // share). It cannot be checked now: its waiting tasks would be counted twice, since they already count as running
  // too.
  const preempting = new Set([...own.running].map(({ cause }) => cause.role));
  const starved = new Map([...own.starvedSinceMs].filter(([role]) => preempting.has(role)));

  for (const shortage of shortages) {
    const { role, request, taskClass } = shortage;
    const key = waitKey(shortage);

    // After a failover, jobs should not have to wait all over again before they may preempt. With -Infinity, only their
    // submission times count.
    waiting.set(key, own.waitingSinceMs.get(key) ?? (isNewLeader && taskClass !== null ? -Infinity : nowMs));
    if (!starved.has(role) && againstOtherRoles(search, shortage, request).length > 0) {
      starved.set(role, own.starvedSinceMs.get(role) ?? nowMs);
    }
  }

  own.waitingSinceMs = waiting;
  own.starvedSinceMs = starved;
}

/**
 * Returns the grounds on which these waiting tasks may preempt now, in the order to try them: quota, fair share,
 * priority. Each allows preempting for at most `tasks` tasks, except that a gang is always taken whole.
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
 * Whether work with this role and priority might be allowed to preempt, now or later. Any positive priority qualifies,
 * even if no task with a lower one is running, since a task with the default priority 0 can start at any time.
 */
export function mayGetRights(search: Search, role: string, priority: number): boolean {
  const { state, preemption: own } = search;
  const hasQuota = state.quotas.has(topLevelRole(role));
  return own.settings.fairShare > 0 || hasQuota || priority > 0 || priority > search.lowestPriority(role);
}

/**
 * Describes which running tasks these waiting tasks could eventually preempt; null if none. It ignores the obstacles
 * that pass with time: the wait before a preemption, and the victims' minimum run times.
 */
export function rightsOf(search: Search, shortage: Shortage): Rights | null {
  const { state, preemption: own } = search;
  const { request } = shortage;
  const all = [...againstOtherRoles(search, shortage, request), ...againstOwnRole(search, shortage, request)];
  if (all.length === 0) return null;

  const mayBeVictim = (task: Task): boolean => {
    const isProtected = minRuntimeMs(own, task) === Infinity || formerPreemptors(task).length >= MAX_PREEMPTIONS;
    const isCovered = (one: Entitlement): boolean => one.concerns(task.role, priorityOf(state, task));
    // A task that is already a victim always counts as preemptible. Its resources were already subtracted from its
    // role's usage, so checking the preemption rules again could wrongly say that the role has nothing to give up.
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
 * How many of the waiting tasks are not worth preempting for, because the scheduler has promised to start them soon
 * anyway: at most `waitMs` after a preemption's notice period would end.
 */
export function tasksStartingSoon({ allocator, preemption, nowMs }: MasterState, shortage: Shortage): number {
  const { noticeMs, waitMs } = preemption!.settings;
  return allocator.preemption.tasksStartingBy(shortage, nowMs + noticeMs + waitMs);
}
