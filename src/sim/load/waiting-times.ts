/**
 * Waiting times of tasks that have not been launched yet. Latency is otherwise measured at launch, so a master that
 * launches nothing would appear to have no latency.
 */
import { type DurationHistogram, percentileMs, recordDuration } from '../workloads/model/duration-histogram.js';

export interface WaitingTimes {
  /** Records the total number of submitted tasks at a time, in milliseconds; only differences matter. */
  readonly recordSubmitted: (atMs: number, submitted: number) => void;
  /**
   * Adds the waiting times of tasks that wait now. They are assumed to be the newest ones, so no time is overestimated.
   * Tasks that have waited less than the median are omitted: they may still become slow, and would lower the
   * percentiles.
   */
  readonly addWaiting: (times: DurationHistogram, atMs: number, waiting: number) => void;
}

export function createWaitingTimes(): WaitingTimes {
  /** Submitted tasks by the time they were first seen, oldest first. */
  let seen: { readonly atMs: number; readonly count: number }[] = [];
  let total = 0;
  return {
    recordSubmitted(atMs, submitted) {
      if (submitted === total) return;
      seen.push({ atMs, count: submitted - total });
      total = submitted;
    },
    addWaiting(times, atMs, waiting) {
      const usualMs = percentileMs(times, 50);
      let left = waiting;
      let i = seen.length - 1;
      for (; i >= 0 && left > 0; i--) {
        const count = Math.min(left, seen[i]!.count);
        left -= count;
        const waitedMs = atMs - seen[i]!.atMs;
        if (waitedMs > usualMs) recordDuration(times, waitedMs, count);
      }
      // Older tasks have been launched. A lost task that waits again counts from its loss.
      seen = seen.slice(i + 1);
    },
  };
}
