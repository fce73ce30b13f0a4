/**
 * Wait statuses of wait(2): exit code × 256, or the number of a signal. Mesos has that number in its messages, and its
 * texts describe it; so does mete. Source: POSIX wait.h, strsignal(3).
 */
import { constants } from 'node:os';
import type { CommandExit } from '../../protocol/messages/command-exit.js';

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

/** The exit code or the signal in a wait status. */
export function exitOfWaitStatus(status: number): CommandExit {
  const signal = status & 0x7f;
  return signal === 0 ? { exitCode: (status >> 8) & 0xff } : { signal };
}

/** Describes a signal as strsignal(3) does: `Killed`. */
export function describeSignal(signal: number): string {
  const name = Object.entries(constants.signals).find(([, number]) => number === signal)?.[0];
  return name === undefined ? `Unknown signal ${signal}` : (SIGNAL_TEXTS[name] ?? name);
}

/** Describes a wait status in Mesos' words: `exited with status 3`, `terminated with signal Killed`. */
export function describeWaitStatus(status: number): string {
  const { exitCode, signal } = exitOfWaitStatus(status);
  return signal === undefined ? `exited with status ${exitCode}` : `terminated with signal ${describeSignal(signal)}`;
}

/** Stands for a status that is not known: only the parent of a process learns its exit status. */
export const UNKNOWN_STATUS = -1;
