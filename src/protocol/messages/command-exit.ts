/** How the command of a task has ended: with an exit code, or by a signal. */
import type { TaskState } from './task.js';

/** At most one field is set; none if the command has not run, or if its end is unknown or was not its own. */
export interface CommandExit {
  /** As in a shell, 127 for a program that is not found, and 126 for one that cannot be executed. */
  readonly exitCode?: number;
  readonly signal?: number;
}

export const NO_EXIT: CommandExit = {};
const SUCCESSFUL_EXIT: CommandExit = { exitCode: 0 };

/** The exit codes of a shell for a program that cannot be started, by the error of the system. */
export const START_EXIT_CODES = { ENOENT: 127, EACCES: 126 } as const;
export type StartErrorCode = keyof typeof START_EXIT_CODES;

/** The exit in a status. TASK_FINISHED implies the code 0, so that the most frequent end needs no field. */
export function exitOf({ state, exitCode, signal }: CommandExit & { readonly state: TaskState }): CommandExit {
  if (state === 'TASK_FINISHED') return SUCCESSFUL_EXIT;
  if (signal !== undefined) return { signal };
  return exitCode === undefined ? NO_EXIT : { exitCode };
}

/** An exit in the responses of the master; null where `CommandExit` has no field. */
export interface ExitJson {
  readonly exit_code: number | null;
  readonly signal: number | null;
}

export function viewExit({ exitCode, signal }: CommandExit): ExitJson {
  return { exit_code: exitCode ?? null, signal: signal ?? null };
}

export function exitInResponse({ exit_code: exitCode = null, signal = null }: Partial<ExitJson>): CommandExit {
  if (signal !== null) return { signal };
  return exitCode === null ? NO_EXIT : { exitCode };
}

/** The status that a shell reports for an exit: 137 for SIGKILL. Undefined if there is no exit. */
export function shellStatusOf({ exitCode, signal }: CommandExit): number | undefined {
  return signal === undefined ? exitCode : 128 + signal;
}

/** The header with the exit code of a shell in the response of an agent that cannot start a program. */
export const EXIT_CODE_HEADER = 'x-mete-exit-code';
