/**
 * Recovers a former run of the agent. `restoreRun` restores its frameworks, executors, tasks and updates. Its executors
 * then have until a timeout to reconnect, unless they are reported as exited. When all have done either, the agent
 * registers with the master. Executors that do neither in time are killed, and their tasks are gone. Facts: `recover`,
 * `_recover`, `reregisterExecutorTimeout`, `Framework::recoverExecutor` of Mesos' agent, which always waits for the
 * full timeout.
 */
import { taskPath } from './checkpoint.js';
import { restoreResources } from './checkpointed-resources.js';
import { hold } from './device-state.js';
import { drain } from './drain.js';
import { durationText } from './durations.js';
import type { Effects } from './events.js';
import { ensureFramework } from './frameworks.js';
import { restoreIdentity } from './identity.js';
import { addExecutor, setPid } from './launch.js';
import { addOperation } from './operation-statuses.js';
import { applyCheckpointed } from './resource-operations.js';
import type { RecoveredAgent, RecoveredExecutor, RecoveredFramework, RecoveredTask } from './recovered.js';
import { disconnect } from './registration.js';
import { endDrain, exitIfDone, removeFrameworkIfIdle } from './removal.js';
import { log } from './send.js';
import { noteTermination, shutdownExecutor } from './shutdown.js';
import { type AgentState, type Executor, type Framework, type Task, TIMERS } from './state.js';
import { restoreStream } from './status-updates.js';
import { noteStatus } from './task-records.js';
import { allocatedResources } from './views.js';
import { isTerminal } from '../../protocol/messages/task.js';

/**
 * Restores a former run into a new state. If the agent id differs, only reservations and volumes are restored. Throws
 * MeteError NOT_AVAILABLE if these do not match the agent's resources.
 */
export function restoreRun(state: AgentState, recovered: RecoveredAgent): void {
  const checkpointed = restoreResources(recovered.resources, recovered.resourceChanges);
  state.totalResources = applyCheckpointed(state.config.resources, checkpointed);
  state.checkpointedResources = checkpointed;
  // After a corrupted change, later ones may be left: the next change writes the whole list.
  state.resourceChanges = recovered.errors.length === 0 ? recovered.resourceChanges.length : Infinity;
  restoreIdentity(state, recovered);
  for (const use of recovered.volumeUses ?? []) state.volumeUses.set(use.volumeId, use);
  if (state.info.id === undefined || state.info.id !== recovered.agentInfo?.id) return;

  state.identity.isRenamed = state.info.hostname !== recovered.agentInfo.hostname;
  state.drainConfig = recovered.drainConfig;
  for (const framework of recovered.frameworks) restoreFramework(state, framework);
  for (const operation of recovered.operations) addOperation(state, operation);
}

function restoreFramework(state: AgentState, { info, executors }: RecoveredFramework): void {
  const framework = ensureFramework(state, info.id, info);
  framework.stored = true;
  for (const executor of executors) restoreExecutor(state, framework, executor);
}

function restoreExecutor(state: AgentState, framework: Framework, recovered: RecoveredExecutor): void {
  const { containerId, info, directory, user, generated, forked, mounts } = recovered;
  const executor = addExecutor(state, { framework, info, containerId, directory, user, generated, mounts });
  executor.everSentTask = recovered.sentTask;
  if (forked !== null) setPid(executor, forked.pid);
  state.recovering.add(containerId);
  if (state.devices.all.length > 0) hold(state.devices, executor, recovered.deviceIds ?? []);
  for (const task of recovered.tasks) restoreTask(state, executor, task);
}

function restoreTask(state: AgentState, executor: Executor, recovered: RecoveredTask): void {
  const { info, updates, firstUpdate, acknowledged } = recovered;
  const last = updates.at(-1)?.status.state ?? 'TASK_STAGING';
  const ended = isTerminal(last);
  const task: Task = {
    id: info.taskId,
    executor,
    info,
    group: null,
    stage: ended ? 'TERMINATED' : 'LAUNCHED',
    state: last,
    launchedMs: updates.length === 0 ? state.nowMs : updates[0]!.timestamp * 1000,
    endedMs: ended ? updates.at(-1)!.timestamp * 1000 : null,
    statuses: [],
    forwarded: null,
    kill: null,
  };
  for (const { status } of updates) noteStatus(task, status);
  if (last === 'TASK_RUNNING' && updates.at(-1)!.status.healthy !== false) task.upSinceMs = task.launchedMs;
  (ended ? executor.terminated : executor.launched).set(task.id, task);
  executor.framework.tasks.set(task.id, task);
  if (!ended && state.devices.all.length > 0) hold(state.devices, task, recovered.deviceIds ?? []);
  if (updates.length === 0) return;
  restoreStream(state.streams, {
    frameworkId: executor.framework.id,
    taskId: task.id,
    pending: updates.slice(acknowledged),
    acknowledged: updates.slice(0, acknowledged).map((update) => update.uuid!),
    path: taskPath(executor.path, task.id),
    stored: firstUpdate + updates.length,
  });
}

