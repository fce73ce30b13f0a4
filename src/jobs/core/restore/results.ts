/**
 * Gives the indices of a restored job the results that they have reached since the backup. Agents report their latest
 * completed tasks to each new leader. An index runs again if none of them is sure to belong to the job's present run.
 */
import { outcomeOf } from '../../../framework/task/core/outcome.js';
import type { Task } from '../../../master/core/state.js';
import { indicesOf } from '../../../master/core/tasks/ranges.js';
import { launchMsIn } from '../../../protocol/legacy-text.js';
import { rangeIdsOf, rangeOf } from '../../../protocol/messages/ranges.js';
import { awaitedJobsOf, isRecurring } from '../after.js';
import type { ControllerEffects } from '../events.js';
import { newTask, setPhase } from '../instances.js';
import { hasTrailers, listedTaskId } from '../ranges.js';
import type { ControllerState, Instance, Job } from '../state.js';
import { handleStatus, taskEnded } from '../statuses.js';
import { dropRange } from './adopt-task.js';
import type { Findings } from './findings.js';

const WAITING: readonly Instance['phase'][] = ['blocked', 'queued', 'ready', 'delayed'];

/** Only the TASK_RUNNING of a range says which of its indices have run. */
function namesItsIndices(task: Task): boolean {
  const isSplit = task.statuses.some(({ state }) => state === 'TASK_RUNNING');
  return isSplit || rangeOf({ taskId: task.id, labels: task.extras.labels ?? [] }) === null;
}

function latestByIndex(tasks: readonly Task[]): Map<number, Task> {
  const inOrder = tasks.filter(namesItsIndices).sort((a, b) => launchMsIn(a.id) - launchMsIn(b.id));
  const latest = new Map<number, Task>();
  for (const task of inOrder) {
    const { first } = rangeIdsOf(task.id)!;
    for (const [offset, ofIndex] of indicesOf(task).entries()) latest.set(first + offset, ofIndex);
  }
  return latest;
}

/** A killed task has no result: the backup does not say whether a stop, a restart or a drain has ended it. */
function hasResult({ state, statuses }: Task): boolean {
  const last = statuses.at(-1);
  if (last?.state !== state) return false;

  return state === 'TASK_FINISHED' || (state === 'TASK_FAILED' && outcomeOf(last) === 'failed');
}

/** Tasks from this time on are of the job's present run. A recurring job or a gang may have begun another one. */
function runBeginMs(state: ControllerState, { stored: { spec, changedMs } }: Job): number {
  if (isRecurring(state, spec) || spec.gang === true || spec.everyAgent === true) return Infinity;

  const ends = awaitedJobsOf(spec).map((name) => state.jobs.get(name)?.endedMs ?? 0);
  return ends.reduce((latestMs, endMs) => Math.max(latestMs, endMs), changedMs);
}

/** Whether the instance has got this task after the backup, and no later one. */
function isNextTask({ missing }: Findings, instance: Instance, task: Task, beginMs: number): boolean {
  const { ended, phase, isCancelled } = instance;
  const taskId = instance.task?.id ?? null;
  const launchMs = launchMsIn(task.id);
  const former = taskId ?? ended?.taskId;
  if (isCancelled || (former !== undefined && launchMsIn(former) >= launchMs)) return false;

  // The times in ids run ahead of the clock while more than one task starts in a millisecond.
  if (Math.min(launchMs, task.startedMs) < Math.floor(beginMs)) return false;
  return taskId === null ? WAITING.includes(phase) : phase !== 'stopping' && missing.has(taskId);
}

/** `tasks`: the completed ones that have run the job's description. Call it when all agents have reported. */
export function adoptResults(
  state: ControllerState,
  findings: Findings,
  job: Job,
  tasks: readonly Task[],
  effects: ControllerEffects,
): void {
  const losses = [...job.instances.values()].flatMap(({ task }) =>
    task === null ? [] : (findings.missing.get(task.id) ?? []),
  );
  for (const { taskId } of losses) {
    const instance = state.byTask.get(taskId)!;
    if (hasTrailers(instance) && instance.phase !== 'stopping') dropRange(state, instance);
  }

  const beginMs = runBeginMs(state, job);
  for (const [index, task] of latestByIndex(tasks)) {
    const instance = job.instances.get(index);
    if (instance === undefined || !hasResult(task)) continue;

    if (listedTaskId(instance) !== task.id) {
      if (!isNextTask(findings, instance, task, beginMs)) continue;

      setPhase(state, instance, 'starting', newTask(state, task.id, task.agentId));
      instance.revision = job.stored.revision;
    }
    instance.task!.startedMs = Math.round(task.startedMs);
    taskEnded(state, instance, instance.task!, { ...task.statuses.at(-1)!, taskId: task.id }, effects);
  }

  for (const status of losses) {
    findings.missing.delete(status.taskId);
    if (state.byTask.has(status.taskId)) handleStatus(state, status, state.nowMs, effects);
  }
}
