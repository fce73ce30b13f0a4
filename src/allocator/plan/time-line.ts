/**
 * The time line of a plan: steps that are short soon and long later (docs/plan.md).
 *
 * A time is a boundary if it is a multiple of the step at its distance from now. As time passes, that step can only get
 * shorter, so a boundary stays one until it is reached, and no planned start is ever rounded again.
 */

/** The shortest step, in milliseconds; a power of two, like all steps. */
export const SHORTEST_STEP_MS = 2 ** 14;

export interface TimeLineOptions {
  /** A step is at most this fraction (1/fineness) of its distance from now, or the shortest one. */
  readonly fineness: number;
  /** Nothing is planned that starts later than this. */
  readonly horizonMs: number;
}

export class TimeLine {
  private readonly starts: number[];

  constructor(nowMs: number, { fineness, horizonMs }: TimeLineOptions) {
    const starts = [nowMs];
    let size = SHORTEST_STEP_MS;
    for (let at = nowMs; at < nowMs + horizonMs; ) {
      // Boundaries of a longer step are also boundaries of the shorter ones.
      at = (Math.floor(at / size) + 1) * size;
      while (2 * size * fineness <= at - nowMs) {
        size *= 2;
        if (at % size !== 0) at += size / 2;
      }
      starts.push(at);
    }
    this.starts = starts;
  }

  /** The start of each step, ascending; the first is now. The last step has no end. */
  get startsMs(): readonly number[] {
    return this.starts;
  }

  get nowMs(): number {
    return this.starts[0]!;
  }

  /** REQUIRES: it is before the second step. */
  moveTo(nowMs: number): void {
    this.starts[0] = nowMs;
  }

  get count(): number {
    return this.startsMs.length;
  }

  /** The first step that starts at this time or later; `count` if none does. */
  firstFrom(ms: number): number {
    const { startsMs } = this;
    if (ms <= startsMs[1]!) return ms <= startsMs[0]! ? 0 : 1;
    let low = 2;
    let high = startsMs.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (startsMs[middle]! < ms) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The step that contains this time; the first one for the past. */
  stepAt(ms: number): number {
    const first = this.firstFrom(ms);
    return first > 0 && this.startsMs[first] !== ms ? first - 1 : first;
  }

  /** The last step in which work needs its resources. */
  lastStep(startMs: number, lengthMs: number): number {
    return Math.max(this.stepAt(startMs), this.firstFrom(Math.max(startMs, this.startsMs[0]!) + lengthMs) - 1);
  }
}
