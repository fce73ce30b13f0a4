/**
 * Losing agents: agents that do not respond become unreachable, agents that unregister are removed. The registry is
 * updated first. Then the tasks are terminated or become unreachable, and all frameworks are notified.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import { isTerminal, type Reason, type TaskState } from '../../../protocol/messages/task.js';
import { removeAddress } from './addresses.js';
import { cancelReregistrationTimeout, closeLink, dropLink } from './agents.js';
import { agentRemoved } from '../changes.js';
import type { RemovalReason, Continuation } from '../continuation.js';
import type { MasterEffect } from '../events.js';
import { removeExecutor } from '../tasks/executors.js';
import { removeInverseOffer } from '../offers/inverse-offers.js';
import { invalidateOffers } from '../offers/offers.js';
import { removeAgentOperations, loseOperations } from '../operations/feedback.js';
import { forgetCondition } from './conditions.js';
import { stopPings } from './pings.js';
import { scheduleRegistryGc } from './registry-gc.js';
import { beginTransition, endTransition } from './transitions.js';
import { info, toFramework, warn } from '../send.js';
import type { Agent, MasterState, Task } from '../state.js';
import { reportStatus } from '../tasks/lost-tasks.js';
import { lossState, masterStatus, forwardedState } from '../tasks/master-statuses.js';
import { storeInRegistry } from '../registry-writes.js';
import { addSums } from '../resource-sums.js';
import { removeTask, updateTask } from '../tasks/tasks.js';
import { forgetAgent, lastInfoOf, volumesOn } from './record.js';

/**
 * Starts marking an agent unreachable. The change takes effect once the registry has stored it. Returns false if the
 * agent is unknown, or if another change to its state is in progress.
 */
export function markUnreachable(state: MasterState, id: AgentId, message: string, effects: MasterEffect[]): boolean {
  if (!state.agents.has(id) && !state.recoveredAgents.has(id)) return false;
  if (!beginTransition(state, id, 'MARKING_UNREACHABLE')) return false;
  const unreachableMs = state.nowMs;
  const operation = { type: 'MARK_AGENT_UNREACHABLE', agentId: id, unreachableTimeMs: unreachableMs } as const;
  storeInRegistry(state, operation, { type: 'unreachable', agentId: id, unreachableMs, message }, effects);
  warn(effects, 'marking agent unreachable', { agent: id, reason: message });
  return true;
}

function noteUnreachable(state: MasterState, id: AgentId, sinceMs: number, effects: MasterEffect[]): void {
  const known = lastInfoOf(state, id);
  if (known !== undefined) state.unreachableInfos.set(id, known);
  state.unreachableAgents.set(id, sinceMs);
  scheduleRegistryGc(state, effects);
}

/** Updates an agent's tasks once the registry has marked the agent unreachable. */
export function unreachableStored(
  state: MasterState,
  id: AgentId,
  unreachableMs: number,
  message: string,
  ok: boolean,
  effects: MasterEffect[],
): void {
  if (!endTransition(state, id, 'MARKING_UNREACHABLE', ok, effects)) return;
  state.counters.plain.slave_removals++;
  state.counters.plain['slave_removals/reason_unhealthy']++;
  noteUnreachable(state, id, unreachableMs, effects);
  const agent = state.agents.get(id);
  if (agent === undefined) {
    if (state.recoveredAgents.delete(id)) state.counters.plain.recovery_slave_removals++;
    agentLost(state, id, effects);
    return;
  }
  state.allocator.removeAgent(id);
  for (const task of [...agent.tasks]) {
    const lost = lossState(task.framework, 'TASK_UNREACHABLE');
    loseTask(state, task, lost, { message, unreachableTimeMs: unreachableMs, unreachable: true }, effects);
  }
  loseOperations(agent, 'OPERATION_UNREACHABLE', 'Agent was marked unreachable', effects);
  removeAgentRecord(state, agent, 'agent is unreachable', effects);
}

/**
 * Starts to remove an agent; this takes effect when the registry is updated. An agent with persistent volumes is marked
 * unreachable instead, so that the registry still knows it.
 */
export function removeAgent(
  state: MasterState,
  agent: Agent,
  cause: string,
  reason: RemovalReason,
  effects: MasterEffect[],
): void {
  const { id } = agent;
  if (!beginTransition(state, id, 'REMOVING')) return;
  const continuation = { type: 'remove', agentId: id, cause, reason } as const;
  if (volumesOn(state, id).length === 0) {
    storeInRegistry(state, { type: 'REMOVE_AGENT', agentId: id }, continuation, effects);
  } else {
    const operation = { type: 'MARK_AGENT_UNREACHABLE', agentId: id, unreachableTimeMs: state.nowMs } as const;
    storeInRegistry(state, operation, { ...continuation, keptSinceMs: state.nowMs }, effects);
  }
  info(effects, 'removing agent', { agent: id, reason: cause });
}

