/** Signals that shut down an executor or a command host like a request of its agent. */
import { statSync } from 'node:fs';
import { startTimer } from '../../base/long-timer.js';

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;
/** Time for the exit itself, after the grace period. */
const MARGIN_MS = 1000;

/**
 * Calls `shutdown` for these signals. The process exits after the grace period even if a task cannot be ended, or if a
 * connection keeps the process alive. Returns a function that restores the default, which ends the process at once.
 */
export function onStopSignals(shutdown: (name: string) => void, graceMs: number): () => void {
  const stop = (name: string): void => {
    startTimer(() => process.exit(1), graceMs + MARGIN_MS).unref();
    shutdown(name);
  };
  for (const name of SIGNALS) process.on(name, stop);
  return () => {
    for (const name of SIGNALS) process.off(name, stop);
  };
}

/** Whether a file or directory was removed, also one that is still open or the current directory. */
export function isRemoved(path: string): boolean {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    return found === undefined || found.nlink === 0;
  } catch {
    return false;
  }
}
