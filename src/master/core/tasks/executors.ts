/**
 * Tracks executors, and relays messages of their frameworks to them. An executor's resources are allocated when
 * its first task launches, and released when the executor exits.
 */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { ExecutorId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { frameworkOfTask } from '../frameworks/job-frameworks.js';
import { isRemovedFramework } from '../frameworks/removed.js';
import { reoffer } from '../offers/reoffer.js';
import { toAgent, toFramework, warn } from '../send.js';
import type { Agent, Executor, Framework, MasterState } from '../state.js';
import { countUse } from '../usage.js';

export function executorOf(agent: Agent, frameworkId: FrameworkId, executorId: ExecutorId): Executor | undefined {
  return agent.executors.get(frameworkId)?.get(executorId);
}

/** Adds an executor to its framework and agent. */
export function addExecutor(state: MasterState, executor: Executor): Executor {
  const { framework, agent, info } = executor;
  let ofFramework = agent.executors.get(framework.id);
  if (ofFramework === undefined) agent.executors.set(framework.id, (ofFramework = new Map<ExecutorId, Executor>()));
  ofFramework.set(info.executorId, executor);
  framework.executors.add(executor);
  countUse(state, executor, 1);
  return executor;
}

/** Removes an executor and releases its resources, but not those of its tasks: each task ends by a status update. */
export function removeExecutor(state: MasterState, executor: Executor): void {
  const { framework, agent, role, resources, info } = executor;
  state.allocator.recoverResources(framework.id, agent.id, role, resources);
  reoffer(state, agent.id);
  if (framework.executors.delete(executor)) countUse(state, executor, -1);
  const ofFramework = agent.executors.get(framework.id);
  ofFramework?.delete(info.executorId);
  if (ofFramework?.size === 0) agent.executors.delete(framework.id);
}

/** Handles EXITED_EXECUTOR by sending FAILURE to the framework. The agent reports the executor's tasks separately. */
export function exitedExecutor(
  state: MasterState,
  agent: Agent,
  call: MessageOf<'EXITED_EXECUTOR'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_exited_executor++;
  const { frameworkId, executorId, status } = call;
  const executor = executorOf(agent, frameworkId, executorId);
  if (executor === undefined) {
    // No warning is needed for a removed framework: the master forgets its executors before agents report their exits.
    if (isRemovedFramework(state, frameworkId)) return;
    const fields = { agent: agent.id, framework: frameworkId, executor: executorId };
    warn(effects, 'ignoring exit of unknown executor', fields);
    return;
  }
  removeExecutor(state, executor);
  toFramework(executor.framework, { type: 'FAILURE', agentId: agent.id, executorId, status }, effects);
}

/** SHUTDOWN: a framework shuts down an executor. */
export function shutdownExecutor(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'SHUTDOWN'>,
  effects: MasterEffect[],
): void {
  const agent = state.agents.get(call.agentId);
  if (agent === undefined) {
    warn(effects, 'cannot shut down executor of unknown agent', { agent: call.agentId, executor: call.executorId });
    return;
  }
  toAgent(agent, { type: 'SHUTDOWN_EXECUTOR', frameworkId: framework.id, executorId: call.executorId }, effects);
}

/** MESSAGE: data for an executor; dropped if the agent is not connected. */
export function messageToExecutor(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'MESSAGE'>,
  effects: MasterEffect[],
): void {
  const { plain } = state.counters;
  plain.messages_framework_to_executor++;
  const agent = state.agents.get(call.agentId);
  if (agent === undefined || agent.link === null) {
    plain.invalid_framework_to_executor_messages++;
    return;
  }
  const { executorId, data } = call;
  // The executor of a command has the id of its task.
  const { id: frameworkId } = frameworkOfTask(framework, executorId as string as TaskId);
  toAgent(agent, { type: 'FRAMEWORK_TO_EXECUTOR', frameworkId, executorId, data }, effects);
  plain.valid_framework_to_executor_messages++;
}
