/**
 * Detects the exit of processes that are not children of this one by polling, a few at a time, so that thousands cost
 * little. A process is identified by pid and start time, since pids are reused.
 */
import { isAlive } from '../../platform/system/processes.js';

export { isAlive };

/** Poll interval, and processes checked per poll. */
const POLL_MS = 100;
const BATCH_SIZE = 100;

interface Watched {
  readonly pid: number;
  readonly startTicks: number;
  readonly ended: () => void;
}

const watched = new Set<Watched>();
let timer: NodeJS.Timeout | null = null;

/** Checks the first processes and moves them to the end. */
function poll(): void {
  let left = Math.min(BATCH_SIZE, watched.size);
  for (const entry of watched) {
    if (left-- === 0) break;
    watched.delete(entry);
    if (isAlive(entry.pid, entry.startTicks)) watched.add(entry);
    else entry.ended();
  }
  if (watched.size > 0 || timer === null) return;
  clearInterval(timer);
  timer = null;
}

/** Resolves when the process has exited, within a second for up to a thousand processes. `signal` stops the watch. */
export function untilEnded(pid: number, startTicks: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const entry: Watched = { pid, startTicks, ended: resolve };
    signal.addEventListener('abort', () => void watched.delete(entry), { once: true });
    if (signal.aborted) return;
    watched.add(entry);
    timer ??= setInterval(poll, POLL_MS);
  });
}
