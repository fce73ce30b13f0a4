/** The spread of samples, and whether a ratio exceeds it. */
import { type Estimate, estimate, isWithinNoise, MIN_SAMPLES } from '../../src/sim/report/estimate.js';
import type { Measurement } from './measure-case.js';
import { factorText } from './numbers.js';

export { type Estimate, estimate };

/** The samples of each process, in order. */
export function samplesByProcess({ samples, processes }: Measurement): readonly (readonly number[])[] {
  return processes ?? [samples];
}

/** From this spread on, a ratio shows a direction, but hardly a factor. */
const ROUGH_SPREAD = 0.4;

function spreadOf(estimates: readonly Estimate[]): number {
  return Math.hypot(...estimates.map(({ median, low, high }) => (median === 0 ? 0 : (high - low) / 2 / median)));
}

export function isRough(own: Estimate, other: Estimate): boolean {
  return spreadOf([own, other]) >= ROUGH_SPREAD;
}

/** `±12%`: half of the range, relative to the median. For a ratio, give both of its estimates. '' if it is unknown. */
export function spreadText(...estimates: readonly Estimate[]): string {
  if (estimates.some(({ count }) => count < MIN_SAMPLES)) return '';

  const percent = Math.round(100 * spreadOf(estimates));
  return percent > 99 ? '(noisy)' : `±${percent}%`;
}

/** How one cost compares with another. */
export interface Gain {
  /** The other cost divided by this one. */
  readonly ratio: number;
  /** `unknown`: the samples are too few to show the noise. */
  readonly kind: 'less' | 'more' | 'noise' | 'unknown';
}

export function gainOf(own: Estimate, other: Estimate): Gain {
  const ratio = other.median / own.median;
  if (Math.min(own.count, other.count) < MIN_SAMPLES) return { ratio, kind: 'unknown' };
  if (isWithinNoise(own, other) || !Number.isFinite(Math.log(ratio))) return { ratio, kind: 'noise' };
  return { ratio, kind: ratio > 1 ? 'less' : 'more' };
}

/** `3.2× as fast`, or why there is no such claim. */
export function gainText({ ratio, kind }: Gain, isMemory = false): string {
  if (kind === 'unknown') return 'too few samples';
  if (kind === 'noise') return 'within noise';

  if (isMemory) return `${factorText(1 / ratio)}× the memory`;
  return kind === 'less' ? `${factorText(ratio)}× as fast` : `${factorText(1 / ratio)}× as slow`;
}
