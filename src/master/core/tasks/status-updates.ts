/**
 * Forwards status updates from agents to frameworks, and acknowledgements back. The master never retries, since agents
 * resend each update until it is acknowledged. A task is removed when its terminal status is acknowledged.
 *
 * Updates and acknowledgements may be batched (src/protocol/codec/columns.ts). A batch is one full message, plus lists
 * (**columns**) with the task id, uuid and time of each further message (**message row**). A batch is forwarded as a
 * batch, and has the same effect as sending its messages one by one. test/master/columns.test.ts checks that.
 */
import { addColumns, type Columns, intoRows, statusAt, type WithColumns } from '../../../protocol/codec/columns.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import {
  isTerminal,
  type StatusUpdate,
  type TaskState,
  type TaskStatus,
  UUID_BYTES,
} from '../../../protocol/messages/task.js';
import { isStart } from '../../../protocol/messages/unacknowledged-starts.js';
import { taskUpdated } from '../changes.js';
import type { MasterEffect } from '../events.js';
import { frameworksOfAcknowledgement } from '../frameworks/job-frameworks.js';
import { isRemovedFramework } from '../frameworks/removed.js';
import { observeStatus } from '../preemption/endings.js';
import { toAgent, toFramework, warn } from '../send.js';
import type { Agent, Framework, MasterState, Task } from '../state.js';
import { isWithheld } from './lost-tasks.js';
import { forwardedState } from './master-statuses.js';
import { countUpdates, recordedStatus, removeTask, setState, updateTask, withStatus } from './tasks.js';
import { hasUpdateUuid, isUpdateUuid, setUpdateUuid } from './update-uuid.js';

/**
 * Stores on the task the state and uuid of an update that the framework must acknowledge. The buffer `uuid` may hold
 * several uuids; this update's uuid starts at the byte offset `at`.
 */
export function awaitAcknowledgement(task: Task, state: TaskState, uuid: Uint8Array, at = 0): void {
  task.updateState = state;
  setUpdateUuid(task, uuid, at);
}

/** The status of an update, with missing ids and time filled in. Usually nothing is missing, and no copy is made. */
function statusOf(update: StatusUpdate, agent: Agent): TaskStatus {
  const { status, uuid, executorId, timestamp } = update;
  const isWhole =
    status.agentId !== undefined &&
    status.timestamp !== undefined &&
    (status.uuid !== undefined || uuid === undefined) &&
    (status.executorId !== undefined || executorId === undefined);
  if (isWhole) return status;
  return {
    ...status,
    agentId: status.agentId ?? agent.id,
    timestamp: status.timestamp ?? timestamp,
    ...(status.uuid !== undefined || uuid === undefined ? {} : { uuid }),
    ...(status.executorId !== undefined || executorId === undefined ? {} : { executorId }),
  };
}

/** The task of a framework on an agent. */
function findTask(agent: Agent, framework: Framework | undefined, taskId: Task['id']): Task | undefined {
  const task = framework?.tasks.get(taskId);
  return task?.agent === agent ? task : undefined;
}

/**
 * Finds the task for one row of a batched message. `expected` is a guess that saves a lookup: the task that follows the
 * previous row's task in the agent's list. The guess is usually right, because rows are mostly in launch order.
 */
function findRow(agent: Agent, framework: Framework, taskId: Task['id'], expected: Task | null): Task | undefined {
  return expected?.framework === framework && expected.id === taskId ? expected : findTask(agent, framework, taskId);
}

/** STATUS_UPDATE: updates the task and forwards the status if the framework is connected. */
export function statusUpdate(
  state: MasterState,
  agent: Agent,
  call: WithColumns<MessageOf<'STATUS_UPDATE'>>,
  effects: MasterEffect[],
): void {
  const { update, more } = call;
  if (more !== undefined && !isRoutine(state, agent, update, more)) {
    for (const row of intoRows([call])) statusUpdate(state, agent, row, effects);
    return;
  }
  const { plain } = state.counters;
  plain.messages_status_update++;
  let status = statusOf(update, agent);
  if (status.agentId !== agent.id || (status.uuid !== undefined && status.uuid.length !== UUID_BYTES)) {
    plain.invalid_status_updates++;
    const reason = 'agent id does not match, or uuid is invalid';
    warn(effects, 'ignoring status update', { agent: agent.id, task: status.taskId, reason });
    return;
  }
  const framework = state.frameworks.get(update.frameworkId);
  const task = findTask(agent, framework, status.taskId);
  if (framework === undefined && isRemovedFramework(state, update.frameworkId)) {
    // A removed framework never acknowledges, so the agent would resend this update forever. Tell the agent to shut the
    // framework down.
    toAgent(agent, { type: 'SHUTDOWN_FRAMEWORK', frameworkId: update.frameworkId }, effects);
  }
  if (task !== undefined && status.state === 'TASK_KILLED') status = drainedStatus(state, agent, task, status);
  const { preemption } = state;
  if (task !== undefined && preemption !== null) status = observeStatus(state, preemption, task, status, effects);
  if (framework !== undefined && isWithheld(framework, status.taskId, status.state)) {
    return withhold(state, agent, task, { ...update, status }, effects);
  }

  const isForwarded = framework !== undefined && (framework.successor ?? framework).link !== null;
  if (task !== undefined && status.uuid !== undefined) {
    // Record the update even if the framework is disconnected, because reconciliation must answer with this update's
    // state. `task.state` could skip ahead: it may be TASK_FINISHED while TASK_RUNNING is still being delivered.
    awaitAcknowledgement(task, status.state, status.uuid);
  } else if (task !== undefined && isStart(status.state)) task.updateState = status.state;
  if (isForwarded) toFramework(framework, addColumns({ type: 'UPDATE', status }, more), effects);
  if (task !== undefined) updateTask(state, task, status, update.latestState);
  if (task !== undefined && isForwarded) plain.valid_status_updates++;
  else plain.invalid_status_updates++;
  if (more !== undefined) updateRows(state, agent, framework!, update, more, task?.nextOnAgent ?? null, effects);
}

