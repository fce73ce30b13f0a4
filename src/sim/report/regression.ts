/** Whether a figure has become worse, for `--threshold` of `mete bench compare` and `mete load compare`. */
import { type Estimate, isWithinNoise, MIN_SAMPLES } from './estimate.js';

/** A figure in the baseline, and in a later measurement. */
export interface Change {
  readonly name: string;
  readonly better: 'more' | 'less';
  readonly before: Estimate;
  readonly after: Estimate;
}

export interface Comparison {
  readonly changes: readonly Change[];
  /** Failed runs, and whatever else keeps the two from being compared. */
  readonly faults: readonly string[];
}

/** Single samples of equal code differ by this factor on a shared machine. */
const UNKNOWN_NOISE_RATIO = 2;

/** By how much it is worse, as a share of the baseline; negative if it is better. */
export function worsening({ better, before, after }: Change): number {
  if (after.median === before.median) return 0;

  const growth = after.median / before.median - 1;
  return better === 'less' ? growth : -growth;
}

export function isBeyondNoise({ before, after }: Change): boolean {
  if (isWithinNoise(before, after)) return false;
  if (Math.min(before.count, after.count) >= MIN_SAMPLES) return true;

  return Math.max(after.median / before.median, before.median / after.median) >= UNKNOWN_NOISE_RATIO;
}
