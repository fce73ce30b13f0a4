/**
 * Reads the end of a command from the message of its status. Mesos' own executors have no fields for it. The patterns
 * are the words of those programs, so they do not change when a message of mete is reworded.
 */
import { type CommandExit, NO_EXIT, START_EXIT_CODES, type StartErrorCode } from './command-exit.js';
import type { ExecutorCall } from './messages.js';
import type { EndFields, TaskStatus } from './task.js';

/** The signals of Linux from number 1 on: the text of strsignal(3) where Mesos uses it, and else the name. */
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

const TAKEN_PORT = /Port (\d+) is in use by another program$/;

function endFieldsIn({ state, reason, message = '' }: TaskStatus): EndFields {
  // The message of a live task may be about the command of its health check.
  if (state !== 'TASK_FAILED' && state !== 'TASK_KILLED' && state !== 'TASK_GONE_BY_OPERATOR') return NO_EXIT;

  const port = reason === 'REASON_CONTAINER_LAUNCH_FAILED' ? TAKEN_PORT.exec(message)?.[1] : undefined;
  return port === undefined ? exitIn(message) : { takenPort: Number(port) };
}

function hasEndFields({ exitCode, signal, takenPort }: TaskStatus): boolean {
  return exitCode !== undefined || signal !== undefined || takenPort !== undefined;
}

/** A status with the fields that its message implies; the same object if it needs none. */
export function withEndFields(status: TaskStatus): TaskStatus {
  const fields = hasEndFields(status) ? NO_EXIT : endFieldsIn(status);
  return fields === NO_EXIT ? status : { ...status, ...fields };
}

function withEndInStatus<T extends { readonly status: TaskStatus }>(holder: T): T {
  const status = withEndFields(holder.status);
  return status === holder.status ? holder : { ...holder, status };
}

/** A call of Mesos' executor API, with the fields that the messages of its statuses imply. */
export function withEndsInCall(call: ExecutorCall): ExecutorCall {
  if (call.type === 'EXECUTOR_UPDATE') return withEndInStatus(call);
  if (call.type !== 'EXECUTOR_SUBSCRIBE' || call.unacknowledgedUpdates === undefined) return call;

  return { ...call, unacknowledgedUpdates: call.unacknowledgedUpdates.map(withEndInStatus) };
}