/** Reports an agent's tasks as lost once the registry has stored the agent's removal. */
export function removalStored(
  state: MasterState,
  { agentId: id, cause, reason, keptSinceMs }: Extract<Continuation, { type: 'remove' }>,
  ok: boolean,
  effects: MasterEffect[],
): void {
  if (!endTransition(state, id, 'REMOVING', ok, effects)) return;
  const agent = state.agents.get(id);
  if (agent === undefined) return;

  if (keptSinceMs === undefined) forgetAgent(state, id);
  else noteUnreachable(state, id, keptSinceMs, effects);

  state.counters.plain.slave_removals++;
  if (reason !== null) state.counters.plain[reason]++;
  state.allocator.removeAgent(id);
  const message = `Agent ${agent.info.hostname} removed: ${cause}`;
  for (const task of [...agent.tasks]) loseTask(state, task, 'TASK_LOST', { message, unreachable: false }, effects);
  removeAgentRecord(state, agent, cause, effects);
}

export interface Loss {
  readonly message: string;
  readonly unreachableTimeMs?: number;
  /** Whether the task may reappear. */
  readonly unreachable: boolean;
  readonly reason?: Reason;
}

/**
 * Removes a task because its agent is lost, and sends the framework a status with the state `lost`.
 *
 * A task that has already ended is reported with its real terminal state instead, such as TASK_FINISHED. There is one
 * exception: if the agent is only unreachable, and the framework has not been sent that terminal state yet, `lost` is
 * used. The agent may still return, and deliver the task's pending statuses in order.
 */
export function loseTask(state: MasterState, task: Task, lost: TaskState, loss: Loss, effects: MasterEffect[]): void {
  const { framework, id: taskId, agentId, executorId } = task;
  const hasEnded = isTerminal(task.state) && (!loss.unreachable || isTerminal(forwardedState(task)));
  const { message, unreachableTimeMs } = loss;
  const status = masterStatus(state, {
    taskId,
    state: hasEnded ? task.state : lost,
    reason: loss.reason ?? 'REASON_AGENT_REMOVED',
    message,
    agentId,
    executorId,
    ...(hasEnded ? {} : { unreachableTimeMs }),
  });
  updateTask(state, task, status);
  removeTask(state, task, loss.unreachable && !hasEnded);
  reportStatus(framework, status, effects);
}

/** Terminates an unreachable task that cannot reappear, and notifies its framework. */
export function endUnreachableTask(
  state: MasterState,
  task: Task,
  lost: TaskState,
  loss: { readonly message: string; readonly reason: Reason },
  effects: MasterEffect[],
): void {
  const { framework, id: taskId, agentId, executorId } = task;
  const status = masterStatus(state, { taskId, state: lost, ...loss, agentId, executorId });
  updateTask(state, task, status);
  framework.unreachableTasks.delete(taskId);
  framework.completedTasks.add(task);
  reportStatus(framework, status, effects);
}

/**
 * Removes the record of an agent. The caller must already have removed the agent's tasks, and must have removed the
 * agent from the allocator.
 */
export function removeAgentRecord(state: MasterState, agent: Agent, reason: string, effects: MasterEffect[]): void {
  for (const executors of [...agent.executors.values()]) {
    for (const executor of [...executors.values()]) removeExecutor(state, executor);
  }
  removeAgentOperations(agent);
  invalidateOffers(state, agent, effects);
  for (const inverseOffer of [...agent.inverseOffers]) removeInverseOffer(state, inverseOffer, true, effects);
  state.agents.delete(agent.id);
  state.agentsByNumber.length = 0;
  state.reports.requested.delete(agent.id);
  addSums(state.counters.total, agent.total, -1);
  agentRemoved(state, agent);
  removeAddress(state, agent);
  stopPings(agent, effects);
  forgetCondition(state, agent);
  cancelReregistrationTimeout(agent, effects);
  if (agent.link !== null) closeLink(state, agent.link, reason, effects);
  dropLink(state, agent, effects);
  agentLost(state, agent.id, effects);
}

/** Reports a lost agent. As in Mesos, every connected framework gets FAILURE, even if it had no tasks on the agent. */
export function agentLost(state: MasterState, agentId: AgentId, effects: MasterEffect[]): void {
  for (const framework of state.frameworks.values()) toFramework(framework, { type: 'FAILURE', agentId }, effects);
}
