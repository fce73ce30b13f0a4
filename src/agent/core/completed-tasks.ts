/** Reports the latest completed tasks to a new master, which knows only those that agents still run. */
import { MAX_COMPLETED_TASKS, type ReportedTask } from '../../protocol/messages/agent.js';
import { isTerminal, type TaskStatus } from '../../protocol/messages/task.js';
import type { Effects } from './events.js';
import { reportOf } from './task-reports.js';
import { sendToMaster } from './send.js';
import {
  type AgentState,
  allFrameworks,
  type CompletedTask,
  type Executor,
  type Framework,
  type Task,
} from './state.js';

/** Maximum length of a status message in the report. */
const MESSAGE_LENGTH = 1000;

/** The tasks of an ended executor: those whose end is acknowledged, and those that ended with their framework. */
export function tasksOfEnded({ completed, terminated }: Executor): Task[] {
  return [...completed, ...terminated.values()];
}

export function* completedOf({ executors, completedExecutors }: Framework): Generator<Task> {
  for (const { completed } of executors.values()) yield* completed;
  for (const executor of completedExecutors) yield* tasksOfEnded(executor);
}

function shortStatus({ uuid: _uuid, ...status }: TaskStatus): TaskStatus {
  return status.message === undefined ? status : { ...status, message: status.message.slice(0, MESSAGE_LENGTH) };
}

/** Agents ignore the updates of a removed framework. This is the status with which its master ended the task. */
function removalStatus({ id, executor, endedMs }: Task): TaskStatus {
  const cause = { reason: 'REASON_FRAMEWORK_REMOVED', message: `Framework ${executor.framework.id} removed` } as const;
  return { taskId: id, state: 'TASK_KILLED', source: 'SOURCE_AGENT', ...cause, timestamp: endedMs! / 1000 };
}

/** Without what only running tasks need. */
function completedReport(state: AgentState, task: Task): ReportedTask {
  const {
    container: _container,
    healthCheck: _check,
    discovery: _discovery,
    killPolicy: _policy,
    statusUpdateState: _state,
    statusUpdateUuid: _uuid,
    ...report
  } = reportOf(state, task);
  const all = isTerminal(task.state) ? task.statuses : [...task.statuses, removalStatus(task)];
  const last = all.at(-1)!;
  return { ...report, state: last.state, statuses: (all.length > 1 ? [all[0]!, last] : all).map(shortStatus) };
}

function completedTask(state: AgentState, task: Task): CompletedTask {
  return { frameworkInfo: task.executor.framework.info, report: completedReport(state, task) };
}

/**
 * Keeps the reports of tasks that leave the agent's histories. Short tasks leave them within a second, which is before
 * the master has them on disk.
 */
export function keepReports(state: AgentState, tasks: Iterable<Task>): void {
  const { evictedTasks } = state;
  for (const task of tasks) {
    evictedTasks.push(completedTask(state, task));
    if (evictedTasks.length > MAX_COMPLETED_TASKS) evictedTasks.shift();
  }
}

function latestOf<T>(items: T[], count: number, endOf: (item: T) => number): T[] {
  return items.sort((a, b) => endOf(b) - endOf(a)).slice(0, Math.max(0, count));
}

export function listCompletedTasks(state: AgentState, limit: number, effects: Effects): void {
  const remembered = allFrameworks(state).flatMap((framework) => [...completedOf(framework)]);
  const recent = latestOf(remembered, limit, ({ endedMs }) => endedMs!).map((task) => completedTask(state, task));
  const latest = latestOf([...recent, ...state.evictedTasks], limit, ({ report }) => report.endedMs!);

  // A framework has the info of its latest task.
  const infos = new Map([...latest].reverse().map(({ frameworkInfo, report }) => [report.frameworkId, frameworkInfo]));
  const frameworks = [...infos].map(([id, info]) => ({ ...info, id }));
  sendToMaster(state, { type: 'COMPLETED_TASKS', frameworks, tasks: latest.map(({ report }) => report) }, effects);
}
