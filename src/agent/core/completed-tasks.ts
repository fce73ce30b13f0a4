/** Reports the latest completed tasks to a new master, which knows only those that agents still run. */
import type { ReportedTask } from '../../protocol/messages/agent.js';
import { isTerminal, type TaskStatus } from '../../protocol/messages/task.js';
import type { Effects } from './events.js';
import { reportOf } from './registration.js';
import { sendToMaster } from './send.js';
import { type AgentState, allFrameworks, type Framework, type Task } from './state.js';

/** Maximum length of a status message in the report. */
const MESSAGE_LENGTH = 1000;

/** Those whose end is acknowledged, and those that ended with their framework. */
function* completedOf({ executors, completedExecutors }: Framework): Generator<Task> {
  for (const { completed } of executors.values()) yield* completed;
  for (const { completed, terminated } of completedExecutors) {
    yield* completed;
    yield* terminated.values();
  }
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

export function listCompletedTasks(state: AgentState, limit: number, effects: Effects): void {
  const frameworks = allFrameworks(state);
  const all = frameworks.flatMap((framework) => [...completedOf(framework)]);
  const latest = all.sort((a, b) => b.endedMs! - a.endedMs!).slice(0, Math.max(0, limit));
  const owners = new Set(latest.map(({ executor }) => executor.framework.id));
  sendToMaster(
    state,
    {
      type: 'COMPLETED_TASKS',
      frameworks: frameworks.filter(({ id }) => owners.has(id)).map(({ id, info }) => ({ ...info, id })),
      tasks: latest.map((task) => completedReport(state, task)),
    },
    effects,
  );
}
