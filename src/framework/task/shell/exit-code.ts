/** What a client reports of the end of a command: its exit code, or why the cluster has interrupted it. */
import type { TaskJson } from '../../../protocol/master-responses.js';
import { type CommandExit, exitInResponse, exitOf, shellStatusOf } from '../../../protocol/messages/command-exit.js';
import type { TaskState, TaskStatus } from '../../../protocol/messages/task.js';
import { outcomeOf } from '../core/outcome.js';

export interface TaskEnd extends CommandExit {
  readonly state: TaskState;
}

/** Whether the command has an exit code or a signal of its own. */
export function hasOwnExit(end: TaskEnd): boolean {
  return shellStatusOf(exitOf(end)) !== undefined;
}

/** The status of the task's command, as a shell reports it; 1 if the task has none. */
export function exitCodeOf(end: TaskEnd): number {
  if (end.state === 'TASK_FINISHED') return 0;
  // A killed command may have exited with status 0.
  return shellStatusOf(end) || 1;
}

/** The same for a task in a response of the master. */
export function exitCodeOfTask(task: TaskJson): number {
  return exitCodeOf({ state: task.state, ...exitInResponse(task) });
}

/** Why the cluster, and not the command, has ended a task; null if the end is the command's own. */
export function interruptionOf(status: TaskStatus): string | null {
  const details = status.message === undefined ? '' : ` (${status.message})`;
  switch (outcomeOf(status)) {
    case 'evicted':
      return status.reason === 'REASON_AGENT_DRAINING' ? 'was killed: its agent is drained' : `was preempted${details}`;
    case 'lost':
      return `was lost${details}`;
    case 'unreachable':
      return 'was lost: its agent is unreachable';
    default:
      return null;
  }
}
