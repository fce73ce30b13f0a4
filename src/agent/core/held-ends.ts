/**
 * Holds back the end of a crashed service until a master responds, so that the agent can restart it if none does
 * (restart-in-place.ts). An open connection does not prove a master. So the agent first reports the task as unhealthy.
 * Any acknowledgement for the task releases its end, and so does a kill.
 *
 * Invariant: no master has heard of a held end. So none has reused the task's resources or its volume.
 */
import { labelValue } from '../../protocol/messages/preemption-labels.js';
import { isStable, restartCountsIn, restartDelayMs, STOP_NOTICE } from '../../protocol/messages/restart-label.js';
import type { StatusUpdate, TaskStatus } from '../../protocol/messages/task.js';
import { checkpointTask } from './checkpoint.js';
import type { Effects } from './events.js';
import { storeAndForward } from './forwarding.js';
import { makeUuid } from './random.js';
import type { AgentState, Task } from './state.js';
import { checkUpdate } from './status-updates.js';
import { markLaunched, noteStatus } from './task-records.js';

/** How long a registered agent waits for the acknowledgement before it restarts a task. */
const RESPONSE_MS = 5_000;

/** Whether the command has ended by itself, or for its health check or a limit. */
function isCrash({ state, healthy }: TaskStatus): boolean {
  return state === 'TASK_FINISHED' || state === 'TASK_FAILED' || (state === 'TASK_KILLED' && healthy === false);
}

/**
 * The records of a task may be from a copied disk. So a recovered task counts only if the machine has not rebooted, and
 * its executor was still there to see the end.
 */
function hasRunHere({ config }: AgentState, task: Task, { reason }: TaskStatus): boolean {
  if (task.isSeenRunning === true) return true;
  return config.newBootId === null && task.state !== 'TASK_STAGING' && reason !== 'REASON_EXECUTOR_TERMINATED';
}

function isStopped({ info }: Task): boolean {
  return labelValue(info.labels, STOP_NOTICE) !== undefined;
}

/** Prevents all further restarts of a service's task, also by the next run of the agent. */
export function noteStop(task: Task, effects: Effects): void {
  const { info } = task;
  if (restartCountsIn(info.labels) === null || isStopped(task)) return;

  task.info = { ...info, labels: [...info.labels!, { key: STOP_NOTICE, value: 'true' }] };
  // A queued task is checkpointed at its delivery.
  if (task.stage === 'LAUNCHED') checkpointTask(task, effects);
}

export function mayRestart(state: AgentState, task: Task): boolean {
  const isOrderedToEnd = isStopped(task) || state.drainConfig !== null || state.phase === 'TERMINATING';
  return !isOrderedToEnd && state.identity.conflict === null && !task.executor.framework.terminating;
}

/** Call it for each new update of a task that has not ended. Returns whether the update must not be applied. */
export function holdsBack(state: AgentState, task: Task, update: StatusUpdate, effects: Effects): boolean {
  const { executor, info, crash } = task;
  if (!executor.generated || executor.framework.info.runsJobs !== true) return false;
  if (crash !== undefined) return crash !== 'released';

  const { status } = update;
  const counts = restartCountsIn(info.labels);
  if (counts === null) return false;

  if (status.state === 'TASK_RUNNING') {
    task.isSeenRunning = true;
    if (status.healthy ?? info.healthCheck === undefined) task.upSinceMs ??= state.nowMs;
  }
  if (!isCrash(status) || !hasRunHere(state, task, status) || !mayRestart(state, task)) return false;

  const backoffs = (isStable(counts.backoffs, task.upSinceMs ?? null, state.nowMs) ? 0 : counts.backoffs) + 1;
  const delayMs = Math.max(restartDelayMs(backoffs), state.phase === 'RUNNING' ? RESPONSE_MS : 0);
  task.crash = { update, counts: { restarts: counts.restarts + 1, backoffs }, restartMs: state.nowMs + delayMs };
  if (task.stage === 'QUEUED') markLaunched(task);

  const { message = 'The command has ended' } = status;
  reportInstead(state, task, update, { state: task.state, healthy: false, message }, effects);
  return true;
}

/** Sends a status that is not terminal, with the addresses and the time of the task's `end`. */
export function reportInstead(
  state: AgentState,
  task: Task,
  end: StatusUpdate,
  fields: Omit<TaskStatus, 'taskId'>,
  effects: Effects,
): void {
  const { id: taskId, executor, info } = task;
  const uuid = makeUuid(state.random);
  const addresses = { agentId: info.agentId, executorId: executor.id, containerStatus: executor.containerStatus };
  const status: TaskStatus = {
    ...fields,
    ...addresses,
    taskId,
    source: 'SOURCE_AGENT',
    timestamp: end.timestamp,
    uuid,
  };
  const update = { ...end, status, uuid };
  noteStatus(task, status);
  if (checkUpdate(state.streams, update) === 'NEW') storeAndForward(state, update, task, effects);
}
