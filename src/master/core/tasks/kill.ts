/**
 * Handles requests from frameworks (KILL) and operators to kill a task. A request is forwarded to the agent, and resent
 * when a disconnected agent reregisters.
 */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { KillPolicy } from '../../../protocol/messages/task.js';
import type { MasterEffect } from '../events.js';
import { frameworkOfTask } from '../frameworks/job-frameworks.js';
import { reconcile } from './reconcile.js';
import { toAgent, warn } from '../send.js';
import type { Framework, MasterState, Task } from '../state.js';

export function kill(state: MasterState, framework: Framework, call: MessageOf<'KILL'>, effects: MasterEffect[]): void {
  state.counters.plain.messages_kill_task++;
  const { taskId, agentId, killPolicy } = call;
  const task = frameworkOfTask(framework, taskId).tasks.get(taskId);
  if (task === undefined) {
    // There is no such task to kill. Answer as for RECONCILE: tell the framework what is known about this task id.
    const wanted = agentId === undefined ? { taskId } : { taskId, agentId };
    reconcile(state, framework, { type: 'RECONCILE', tasks: [wanted] }, effects);
    return;
  }
  if (agentId !== undefined && agentId !== task.agentId) {
    warn(effects, 'cannot kill task: it belongs to another agent', { task: taskId, agent: agentId });
    return;
  }
  killTask(task, killPolicy, effects);
}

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
