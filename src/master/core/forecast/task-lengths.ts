/**
 * Estimates the distribution of task run times by survival analysis. A table groups task ages into buckets, and gives
 * the hazard of each: if 10 tasks reached a bucket and 2 of them ended in it, the hazard is 0.2. This method can also
 * use tasks that are still running, or whose beginning was not observed.
 *
 * The tables form a tree: cluster, role, framework, task size. Each table is blended with its parent, which matters
 * most where the table has few observations.
 */

/**
 * Task ages are grouped into the buckets of a logarithmic histogram. Each doubling of the age has 8 buckets, and 32
 * doublings cover 100 ms to 13 years.
 */
const PER_DOUBLING = 8;
const FIRST_MS = 100;
const AGES = 32 * PER_DOUBLING;

/**
 * The default probability that a task which has reached an age bucket ends in that bucket. The value is chosen so that,
 * of the tasks of any age, half end before they are twice as old.
 */
const PRIOR_RATE = 1 - 2 ** (-1 / PER_DOUBLING);

/**
 * Smooths run-time estimates that are based on few tasks. For example, a framework's estimate is blended with its
 * role's estimate. In that blend, the role's estimate counts as this many observed tasks.
 */
const PARENT_WEIGHT = 1;
/** The broadest estimate is blended with `PRIOR_RATE`, which counts as this many observed tasks. */
const PRIOR_WEIGHT = 0.1;

/** Caps the probability `p` that a task ends in a histogram bucket, so that `log(1 - p)` is finite. */
const ALMOST_ALL = 0.999;

function intervalOf(ageMs: number): number {
  if (ageMs < FIRST_MS) return 0;
  return Math.min(AGES - 1, 1 + Math.floor(Math.log2(ageMs / FIRST_MS) * PER_DOUBLING));
}

const STARTS = Float64Array.from({ length: AGES + 1 }, (_, at) => {
  return at === 0 ? 0 : FIRST_MS * 2 ** ((at - 1) / PER_DOUBLING);
});

export class TaskLengths {
  /** The number of tasks that ended at each age. */
  private readonly ends = new Float64Array(AGES);
  /**
   * The shortest and the longest observed run time in each histogram bucket. If all tasks run about equally long, these
   * give a more precise estimate than the bucket's bounds.
   */
  private readonly first = new Float64Array(AGES).fill(Infinity);
  private readonly last = new Float64Array(AGES);
  /**
   * A difference array of the number of tasks that were seen running in each age bucket. A task seen in buckets 2 to 4
   * adds 1 at index 2 and -1 at index 5, so the prefix sums give the counts.
   */
  private readonly moves = new Float64Array(AGES + 1);
  /**
   * For each histogram bucket: -log of the probability that a task runs long enough to reach it (the cumulative
   * hazard). Computed on first use.
   */
  private hazards: Float64Array | null = null;
  /** The number of tasks that were seen to end. */
  ended = 0;

  constructor(private readonly parent: TaskLengths | null = null) {}

  /**
   * Records that a task was running from age `fromMs` to age `toMs`. Also updates the parent distributions.
   * REQUIRES: `endOf` has not been called yet, because its cache would become stale.
   */
  observe(fromMs: number, toMs: number, hasEnded: boolean): void {
    const first = fromMs <= 0 ? 0 : intervalOf(fromMs) + 1;
    const last = intervalOf(toMs) + (hasEnded ? 1 : 0);
    if (hasEnded) this.ended++;
    if (last > first) {
      this.moves[first]!++;
      this.moves[last]!--;
      if (hasEnded) this.recordEnd(last - 1, toMs);
    }
    this.parent?.observe(fromMs, toMs, hasEnded);
  }

  /**
   * Estimates the total run time of a task that has already run for `ageMs`. `quantile` is in [0, 1); 0.5 gives the
   * median. Returns Infinity if the result exceeds the largest age in the table.
   */
  endOf(ageMs: number, quantile: number): number {
    const hazards = (this.hazards ??= this.cumulated());
    const now = intervalOf(ageMs);
    const [start, end] = this.span(now);
    const passed = ageMs < start ? 0 : ageMs >= end ? 1 : (ageMs - start) / (end - start);
    const target = hazards[now]! + (hazards[now + 1]! - hazards[now]!) * passed - Math.log(1 - quantile);
    if (target >= hazards[AGES]!) return Infinity;
    let low = now;
    let high = AGES;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (hazards[middle]! <= target) low = middle;
      else high = middle;
    }
    const part = (target - hazards[low]!) / (hazards[low + 1]! - hazards[low]!);
    const [first, last] = this.span(low);
    return Math.max(ageMs, first + part * (last - first));
  }

  private recordEnd(at: number, toMs: number): void {
    this.ends[at]!++;
    this.first[at] = Math.min(this.first[at]!, toMs);
    this.last[at] = Math.max(this.last[at]!, toMs);
  }

  /**
   * The shortest and longest observed run time in histogram bucket `at`. If no task ended in that bucket, uses the
   * broader tables (framework, role, cluster), and finally the bucket's bounds.
   */
  private span(at: number): readonly [fromMs: number, toMs: number] {
    if (this.ends[at]! > 0) return [this.first[at]!, this.last[at]!];
    return this.parent?.span(at) ?? [STARTS[at]!, STARTS[at + 1]!];
  }

  /**
   * For each age bucket, the probability that a task ends at that age, given that it has run that long. To smooth
   * sparse data, the observations are blended with the parent distribution, or with `PRIOR_RATE` if there is no parent.
   */
  private rates(): Float64Array {
    const above = this.parent?.rates();
    const weight = above === undefined ? PRIOR_WEIGHT : PARENT_WEIGHT;
    let observed = 0;
    return this.ends.map((ends, at) => {
      observed += this.moves[at]!;
      return (ends + weight * (above?.[at] ?? PRIOR_RATE)) / (observed + weight);
    });
  }

  private cumulated(): Float64Array {
    const sums = new Float64Array(AGES + 1);
    this.rates().forEach((rate, at) => (sums[at + 1] = sums[at]! - Math.log(1 - Math.min(ALMOST_ALL, rate))));
    return sums;
  }
}