/** Applies a status that the framework must not get, and acknowledges it in the framework's place. */
function withhold(
  state: MasterState,
  agent: Agent,
  task: Task | undefined,
  { frameworkId, status, latestState }: StatusUpdate,
  effects: MasterEffect[],
): void {
  const { taskId, uuid } = status;
  state.counters.plain.valid_status_updates++;
  if (task !== undefined) {
    updateTask(state, task, status, latestState);
    // A reconciliation answers with this state. `task.state` could overtake a result that the agent has yet to send.
    task.updateState = status.state;
    if (isTerminal(status.state)) removeTask(state, task);
  }
  if (uuid !== undefined) toAgent(agent, { type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId, taskId, uuid }, effects);
}

/**
 * Whether a batch of status updates can be forwarded unchanged, and applied in bulk. The updates share most fields, so
 * only the first is checked.
 */
function isRoutine(state: MasterState, agent: Agent, update: StatusUpdate, { taskIds }: Columns): boolean {
  const { frameworkId, executorId, status } = update;
  const framework = state.frameworks.get(frameworkId);
  return (
    (status.state === 'TASK_STARTING' || status.state === 'TASK_RUNNING' || status.state === 'TASK_FINISHED') &&
    status.agentId === agent.id &&
    status.labels === undefined &&
    (status.executorId !== undefined || executorId === undefined) &&
    framework !== undefined &&
    framework.link !== null &&
    (framework.losses.reported.size === 0 ||
      ![status.taskId, ...taskIds].some((id) => isWithheld(framework, id, status.state)))
  );
}

/**
 * Applies the remaining status updates of a batched message; the caller has applied `first`. Two optimizations:
 * - Consecutive tasks with the same state, role and resources are added to the counters in one step.
 * - Consecutive tasks with the same status history and timestamp share one array of statuses.
 */
function updateRows(
  state: MasterState,
  agent: Agent,
  framework: Framework,
  first: StatusUpdate,
  columns: Columns,
  expected: Task | null,
  effects: MasterEffect[],
): void {
  const { taskIds, uuids, timestamps } = columns;
  const { preemption, changes } = state;
  const { plain } = state.counters;
  let status = recordedStatus(first.status);
  const next = first.latestState ?? status.state;
  plain.messages_status_update += taskIds.length;
  framework.counters.events.UPDATE += taskIds.length;
  let run: { readonly task: Task; readonly before: TaskState; count: number } | undefined;
  let lists: { readonly before: Task['statuses']; readonly after: Task['statuses'] } | undefined;
  for (let i = 0; i < taskIds.length; i++) {
    const task = findRow(agent, framework, taskIds[i]!, expected);
    expected = task?.nextOnAgent ?? null;
    if (task === undefined) {
      plain.invalid_status_updates++;
      continue;
    }
    if (run?.before !== task.state || run.task.resources !== task.resources || run.task.role !== task.role) {
      if (run !== undefined) countUpdates(state, run.task, run.before, next, status, run.count);
      run = { task, before: task.state, count: 0 };
    }
    run.count++;

    // Record the task's start time, which determines how much work a preemption would lose. Passing `first.status` is
    // enough, since all statuses of the message are alike. `observeStatus` returns the status to forward, but changes
    // only TASK_KILLED, which never takes this path.
    if (preemption !== null) observeStatus(state, preemption, task, first.status, effects);
    setState(state, task, next);
    if (changes !== null) taskUpdated(state, task, statusAt(first.status, columns, i));

    if (status.timestamp !== timestamps![i]) [status, lists] = [{ ...status, timestamp: timestamps![i]! }, undefined];
    if (lists?.before !== task.statuses) lists = { before: task.statuses, after: withStatus(task.statuses, status) };
    task.statuses = lists.after;
    if (uuids === undefined) task.updateState = status.state;
    else awaitAcknowledgement(task, status.state, uuids, i * UUID_BYTES);
    plain.valid_status_updates++;
  }
  if (run !== undefined) countUpdates(state, run.task, run.before, next, status, run.count);
}

