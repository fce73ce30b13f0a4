/** Forwards a request to kill a task to its agent, and resends it when a disconnected agent reregisters. */
import type { KillPolicy } from '../../../protocol/messages/task.js';
import type { MasterEffect } from '../events.js';
import { toAgent } from '../send.js';
import type { Task } from '../state.js';

export function killTask(task: Task, policy: KillPolicy | undefined, effects: MasterEffect[]): void {
  task.kill = { policy };
  sendKill(task, effects);
}

/** Sends a pending kill to the agent, if it is connected. */
export function sendKill(task: Task, effects: MasterEffect[]): void {
  const { agent, framework, kill: wanted } = task;
  if (agent === null || wanted === null) return;
  const { policy, preemption } = wanted;
  const why = preemption === undefined ? {} : { preemption };
  const message = { type: 'KILL_TASK', frameworkId: framework.id, taskId: task.id, ...why } as const;
  toAgent(agent, policy === undefined ? message : { ...message, killPolicy: policy }, effects);
}
