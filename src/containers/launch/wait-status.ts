/**
 * Wait statuses of wait(2): exit code × 256, or the number of a signal. Mesos has that number in its messages, and its
 * texts describe it; so does mete. Source: POSIX wait.h, strsignal(3).
 */
import { constants } from 'node:os';

/** Descriptions of signals as in strsignal(3) of glibc. */
const SIGNAL_TEXTS: Readonly<Record<string, string>> = {
  SIGHUP: 'Hangup',
  SIGINT: 'Interrupt',
  SIGQUIT: 'Quit',
  SIGILL: 'Illegal instruction',
  SIGTRAP: 'Trace/breakpoint trap',
  SIGABRT: 'Aborted',
  SIGBUS: 'Bus error',
  SIGFPE: 'Floating point exception',
  SIGKILL: 'Killed',
  SIGUSR1: 'User defined signal 1',
  SIGSEGV: 'Segmentation fault',
  SIGUSR2: 'User defined signal 2',
  SIGPIPE: 'Broken pipe',
  SIGALRM: 'Alarm clock',
  SIGTERM: 'Terminated',
  SIGXCPU: 'CPU time limit exceeded',
  SIGXFSZ: 'File size limit exceeded',
};

/** The wait status for an exit code, or for a signal (then `code` is null). */
export function waitStatus(code: number | null, signal: NodeJS.Signals | null): number {
  if (signal !== null) return constants.signals[signal];
  return ((code ?? 0) & 0xff) << 8;
}

/** Whether the exit code is 0. */
export function isSuccess(status: number): boolean {
  return status === 0;
}

/** The exit codes of a shell for a program that cannot be started. */
const NOT_STARTED = { ENOENT: 127, EACCES: 126 } as const;

/** The error in a text about a program that cannot be started; undefined for other texts. */
function startErrorIn(text: string): keyof typeof NOT_STARTED | undefined {
  return /\bcannot be started: [^]*\((ENOENT|EACCES)\)/.exec(text)?.[1] as keyof typeof NOT_STARTED | undefined;
}

/**
 * The exit code that a shell would report for a described end (`Command terminated with signal Killed` is 137) or for a
 * program that cannot be started; undefined for other texts.
 */
export function exitCodeIn(text: string): number | undefined {
  const notStarted = startErrorIn(text);
  if (notStarted !== undefined) return NOT_STARTED[notStarted];
  const exited = /\bexited with status (\d+)/.exec(text)?.[1];
  if (exited !== undefined) return Number(exited);
  const signal = /\bterminated with signal ([^,]+)/.exec(text)?.[1];
  if (signal === undefined) return undefined;
  const unnamed = /^Unknown signal (\d+)/.exec(signal)?.[1];
  if (unnamed !== undefined) return 128 + Number(unnamed);
  const numbers = Object.entries(constants.signals);
  const found = numbers.find(([name]) => name === signal || SIGNAL_TEXTS[name] === signal);
  return found === undefined ? undefined : 128 + found[1];
}

/** Describes a wait status in Mesos' words: `exited with status 3`, `terminated with signal Killed`. */
export function describeWaitStatus(status: number): string {
  const signal = status & 0x7f;
  if (signal === 0) return `exited with status ${(status >> 8) & 0xff}`;
  const name = Object.entries(constants.signals).find(([, number]) => number === signal)?.[0];
  const text = name === undefined ? `Unknown signal ${signal}` : (SIGNAL_TEXTS[name] ?? name);
  return `terminated with signal ${text}`;
}

/** Stands for a status that is not known: only the parent of a process learns its exit status. */
export const UNKNOWN_STATUS = -1;
