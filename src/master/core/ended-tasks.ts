/**
 * Queues an ended task to be written to the on-disk history (docs/run/history.md). Each task is queued at most once.
 * Does nothing if the history is disabled.
 */
import type { Agent, MasterState, Task } from './state.js';

export function recordEnd({ endedTasks }: MasterState, task: Task, agent: Agent): void {
  if (endedTasks === null || task.origin === null) return;
  endedTasks.push({ task, agentInfo: agent.info, origin: task.origin });
  task.origin = null;
}
