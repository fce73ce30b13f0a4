/** The exit code of commands that end with a task. */
import { exitCodeIn } from '../../../containers/launch/wait-status.js';
import type { TaskState } from '../../../protocol/messages/task.js';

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
