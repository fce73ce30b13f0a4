/** The spread of samples, and whether a difference between two measurements exceeds it. */

/** The median of a step, and the range in which its samples usually are. */
export interface Estimate {
  readonly median: number;
  readonly low: number;
  readonly high: number;
  readonly count: number;
  /** What shows the noise: the median of each process, or the samples of the only one. */
  readonly runs: readonly number[];
  /** Set if `runs` are of several processes. */
  readonly hasProcesses?: true;
}

/** Fewer samples have no known spread, and no meaningful quartiles. */
export const MIN_SAMPLES = 3;
const MIN_SAMPLES_FOR_QUARTILES = 5;

/** Equal code differs by this factor from process to process, even on a quiet machine. */
export const MIN_RATIO = 1.1;

/** The quantile (0 to 1) of sorted samples, with linear interpolation. */
export function quantile(ordered: readonly number[], share: number): number {
  if (ordered.length === 0) return NaN;
  const place = share * (ordered.length - 1);
  const low = ordered[Math.floor(place)]!;
  const high = ordered[Math.ceil(place)]!;
  return low + (high - low) * (place - Math.floor(place));
}

function sorted(samples: readonly number[]): number[] {
  return [...samples].sort((a, b) => a - b);
}

/** The range is that between the quartiles, widened to the median of each process: a whole process can be slow. */
export function estimate(processes: readonly (readonly number[])[]): Estimate {
  const all = sorted(processes.flat());
  const tail = all.length < MIN_SAMPLES_FOR_QUARTILES ? 0 : 0.25;
  const medians = processes.map((samples) => quantile(sorted(samples), 0.5));
  return {
    median: quantile(all, 0.5),
    low: Math.min(quantile(all, tail), ...medians),
    high: Math.max(quantile(all, 1 - tail), ...medians),
    count: all.length,
    ...(processes.length > 1 ? { runs: medians, hasProcesses: true } : { runs: all }),
  };
}

export function isWithinNoise(a: Estimate, b: Estimate): boolean {
  const ratio = a.median / b.median;
  return (a.low <= b.high && b.low <= a.high) || Math.max(ratio, 1 / ratio) < MIN_RATIO;
}
