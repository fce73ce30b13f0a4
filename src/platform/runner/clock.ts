/**
 * The clock of a driver: current time, wake-ups, and deferred calls. The runner uses no other clock, so it works with
 * real time (this file) and with the virtual time of the simulator. `nowMs` never goes back.
 */
import { timerMs } from '../../base/duration.js';

export interface Clock {
  /** Whole milliseconds since 1970. */
  nowMs(): number;
  /** Calls back once, as soon as `nowMs() >= atMs`. Returns a function that cancels it. */
  wakeAt(atMs: number, callback: () => void): () => void;
  /** Calls back once, after all readable sockets have been read. */
  defer(callback: () => void): void;
}

/**
 * The real clock. It starts with the time of day and then follows the monotonic clock, so it does not jump when the
 * time of day is changed. Long waits are split. `originMs` is the time of day at the start of the process.
 */
export function createRealClock(originMs = performance.timeOrigin): Clock {
  const nowMs = (): number => Math.floor(originMs + performance.now());
  return {
    nowMs,
    wakeAt(atMs, callback) {
      let handle: NodeJS.Timeout;
      const wait = (): void => {
        const leftMs = atMs - nowMs();
        if (leftMs <= 0) callback();
        else handle = setTimeout(wait, timerMs(leftMs));
      };
      handle = setTimeout(wait, timerMs(atMs - nowMs()));
      return () => {
        clearTimeout(handle);
      };
    },
    defer(callback) {
      setImmediate(callback);
    },
  };
}
