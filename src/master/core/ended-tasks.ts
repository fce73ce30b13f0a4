/**
 * Hands ended tasks to the history on disk, each once (docs/run/history.md). Without a history it costs a comparison.
 */
import type { Agent, MasterState, Task } from './state.js';

export function recordEnd({ endedTasks }: MasterState, task: Task, agent: Agent): void {
  if (endedTasks === null || task.origin === null) return;
  endedTasks.push({ task, agentInfo: agent.info, origin: task.origin });
  task.origin = null;
}
