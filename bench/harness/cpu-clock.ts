/**
 * The CPU time of this process. Linux counts it in microseconds, but gVisor in ticks of 10 ms, and Windows in ticks of
 * 15.6 ms.
 */

/** A clock with longer ticks cannot time a step. */
const COARSE_MS = 0.5;

/** The clock is watched for so many ticks, but no longer than this. */
const TICKS = 3;
const WATCH_MS = 100;

/** Of all threads. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

let knownTickMs: number | undefined;

/** The smallest advance of the clock. The first call takes a few ticks. */
export function cpuTickMs(): number {
  if (knownTickMs !== undefined) return knownTickMs;

  const endMs = performance.now() + WATCH_MS;
  const advances: number[] = [];
  let lastMs = cpuMs();
  while (advances.length < TICKS && performance.now() < endMs) {
    const nowMs = cpuMs();
    if (nowMs > lastMs) advances.push(nowMs - lastMs);
    lastMs = nowMs;
  }

  knownTickMs = Math.min(WATCH_MS, ...advances);
  return knownTickMs;
}

/** A clock for work that never waits: the CPU time, or the wall time where that is too coarse. */
export function workMs(): number {
  return cpuTickMs() < COARSE_MS ? cpuMs() : performance.now();
}

/**
 * Starts to time work that never waits. The result returns its wall time, or its CPU time if that is less: time in
 * which the process had no processor is not that of the work.
 */
export function startStopwatch(): () => number {
  const startWorkMs = workMs();
  const startMs = performance.now();

  return () => {
    const wallMs = performance.now() - startMs;
    return Math.min(wallMs, workMs() - startWorkMs);
  };
}
