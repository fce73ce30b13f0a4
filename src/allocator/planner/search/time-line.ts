/**
 * The time line of a plan: steps that are short soon and long later (docs/run/plan.md).
 *
 * A time is a boundary if it is a multiple of the step at its distance from now. As time passes, that step can only get
 * shorter, so a boundary stays one until it is reached, and no planned start is ever rounded again.
 */

/** The shortest step, in milliseconds; a power of two, like all steps. */
const SHORTEST_STEP_MS = 2 ** 14;

/** So many shortest steps from now, a step is found in a table instead of by a search. */
const TABLE_SIZE = 1024;

/** The start of the shortest step that contains a time. The time line of the allocator is the same during all of it. */
export function stepStartMs(atMs: number): number {
  return Math.floor(atMs / SHORTEST_STEP_MS) * SHORTEST_STEP_MS;
}

export interface TimeLineOptions {
  /** A step is at most this fraction (1/fineness) of its distance from now, or the shortest one. */
  readonly fineness: number;
  /** Nothing is planned that starts later than this. */
  readonly horizonMs: number;
}

export class TimeLine {
  private readonly starts: number[];
  /** For each multiple of the shortest step from the second step on, the first step that starts then or later. */
  private readonly table = new Uint16Array(TABLE_SIZE);

  constructor(nowMs: number, { fineness, horizonMs }: TimeLineOptions) {
    const starts = [nowMs];
    let size = SHORTEST_STEP_MS;
    for (let at = nowMs; at < nowMs + horizonMs;) {
      // Boundaries of a longer step are also boundaries of the shorter ones.
      at = (Math.floor(at / size) + 1) * size;
      while (2 * size * fineness <= at - nowMs) {
        size *= 2;
        if (at % size !== 0) at += size / 2;
      }
      starts.push(at);
    }
    this.starts = starts;
    for (let at = 0, step = 1; at < TABLE_SIZE; at++) {
      if (step < starts.length && starts[step]! < starts[1]! + at * SHORTEST_STEP_MS) step++;
      this.table[at] = step;
    }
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

  /** The number of last steps that another time line has, too. Their first steps do not count. */
  commonSteps({ starts: other }: TimeLine): number {
    const { starts } = this;
    const most = Math.min(starts.length, other.length) - 1;
    let steps = 0;
    while (steps < most && starts.at(-1 - steps) === other.at(-1 - steps)) steps++;
    return steps;
  }

  /** The first step that starts at this time or later; `count` if none does. */
  firstFrom(ms: number): number {
    const { startsMs } = this;
    if (ms <= startsMs[0]!) return 0;
    // The second step starts at most one shortest step after the first.
    const distance = Math.ceil((ms - startsMs[1]!) / SHORTEST_STEP_MS);
    if (distance < TABLE_SIZE) return this.table[distance | 0]!;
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
