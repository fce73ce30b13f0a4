/**
 * Tasks that return after their framework was told TASK_LOST. Most frameworks launch the work again, and it must not
 * run twice. Others never retry, and need the result. The master cannot tell a retry from other work, so it kills such
 * a task as soon as the framework has launched anything since the report, and lets it run until then.
 *
 * A task that is killed at its return, or that has ended with its agent, is **written off**: the framework gets no
 * further status unless the task has finished. A second failure would make the framework retry a second time.
 */
import type { ReportedTask } from '../../../protocol/messages/agent.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { MasterEffect } from '../events.js';
import { info } from '../send.js';
import type { Framework, Task } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import { killTask } from './kill.js';

/** Call it for each task that an agent reports, and that the master did not have. */
export function noteReturn(task: Task, { statuses }: ReportedTask, effects: MasterEffect[]): void {
  const { losses } = task.framework;
  const acceptsAtReport = losses.reported.get(task.id);
  if (acceptsAtReport === undefined) return;

  losses.reported.delete(task.id);
  if (hasReleasedResources(task.state)) {
    if (statuses?.at(-1)?.reason === 'REASON_AGENT_RESTARTED') losses.writtenOff.add(task);
  } else if (acceptsAtReport === losses.accepts) losses.returned.add(task);
  else {
    losses.writtenOff.add(task);
    killDuplicate(task, effects);
  }
}

/** Call it when a framework launches tasks. */
export function noteLaunch({ losses }: Framework, effects: MasterEffect[]): void {
  losses.accepts++;
  if (losses.returned.size === 0) return;

  for (const task of losses.returned) if (!hasReleasedResources(task.state)) killDuplicate(task, effects);
  losses.returned.clear();
}

function killDuplicate(task: Task, effects: MasterEffect[]): void {
  info(effects, 'killing a task that was reported as lost', { framework: task.framework.id, task: task.id });
  killTask(task, undefined, effects);
}

/** Whether the master acknowledges this status itself, instead of forwarding it. */
export function isWithheld(task: Task, { state }: TaskStatus): boolean {
  return task.framework.losses.writtenOff.has(task) && state !== 'TASK_FINISHED';
}
