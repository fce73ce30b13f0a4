/**
 * Graceful shutdown of executors, frameworks and the agent: a shutdown request first, a kill after the grace period.
 */
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { Reason } from '../../protocol/messages/task.js';
import type { Effects, EventOf } from './events.js';
import { exitIfDone, removeExecutor, removeFrameworkIfIdle } from './removal.js';
import { addExecutorDeadline, dropMessage, log, sendToExecutor, sendToMaster } from './send.js';
import { type AgentState, endsWithAgent, type Executor, type Framework } from './state.js';
import { dropStreams, pauseStreams } from './status-updates.js';

/** Time between the shutdown request to an executor and its kill. */
export function graceMsOf({ config }: AgentState, { info }: Pick<Executor, 'info'>): number {
  return Math.max(0, info.shutdownGracePeriodMs ?? config.executorShutdownGracePeriodMs);
}

/** Shuts down an executor (REGISTERING or RUNNING). It is killed after its grace period, or after `maxMs`. */
export function shutdownExecutor(state: AgentState, executor: Executor, effects: Effects, maxMs = Infinity): void {
  log(effects, 'info', 'shutting down an executor', { frameworkId: executor.framework.id, executorId: executor.id });
  executor.state = 'TERMINATING';
  sendToExecutor(executor, { type: 'EXECUTOR_SHUTDOWN' }, effects);
  addExecutorDeadline(state, executor, 'SHUTDOWN', state.nowMs + Math.min(graceMsOf(state, executor), maxMs), effects);
}

export function shutdownExecutorAsked(
  state: AgentState,
  message: MessageOf<'SHUTDOWN_EXECUTOR'>,
  effects: Effects,
): void {
  const { frameworkId, executorId } = message;
  const framework = state.frameworks.get(frameworkId);
  const executor = framework?.executors.get(executorId);
  const isActive = state.phase === 'RUNNING' || state.phase === 'TERMINATING';
  if (isActive && framework?.terminating === false && executor !== undefined) {
    if (executor.state === 'REGISTERING' || executor.state === 'RUNNING') {
      shutdownExecutor(state, executor, effects);
      return;
    }
  }
  const { phase } = state;
  dropMessage(state, effects, 'ignoring the shutdown of an executor', { frameworkId, executorId, phase });
}

/** Shuts down all executors of a framework. Updates are dropped, since they will not be acknowledged. */
export function shutdownFramework(state: AgentState, framework: Framework, effects: Effects): void {
  if (framework.terminating) return;
  log(effects, 'info', 'shutting down a framework', { frameworkId: framework.id });
  framework.terminating = true;
  dropStreams(state.streams, framework.id);
  for (const executor of [...framework.executors.values()]) {
    if (executor.state === 'TERMINATED') removeExecutor(state, executor, effects);
    else if (executor.state !== 'TERMINATING') shutdownExecutor(state, executor, effects);
  }
  removeFrameworkIfIdle(state, framework, effects);
}

export function shutdownFrameworkAsked(
  state: AgentState,
  message: MessageOf<'SHUTDOWN_FRAMEWORK'>,
  effects: Effects,
): void {
  const { frameworkId } = message;
  if (state.phase === 'RECOVERING' || state.phase === 'DISCONNECTED') {
    dropMessage(state, effects, 'ignoring the shutdown of a framework', { frameworkId, phase: state.phase });
    return;
  }
  const framework = state.frameworks.get(frameworkId);
  if (framework === undefined) dropStreams(state.streams, frameworkId);
  else shutdownFramework(state, framework, effects);
}

/**
 * The master shuts the agent down. If that is its response to a registration, as after the agent was marked gone, the
 * agent has failed to join. Its supervisor should then start it again, as a new agent.
 */
export function shutdownAsked(state: AgentState, message: MessageOf<'SHUTDOWN_AGENT'>, effects: Effects): void {
  if (state.phase === 'DISCONNECTED') state.exitCode = 1;
  shutdownAgent(state, `requested by the master: ${message.message}`, true, effects);
}

/** An operator of the machine shuts the agent down. */
export function shutdownRequested(state: AgentState, event: EventOf<'ShutdownRequested'>, effects: Effects): void {
  const { id } = state.info;
  const leaves = event.unregister && id !== undefined && state.phase !== 'TERMINATING';
  if (leaves) sendToMaster(state, { type: 'UNREGISTER_AGENT', agentId: id }, effects);
  const reason = event.unregister ? 'unregistering and shutting down' : 'shutting down';
  shutdownAgent(state, reason, event.unregister, effects, event.keepExecutors === true);
}

function shutdownAgent(
  state: AgentState,
  reason: string,
  forGood: boolean,
  effects: Effects,
  keepsExecutors = false,
): void {
  if (state.phase === 'TERMINATING') return;
  log(effects, 'info', 'the agent is terminating', { reason });
  state.phase = 'TERMINATING';
  state.exitReason = reason;
  state.leavesCluster = forGood;
  state.keepsExecutors = keepsExecutors && !forGood;
  state.keepsRecords = !forGood;
  pauseStreams(state.streams);
  for (const framework of [...state.frameworks.values()]) {
    if (forGood) shutdownFramework(state, framework, effects);
    else if (endsWithAgent(state, framework)) endWithAgent(state, framework, effects);
  }
  exitIfDone(state, effects);
}

/** Shuts down the executors of a framework, but still records the ends of their tasks. */
function endWithAgent(state: AgentState, framework: Framework, effects: Effects): void {
  for (const executor of [...framework.executors.values()]) {
    if (executor.state === 'TERMINATED') removeExecutor(state, executor, effects);
    else if (executor.state !== 'TERMINATING') {
      noteTermination(executor, 'REASON_AGENT_RESTARTED', 'The agent was stopped');
      shutdownExecutor(state, executor, effects);
    }
  }
  removeFrameworkIfIdle(state, framework, effects);
}

/** Makes the remaining tasks of an executor end as lost. */
export function noteTermination(executor: Executor, reason: Reason, message: string): void {
  executor.pendingTermination = {
    state: executor.framework.partitionAware ? 'TASK_GONE' : 'TASK_LOST',
    reason,
    message,
  };
}
