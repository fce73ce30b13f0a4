/**
 * The life cycle of an executor: REGISTERING while its process starts, RUNNING after its subscription, TERMINATING
 * after a shutdown request or registration timeout, TERMINATED when its process has exited; it is removed when all
 * updates of its tasks are acknowledged. Facts: `subscribe`, `___run`, `_shutdownExecutor`, `executorTerminated`,
 * `registerExecutorTimeout`, `shutdownExecutorTimeout` of Mesos' agent.
 */
import type { LinkId } from '../../base/core.js';
import { hasImage } from '../../protocol/container-images.js';
import { isContent } from '../../protocol/file-store.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import { checkpointExecutor, checkpointProcess, checkpointTask, withoutData } from './checkpoint.js';
import { takeDue } from './deadlines.js';
import { durationText } from './durations.js';
import type { Effects, EventOf } from './events.js';
import { setPid } from './launch.js';
import { markRecovered } from './recovery.js';
import { detach, forgetLinks, removeExecutor, removeFrameworkIfIdle } from './removal.js';
import { awaitRestart, restartInPlace } from './restart-in-place.js';
import { addExecutorDeadline, armDeadlines, dropMessage, log, sendExited, sendKill, sendToExecutor } from './send.js';
import { shutdownExecutor } from './shutdown.js';
import { type AgentState, droppedState, endsWithAgent, type Executor, hasUnfinishedTasks, type Task } from './state.js';
import { markLaunched } from './task-records.js';
import { executorUpdate, updateByAgent } from './task-status.js';
import { taskToRun } from './task-users.js';
import { noteVolumeUses } from './volume-uses.js';

/** An executor subscribes or resubscribes. */
export function subscribe(
  state: AgentState,
  link: LinkId,
  message: MessageOf<'EXECUTOR_SUBSCRIBE'>,
  effects: Effects,
): void {
  const framework = state.frameworks.get(message.frameworkId);
  const executor = framework?.executors.get(message.executorId);
  const { frameworkId, executorId } = message;
  if (framework === undefined || executor === undefined) {
    const text = `${framework === undefined ? 'Framework' : 'Executor'} cannot be found`;
    dropMessage(state, effects, 'rejecting an executor', { frameworkId, executorId, text });
    effects.push({ type: 'Send', link, message: { type: 'EXECUTOR_ERROR', message: text } });
    effects.push({ type: 'CloseLink', link, reason: text });
    return;
  }
  const ending = executor.state === 'TERMINATING' || executor.state === 'TERMINATED';
  if (ending || framework.terminating || endsWithAgent(state, framework)) {
    log(effects, 'warn', 'shutting down an executor that subscribed too late', { frameworkId, executorId });
    effects.push({ type: 'Send', link, message: { type: 'EXECUTOR_SHUTDOWN' } });
    if (executor.state === 'TERMINATING') attach(state, executor, link, effects);
    else effects.push({ type: 'CloseLink', link, reason: 'the executor is terminating' });
    return;
  }
  attach(state, executor, link, effects);
  executor.state = 'RUNNING';
  markRecovered(state, executor, effects);
  const { info: executorInfo, containerId } = executor;
  // Its tasks may have changed while its container was created, or while the agent was down.
  if (state.config.isolates && !executor.generated) effects.push({ type: 'ResizeExecutor', containerId });
  if (executor.everSentTask || executor.queued.size > 0) {
    const who = { executorInfo, frameworkInfo: framework.info, agentInfo: state.info, containerId };
    sendToExecutor(executor, { type: 'EXECUTOR_SUBSCRIBED', ...who }, effects);
  }
  for (const { status } of message.unacknowledgedUpdates ?? []) {
    executorUpdate(state, executor, link, status, effects);
  }
  dropUndelivered(state, executor, message, effects);
  if (!executor.everSentTask && executor.queued.size === 0) {
    log(effects, 'warn', 'shutting down an executor: its tasks were killed before delivery', { executorId });
    shutdownExecutor(state, executor, effects);
    return;
  }
  deliver(state, executor, effects);
  for (const task of executor.launched.values()) if (task.kill !== null) sendKill(task, effects);
}

function attach(state: AgentState, executor: Executor, link: LinkId, effects: Effects): void {
  if (executor.link === link) return;
  forgetLinks(state, executor);
  if (executor.link !== null) {
    effects.push({ type: 'CloseLink', link: executor.link, reason: 'replaced by a newer connection of the executor' });
  }
  executor.link = link;
  state.links.set(link, executor);
}

