/** A task in the form in which the agent reports it. */
import { defined } from '../../base/defined.js';
import type { ReportedTask } from '../../protocol/messages/agent.js';
import { isTerminal, type TaskMessage } from '../../protocol/messages/task.js';
import type { AgentState, Framework, Task } from './state.js';
import { findStream } from './status-updates.js';

/**
 * A task in a registration. As in Mesos, command tasks have no executor id. The latest state is sent with the state
 * being delivered, so that the master does not skip pending updates.
 */
export function taskMessage(state: AgentState, framework: Framework, task: Task): TaskMessage {
  const { info, executor } = task;
  const { labels, discovery, container, healthCheck, killPolicy } = info;
  const delivering = afterMessages(task, task.forwarded ?? firstPending(state, framework, task));
  const user = info.command?.user ?? info.executor?.command?.user;
  return {
    name: info.name,
    taskId: task.id,
    frameworkId: framework.id,
    agentId: info.agentId,
    state: task.state,
    ...(executor.generated ? {} : { executorId: executor.id }),
    ...(info.resources === undefined ? {} : { resources: info.resources }),
    ...(task.statuses.length === 0 ? {} : { statuses: [...task.statuses] }),
    ...(delivering === null ? {} : { statusUpdateState: delivering.state, statusUpdateUuid: delivering.uuid }),
    ...defined({ labels, discovery, container, healthCheck, killPolicy, user }),
  };
}

/** A task with its times. */
export function reportOf(state: AgentState, task: Task): ReportedTask {
  const {
    executor,
    launchedMs,
    endedMs,
    info: { maxCompletionTimeMs: limitMs },
  } = task;
  const end = endedMs !== null ? { endedMs } : limitMs === undefined ? {} : { limitMs };
  return { ...taskMessage(state, executor.framework, task), launchedMs, ...end };
}

/** The update that is sent first after the registration. */
function firstPending(state: AgentState, framework: Framework, task: Task): Task['forwarded'] {
  const update = findStream(state.streams, framework.id, task.id)?.pending[0];
  return update === undefined ? null : { state: update.status.state, uuid: update.uuid! };
}

/**
 * The master answers a reconciliation with the state that is being delivered. Kept messages are sent only after the
 * registration, so while there are any, that state must not be the task's end.
 */
function afterMessages({ executor, statuses }: Task, delivering: Task['forwarded']): Task['forwarded'] {
  const mayOvertake = executor.framework.keptMessages.messages.size > 0;
  if (delivering === null || !isTerminal(delivering.state) || !mayOvertake) return delivering;
  return { ...delivering, state: statuses.at(-2)?.state ?? 'TASK_STAGING' };
}
