/**
 * Processes status updates: completes them, updates the task, stores them in the task's stream, acknowledges them to
 * the executor, and forwards them to the master. Facts: `statusUpdate`, `_statusUpdate`, `forward`,
 * `statusUpdateAcknowledgement` of Mesos' agent.
 */
import { withFields } from '../../base/with-fields.js';
import type { LinkId } from '../../base/core.js';
import { equalItems } from '../../base/equal-items.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { DrainConfig } from '../../protocol/messages/operator-shapes.js';
import type { ExecutorId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import {
  isTerminal,
  type Reason,
  shortMessage,
  type StatusUpdate,
  type TaskState,
  type TaskStatus,
  withoutEndFields,
} from '../../protocol/messages/task.js';
import { holdsBack } from './held-ends.js';
import { makeUuid } from './random.js';
import { checkpointAcknowledgement, checkpointTask, forgetTask } from './checkpoint.js';
import type { Effects } from './events.js';
import { forwardNext, storeAndForward } from './forwarding.js';
import { completeTask, endDrain, removeExecutor, removeFrameworkIfIdle } from './removal.js';
import { dropMessage, log } from './send.js';
import { shutdownExecutor } from './shutdown.js';
import {
  agentIdOf,
  type AgentState,
  type Executor,
  type Framework,
  hasUnfinishedTasks,
  isIdleWithoutCpus,
  type Task,
} from './state.js';
import { acknowledgeUpdate, checkUpdate, findStream, type UpdateCheck } from './status-updates.js';
import { dequeue, noteStatus } from './task-records.js';

/** Maximum unknown tasks per framework for which updates are accepted. */
const MAX_UNKNOWN_TASKS = 1_000;

/** Creates a status update on behalf of the agent. */
export function makeStatus(
  state: AgentState,
  frameworkId: FrameworkId,
  taskId: TaskId,
  taskState: TaskState,
  reason: Reason,
  message: string,
  executorId?: ExecutorId,
): StatusUpdate {
  const agentId = agentIdOf(state);
  const uuid = makeUuid(state.random);
  const timestamp = state.nowMs / 1000;
  const ofExecutor = executorId === undefined ? {} : { executorId };
  const source = 'SOURCE_AGENT';
  const common = { agentId, timestamp, uuid, ...ofExecutor };
  const status = { taskId, state: taskState, message: shortMessage(message), source, reason, ...common } as const;
  return { frameworkId, ...common, status };
}

/** Creates a status update and processes it. */
export function updateByAgent(
  state: AgentState,
  framework: Framework,
  taskId: TaskId,
  taskState: TaskState,
  reason: Reason,
  message: string,
  executorId: ExecutorId | undefined,
  effects: Effects,
  exitCode?: number,
): void {
  const made = makeStatus(state, framework.id, taskId, taskState, reason, message, executorId);
  const update = exitCode === undefined ? made : { ...made, status: { ...made.status, exitCode } };
  handleUpdate(state, framework, update, null, effects);
}

/** Processes a status update of an executor. */
export function executorUpdate(
  state: AgentState,
  executor: Executor,
  link: LinkId,
  received: TaskStatus,
  effects: Effects,
): void {
  const { framework } = executor;
  if (received.uuid !== undefined && received.uuid.length !== 16) {
    invalidUpdate(state, effects, 'the uuid does not have 16 bytes', received);
    return;
  }
  if (received.agentId !== undefined && received.agentId !== state.info.id) {
    invalidUpdate(state, effects, 'it is for another agent', received);
    return;
  }
  const agentId = agentIdOf(state);
  const timestamp = received.timestamp ?? state.nowMs / 1000;
  const uuid = received.uuid ?? makeUuid(state.random);
  const status = withTermination(
    executor,
    withFields(received, {
      source: 'SOURCE_EXECUTOR',
      agentId,
      executorId: executor.id,
      timestamp,
      uuid,
      containerStatus: containerStatus(executor, received),
      ...(received.message === undefined ? {} : { message: shortMessage(received.message) }),
    }),
  );
  const update = { frameworkId: framework.id, executorId: executor.id, agentId, status, timestamp, uuid };
  handleUpdate(state, framework, update, link, effects);
}

/** A task that the agent has had killed, as for exceeding a limit, ends with the agent's state and reason. */
function withTermination({ pendingTermination }: Executor, status: TaskStatus): TaskStatus {
  if (pendingTermination === null || status.state !== 'TASK_KILLED') return status;
  const { state = 'TASK_FAILED', reason, message } = pendingTermination;
  return { ...withoutEndFields(status), state, reason, message };
}

function containerStatus(executor: Executor, received: TaskStatus): NonNullable<TaskStatus['containerStatus']> {
  const reported = received.containerStatus;
  return reported === undefined ? executor.containerStatus : withFields(executor.containerStatus, reported);
}

function invalidUpdate(
  state: AgentState,
  effects: Effects,
  why: string,
  status: TaskStatus,
  level: 'info' | 'warn' = 'warn',
): void {
  state.counters.invalidStatusUpdates++;
  log(effects, level, `ignoring a status update: ${why}`, { taskId: status.taskId, state: status.state });
}

/** `link` is the connection of the sending executor; null for updates of the agent. */
function handleUpdate(
  state: AgentState,
  framework: Framework,
  given: StatusUpdate,
  link: LinkId | null,
  effects: Effects,
): void {
  const task = framework.tasks.get(given.status.taskId);
  const own = task?.preemption === undefined ? given : updateOfPreempted(task.preemption, given);
  const update = state.drainConfig === null ? own : updateWhileDraining(state.drainConfig, framework, own);
  const { status } = update;
  if (framework.terminating) {
    // The tasks of a framework that has left report their ends, so this is no reason to warn.
    invalidUpdate(state, effects, 'its framework is terminating', status, 'info');
    // Mesos sends nothing here. The acknowledgement lets the executor exit without waiting.
    acknowledgeExecutor(update, link, effects);
    return;
  }
  let check = checkUpdate(state.streams, update);
  if (check === 'NEW' && task === undefined && link !== null) check = checkUnknown(state, framework, update);
  if (check !== 'NEW') {
    if (check === 'FULL') invalidUpdate(state, effects, 'too many unacknowledged updates', status);
    else acknowledgeExecutor(update, link, effects);
    return;
  }
  if (task !== undefined) {
    if (link !== null && status.state === 'TASK_STAGING') {
      invalidUpdate(state, effects, 'TASK_STAGING is not allowed; shutting down the executor', status);
      if (task.executor.state === 'RUNNING') shutdownExecutor(state, task.executor, effects);
      return;
    }
    if (task.stage !== 'TERMINATED' && holdsBack(state, task, update, effects)) {
      acknowledgeExecutor(update, link, effects);
      return;
    }
    state.counters.validStatusUpdates++;
    const wasQueued = task.stage === 'QUEUED';
    const refusal = moveTask(state, task, status);
    if (refusal !== null) {
      log(effects, 'warn', `ignoring a status update: ${refusal}`, { taskId: task.id, state: status.state });
      acknowledgeExecutor(update, link, effects);
      return;
    }
    if (wasQueued) checkpointTask(task, effects);
    if (task.stage === 'TERMINATED') shrink(state, task.executor, effects);
  } else {
    state.counters.validStatusUpdates++;
  }
  storeAndForward(state, update, task, effects);
  acknowledgeExecutor(update, link, effects);
}

/** Reports the end of a task, if that was held back (held-ends.ts). Returns whether it was. */
export function releaseEnd(state: AgentState, task: Task, effects: Effects): boolean {
  const { crash } = task;
  if (typeof crash !== 'object') return false;

  task.crash = 'released';
  handleUpdate(state, task.executor.framework, crash.update, null, effects);
  return true;
}

/** Lowers the limits of an executor by the resources of an ended task, as Mesos does. */
function shrink({ config }: AgentState, executor: Executor, effects: Effects): void {
  const { containerId, generated } = executor;
  if (!config.isolates || generated || executor.state === 'TERMINATING' || executor.state === 'TERMINATED') return;
  if (!isIdleWithoutCpus(executor)) effects.push({ type: 'ResizeExecutor', containerId, shrinks: true });
}

/** The agent adds the reason, so that it reaches the framework even if the master fails over. */
function updateOfPreempted(message: string, update: StatusUpdate): StatusUpdate {
  if (update.status.state !== 'TASK_KILLING' && update.status.state !== 'TASK_KILLED') return update;
  return { ...update, status: { ...withoutEndFields(update.status), reason: 'REASON_CONTAINER_PREEMPTED', message } };
}

/** Adjusts an update during draining: the reason of a kill is the drain. */
function updateWhileDraining(config: DrainConfig, { partitionAware }: Framework, update: StatusUpdate): StatusUpdate {
  const { status } = update;
  if (status.state !== 'TASK_KILLING' && status.state !== 'TASK_KILLED') return update;
  const isGone = config.markGone === true && partitionAware && status.state === 'TASK_KILLED';
  const state = isGone ? 'TASK_GONE_BY_OPERATOR' : status.state;
  return { ...update, status: { ...status, state, reason: 'REASON_AGENT_DRAINING' } };
}

/**
 * Checks an executor's update of an unknown task: a duplicate if the task has ended with it, rejected if there are too
 * many such tasks.
 */
function checkUnknown(state: AgentState, framework: Framework, update: StatusUpdate): UpdateCheck {
  const { taskId } = update.status;
  const executor = update.executorId === undefined ? undefined : framework.executors.get(update.executorId);
  const ended = executor?.completed.find((task) => task.id === taskId);
  if (ended?.statuses.some((status) => equalItems(status.uuid!, update.uuid!)) === true) return 'DUPLICATE';
  if (findStream(state.streams, framework.id, taskId) !== undefined) return 'NEW';
  const streams = state.streams.byFramework.get(framework.id)?.size ?? 0;
  return streams < framework.tasks.size + MAX_UNKNOWN_TASKS ? 'NEW' : 'FULL';
}

function acknowledgeExecutor(update: StatusUpdate, link: LinkId | null, effects: Effects): void {
  if (link === null) return;
  const { taskId } = update.status;
  effects.push({ type: 'Send', link, message: { type: 'ACKNOWLEDGED', taskId, uuid: update.uuid! } });
}

/** Updates the state of a task. Returns the reason if the update is invalid. */
function moveTask(state: AgentState, task: Task, status: TaskStatus): string | null {
  const terminal = isTerminal(status.state);
  if (task.stage === 'TERMINATED') return `the task is already terminated with state ${task.state}`;
  if (task.stage === 'QUEUED' && !terminal) return 'the task was not delivered to the executor';
  task.state = status.state;
  noteStatus(task, status);
  if (!terminal) return null;
  const { executor } = task;
  if (task.stage === 'QUEUED') dequeue(task);
  executor.launched.delete(task.id);
  executor.terminated.set(task.id, task);
  task.stage = 'TERMINATED';
  task.endedMs = state.nowMs;
  state.tasksEnded.set(status.state, (state.tasksEnded.get(status.state) ?? 0) + 1);
  return null;
}

/** The framework acknowledged an update: sends the next one, or completes the task. */
export function updateAcknowledged(
  state: AgentState,
  message: MessageOf<'STATUS_UPDATE_ACKNOWLEDGEMENT'>,
  effects: Effects,
): void {
  const { frameworkId, taskId, uuid } = message;
  if (state.phase !== 'RUNNING') {
    dropMessage(state, effects, 'ignoring an acknowledgement', { taskId, phase: state.phase });
    return;
  }
  const acknowledged = acknowledgeUpdate(state.streams, frameworkId, taskId, uuid);
  if (acknowledged === null) {
    dropMessage(state, effects, 'ignoring an unexpected acknowledgement', { frameworkId, taskId });
    return;
  }
  const framework = state.frameworks.get(frameworkId);
  const task = framework?.tasks.get(taskId);
  if (!acknowledged.ended) {
    checkpointAcknowledgement(acknowledged.stream, uuid, effects);
    forwardNext(state, acknowledged.stream, effects);
    if (task !== undefined) releaseEnd(state, task, effects);
    return;
  }
  forgetTask(acknowledged.stream, effects);
  if (framework === undefined) return;
  if (task?.stage === 'TERMINATED') completeTask(state, framework, task);
  endDrain(state, effects);
  const executor = task?.executor;
  if (executor?.state === 'TERMINATED' && !hasUnfinishedTasks(executor)) removeExecutor(state, executor, effects);
  removeFrameworkIfIdle(state, framework, effects);
}
