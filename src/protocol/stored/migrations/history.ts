/** Migrates blocks of the history as they are read. Before 0.2.0, they had neither exits nor `runsJobs`. */
import { type CommandExit, exitOf } from '../../messages/command-exit.js';
import { exitIn } from '../../messages/exit-text.js';
import type { TaskState } from '../../messages/task.js';
import { withRunsJobs } from './runs-jobs.js';

export function migrateOwner<T extends { readonly framework: string; readonly runsJobs?: boolean }>(owner: T): T {
  return withRunsJobs(owner, owner.framework);
}

/** The exit of a row that has no flag for it. */
export function migrateExit(state: TaskState, message: string): CommandExit {
  return exitOf({ state, ...exitIn(message) });
}