/** Tasks that were sent but never reached the executor are lost. */
function dropUndelivered(
  state: AgentState,
  executor: Executor,
  message: MessageOf<'EXECUTOR_SUBSCRIBE'>,
  effects: Effects,
): void {
  if (executor.launched.size === 0) return;
  const seen = new Set(message.unacknowledgedTasks?.map((task) => task.taskId));
  const { framework } = executor;
  for (const task of [...executor.launched.values()]) {
    if (task.state !== 'TASK_STAGING' || seen.has(task.id)) continue;
    const text = 'Task launched during agent restart';
    const to = droppedState(framework);
    updateByAgent(state, framework, task.id, to, 'REASON_AGENT_RESTARTED', text, executor.id, effects);
  }
}

/** Delivers queued tasks to an executor. Without a connection they wait for the next subscription. */
export function deliver(state: AgentState, executor: Executor, effects: Effects): void {
  if (executor.state !== 'RUNNING' || executor.link === null || executor.queued.size === 0) return;
  const lacksDevices = ({ deviceIds }: Task): boolean => deviceIds === undefined && state.devices.all.length > 0;
  for (const task of executor.queued.values()) {
    if (task.group !== null || lacksDevices(task)) continue;
    sendToExecutor(
      executor,
      { type: 'LAUNCH', task: taskToRun(state.config, executor.framework.info, task.info) },
      effects,
    );
    noteVolumeUses(state, task, effects);
    markDelivered(task, effects);
  }
  for (const group of executor.queuedGroups) {
    if (group.tasks.some(lacksDevices)) continue;
    const taskGroup = { tasks: group.tasks.map(({ info }) => info) };
    sendToExecutor(executor, { type: 'LAUNCH_GROUP', taskGroup }, effects);
    for (const task of group.tasks) if (task.stage === 'QUEUED') markDelivered(task, effects);
  }
}

function markDelivered(task: Task, effects: Effects): void {
  const { executor } = task;
  markLaunched(task);
  task.info = withoutData(task.info);
  checkpointTask(task, effects);
  if (executor.everSentTask) return;
  executor.everSentTask = true;
  checkpointExecutor(executor, effects);
}

/** Images and contents may take long to download, so the timeout counts from the start of the process. */
function isPreparing({ info, pid, registerByMs = 0 }: Executor, atMs: number): boolean {
  const hasContent = info.command?.uris?.some(isContent) ?? false;
  return (hasImage(info.container) || hasContent) && (pid === null || atMs < registerByMs);
}

export function deadlinesTimerFired(state: AgentState, effects: Effects): void {
  state.deadlinesTimerMs = null;
  for (let due = takeDue(state.deadlines, state.nowMs); due !== null; due = takeDue(state.deadlines, state.nowMs)) {
    const { containerId, kind } = due;
    const executor = state.containers.get(containerId);
    if (executor === undefined) continue;
    if (kind === 'RESTART') restartInPlace(state, executor, effects);
    if (kind === 'SHUTDOWN' && executor.state === 'TERMINATING') {
      log(effects, 'warn', 'killing an executor after its shutdown grace period', { containerId });
      effects.push({ type: 'DestroyExecutor', containerId });
    }
    if (kind === 'REGISTRATION' && executor.state === 'REGISTERING' && !executor.framework.terminating) {
      if (isPreparing(executor, state.nowMs)) {
        addExecutorDeadline(state, executor, kind, state.nowMs + state.config.executorRegistrationTimeoutMs, effects);
        continue;
      }
      const within = durationText(state.config.executorRegistrationTimeoutMs);
      const message = `Executor did not register within ${within}`;
      log(effects, 'warn', message, { executorId: executor.id, containerId });
      executor.state = 'TERMINATING';
      executor.pendingTermination = { reason: 'REASON_EXECUTOR_REGISTRATION_TIMEOUT', message };
      effects.push({ type: 'DestroyExecutor', containerId });
    }
  }
  armDeadlines(state, effects);
}

export function executorStarted(state: AgentState, event: EventOf<'ExecutorStarted'>, effects: Effects): void {
  const { containerId, pid, startTicks = 0 } = event;
  const executor = state.containers.get(containerId);
  if (executor === undefined || executor.state === 'TERMINATED') {
    effects.push({ type: 'DestroyExecutor', containerId });
    return;
  }
  if (executor.pid === null) executor.registerByMs = state.nowMs + state.config.executorRegistrationTimeoutMs;
  setPid(executor, pid);
  // The processes of command tasks are recorded by the launcher of their command host.
  if (!executor.generated) checkpointProcess(executor, pid, startTicks, effects);
  // A recovered executor has run for a while, so it keeps its grace period.
  const isUnwanted = executor.state === 'TERMINATING' && !state.recovering.has(containerId);
  if (isUnwanted) effects.push({ type: 'DestroyExecutor', containerId });
}

