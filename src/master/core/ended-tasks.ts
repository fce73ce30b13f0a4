/** Passes each ended task once to the history on disk (docs/run/history.md). Does nothing if there is no history. */
import type { Agent, MasterState, Task } from './state.js';

export function recordEnd({ endedTasks }: MasterState, task: Task, agent: Agent): void {
  if (endedTasks === null || task.origin === null) return;
  endedTasks.push({ task, agentInfo: agent.info, origin: task.origin });
  task.origin = null;
}
