/**
 * Timers of any duration. Those of Node expire at once if they are longer than 24 days, and `AbortSignal.timeout`
 * throws for a fraction. The linter allows Node's own functions only with constant times.
 */
import { MAX_TIMER_MS, timerMs } from './duration.js';

/** As `setTimeout`, also for long delays. */
export function startTimer(act: () => void, ms: number): NodeJS.Timeout {
  return ms > MAX_TIMER_MS ? startInParts(act, ms, false) : setTimeout(act, timerMs(ms));
}

/** As `setInterval`, also for long intervals. */
export function startInterval(act: () => void, ms: number): NodeJS.Timeout {
  return ms > MAX_TIMER_MS ? startInParts(act, ms, true) : setInterval(act, timerMs(ms));
}

/** As `AbortSignal.timeout`, also for fractions and long delays. */
export function timeoutSignal(ms: number): AbortSignal {
  if (ms <= MAX_TIMER_MS) return AbortSignal.timeout(timerMs(ms));

  const controller = new AbortController();
  startTimer(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms).unref();

  return controller.signal;
}

/** Splits a long delay into equal parts, which one timer of Node runs in turn. */
function startInParts(act: () => void, ms: number, repeats: boolean): NodeJS.Timeout {
  const boundedMs = Math.min(ms, Number.MAX_SAFE_INTEGER);
  const parts = Math.ceil(boundedMs / MAX_TIMER_MS);
  let partsDone = 0;

  const endPart = (): void => {
    partsDone = (partsDone + 1) % parts;
    if (partsDone > 0 || repeats) timer.refresh();
    if (partsDone === 0) act();
  };
  const timer = setTimeout(endPart, timerMs(boundedMs / parts));

  return timer;
}
