/**
 * Runs consecutive indices of an array of short commands in one task (src/protocol/messages/ranges.ts).
 *
 * The task belongs to the first instance, the leader. The others are its followers: they are `starting` and have no
 * task, and the registry has only their number, in the entry of the leader. The TASK_RUNNING of the executor splits the
 * range: the first instances have succeeded, the next one gets the task, and the rest is `ready` again. That status is
 * acknowledged when the split is stored. So no follower starts elsewhere while the task may run it.
 */
import { exitOf } from '../../protocol/messages/command-exit.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { lastIndexLabel, MAX_RANGE_INDICES, rangeIdsOf, SUCCESS, succeededIn } from '../../protocol/messages/ranges.js';
import { TASK_FIELDS } from '../../protocol/messages/task-spec.js';
import type { TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { StoredInstance } from '../../protocol/stored/jobs.js';
import { msOf } from '../../framework/task/core/template.js';
import { noteEndedTask, restartsOf } from './ended-task.js';
import { stopTask } from './health.js';
import { countOf, hasIndex, isService } from './policies.js';
import {
  addInstance,
  type ControllerState,
  describeEnd,
  forgetTask,
  type Instance,
  isWanted,
  type Job,
  setPhase,
  setTask,
} from './state.js';

/** Smaller arrays would gain little, and clients print their output while they run. */
export const MIN_RANGE_COUNT = 101;
/** Ranges grow until they take this long. A command is short if two of them fit. */
const TARGET_MS = 150;
/** A shorter timeout could expire before the range is split. */
const MIN_TIMEOUT_MS = 1000;
/** The plan counts on the duration of one index. Beside this one, the indices before it hardly matter. */
const MIN_DURATION_MS = 60_000;

/** The fields of a job, not of its tasks, that mean the same in a range. With any other each index has its own task. */
const JOB_FIELDS: ReadonlySet<string> = new Set<keyof JobSpec>([
  'name',
  'count',
  'restart',
  'retries',
  'unreachable',
  'after',
  'schedule',
  'timezone',
  'concurrencyPolicy',
  'startingDeadline',
  'maxPerAgent',
  'notify',
  'suspend',
  'displayName',
  'script',
  'stdout',
  'stderr',
  'append',
  'umask',
  'envPatterns',
  'indices',
  'hold',
  'notBefore',
]);

/** The parts of a TaskInfo that an agent applies to each index of a range. Containers and checks are not among them. */
const TASK_PARTS: ReadonlySet<string> = new Set<keyof TaskInfo>([
  'name',
  'taskId',
  'agentId',
  'resources',
  'command',
  'maxCompletionTimeMs',
  'killPolicy',
  'labels',
]);

/** The variables that the agent sets for each index. */
const INDEX_VARIABLES = ['METE_INDEX', 'MESOS_TASK_ID', 'MESOS_SANDBOX', 'MESOS_DIRECTORY', 'PWD'];

function mayUseRanges(spec: JobSpec, task: TaskInfo): boolean {
  const { env = {}, secrets = {}, files = [], resources = {}, timeout } = spec;
  return (
    countOf(spec) >= MIN_RANGE_COUNT &&
    !isService(spec) &&
    Object.keys(spec).every((field) => JOB_FIELDS.has(field) || Object.hasOwn(TASK_FIELDS, field)) &&
    Object.keys(task).every((part) => TASK_PARTS.has(part)) &&
    (spec.duration === undefined || msOf(spec.duration) >= MIN_DURATION_MS) &&
    !INDEX_VARIABLES.some((name) => Object.hasOwn(env, name) || Object.hasOwn(secrets, name)) &&
    // Each index fetches its own, and has its own quota.
    files.every(({ url }) => url === undefined) &&
    (resources['disk'] ?? 0) === 0 &&
    (timeout === undefined || msOf(timeout) >= MIN_TIMEOUT_MS)
  );
}

/** Adds the following indices to the new task of an instance, if the commands of its job are short. */
export function withRange(state: ControllerState, leader: Instance, task: TaskInfo): TaskInfo {
  const { job, index, revision } = leader;
  const { rangeSize = 1 } = job;
  if (rangeSize === 1 || !mayUseRanges(job.stored.spec, task)) return task;
  const followers: Instance[] = [];
  while (followers.length < rangeSize - 1) {
    const next = job.instances.get(index + followers.length + 1);
    if (next?.phase !== 'ready' || next.taskId !== null || restartsOf(next) !== restartsOf(leader)) break;
    next.revision = revision;
    setPhase(state, next, 'starting');
    followers.push(next);
  }
  if (followers.length === 0) return task;
  leader.followers = followers;
  return { ...task, labels: [...(task.labels ?? []), lastIndexLabel(index + followers.length)] };
}

/** Restores the followers of a stored instance, also those that are no longer wanted. */
export function recoverFollowers(state: ControllerState, job: Job, { index, followers: count }: StoredInstance): void {
  const leader = job.instances.get(index);
  if (count === undefined || leader === undefined) return;
  leader.followers = Array.from({ length: count }, (_, i) => {
    const follower = job.instances.get(index + i + 1) ?? addInstance(state, job, index + i + 1);
    follower.revision = leader.revision;
    setPhase(state, follower, 'starting');
    return follower;
  });
}

/** The task of a single index has ended: after a short one the next task has two indices. */
export function noteRunTime({ nowMs }: ControllerState, instance: Instance, { state }: TaskStatus): void {
  const { job, runningMs, followers } = instance;
  const isShort = runningMs !== null && nowMs - runningMs <= TARGET_MS / 2;
  if (state === 'TASK_FINISHED' && followers === undefined && isShort) job.rangeSize = Math.max(job.rangeSize ?? 1, 2);
}

/** At most twice the indices that the last range has started. */
function nextSize(succeededMs: readonly number[]): number {
  if (succeededMs.length === 0) return 1;
  const meanMs = succeededMs.reduce((sum, ms) => sum + ms, 0) / succeededMs.length;
  return Math.max(1, Math.min(2 * (succeededMs.length + 1), Math.floor(TARGET_MS / meanMs), MAX_RANGE_INDICES));
}

export function hasFollowers({ followers }: Instance): boolean {
  return followers !== undefined && followers.length > 0;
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
export function listedTaskId({ taskId, index, followers }: Instance): TaskId | null {
  return taskId !== null && followers?.length === 0 ? idInRange(taskId, index) : taskId;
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
  const { job, agentId, followers = [] } = leader;
  if (followers.length === 0 || agentId === null) return leader;
  const reportedMs = succeededIn(labels);
  const succeededMs = (reportedMs ?? []).slice(0, followers.length);
  const succeeded = [leader, ...followers.splice(0, succeededMs.length)];
  const current = succeeded.pop() ?? leader;
  // Only a cancellation stops the leader without its followers.
  const isStopping = leader.phase === 'stopping' && !leader.isCancelled;
  job.rangeSize = nextSize(succeededMs);
  forgetTask(state, leader);
  const runMs = succeededMs.reduce((sum, ms) => sum + ms, 0);
  let startedMs = Math.min(state.nowMs, Math.round((timestamp ?? Infinity) * 1000)) - runMs;
  for (const [i, instance] of succeeded.entries()) {
    const endedMs = startedMs + (succeededMs[i] ?? 0);
    const success = { taskId: idInRange(taskId, instance.index), ...SUCCESS, timestamp: endedMs / 1000 };
    Object.assign(instance, { startedMs, runningMs: null });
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
  current.followers = reportedMs === null ? undefined : [];
  state.changedInstances.add(current);
  setPhase(state, current, 'starting');
  if (isStopping || current.isCancelled || !isWanted(job, current.index)) stopTask(state, current);
  return current;
}

/** An index has succeeded before its job was stopped, so a retry does not run it again. */
function keepResult(state: ControllerState, instance: Instance): void {
  describeEnd(instance, SUCCESS.message, exitOf(SUCCESS));
  setPhase(state, instance, 'succeeded');
  state.changedInstances.add(instance);
}

/**
 * The end of a task as that of its instance. If a range ends without a split, no index has started, or its agent is
 * gone. Then the master may repeat the state of any index, and the range counts as lost.
 */
export function endOfIndex(instance: Instance, status: TaskStatus): TaskStatus {
  if (instance.followers === undefined) return status;
  if (!hasFollowers(instance)) return { ...status, taskId: idInRange(status.taskId, instance.index) };
  const isOfAnyIndex = status.state === 'TASK_FINISHED' || status.reason === 'REASON_RECONCILIATION';
  return isOfAnyIndex ? { ...status, state: 'TASK_LOST' } : status;
}
