/** Preemption in metrics and in the explanations of `mete why`. */
import { labelOf } from '../../../allocator/demand/demand-message.js';
import type { DemandRequest } from '../../../allocator/model.js';
import { timeBetween } from '../../../base/duration.js';
import type { ReasonJson } from '../../../protocol/master-responses.js';
import type { Framework, MasterState, Task } from '../state.js';
import { isLive, MAX_PREEMPTIONS } from './candidates.js';
import { lowestPriorities, shapeOf } from './checks.js';
import { type Claimant, claimantKey, type Obstacle, type Preemption, type PreemptionState } from './model.js';
import { claimText } from './text.js';

const TOO_FEW = 'the tasks that it may preempt do not make enough room';

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  planned: 'it preempts nothing, because its promised start is soon',
  'no victims': `preemption would not help: ${TOO_FEW}`,
  'too young': `preemption would not help now: ${TOO_FEW}, and others have not reached their minimum runtime`,
  'preempted before': `preemption would not help: ${TOO_FEW}, and others were preempted for it before, or ${MAX_PREEMPTIONS} times`,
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

function progressText({ victims, isKilled, deadlineMs }: Preemption, nowMs: number): string {
  const count = victims.flatMap(({ tasks }) => tasks).filter(isLive).length;
  const tasks = count === 1 ? '1 task is' : `${count} tasks are`;
  if (isKilled) return `${tasks} being killed for it; the room is held for it`;
  return `${tasks} preempted for it in ${timeLeft(nowMs, deadlineMs)}; the room is held for it`;
}

/** For this request of the claimant; null: for its first. */
function claimantText(
  state: MasterState,
  own: PreemptionState,
  claimant: Claimant,
  request: DemandRequest | null,
  nowMs: number,
): string | null {
  const key = claimantKey(claimant);
  const preemption = own.running.get(key);
  if (preemption !== undefined) return progressText(preemption, nowMs);
  const wait = own.waits.get(key);
  if (wait === undefined) return null;
  const isQueued = request !== null && state.allocator.queue.has(claimant);
  const all = isQueued ? state.allocator.preemption.waiting(claimant) : [];
  const queued = all.find(({ id }) => id === request?.id);
  // No agent could run it, so it has no claim.
  if (isQueued && queued === undefined) return null;
  const { untilMs = 0 } = own.unused.get(claimant.framework) ?? {};
  if (untilMs > nowMs) return `it has not used the room of a preemption; no other for ${timeLeft(nowMs, untilMs)}`;
  const priority = request === null ? wait.priority : (request.priority ?? 0);
  const lowest = lowestPriorities(state);
  const hasLower = priority > (lowest.get(claimant.role) ?? Infinity);
  const starvedMs = [...lowest.keys()].some((role) => role !== claimant.role) ? wait.starvedSinceMs : null;
  const claimedMs = Math.min(starvedMs ?? Infinity, hasLower ? wait.prioritySinceMs : Infinity);
  if (claimedMs === Infinity) {
    return 'it may preempt nothing: no task of its role has a lower priority, and it has no claim on other roles';
  }
  // Each request of a queue has its own waiting time.
  const fromMs = Math.max(claimedMs, queued?.sinceMs ?? 0) + own.settings.waitMs;
  if (fromMs > nowMs) return `it may preempt tasks in ${timeLeft(nowMs, fromMs)}`;
  // Of equal requests, only the first is searched.
  const equal = queued && all.find((other) => wait.obstacles.has(other.id!) && shapeOf(other) === shapeOf(queued));
  const obstacle = wait.obstacles.get(request?.id ?? '') ?? wait.obstacles.get(equal?.id ?? '') ?? wait.obstacle;
  return obstacle === null ? 'it may preempt tasks at the next check' : OBSTACLES[obstacle];
}

/** Null unless the claimant preempts, or waits to preempt, for another request than this one. */
function behindText({ running, waits }: PreemptionState, key: string, request: DemandRequest): string | null {
  const claimed = running.get(key)?.claim.request;
  if (claimed !== undefined && labelOf(claimed) === labelOf(request)) return null;
  const { priority = 0 } = request;
  if (claimed !== undefined && priority >= (claimed.priority ?? 0)) {
    return 'it preempts nothing until the preemption for another request has ended';
  }
  const wait = waits.get(key);
  const isBehind = claimed !== undefined || (wait !== undefined && wait.newest === 0 && priority < wait.priority);
  return isBehind ? 'it preempts nothing while another request comes first' : null;
}

/** What preemption does for a framework that waits in these roles; with `request`, for that one. */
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
    const claimant = { framework, frameworkId: framework.id, role };
    const behind = request && behindText(own, claimantKey(claimant), request);
    const text = behind ?? claimantText(state, own, claimant, request, nowMs);
    return text === null ? [] : [{ reason: 'preemption', role, text }];
  });
}

/** `will be preempted for ads/report by priority 10 in 8s`; null if the running task is no victim. */
export function victimText({ preemption: own }: MasterState, task: Task, nowMs: number): string | null {
  const ending = own?.endings.get(task);
  if (ending === undefined) return null;
  const { claim, killedMs, deadlineMs } = ending;
  if (killedMs !== null) return `is being preempted ${claimText(claim)}`;
  return `will be preempted ${claimText(claim)} in ${timeLeft(nowMs, deadlineMs)}`;
}
