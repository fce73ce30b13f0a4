/** Exponential backoff: the delay before a retry doubles with each attempt, up to a limit. */

/** The delay after a failed attempt; the first attempt has the number 0. */
export function backoffMs(attempt: number, firstMs: number, maxMs = Infinity): number {
  // 2 ** 1024 is Infinity, and 0 * Infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(attempt, 1000), maxMs);
}

/** The delay after one of `lastMs`, for state that has the last delay rather than a count. */
export function nextBackoffMs(lastMs: number, maxMs = Infinity): number {
  return backoffMs(1, lastMs, maxMs);
}

/** Counts the attempts, for callers that keep no count of their own. */
export interface Backoff {
  /** The delay before the next attempt, in milliseconds. */
  next(): number;
  /** Starts again with the first delay: an attempt has succeeded. */
  reset(): void;
}

export function createBackoff(firstMs: number, maxMs: number): Backoff {
  let attempt = 0;
  return {
    next: () => backoffMs(attempt++, firstMs, maxMs),
    reset() {
      attempt = 0;
    },
  };
}
