/** Medians and percentiles of samples. */
import { quantile } from '../../src/sim/report/estimate.js';

export { quantile };

export interface Summary {
  readonly count: number;
  readonly min: number;
  readonly median: number;
  readonly p99: number;
}

export function summarize(samples: readonly number[]): Summary {
  const sorted = [...samples].sort((a, b) => a - b);
  return { count: sorted.length, min: sorted[0] ?? NaN, median: quantile(sorted, 0.5), p99: quantile(sorted, 0.99) };
}

/** At most `most` samples: all of them in order, or evenly spaced quantiles. */
export function thinned(samples: readonly number[], most: number): number[] {
  if (samples.length <= most) return [...samples];
  const sorted = [...samples].sort((a, b) => a - b);
  return Array.from({ length: most }, (_, i) => quantile(sorted, i / (most - 1)));
}
