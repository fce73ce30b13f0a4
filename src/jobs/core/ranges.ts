/**
 * Runs consecutive indices of an array of short commands in one task (src/protocol/messages/ranges.ts).
 *
 * The task belongs to the first instance, the leader. The others are its trailers: they are `trailing` and have no
 * task, and the registry has only their number, in the entry of the leader. The TASK_RUNNING of the executor splits the
 * range: the first instances have succeeded, the next one gets the task, and the rest is `ready` again. That status is
 * acknowledged when the split is stored. So no trailer starts elsewhere while the task may run it.
 */
import type { RangeObstacle } from '../../protocol/job-responses.js';
import { exitOf } from '../../protocol/messages/command-exit.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { lastIndexLabel, MAX_RANGE_INDICES, rangeIdsOf, SUCCESS, succeededIn } from '../../protocol/messages/ranges.js';
import type { TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { StoredInstance } from '../../protocol/stored/jobs.js';
import { msOf } from '../../framework/task/core/template.js';
import { noteEndedTask, restartsOf } from './ended-task.js';
import { stopTask } from './health.js';
import { addInstance, describeEnd, newTask, setPhase, setTrailing } from './instances.js';
import { countOf, hasIndex, isService } from './policies.js';
import { endMsOf } from './run-times.js';
import {
  type ControllerState,
  type Instance,
  type InstanceTask,
  isWanted,
  type Job,
  type LaunchedInstance,
} from './state.js';

/** Smaller arrays would gain less than a tenth of a second. */
const MIN_RANGE_COUNT = 101;
/** Ranges grow until they take this long. A command is short if two of them fit. */
const TARGET_MS = 150;
/** A shorter time limit could expire before the range is split. */
const MIN_LIMIT_MS = 1000;

/** The variables that the agent sets for each index. */
const INDEX_VARIABLES = ['METE_INDEX', 'MESOS_TASK_ID', 'MESOS_SANDBOX', 'MESOS_DIRECTORY', 'PWD'];

function setsIndexVariable(variables: Readonly<Record<string, string>> = {}): boolean {
  return INDEX_VARIABLES.some((name) => Object.hasOwn(variables, name));
}

function isShortLimit(limit: string | undefined): boolean {
  return limit !== undefined && msOf(limit) < MIN_LIMIT_MS;
}

/** Whether a file is in the place of the indices' directories. */
function hasUnfitFiles({ files = [] }: JobSpec): boolean {
  return files.some(({ name }) => name.split('/')[0] === 'tasks');
}

/** By field, whether a user could tell a range from single tasks. All other fields mean the same in a range. */
const OBSTACLES: Readonly<Record<RangeObstacle, (spec: JobSpec) => boolean>> = {
  restart: isService,
  gang: ({ gang }) => gang === true,
  module: ({ module }) => module !== undefined,
  // Each index has its own container, address, checks, volume and disk quota.
  image: ({ image }) => image !== undefined,
  ports: ({ ports = [] }) => ports.length > 0,
  health: ({ health }) => health !== undefined,
  volume: ({ volume }) => volume !== undefined,
  resources: ({ resources = {} }) => (resources['disk'] ?? 0) > 0,
  specificResources: ({ specificResources }) => specificResources !== undefined,
  // The signal could reach another index than the one that is ended.
  warning: ({ warning }) => warning !== undefined,
  // The indices of a lost range run again.
  requeue: ({ requeue }) => requeue === false,
  timeout: ({ timeout }) => isShortLimit(timeout),
  duration: ({ duration }) => isShortLimit(duration),
  env: ({ env }) => setsIndexVariable(env),
  secrets: ({ secrets }) => setsIndexVariable(secrets),
  files: hasUnfitFiles,
  count: (spec) => countOf(spec) < MIN_RANGE_COUNT,
};

/** The first field that gives each index a task of its own; null if there is none. */
export function rangeObstacleOf(spec: JobSpec): RangeObstacle | null {
  return (Object.keys(OBSTACLES) as RangeObstacle[]).find((field) => OBSTACLES[field](spec)) ?? null;
}

/** Adds the following indices to the new task of an instance, if the commands of its job are short. */
export function withRange(state: ControllerState, leader: LaunchedInstance, task: TaskInfo): TaskInfo {
  const { job, index } = leader;
  const { rangeSize = 1 } = job;
  if (rangeSize === 1 || rangeObstacleOf(job.stored.spec) !== null) return task;
  const trailers: Instance[] = [];
  while (trailers.length < rangeSize - 1) {
    const next = job.instances.get(index + trailers.length + 1);
    // A range counts as one instance for `parallelism`, so it may take those that wait for their turn.
    if (next?.phase !== 'ready' && next?.phase !== 'queued') break;
    if (next.task !== null || restartsOf(next) !== restartsOf(leader)) break;
    setTrailing(state, next, leader);
    next.generation = leader.generation;
    trailers.push(next);
  }
  if (trailers.length === 0) return task;
  leader.task.trailers = trailers;
  return { ...task, labels: [...(task.labels ?? []), lastIndexLabel(index + trailers.length)] };
}

/** Restores the trailers of a stored instance, also those that are no longer wanted. */
export function recoverTrailers(state: ControllerState, job: Job, { index, followers: count }: StoredInstance): void {
  const leader = job.instances.get(index);
  if (count === undefined || leader === undefined || leader.task === null) return;
  leader.task.trailers = Array.from({ length: count }, (_, i) => {
    const trailer = job.instances.get(index + i + 1) ?? addInstance(state, job, index + i + 1);
    setTrailing(state, trailer, leader);
    trailer.generation = leader.generation;
    return trailer;
  });
}

/** The task of a single index has ended: after a short one the next task has two indices. */
export function noteRunTime({ nowMs }: ControllerState, { job, task }: LaunchedInstance, status: TaskStatus): void {
  const { startedMs, trailers } = task;
  if (status.state !== 'TASK_FINISHED' || trailers !== undefined || startedMs === null) return;

  const runMs = endMsOf(task, status, nowMs) - startedMs;
  if (runMs <= TARGET_MS / 2) job.rangeSize = Math.max(job.rangeSize ?? 1, 2);
}

/** At most twice the indices that the last range has started. */
function nextSize(succeededMs: readonly number[]): number {
  if (succeededMs.length === 0) return 1;
  const meanMs = succeededMs.reduce((sum, ms) => sum + ms, 0) / succeededMs.length;
  return Math.max(1, Math.min(2 * (succeededMs.length + 1), Math.floor(TARGET_MS / meanMs), MAX_RANGE_INDICES));
}

export function hasTrailers({ task }: Instance): boolean {
  return (task?.trailers?.length ?? 0) > 0;
}

/** Whether a status says which index its task runs. Those that the master repeats do not. */
export function splitsRange({ state, source, uuid }: TaskStatus): boolean {
  return state === 'TASK_RUNNING' && source === 'SOURCE_EXECUTOR' && uuid !== undefined;
}

/** The id of an index that ran in a range. */
function idInRange(taskId: TaskId, index: number): TaskId {
  const ids = rangeIdsOf(taskId);
  return ids === null ? taskId : (`${ids.prefix}${index}${ids.suffix}` as TaskId);
}

/** The id of the task of an instance in lists and in the history. */
export function listedTaskId({ task, index }: Instance): TaskId | null {
  if (task === null) return null;
  return task.trailers?.length === 0 ? idInRange(task.id, index) : task.id;
}

export type EndOfTask = (instance: Instance, task: InstanceTask, status: TaskStatus) => void;

/**
 * Splits a range by its TASK_RUNNING, unless that is repeated. Returns the instance that has the task now. `end`
 * handles the end of an instance's task.
 */
export function splitRange(
  state: ControllerState,
  leader: LaunchedInstance,
  { taskId, labels, timestamp }: TaskStatus,
  end: EndOfTask,
): LaunchedInstance {
  const { job } = leader;
  const { agentId, isKilling, trailers = [] } = leader.task;
  if (trailers.length === 0) return leader;

  const reportedMs = succeededIn(labels);
  const succeededMs = (reportedMs ?? []).slice(0, trailers.length);
  const succeeded = [leader, ...trailers.splice(0, succeededMs.length)];
  const current = succeeded.pop() ?? leader;
  // Only a cancellation stops the leader without its trailers.
  const isStopping = leader.phase === 'stopping' && !leader.isCancelled;
  job.rangeSize = nextSize(succeededMs);

  const runMs = succeededMs.reduce((sum, ms) => sum + ms, 0);
  let startedMs = Math.min(state.nowMs, Math.round((timestamp ?? Infinity) * 1000)) - runMs;
  for (const [i, instance] of succeeded.entries()) {
    const endedMs = startedMs + (succeededMs[i] ?? 0);
    const success = { taskId: idInRange(taskId, instance.index), ...SUCCESS, timestamp: endedMs / 1000 };
    const own = newTask(state, success.taskId, agentId, startedMs);
    if (job.stored.stopped === true && hasIndex(job.stored.spec, instance.index)) {
      noteEndedTask(state, instance, own, success);
      keepResult(state, instance);
    } else {
      if (isStopping) setPhase(state, instance, 'stopping', own);
      end(instance, own, success);
    }
    startedMs = endedMs;
  }

  const task = newTask(state, taskId, agentId, reportedMs === null ? null : startedMs);
  task.isKilling = isKilling;
  task.isSplit = true;
  if (reportedMs !== null) task.trailers = [];
  state.changedInstances.add(current);
  setPhase(state, current, 'starting', task);
  if (isStopping || current.isCancelled || !isWanted(job, current.index)) stopTask(state, current);
  return state.byTask.get(taskId)!;
}

/** Records the success of an index that has no task any more, so that it does not run again. */
export function keepResult(state: ControllerState, instance: Instance): void {
  describeEnd(instance, SUCCESS.message, exitOf(SUCCESS));
  setPhase(state, instance, 'succeeded');
  state.changedInstances.add(instance);
}

/** Whether the master has repeated a status: in its own words, or as the agent sent it but without the uuid. */
function isRepeated({ source, reason, uuid }: TaskStatus): boolean {
  return reason === 'REASON_RECONCILIATION' || (source !== 'SOURCE_MASTER' && uuid === undefined);
}

/**
 * The end of a task as that of its instance. If a range ends without a split, no index has started, or its agent is
 * gone. Then the master may repeat the state of any index, and the range counts as lost.
 */
export function endOfIndex(instance: Instance, status: TaskStatus): TaskStatus {
  if (instance.task?.trailers === undefined) return status;
  if (!hasTrailers(instance)) return { ...status, taskId: idInRange(status.taskId, instance.index) };
  const isOfAnyIndex = status.state === 'TASK_FINISHED' || isRepeated(status);
  return isOfAnyIndex ? { ...status, state: 'TASK_LOST' } : status;
}
