/**
 * Compares the tasks and executors that a reregistering agent reports with the master's records. The master adds any
 * that it does not know, and removes or reconciles any that the agent does not report.
 */
import type { ReportedTask } from '../../../protocol/messages/agent.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { hasUnacknowledgedStarts, isStart } from '../../../protocol/messages/unacknowledged-starts.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { isTerminal, type TaskMessage, type TaskStatus, UUID_BYTES } from '../../../protocol/messages/task.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { Resources } from '../../../resources/resources.js';
import { taskAdded } from '../changes.js';
import { recordEnd } from '../ended-tasks.js';
import type { MasterEffect } from '../events.js';
import { addExecutor, executorOf, removeExecutor } from '../tasks/executors.js';
import { toAgent } from '../send.js';
import type { Agent, Executor, Framework, MasterState, Task } from '../state.js';
import { awaitAcknowledgement, statusUpdate } from '../tasks/status-updates.js';
import { noteReturn, reportStatus } from '../tasks/lost-tasks.js';
import { masterStatus, forwardedState, repeatedStatus } from '../tasks/master-statuses.js';
import {
  addTask,
  hasReleasedResources,
  recordedStatus,
  removeTask,
  resourcesOf,
  restoreTask,
  takeUnreachableTasks,
  type TaskPlacement,
} from '../tasks/tasks.js';
import { frameworkRoles } from '../validation/index.js';

type Call = MessageOf<'REREGISTER_AGENT'>;
export type Reconciliations = NonNullable<MessageOf<'AGENT_REREGISTERED'>['reconciliations']>;

/** The earliest plausible timestamp (in 2020). Earlier times come from an unset clock, or have the wrong unit. */
const EARLIEST_MS = 1_600_000_000_000;

export function addReportedExecutor(
  state: MasterState,
  agent: Agent,
  executorInfo: Executor['info'],
  frameworkId: FrameworkId,
): Executor | null {
  const framework = state.frameworks.get(frameworkId);
  if (framework === undefined || executorOf(agent, frameworkId, executorInfo.executorId) !== undefined) return null;
  const role = executorInfo.resources?.[0]?.allocationInfo?.role ?? firstRole(framework);
  // Restore the resources as the framework sent them, without the allocation role that the master added.
  const list = executorInfo.resources?.map(({ allocationInfo: _, ...resource }) => resource);
  const known = list === undefined ? executorInfo : { ...executorInfo, resources: list };
  const resources = resourcesFromMessages(list);
  return addExecutor(state, { info: known, given: known, framework, agent, role, resources });
}

function firstRole(framework: Task['framework']): string {
  return frameworkRoles(framework.info)[0] ?? '*';
}

/** Adds a reported task; null if its framework is removed or has a task with this id on another agent. */
export function addReportedTask(
  state: MasterState,
  agent: Agent,
  reported: ReportedTask,
  effects: MasterEffect[],
): Task | null {
  const framework = state.frameworks.get(reported.frameworkId);
  if (framework === undefined) return null;
  const { taskId } = reported;
  if (framework.tasks.has(taskId)) {
    // The framework has reused this task id for a newer task. Ids must be unique, so kill the reported task.
    toAgent(agent, { type: 'KILL_TASK', frameworkId: framework.id, taskId }, effects);
    return null;
  }
  framework.unreachableTasks.delete(taskId);
  framework.completedTasks.remove(taskId);
  const task = addTask(state, reported, placementOf(reported, framework, agent), reported.state);
  const { statusUpdateState, statusUpdateUuid } = reported;
  if (statusUpdateState !== undefined && statusUpdateUuid?.length === UUID_BYTES) {
    awaitAcknowledgement(task, statusUpdateState, statusUpdateUuid);
  }
  takeOverPast(state, task, reported, agent);
  taskAdded(state, task);
  noteReturn(state, task, effects);
  return task;
}

export function placementOf(reported: TaskMessage, framework: Framework, agent: Agent): TaskPlacement {
  const { executorId = null, resources, user } = reported;
  const role = resources?.[0]?.allocationInfo?.role ?? firstRole(framework);
  return { framework, agent, executorId, role, resources: resourcesOf(framework, reported), user };
}

/**
 * Copies a task's statuses, launch time and end time from its agent's report. Older agents do not report the two times,
 * so the timestamps of the first and last status are used instead.
 */
