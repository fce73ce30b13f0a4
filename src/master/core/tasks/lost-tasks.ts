/**
 * Tasks that return after their framework was told TASK_LOST. Most frameworks launch the work again, and it must not
 * run twice. Others never retry, and need the result. The master cannot tell a retry from other work, so it kills such
 * a task as soon as the framework has launched anything since the report, or has asked for the kill. Until then it runs.
 *
 * For the framework, TASK_LOST stays the end of the task, since a second end would make it retry a second time. It gets
 * no further status but a **result**: TASK_FINISHED, or TASK_FAILED while it has launched nothing. Only a framework that
 * reconciles, or retries with the same id, learns that the task runs again; it then gets all statuses. It does not learn
 * that of a task that the master is killing, unless the task outlives the kill: then only the framework can decide to
 * shut the executor down. A retry with the id of a task that is being killed waits for its end (../optimistic/accepts.ts).
 */
import type { TaskInfo, TaskState, TaskStatus } from '../../../protocol/messages/task.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { evictOldest } from '../history.js';
import { info, toFramework } from '../send.js';
import type { Framework, MasterState, Task } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import { killTask } from './kill.js';

/** How many lost tasks of a framework the master recognizes if they return. An entry takes about 100 bytes. */
const MAX_REPORTED_LOSSES = 100_000;

/** How long a task may take to end after the grace period of its kill, before it counts as ignoring the kill. */
const KILL_TIMEOUT_MS = 60_000;

/** An agent refuses the id of an executor that is exiting, and does not report when that of a command has left. */
const EXECUTOR_EXIT_MS = 1000;

/** Takes the place of the number of accepts in the report of a task that the framework has killed. It equals none. */
const KILLED = -1;

/** Whether the framework must not be told this state of a task. */
export function isWithheld({ losses }: Framework, taskId: TaskId, state: TaskState): boolean {
  const acceptsAtReport = losses.reported.size === 0 ? undefined : losses.reported.get(taskId);
  if (acceptsAtReport === undefined || state === 'TASK_FINISHED') return false;
  return state !== 'TASK_FAILED' || acceptsAtReport !== losses.accepts;
}

/** Sends a status of the master that the framework has not asked for, unless that status is withheld. */
export function reportStatus(framework: Framework, status: TaskStatus, effects: MasterEffect[]): void {
  if (!isWithheld(framework, status.taskId, status.state)) sendStatus(framework, status, effects);
}

/** Sends a status of the master. A TASK_LOST is remembered, because the task may still run. */
export function sendStatus(framework: Framework, status: TaskStatus, effects: MasterEffect[]): void {
  toFramework(framework, { type: 'UPDATE', status }, effects);

  const { reported, accepts } = framework.losses;
  if (status.state !== 'TASK_LOST' || framework.link === null) return;
  if (reported.has(status.taskId) || framework.tasks.has(status.taskId)) return;

  reported.set(status.taskId, accepts);
  evictOldest(reported, MAX_REPORTED_LOSSES);
}

/** Call it for each task that an agent reports, and that the master did not have. */
export function noteReturn(state: MasterState, task: Task, effects: MasterEffect[]): void {
  const { losses } = task.framework;
  const acceptsAtReport = losses.reported.get(task.id);
  if (acceptsAtReport === undefined || hasReleasedResources(task.state)) return;

  if (acceptsAtReport === losses.accepts) losses.returned.add(task);
  else killDuplicate(state, task, effects);
}

/** Call it when a framework kills a task that the master does not have. The task may still return. */
export function noteKill({ losses }: Framework, taskId: TaskId): void {
  if (losses.reported.has(taskId)) losses.reported.set(taskId, KILLED);
}

/** Call it for each task that leaves its agent. */
export function noteRemoval({ optimistic, nowMs }: MasterState, task: Task): void {
  const { losses, offerState } = task.framework;
  if (losses.returned.size + losses.killDeadlines.size + offerState.accepts.size === 0) return;

  losses.returned.delete(task);
  losses.killDeadlines.delete(task);
  const retry = offerState.acceptOfTask.get(task.id);
  if (retry === undefined) return;

  if (retry.offer.agent === task.agent) retry.notBeforeMs = nowMs + EXECUTOR_EXIT_MS;
  optimistic.changedAgents.add(retry.offer.agent);
}

/** Until when the master expects a task to leave. One that has ended only waits for an acknowledgement. */
function leavesByMs({ nowMs }: MasterState, task: Task): number {
  if (hasReleasedResources(task.state)) return nowMs + KILL_TIMEOUT_MS;
  return task.framework.losses.killDeadlines.get(task) ?? 0;
}

function isEnding(state: MasterState, task: Task): boolean {
  return state.nowMs < leavesByMs(state, task);
}

/** Call it before a reconciliation of the task is answered. */
export function noteReconciled(state: MasterState, task: Task): void {
  if (!isEnding(state, task)) task.framework.losses.reported.delete(task.id);
}

/** Until when a launch may wait for an id, because a lost task that has returned with it is ending; else 0. */
export function idAwaitedUntilMs(state: MasterState, { losses, tasks }: Framework, taskId: TaskId): number {
  const task = losses.reported.size > 0 && losses.reported.has(taskId) ? tasks.get(taskId) : undefined;
  return task !== undefined && task.state !== 'TASK_FINISHED' && isEnding(state, task) ? leavesByMs(state, task) : 0;
}

export function awaitsId(state: MasterState, framework: Framework, tasks: readonly TaskInfo[]): boolean {
  return (
    framework.losses.reported.size > 0 && tasks.some(({ taskId }) => idAwaitedUntilMs(state, framework, taskId) > 0)
  );
}

/** Call it when a framework launches tasks. Returns the result of `reuseIds`. */
export function noteLaunch(
  state: MasterState,
  framework: Framework,
  tasks: readonly TaskInfo[],
  effects: MasterEffect[],
): Task[] {
  const { losses } = framework;
  losses.accepts++;
  if (losses.reported.size === 0 && losses.returned.size === 0) return [];

  const revealed = reuseIds(state, framework, tasks);
  for (const task of losses.returned) if (!hasReleasedResources(task.state)) killDuplicate(state, task, effects);
  losses.returned.clear();
  return revealed;
}

/**
 * Forgets the losses whose ids are launched again, so that no status with these ids is withheld. The master refuses an id
 * that is still in use, so the former task is then no duplicate, and its kill still counts. Returns the former tasks that
 * run on, whose states the framework must get after the refusals.
 */
export function reuseIds(state: MasterState, framework: Framework, tasks: readonly TaskInfo[]): Task[] {
  const { reported, returned } = framework.losses;
  const revealed: Task[] = [];
  for (const { taskId } of tasks) {
    const back = framework.tasks.get(taskId);
    if (back === undefined) {
      const awaitsKill = framework.unreachableTasks.has(taskId) && reported.get(taskId) === KILLED;
      if (!awaitsKill) reported.delete(taskId);
    } else {
      returned.delete(back);
      if (!isEnding(state, back) && reported.delete(taskId)) revealed.push(back);
    }
  }
  return revealed;
}

function killDuplicate(state: MasterState, task: Task, effects: MasterEffect[]): void {
  info(effects, 'killing a task that was reported as lost', { framework: task.framework.id, task: task.id });
  const graceMs = task.extras.killPolicy?.gracePeriodMs ?? 0;
  task.framework.losses.killDeadlines.set(task, state.nowMs + graceMs + KILL_TIMEOUT_MS);
  killTask(task, undefined, effects);
}
