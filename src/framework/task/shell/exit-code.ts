/** What a client reports of the end of a command: its exit code, or why the cluster has interrupted it. */
import { exitCodeIn } from '../../../containers/launch/wait-status.js';
import type { TaskState, TaskStatus } from '../../../protocol/messages/task.js';
import { outcomeOf } from '../core/outcome.js';

export interface TaskEnd {
  readonly state: TaskState;
  readonly message?: string | undefined;
}

/** The status of the task's command, as a shell reports it; 1 if the task has none. */
export function exitCodeOf({ state, message = '' }: TaskEnd): number {
  if (state === 'TASK_FINISHED') return 0;
  // A killed command may have exited with status 0.
  return exitCodeIn(message) || 1;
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
