/** Splits long computations, so that they do not block the event loop. */
import { setImmediate } from 'node:timers';

/** Maximum time without a pause. */
export const SLICE_MS = 8;

/** The range of a slice after a pause. */
const MIN_SLICE_MS = 4;
const MAX_SLICE_MS = 100;

export function pause(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

/** The computations that wait for their next slice, and when the latest one paused. */
const paused: ((otherWorkMs: number) => void)[] = [];
let pausedAtMs = 0;

function resumeNext(): void {
  const resume = paused.shift()!;
  if (paused.length > 0) setImmediate(resumeNext);

  const nowMs = performance.now();
  resume(nowMs - pausedAtMs);
  pausedAtMs = nowMs;
}

/**
 * The time of one response: `if (slice.isOver) await slice.next()`. Responses take turns, one in each iteration of the
 * event loop, so many of them delay other work no more than one does. A slice is half as long as the other work before
 * it, so responses keep a third of a saturated process.
 */
export class TimeSlice {
  private endMs = performance.now() + SLICE_MS;

  get isOver(): boolean {
    return performance.now() >= this.endMs;
  }

  async next(): Promise<void> {
    pausedAtMs = performance.now();
    const otherWorkMs = await new Promise<number>((resolve) => {
      if (paused.push(resolve) === 1) setImmediate(resumeNext);
    });
    this.endMs = performance.now() + Math.min(MAX_SLICE_MS, Math.max(MIN_SLICE_MS, otherWorkMs / 2));
  }
}

/** Collects all pieces, with pauses; stops when `isWanted` returns false. */
export async function gather<T>(pieces: Iterable<T>, isWanted: () => boolean = () => true): Promise<T[]> {
  const all: T[] = [];
  const slice = new TimeSlice();
  for (const piece of pieces) {
    all.push(piece);
    if (!slice.isOver) continue;
    await slice.next();
    if (!isWanted()) break;
  }
  return all;
}
