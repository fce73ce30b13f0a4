/** Preemption in metrics and in the explanations of `mete why`. */
import { labelOf } from '../../../allocator/demand/demand-message.js';
import type { DemandRequest } from '../../../allocator/model.js';
import type { Shortage } from '../../../allocator/preemption/shortages.js';
import { timeBetween } from '../../../base/duration.js';
import type { ReasonJson } from '../../../protocol/master-responses.js';
import type { Framework, MasterState, Task } from '../state.js';
import { MAX_PREEMPTIONS } from './candidates.js';
import { killedFirst } from './lifecycle.js';
import { type Obstacle, type Preemption, type PreemptionState, tasksOf } from './model.js';
import { barredUntilMs } from './room.js';
import { isLive } from './task-facts.js';
import { causeText } from './text.js';
import { lowestPriorities, tasksStartingSoon, waitKey } from './waits.js';

const TOO_FEW = 'the tasks that it may preempt do not make enough room';

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  'no victims': `preemption would not help: ${TOO_FEW}`,
  'too young': `preemption would not help now: ${TOO_FEW}, and others have not reached their minimum runtime`,
  'just restarted': `preemption would not help now: ${TOO_FEW}, and others have just restarted after a preemption`,
  'agents awaited': `preemption would not help now: ${TOO_FEW}, and gangs may have tasks on agents that are not back`,
  'preempted too often': `preemption would not help: ${TOO_FEW}, and others were preempted ${MAX_PREEMPTIONS} times`,
  'not preemptible': `preemption would not help: ${TOO_FEW}, and others are not preemptible`,
  'too costly': 'preemption would lose more work than it has missed so far',
  'not offered': 'preemption would not help: in a trial, quota or its minimum resources kept the room from it',
};

export function preemptionMetrics({ preemption: own }: MasterState): Record<string, number> {
  if (own === null) return {};
  const metrics: Record<string, number> = { 'master/preemption/running': own.running.size };
  let total = 0;
  for (const [role, { preempted, offered, lost }] of own.counters) {
    const prefix = `master/preemption/roles/${role}`;
    metrics[`${prefix}/tasks_preempted`] = preempted;
    metrics[`${prefix}/tasks_offered`] = offered;
    for (const [name, seconds] of lost) metrics[`${prefix}/resources/${name}/lost_secs`] = seconds;
    total += preempted;
  }
  metrics['master/preemption/tasks_preempted'] = total;
  return metrics;
}

function timeLeft(nowMs: number, untilMs: number): string {
  return timeBetween(nowMs, untilMs, Math.ceil);
}

function progressText({ victims, rooms, isKilled, deadlineMs }: Preemption, nowMs: number): string {
  const ending = victims.length > 0 ? victims.flatMap(({ tasks }) => tasks) : rooms.flatMap(({ awaited }) => awaited);
  const count = ending.filter(isLive).length;
  const tasks = count === 1 ? '1 task is' : `${count} tasks are`;
  if (isKilled) return `${tasks} being killed for it; the room is held for it`;
  return `${tasks} preempted for it in ${timeLeft(nowMs, deadlineMs)}; the room is held for it`;
}

/**
 * A request's position among the equal tasks that do not fit (`shortage`). `before` is the number of those tasks that
 * are served before the request.
 */
interface Position {
  readonly shortage: Shortage;
  readonly before: number;
  readonly sinceMs: number;
}

/**
 * Finds the position of `request` in `shortages`; null if it is in none. Pass null to find the first waiting request.
 */
function positionOf(
  { allocator }: MasterState,
  shortages: readonly Shortage[],
  request: DemandRequest | null,
): Position | null {
  const label = request && labelOf(request);
  for (const shortage of shortages) {
    let before = 0;
    for (const one of allocator.preemption.requestsOf(shortage)) {
      if (label === null || labelOf(one) === label) return { shortage, before, sinceMs: one.sinceMs ?? 0 };
      before += one.wanted;
    }
  }
  return null;
}

function textAt(
  state: MasterState,
  own: PreemptionState,
  framework: Framework,
  position: Position,
  nowMs: number,
): string {
  const { shortage, before, sinceMs } = position;
  const { role, request } = shortage;

  let covered = 0;
  for (const preemption of killedFirst(own)) {
    if (preemption.shortage.key === shortage.key) covered += tasksOf(preemption);
    if (covered > before) return progressText(preemption, nowMs);
  }

  const untilMs = barredUntilMs(own, framework);
  if (untilMs > nowMs) return `it has not used the room of a preemption; no other for ${timeLeft(nowMs, untilMs)}`;

  const lowest = lowestPriorities(state);
  const hasLower = (request.priority ?? 0) > (lowest.get(role) ?? Infinity);
  const starvedMs = [...lowest.keys()].some((other) => other !== role) ? own.starvedSinceMs.get(role) : undefined;
  if (!hasLower && starvedMs === undefined) {
    return 'it may preempt nothing: no task of its role has a lower priority, and it has no claim on other roles';
  }

  const waitingMs = own.waitingSinceMs.get(waitKey(shortage)) ?? nowMs;
  const fromMs = Math.max(waitingMs, sinceMs, hasLower ? 0 : starvedMs!) + own.settings.waitMs;
  if (fromMs > nowMs) return `it may preempt tasks in ${timeLeft(nowMs, fromMs)}`;
  if (covered + tasksStartingSoon(state, shortage) > before)
    return 'it preempts nothing, because its promised start is soon';

  const obstacle = own.attempts.get(state.allocator.preemption.searchKeyOf(shortage))?.obstacle ?? null;
  return obstacle === null ? 'it may preempt tasks at the next check' : OBSTACLES[obstacle];
}

/** Whether tasks are being preempted for a framework in one of these roles. */
export function isPreempting({ preemption }: MasterState, framework: Framework, roles: readonly string[]): boolean {
  return [...(preemption?.running ?? [])].some(
    ({ cause }) => cause.framework === framework && roles.includes(cause.role),
  );
}

/**
 * Explains for `mete why` whether the framework can preempt in each of these roles. If `request` is given, the
 * explanation covers only that request.
 */
export function preemptionReasons(
  state: MasterState,
  framework: Framework,
  roles: readonly string[],
  nowMs: number,
  request: DemandRequest | null,
): ReasonJson[] {
  const own = state.preemption;
  if (own === null) return [];
  return roles.flatMap((role) => {
    const shortages = state.allocator.preemption.shortagesOf({ frameworkId: framework.id, role });
    shortages.sort((a, b) => b.queue.tier - a.queue.tier);
    const position = positionOf(state, shortages, request);

    // `position` is null if the request belongs to no shortage. What that means depends on the request:
    // - Stated demand (`taskClass` is null): another request of the framework must be served first. Report that.
    // - A job: no agent could ever run it. Say nothing about preemption.
    const behind = shortages[0]?.taskClass === null ? 'it preempts nothing while another request comes first' : null;
    const text = position === null ? behind : textAt(state, own, framework, position, nowMs);
    return text === null ? [] : [{ reason: 'preemption', role, text }];
  });
}

/** Describes a victim's fate: `will be preempted for ads/report by priority 10 in 8s`. Null for other tasks. */
export function victimText({ preemption: own }: MasterState, task: Task, nowMs: number): string | null {
  const ending = own?.endings.get(task);
  if (ending === undefined) return null;
  const { cause, killedMs, deadlineMs } = ending;
  if (killedMs !== null) return `is being preempted ${causeText(cause)}`;
  return `will be preempted ${causeText(cause)} in ${timeLeft(nowMs, deadlineMs)}`;
}