/** ACKNOWLEDGE: forwarded to the agent; removes the task if its terminal status is acknowledged. */
export function acknowledge(
  state: MasterState,
  caller: Framework,
  call: WithColumns<MessageOf<'ACKNOWLEDGE'>>,
  effects: MasterEffect[],
): void {
  if (caller.predecessors.length === 0) return acknowledgeIn(state, caller, call, effects);

  for (const row of intoRows([call])) {
    for (const host of frameworksOfAcknowledgement(caller, row.taskId)) acknowledgeIn(state, host, row, effects);
  }
}

function acknowledgeIn(
  state: MasterState,
  framework: Framework,
  call: WithColumns<MessageOf<'ACKNOWLEDGE'>>,
  effects: MasterEffect[],
): void {
  const { plain } = state.counters;
  const { agentId, taskId, uuid, more } = call;
  const taskIds = more?.taskIds ?? NO_TASKS;
  framework.counters.calls.ACKNOWLEDGE += taskIds.length;
  plain.messages_status_update_acknowledgement += 1 + taskIds.length;
  const task = framework.tasks.get(taskId);
  const first = task?.agent?.id === agentId ? task : undefined;
  const agent = first?.agent ?? state.agents.get(agentId);
  if (agent === undefined || agent.link === null || uuid.length !== UUID_BYTES) {
    plain.invalid_status_update_acknowledgements += 1 + taskIds.length;
    return;
  }
  let expected = first?.nextOnAgent ?? null;
  /** The positions (from 0) of the call's acknowledgements that must not be forwarded; null if there are none. */
  let ignored = takeAcknowledgement(state, first, uuid, 0, effects) ? null : new Set([0]);
  for (let i = 0; i < taskIds.length; i++) {
    const row = findRow(agent, framework, taskIds[i]!, expected);
    expected = row?.nextOnAgent ?? null;
    if (!takeAcknowledgement(state, row, more!.uuids!, i * UUID_BYTES, effects)) (ignored ??= new Set()).add(i + 1);
  }
  const message = addColumns({ type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId: framework.id, taskId, uuid }, more);
  if (ignored === null) return toAgent(agent, message, effects);
  for (const [i, row] of intoRows([message]).entries()) if (!ignored.has(i)) toAgent(agent, row, effects);
}

const NO_TASKS: Columns['taskIds'] = [];

/**
 * Applies a framework's acknowledgement of one status update, and returns whether to forward it to the agent. The
 * buffer `uuid` may hold the uuids of a whole batch; this update's uuid starts at the byte offset `at`.
 */
function takeAcknowledgement(
  state: MasterState,
  task: Task | undefined,
  uuid: Uint8Array,
  at: number,
  effects: MasterEffect[],
): boolean {
  const { plain } = state.counters;
  if (task !== undefined) {
    if (task.updateState === null || !hasUpdateUuid(task)) {
      // This master has not forwarded the update, though a previous leader may have. Dropping the acknowledgement is
      // safe, because the agent will resend the update.
      plain.invalid_status_update_acknowledgements++;
      warn(effects, 'ignoring acknowledgement of an update not sent by this master', { task: task.id });
      return false;
    }
    if (isTerminal(task.updateState) && isUpdateUuid(task, uuid, at)) removeTask(state, task);
  }
  plain.valid_status_update_acknowledgements++;
  return true;
}

/**
 * Sets REASON_AGENT_DRAINING on a TASK_KILLED status if a drain killed the task, even if the drain has since been
 * cancelled. If the drain also marks the agent as gone, the state may become TASK_GONE_BY_OPERATOR.
 */
function drainedStatus(state: MasterState, agent: Agent, task: Task, status: TaskStatus): TaskStatus {
  const draining = state.draining.get(agent.id);
  const isDrained = draining !== undefined || task.kill?.isOfDrain === true;
  if (!isDrained || status.reason === 'REASON_CONTAINER_PREEMPTED') return status;
  // If the framework was already sent TASK_KILLED for this task, do not follow it with a different terminal state.
  const mayChange = draining?.info.config.markGone === true && forwardedState(task) !== 'TASK_KILLED';
  const isGone = mayChange && task.framework.capabilities.has('PARTITION_AWARE');
  return { ...status, ...(isGone ? { state: 'TASK_GONE_BY_OPERATOR' } : {}), reason: 'REASON_AGENT_DRAINING' };
}
