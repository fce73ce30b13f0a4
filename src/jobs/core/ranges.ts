/**
 * Runs consecutive indices of an array of short commands in one task (src/protocol/messages/ranges.ts).
 *
 * The task belongs to the first instance, the leader. The others are its trailers: they are `starting` and have no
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
import { countOf, hasIndex, isService } from './policies.js';
import { endMsOf } from './run-times.js';
import {
  addInstance,
  type ControllerState,
  countTrailers,
  describeEnd,
  forgetTask,
  type Instance,
  isWanted,
  type Job,
  setPhase,
  setTask,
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
export function withRange(state: ControllerState, leader: Instance, task: TaskInfo): TaskInfo {
  const { job, index, revision } = leader;
  const { rangeSize = 1 } = job;
  if (rangeSize === 1 || rangeObstacleOf(job.stored.spec) !== null) return task;
  const trailers: Instance[] = [];
  while (trailers.length < rangeSize - 1) {
    const next = job.instances.get(index + trailers.length + 1);
    // A range counts as one instance for `parallelism`, so it may take those that wait for their turn.
    if (next?.phase !== 'ready' && next?.phase !== 'queued') break;
    if (next.taskId !== null || restartsOf(next) !== restartsOf(leader)) break;
    next.revision = revision;
    setPhase(state, next, 'starting');
    trailers.push(next);
  }
  if (trailers.length === 0) return task;
  leader.trailers = trailers;
  countTrailers(job, trailers.length);
  return { ...task, labels: [...(task.labels ?? []), lastIndexLabel(index + trailers.length)] };
}

/** Restores the trailers of a stored instance, also those that are no longer wanted. */
export function recoverTrailers(state: ControllerState, job: Job, { index, followers: count }: StoredInstance): void {
  const leader = job.instances.get(index);
  if (count === undefined || leader === undefined) return;
  leader.trailers = Array.from({ length: count }, (_, i) => {
    const trailer = job.instances.get(index + i + 1) ?? addInstance(state, job, index + i + 1);
    trailer.revision = leader.revision;
    setPhase(state, trailer, 'starting');
    return trailer;
  });
  countTrailers(job, count);
}

/** The task of a single index has ended: after a short one the next task has two indices. */
export function noteRunTime({ nowMs }: ControllerState, instance: Instance, status: TaskStatus): void {
  const { job, startedMs, trailers } = instance;
  if (status.state !== 'TASK_FINISHED' || trailers !== undefined || startedMs === null) return;

  const runMs = endMsOf(instance, status, nowMs) - startedMs;
  if (runMs <= TARGET_MS / 2) job.rangeSize = Math.max(job.rangeSize ?? 1, 2);
}

/** At most twice the indices that the last range has started. */
function nextSize(succeededMs: readonly number[]): number {
  if (succeededMs.length === 0) return 1;
  const meanMs = succeededMs.reduce((sum, ms) => sum + ms, 0) / succeededMs.length;
  return Math.max(1, Math.min(2 * (succeededMs.length + 1), Math.floor(TARGET_MS / meanMs), MAX_RANGE_INDICES));
}

export function hasTrailers({ trailers }: Instance): boolean {
  return trailers !== undefined && trailers.length > 0;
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
export function listedTaskId({ taskId, index, trailers }: Instance): TaskId | null {
  return taskId !== null && trailers?.length === 0 ? idInRange(taskId, index) : taskId;
}

/**
 * Splits a range by its TASK_RUNNING, unless that is repeated. Returns the instance that has the task now. `end`
 * handles the end of an instance's task.
 */
export function splitRange(
  state: ControllerState,
  leader: Instance,
  { taskId, labels, timestamp }: TaskStatus,
  end: (instance: Instance, status: TaskStatus) => void,
): Instance {
  const { job, agentId, trailers = [] } = leader;
  if (trailers.length === 0 || agentId === null) return leader;
  const reportedMs = succeededIn(labels);
  const succeededMs = (reportedMs ?? []).slice(0, trailers.length);
  const succeeded = [leader, ...trailers.splice(0, succeededMs.length)];
  countTrailers(job, 1 - succeeded.length);
  const current = succeeded.pop() ?? leader;
  // Only a cancellation stops the leader without its trailers.
  const isStopping = leader.phase === 'stopping' && !leader.isCancelled;
  job.rangeSize = nextSize(succeededMs);
  forgetTask(state, leader);
  const runMs = succeededMs.reduce((sum, ms) => sum + ms, 0);
  let startedMs = Math.min(state.nowMs, Math.round((timestamp ?? Infinity) * 1000)) - runMs;
  for (const [i, instance] of succeeded.entries()) {
    const endedMs = startedMs + (succeededMs[i] ?? 0);
    const success = { taskId: idInRange(taskId, instance.index), ...SUCCESS, timestamp: endedMs / 1000 };
    Object.assign(instance, { startedMs, clockOffsetMs: 0, runningMs: null });
    if (job.stored.stopped === true && hasIndex(job.stored.spec, instance.index)) {
      noteEndedTask(state, instance, agentId, success);
      keepResult(state, instance);
    } else {
      if (isStopping) setPhase(state, instance, 'stopping');
      instance.agentId = agentId;
      end(instance, success);
    }
    startedMs = endedMs;
  }
  setTask(state, current, taskId, agentId);
  if (reportedMs !== null) current.startedMs = startedMs;
  current.trailers = reportedMs === null ? undefined : [];
  state.changedInstances.add(current);
  setPhase(state, current, 'starting');
  if (isStopping || current.isCancelled || !isWanted(job, current.index)) stopTask(state, current);
  return current;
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
  if (instance.trailers === undefined) return status;
  if (!hasTrailers(instance)) return { ...status, taskId: idInRange(status.taskId, instance.index) };
  const isOfAnyIndex = status.state === 'TASK_FINISHED' || isRepeated(status);
  return isOfAnyIndex ? { ...status, state: 'TASK_LOST' } : status;
}
