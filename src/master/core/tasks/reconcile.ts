/**
 * Handles RECONCILE, with which a framework asks for the latest state of its tasks. The replies have no uuid, so they
 * need no acknowledgement.
 *
 * There is no reply about an unknown task while the answer could still change:
 * - The task's agent has yet to reregister after a failover or disconnect.
 * - A change of that agent's state is being written to the registry.
 */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import { isStart } from '../../../protocol/messages/unacknowledged-starts.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import { isChanging } from '../agents/transitions.js';
import type { MasterEffect } from '../events.js';
import { frameworkOfTask } from '../frameworks/job-frameworks.js';
import type { Framework, MasterState, Task } from '../state.js';
import { isWithheld, noteReconciled, reportStatus, sendStatus } from './lost-tasks.js';
import { lossState, masterStatus, forwardedState, repeatedStatus, type StatusDetail } from './master-statuses.js';

const REASON = 'REASON_RECONCILIATION';
const LATEST = 'Reconciliation: Latest task state';

export function reconcile(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'RECONCILE'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_reconcile_tasks++;
  const wanted = call.tasks ?? [];
  const { acceptOfTask } = framework.offerState;
  const statuses =
    wanted.length === 0
      ? [framework, ...framework.predecessors].flatMap(({ tasks }) =>
          [...tasks.values()].map((task) => answerOf(state, task)),
        )
      : wanted.map(({ taskId, agentId }) => statusOf(state, framework, taskId, agentId));
  if (wanted.length === 0)
    for (const id of acceptOfTask.keys()) statuses.push(statusOf(state, framework, id, undefined));

  for (const status of statuses) {
    if (status !== null) sendStatus(framework, status, effects);
  }
}

/**
 * Resends the state of starting and running tasks after their agent or framework has reconnected. This is for
 * frameworks that opt out of acknowledging TASK_STARTING and TASK_RUNNING: agents send those updates only once, so one
 * may have been lost.
 */
export function repeatStarts(state: MasterState, tasks: Iterable<Task>, effects: MasterEffect[]): void {
  for (const task of tasks) {
    if (task.framework.link === null || !isStart(forwardedState(task))) continue;
    reportStatus(task.framework, repeatedStatus(state, task, forwardedState(task), LATEST), effects);
  }
}

function answerOf(state: MasterState, task: Task): TaskStatus {
  noteReconciled(state, task);
  const latest = forwardedState(task);
  if (!isWithheld(task.framework, task.id, latest)) return repeatedStatus(state, task, latest, LATEST);
  return statusOfWaiting(state, task.framework, task.id) ?? repeatedStatus(state, task, 'TASK_LOST', LATEST);
}

/** Null unless the task is part of an ACCEPT that waits. */
function statusOfWaiting(state: MasterState, { offerState }: Framework, taskId: TaskId): TaskStatus | null {
  const agentId = offerState.acceptOfTask.get(taskId)?.offer.agentId;
  if (agentId === undefined) return null;

  const message = 'Reconciliation: Task waits for its ID or for the resources of its offer';
  return masterStatus(state, { taskId, agentId, state: 'TASK_STAGING', reason: REASON, message });
}

/** The status with which to answer the reconciliation of one task; null if the master cannot tell its state yet. */
function statusOf(
  state: MasterState,
  framework: Framework,
  taskId: TaskId,
  agentId: AgentId | undefined,
): TaskStatus | null {
  const task = frameworkOfTask(framework, taskId).tasks.get(taskId);
  if (task !== undefined) return answerOf(state, task);

  const waiting = statusOfWaiting(state, framework, taskId);
  if (waiting !== null) return waiting;

  const detail = detailOfUnknown(state, framework, taskId, agentId);
  return detail === null ? null : masterStatus(state, detail);
}

function detailOfUnknown(
  state: MasterState,
  framework: Framework,
  taskId: TaskId,
  givenAgentId: AgentId | undefined,
): StatusDetail | null {
  const agentId = givenAgentId ?? framework.unreachableTasks.get(taskId)?.agentId;
  const detail = { taskId, agentId, reason: REASON } as const;
  if (isInTransition(state, agentId)) return null;
  if (agentId === undefined) {
    // Without an agent id, fall through to TASK_UNKNOWN.
  } else if (state.agents.has(agentId)) {
    // A job acknowledges the end of a task only after storing it, and does not ask about that task again.
    const hasNotBegun = framework.info.runsJobs === true && state.agents.get(agentId)!.hasAllTasks;
    const message = 'Reconciliation: Task is unknown to the agent';
    return { ...detail, state: lossState(framework, hasNotBegun ? 'TASK_DROPPED' : 'TASK_GONE'), message };
  } else if (state.goneAgents.has(agentId)) {
    return { ...detail, state: lossState(framework, 'TASK_GONE_BY_OPERATOR'), message: 'Reconciliation: Task is gone' };
  } else if (state.unreachableAgents.has(agentId)) {
    const unreachableTimeMs = state.unreachableAgents.get(agentId);
    const message = 'Reconciliation: Task is unreachable';
    return { ...detail, state: lossState(framework, 'TASK_UNREACHABLE'), message, unreachableTimeMs };
  }
  return { ...detail, state: lossState(framework, 'TASK_UNKNOWN'), message: 'Reconciliation: Task is unknown' };
}

/**
 * Whether the state of an agent's tasks is uncertain, because the agent has yet to reregister or its registry entry is
 * being updated. If `id` is undefined, checks whether any agent is still missing after a failover or is being updated.
 */
function isInTransition(state: MasterState, id: AgentId | undefined): boolean {
  if (id === undefined) return state.recoveredAgents.size > 0 || state.transitions.size > 0;
  return state.recoveredAgents.has(id) || isChanging(state, id) || state.agents.get(id)?.link === null;
}
