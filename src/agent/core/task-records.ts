/** The agent's record of a task: its place in the queue of its executor, and its statuses. */
import type { TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import { withoutData } from './checkpoint.js';
import type { Executor, Task } from './state.js';

export function enqueue(executor: Executor, info: TaskInfo, launchedMs: number): Task {
  const task: Task = {
    id: info.taskId,
    executor,
    info,
    group: null,
    stage: 'QUEUED',
    state: 'TASK_STAGING',
    launchedMs,
    endedMs: null,
    statuses: [],
    forwarded: null,
    kill: null,
  };
  executor.queued.set(task.id, task);
  executor.framework.tasks.set(task.id, task);
  return task;
}

/** Removes a task from the executor's queue, and its group with the last task. */
export function dequeue(task: Task): void {
  const { executor, group } = task;
  executor.queued.delete(task.id);
  if (group === null) return;
  if (!group.tasks.some((other) => other.stage === 'QUEUED' && other !== task)) executor.queuedGroups.delete(group);
}

/** Moves a queued task to those that its executor has. */
export function markLaunched(task: Task): void {
  dequeue(task);
  task.stage = 'LAUNCHED';
  task.group = null;
  task.executor.launched.set(task.id, task);
}

/** Records a status: keeps the last one of each consecutive state, without data. */
export function noteStatus(task: Task, status: TaskStatus): void {
  const { statuses } = task;
  if (statuses.length > 0 && statuses[statuses.length - 1]!.state === status.state) statuses.pop();
  statuses.push(withoutData(status));
}
