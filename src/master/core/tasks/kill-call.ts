/** Handles KILL, with which a framework asks for the end of a task. */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { MasterEffect } from '../events.js';
import { frameworkOfTask } from '../frameworks/job-frameworks.js';
import { warn } from '../send.js';
import type { Framework, MasterState } from '../state.js';
import { killTask } from './kill.js';
import { noteKill } from './lost-tasks.js';
import { reconcile } from './reconcile.js';

export function kill(state: MasterState, framework: Framework, call: MessageOf<'KILL'>, effects: MasterEffect[]): void {
  state.counters.plain.messages_kill_task++;
  const { taskId, agentId, killPolicy } = call;
  const task = frameworkOfTask(framework, taskId).tasks.get(taskId);
  if (task === undefined) {
    // There is no such task to kill. Answer as for RECONCILE: tell the framework what is known about this task id.
    const wanted = agentId === undefined ? { taskId } : { taskId, agentId };
    reconcile(state, framework, { type: 'RECONCILE', tasks: [wanted] }, effects);
    noteKill(framework, taskId);
    return;
  }
  if (agentId !== undefined && agentId !== task.agentId) {
    warn(effects, 'cannot kill task: it belongs to another agent', { task: taskId, agent: agentId });
    return;
  }
  killTask(task, killPolicy, effects);
}