export function takeOverPast(state: MasterState, task: Task, reported: ReportedTask, agent: Agent): void {
  const { statuses = [], launchedMs = (statuses[0]?.timestamp ?? 0) * 1000 } = reported;
  const { endedMs = (statuses.at(-1)?.timestamp ?? 0) * 1000 } = reported;
  const plausible = (atMs: number): number => (atMs >= EARLIEST_MS && atMs <= state.nowMs ? atMs : state.nowMs);
  task.statuses = statuses.map(recordedStatus);
  task.startedMs = plausible(launchedMs);
  task.origin = 'reportedRunning';
  if (!hasReleasedResources(task.state)) return;
  task.endedMs = plausible(endedMs);
  task.startedMs = Math.min(task.startedMs, task.endedMs);
  task.origin = 'reportedEnded';
  recordEnd(state, task, agent);
}

/**
 * Sends a framework a master-generated status for a task whose agent has reregistered.
 *
 * Sends nothing for an ended task of a job. The job controller keeps only the first terminal status that it receives.
 * That should be the agent's status, because the master's does not say why the task ended.
 */
export function sendReregisteredStatus(state: MasterState, task: Task, message: string, effects: MasterEffect[]): void {
  if (task.framework.info.runsJobs === true && isTerminal(forwardedState(task))) return;
  // The agent resends the result of a task that was reported as lost.
  if (task.framework.losses.reported.has(task.id)) return;

  const { id: taskId, framework, agentId, executorId, statuses } = task;
  const reason = 'REASON_AGENT_REREGISTERED';
  const placement = { agentId, executorId, latest: statuses.at(-1) };
  // Repeat the state that the framework last received. The task may have a newer state, but sending that would overtake
  // the status updates that the agent has yet to deliver.
  const detail = { taskId, state: forwardedState(task), reason, message, ...placement } as const;
  reportStatus(framework, masterStatus(state, detail), effects);
}

/**
 * Restores the unreachable tasks that a returning agent did not report, so that the master can ask the agent about
 * them. Only the agent knows what became of these tasks, and it may still have status updates to deliver. (Mesos leaves
 * this reconciliation to the framework.) Tasks already reported as TASK_LOST are not restored.
 */
export function restoreUnreachableTasks(state: MasterState, agent: Agent): void {
  for (const task of takeUnreachableTasks(state, agent.id)) {
    task.framework.unreachableTasks.delete(task.id);
    if (!isTerminal(task.state) && !task.framework.tasks.has(task.id)) restoreTask(task, agent);
  }
}

/**
 * Lists the tasks that the master has on this agent, but that the agent does not report. The caller sends the list to
 * the agent, which answers with a terminal status for each task.
 *
 * A missing task that is known to have ended is not listed (unlike in Mesos), since the agent would answer TASK_LOST.
 * Instead, this function removes the task and sends its true terminal state to the framework.
 */
export function missingTasks(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): Reconciliations {
  const reported = new Map<FrameworkId, Set<TaskId>>();
  for (const { frameworkId, taskId } of call.tasks ?? []) {
    let ids = reported.get(frameworkId);
    if (ids === undefined) reported.set(frameworkId, (ids = new Set()));
    ids.add(taskId);
  }
  const missing = new Map<FrameworkId, { taskId: TaskId }[]>();
  for (const task of [...agent.tasks]) {
    const { framework, id } = task;
    if (reported.get(framework.id)?.has(id) === true) continue;
    if (isTerminal(task.state)) {
      endMissingTask(state, task, effects);
      continue;
    }
    let tasks = missing.get(framework.id);
    if (tasks === undefined) missing.set(framework.id, (tasks = []));
    tasks.push({ taskId: id });
  }
  return [...missing].map(([frameworkId, tasks]) => ({ frameworkId, tasks }));
}

/** Removes an ended task that its agent no longer reports, and sends the task's terminal state to the framework. */
function endMissingTask(state: MasterState, task: Task, effects: MasterEffect[]): void {
  const status = repeatedStatus(state, task, task.state, 'Reconciliation: task has ended');
  reportStatus(task.framework, status, effects);
  removeTask(state, task);
}

