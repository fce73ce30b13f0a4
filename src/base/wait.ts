/** Waiting with promises. The global timers are used, so that the fake timers of tests apply. */
import { startTimer } from './long-timer.js';

/** Resolves after some time, or as soon as one of the signals is aborted. */
export function sleep(ms: number, ...signals: readonly AbortSignal[]): Promise<void> {
  if (signals.some((signal) => signal.aborted)) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      for (const signal of signals) signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = startTimer(done, ms);
    for (const signal of signals) signal.addEventListener('abort', done);
  });
}

/** The result of `work`, or `late` if that takes longer than `limitMs`. */
export async function atMost<T, L = undefined>(limitMs: number, work: Promise<T>, late?: L): Promise<T | L> {
  let timer: NodeJS.Timeout | undefined;
  const over = new Promise<L>((resolve) => (timer = startTimer(() => resolve(late as L), limitMs)));
  try {
    return await Promise.race([work, over]);
  } finally {
    clearTimeout(timer);
  }
}

const LATE = Symbol('late');

/** The result of `work`; if that takes longer than `limitMs`, throws `timeout()` and drops the late result. */
export async function withTimeout<T>(limitMs: number, work: Promise<T>, timeout: () => Error): Promise<T> {
  const result = await atMost<T, typeof LATE>(limitMs, work, LATE);
  if (result === LATE) throw timeout();
  return result;
}
