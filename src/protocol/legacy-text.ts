/**
 * The only module that reads facts from sentences and task ids. Releases before protocol version 5, and Mesos' own
 * executors, have no fields for these facts. Call it where their data comes in, so that other code sees only fields.
 *
 * The patterns are the words of those programs. They do not change when a message of this version is reworded.
 */
import { type CommandExit, NO_EXIT, START_EXIT_CODES, type StartErrorCode } from './messages/command-exit.js';

/** The signals of Linux from number 1 on: the text of strsignal(3) where releases used it, and else the name. */
const SIGNALS = [
  'Hangup',
  'Interrupt',
  'Quit',
  'Illegal instruction',
  'Trace/breakpoint trap',
  'Aborted',
  'Bus error',
  'Floating point exception',
  'Killed',
  'User defined signal 1',
  'Segmentation fault',
  'User defined signal 2',
  'Broken pipe',
  'Alarm clock',
  'Terminated',
  'SIGSTKFLT',
  'SIGCHLD',
  'SIGCONT',
  'SIGSTOP',
  'SIGTSTP',
  'SIGTTIN',
  'SIGTTOU',
  'SIGURG',
  'CPU time limit exceeded',
  'File size limit exceeded',
  'SIGVTALRM',
  'SIGPROF',
  'SIGWINCH',
  'SIGIO',
  'SIGPWR',
  'SIGSYS',
];

const NOT_STARTED = /\bcannot be started: [^]*\((ENOENT|EACCES)\)/;
const EXITED = /\b(?:Command|Container) exited with status (\d+)/;
const TERMINATED = /\b(?:Command|Container) terminated with signal (?:Unknown signal (\d+)|([^,]+))/;

/** The exit in the message of a task's last status, such as `Command terminated with signal Killed`. */
export function exitIn(message: string): CommandExit {
  const startError = NOT_STARTED.exec(message)?.[1] as StartErrorCode | undefined;
  if (startError !== undefined) return { exitCode: START_EXIT_CODES[startError] };

  const exitCode = EXITED.exec(message)?.[1];
  if (exitCode !== undefined) return { exitCode: Number(exitCode) };

  const [, number, text = ''] = TERMINATED.exec(message) ?? [];
  const signal = number === undefined ? SIGNALS.findIndex((known) => text.startsWith(known)) + 1 : Number(number);
  return signal === 0 ? NO_EXIT : { signal };
}

/** The number at the end of the id of a job's task: the time of its launch in milliseconds, or a little more. */
export function launchMsIn(taskId: string): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}
