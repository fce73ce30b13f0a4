/** Kills tasks. Queued tasks are killed by the agent, others by their executor. */
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { KillPolicy } from '../../protocol/messages/task.js';
import type { Effects } from './events.js';
import { noteStop } from './held-ends.js';
import { dropMessage, log, sendKill } from './send.js';
import { type AgentState, droppedState, type Framework, type Task } from './state.js';
import { releaseEnd, updateByAgent } from './task-status.js';

export function killTask(state: AgentState, message: MessageOf<'KILL_TASK'>, effects: Effects): void {
  const { frameworkId, taskId, killPolicy } = message;
  const { phase } = state;
  const framework = state.frameworks.get(frameworkId);
  const isActive = phase === 'DISCONNECTED' || phase === 'RUNNING';
  if (!isActive || framework === undefined || framework.terminating) {
    dropMessage(state, effects, 'ignoring a kill: the framework is unknown or terminating', { taskId, phase });
    return;
  }
  const task = framework.tasks.get(taskId);
  if (task === undefined) {
    const to = droppedState(framework);
    const text = 'Cannot find executor';
    updateByAgent(state, framework, taskId, to, 'REASON_EXECUTOR_TERMINATED', text, undefined, effects);
    return;
  }
  if (message.preemption !== undefined) task.preemption = message.preemption;
  killKnown(state, task, killPolicy, effects);
}

/** Kills a known task; without a given policy by its own. */
export function killKnown(state: AgentState, task: Task, policy: KillPolicy | undefined, effects: Effects): void {
  if (releaseEnd(state, task, effects)) return;

  noteStop(task, effects);
  const { executor } = task;
  if (executor.state === 'TERMINATING' || executor.state === 'TERMINATED') {
    log(effects, 'info', 'ignoring a kill: the executor is terminating', { taskId: task.id, executorId: executor.id });
    task.kill = { policy };
    return;
  }
  if (task.stage === 'QUEUED') {
    killQueued(state, executor.framework, task, effects);
    return;
  }
  task.kill = { policy };
  sendKill(task, effects);
}

/** Kills a queued task with its group. An executor without remaining tasks is shut down when it subscribes. */
function killQueued(state: AgentState, framework: Framework, task: Task, effects: Effects): void {
  const { executor, group } = task;
  const grouped = group !== null && executor.state === 'REGISTERING';
  const text = grouped
    ? 'A task within the task group was killed before delivery to the executor'
    : 'Killed before delivery to the executor';
  const reason = 'REASON_TASK_KILLED_DURING_LAUNCH';
  for (const { id } of group === null ? [task] : group.tasks) {
    updateByAgent(state, framework, id, 'TASK_KILLED', reason, text, executor.id, effects);
  }
}