/**
 * Returns a predicate: does the agent send this task's TASK_STARTING and TASK_RUNNING only once, without retries? It
 * does if the framework has opted out of acknowledging these updates. The option may have changed while the agent was
 * disconnected, so it counts if it is set in either the master's or the agent's copy of the FrameworkInfo.
 */
export function startSentOnce(call: Call): (task: Task) => boolean {
  const ids = new Set(call.frameworks?.filter(hasUnacknowledgedStarts).map(({ id }) => id));
  return ({ framework }) => ids.has(framework.id) || hasUnacknowledgedStarts(framework.info);
}

/**
 * Recreates TASK_STARTING and TASK_RUNNING updates that were lost while the agent was disconnected. This is needed for
 * frameworks that do not acknowledge these updates, since the agent does not retry them.
 */
export function forwardLostStarts(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): void {
  const isSentOnce = startSentOnce(call);
  for (const reported of call.tasks ?? []) {
    const { frameworkId, taskId, statusUpdateState: sent = reported.state } = reported;
    const task = state.frameworks.get(frameworkId)?.tasks.get(taskId);
    if (task?.agent !== agent || !isStart(sent) || !isSentOnce(task)) continue;
    const known = forwardedState(task);
    if (known === sent || (known !== 'TASK_STAGING' && known !== 'TASK_STARTING')) continue;
    const least: TaskStatus = { taskId, state: sent, source: 'SOURCE_AGENT' };
    const { uuid: _uuid, ...status } = reported.statuses?.findLast((one) => one.state === sent) ?? least;
    const update = { frameworkId, status, timestamp: state.nowMs / 1000 };
    statusUpdate(state, agent, { type: 'STATUS_UPDATE', update }, effects);
  }
}

export function dropMissingExecutors(state: MasterState, agent: Agent, call: Call): void {
  const there = new Map<FrameworkId, Set<string>>();
  for (const { frameworkId, executorInfo } of call.executors ?? []) {
    let ids = there.get(frameworkId);
    if (ids === undefined) there.set(frameworkId, (ids = new Set()));
    ids.add(executorInfo.executorId);
  }
  for (const [frameworkId, executors] of [...agent.executors]) {
    for (const executor of [...executors.values()]) {
      if (there.get(frameworkId)?.has(executor.info.executorId) !== true) removeExecutor(state, executor);
    }
  }
}

/**
 * Adds back the tasks and executors that the agent reports, but that the master has removed. The master removes them
 * when the agent stays disconnected, if their framework has not enabled checkpointing.
 * - A running task's resources count as allocated again, and its framework is notified unless it was told TASK_LOST.
 * - An ended task is added too, unless its terminal status has been acknowledged. The agent has yet to deliver that
 *   status, and until then a framework that asks about the task must not be told that it is gone.
 */
export function adoptUnknownTasks(state: MasterState, agent: Agent, call: Call, effects: MasterEffect[]): void {
  const executors = (call.executors ?? []).flatMap(
    ({ executorInfo, frameworkId }) => addReportedExecutor(state, agent, executorInfo, frameworkId) ?? [],
  );
  const tasks = (call.tasks ?? []).flatMap((reported) => {
    const framework = state.frameworks.get(reported.frameworkId);
    if (framework?.tasks.get(reported.taskId)?.agent === agent) return [];
    if (framework !== undefined && isTerminal(reported.state) && hasAcknowledgedEnd(framework, reported)) return [];
    return addReportedTask(state, agent, reported, effects) ?? [];
  });
  const running = tasks.filter((task) => !hasReleasedResources(task.state));
  const used = [...executors, ...running].map(({ framework, role, resources }) => ({
    frameworkId: framework.id,
    role,
    resources,
  }));
  if (used.length > 0) state.allocator.addResourceProvider(agent.id, Resources.EMPTY, used);
  for (const task of running) sendReregisteredStatus(state, task, 'Unknown task of reregistered agent', effects);
}

/** Whether the framework has acknowledged this task's terminal status, possibly after the agent sent its report. */
function hasAcknowledgedEnd({ completedTasks }: Framework, { taskId, agentId }: TaskMessage): boolean {
  for (const { id, agentId: ranOn, updateState } of completedTasks.toArray()) {
    if (id === taskId && ranOn === agentId && updateState !== null && isTerminal(updateState)) return true;
  }
  return false;
}
