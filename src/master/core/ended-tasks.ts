/**
 * Queues an ended task for the history on disk (docs/run/history.md), at most once. Does nothing if the history is off.
 */
import type { Agent, MasterState, Task } from './state.js';

export function recordEnd({ endedTasks }: MasterState, task: Task, agent: Agent): void {
  if (endedTasks === null || task.origin === null) return;
  endedTasks.push({ task, agentInfo: agent.info, origin: task.origin });
  task.origin = null;
}