export function recoveryBegan(state: AgentState, effects: Effects): void {
  if (state.phase !== 'RECOVERING') return;
  // Removes frameworks whose executors had already ended.
  for (const framework of [...state.frameworks.values()]) removeFrameworkIfIdle(state, framework, effects);
  endDrain(state, effects);
  const { recover } = state.config;
  const executors = state.recovering.size;
  if (executors > 0) log(effects, 'info', 'recovering', { agentId: state.info.id, executors, recover });
  if (recover === 'cleanup') {
    cleanUp(state, effects);
    return;
  }
  if (executors === 0) return;
  endWithoutCheckpoint(state, effects);
  if (state.config.reconfigurationPolicy === 'any') endUnfitting(state, effects);
  state.recoveryWaits = WAITS;
  waitForExecutors(state, effects);
}

/**
 * Shuts down the executors for which the agent has no resources any more. Those with the oldest tasks stay. The agent
 * registers only after their end, so its own grace period limits theirs.
 */
function endUnfitting(state: AgentState, effects: Effects): void {
  const sinceMs = ({ launched }: Executor): number =>
    [...launched.values()].reduce((first, task) => Math.min(first, task.launchedMs), state.nowMs);
  const executors = [...state.recovering].map((containerId) => state.containers.get(containerId)!);
  let free = state.totalResources;

  for (const executor of executors.sort((a, b) => sinceMs(a) - sinceMs(b))) {
    if (executor.state === 'TERMINATING') continue;

    const used = allocatedResources(executor).nonRevocable();
    if (free.contains(used)) {
      free = free.minus(used.nonShared());
      continue;
    }

    const message = `The agent was restarted with fewer resources, and the task no longer fits: it lacks ${String(used.minus(free))}`;
    log(effects, 'warn', message, { executorId: executor.id, containerId: executor.containerId });
    noteTermination(executor, 'REASON_AGENT_RESTARTED', message);
    shutdownExecutor(state, executor, effects, state.config.executorShutdownGracePeriodMs);
  }
}

/** Kills what is left of the executors that had to end with the former run. */
function endWithoutCheckpoint(state: AgentState, effects: Effects): void {
  for (const executor of state.containers.values()) {
    if (executor.framework.info.checkpoint === true) continue;

    executor.state = 'TERMINATING';
    noteTermination(executor, 'REASON_AGENT_RESTARTED', 'The agent was restarted, and the framework has no checkpoint');
    effects.push({ type: 'DestroyExecutor', containerId: executor.containerId });
  }
}

/**
 * The timeout is split into parts: if the agent itself was delayed (a busy machine, very many executors), it has not
 * processed reconnects meanwhile, and the delay does not count.
 */
const WAITS = 5;

function waitForExecutors(state: AgentState, effects: Effects): void {
  const partMs = state.config.executorReregistrationTimeoutMs / WAITS;
  effects.push({ type: 'SetTimer', timer: TIMERS.recovery, atMs: state.nowMs + partMs });
}

/** Kills the executors of the former run, then exits. */
function cleanUp(state: AgentState, effects: Effects): void {
  const executors = [...state.recovering].map((containerId) => state.containers.get(containerId)!);
  state.recovering.clear();
  state.phase = 'TERMINATING';
  state.exitReason = 'the executors of the former run were killed (--recover=cleanup)';
  for (const executor of executors) {
    if (executor.state === 'REGISTERING') shutdownExecutor(state, executor, effects);
  }
  exitIfDone(state, effects);
}

/** An executor has reconnected or exited. Recovery finishes with the last one. */
export function markRecovered(state: AgentState, executor: Executor, effects: Effects): void {
  if (!state.recovering.delete(executor.containerId) || state.recovering.size > 0) return;
  finish(state, effects);
}

export function recoveryTimerFired(state: AgentState, effects: Effects): void {
  if (state.recovering.size === 0) return;
  if (--state.recoveryWaits > 0) {
    waitForExecutors(state, effects);
    return;
  }
  const within = durationText(state.config.executorReregistrationTimeoutMs);
  const message = `Executor did not reregister within ${within}`;
  for (const containerId of state.recovering) {
    const executor = state.containers.get(containerId);
    // The agent is ending this executor already; its exit ends the recovery.
    if (executor?.state === 'TERMINATING' && executor.pendingTermination?.reason === 'REASON_AGENT_RESTARTED') continue;

    state.recovering.delete(containerId);
    if (executor?.state !== 'REGISTERING') continue;
    log(effects, 'warn', message, { executorId: executor.id, containerId });
    executor.state = 'TERMINATING';
    noteTermination(executor, 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT', message);
    effects.push({ type: 'DestroyExecutor', containerId });
  }
  if (state.recovering.size === 0) finish(state, effects);
}

function finish(state: AgentState, effects: Effects): void {
  if (state.phase !== 'RECOVERING') return;
  log(effects, 'info', 'finished recovery', { agentId: state.info.id });
  effects.push({ type: 'ClearTimer', timer: TIMERS.recovery });
  if (state.drainConfig !== null) drain(state, state.drainConfig, effects);
  // The registration backoff counts from the detection of the master: recovery has already spread the agents.
  disconnect(state, effects, state.masterSinceMs);
}