export function executorFailedToStart(
  state: AgentState,
  event: EventOf<'ExecutorFailedToStart'>,
  effects: Effects,
): void {
  const executor = state.containers.get(event.containerId);
  state.counters.containerLaunchErrors++;
  log(effects, 'error', 'failed to launch an executor', { containerId: event.containerId, message: event.message });
  if (executor === undefined || executor.state === 'TERMINATED') return;
  const message = `Failed to launch container: ${event.message}`;
  // A registration timeout has already set the reason.
  executor.pendingTermination ??= { reason: 'REASON_CONTAINER_LAUNCH_FAILED', message, exitCode: event.exitCode };
  executorTerminated(state, executor, -1, {}, effects);
}

/** Later status updates of the executor are ignored: it only knows how its tasks ended, not why. */
export function executorLimited(state: AgentState, event: EventOf<'ExecutorLimited'>, effects: Effects): void {
  const { containerId, reason, message } = event;
  const executor = state.containers.get(containerId);
  if (executor === undefined || executor.state === 'TERMINATED') return;
  log(effects, 'warn', 'killing an executor that exceeded a limit', { containerId, message });
  executor.pendingTermination ??= { reason, message };
  // A command may clean up, for no longer than the agent allows. Memory must be freed at once.
  if (executor.generated && executor.state === 'RUNNING' && reason !== 'REASON_CONTAINER_LIMITATION_MEMORY') {
    shutdownExecutor(state, executor, effects, state.config.executorShutdownGracePeriodMs);
    return;
  }
  executor.state = 'TERMINATING';
  detach(state, executor, effects);
  effects.push({ type: 'DestroyExecutor', containerId });
}

export function executorExited(state: AgentState, event: EventOf<'ExecutorExited'>, effects: Effects): void {
  const executor = state.containers.get(event.containerId);
  if (executor === undefined || executor.state === 'TERMINATED') {
    log(effects, 'warn', 'an unknown executor exited', { containerId: event.containerId });
    return;
  }
  executorTerminated(state, executor, event.status, event, effects);
}

type ExitDetails = Pick<EventOf<'ExecutorExited'>, 'reason' | 'message'>;

/**
 * The process has exited: its tasks become terminal, the master is notified, and the executor is removed when all
 * updates are acknowledged.
 */
function executorTerminated(
  state: AgentState,
  executor: Executor,
  status: number,
  details: ExitDetails,
  effects: Effects,
): void {
  const { framework, containerId, pendingTermination } = executor;
  log(effects, 'info', 'executor exited', { executorId: executor.id, containerId, status });
  state.counters.executorsTerminated++;
  executor.state = 'TERMINATED';
  detach(state, executor, effects);
  if (framework.terminating) {
    for (const task of executor.launched.values()) {
      task.stage = 'TERMINATED';
      task.endedMs = state.nowMs;
      executor.terminated.set(task.id, task);
    }
    executor.launched.clear();
  } else {
    const reason = details.reason ?? pendingTermination?.reason ?? 'REASON_EXECUTOR_TERMINATED';
    const to = pendingTermination?.state ?? 'TASK_FAILED';
    const messages = [pendingTermination?.message, details.message].filter((text) => text !== undefined);
    const message = messages.length === 0 ? 'Executor terminated' : messages.join('; ');
    for (const { id } of [...executor.launched.values(), ...executor.queued.values()]) {
      updateByAgent(state, framework, id, to, reason, message, executor.id, effects, pendingTermination?.exitCode);
    }
    awaitRestart(state, executor, effects);
  }
  if (!executor.generated) sendExited(state, framework.id, executor.id, status, effects);
  if (endsWithAgent(state, framework) || framework.terminating || !hasUnfinishedTasks(executor)) {
    removeExecutor(state, executor, effects);
  }
  removeFrameworkIfIdle(state, framework, effects);
  markRecovered(state, executor, effects);
}

/** An executor disconnected. Queued tasks wait until it resubscribes or exits. */
export function executorLinkClosed(state: AgentState, link: LinkId, effects: Effects): void {
  const executor = state.links.get(link);
  if (executor?.link !== link) return;
  executor.link = null;
  executor.formerLink = link;
  // An executor whose tasks have ended is about to exit; it does not wait for the framework's acknowledgements.
  if (executor.state !== 'RUNNING' || executor.queued.size + executor.launched.size === 0) return;
  log(effects, 'warn', 'executor disconnected', { executorId: executor.id });
}
