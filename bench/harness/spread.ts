/** Prints the spread of samples, and marks ratios that are within it. */
import { type Estimate, estimate, isWithinNoise, MIN_SAMPLES } from '../../src/sim/report/estimate.js';
import type { Measurement } from './measure-case.js';
import { times } from './numbers.js';

export { type Estimate, estimate };

/** The samples of each process, in order. */
export function samplesByProcess({ samples, processes }: Measurement): readonly (readonly number[])[] {
  return processes ?? [samples];
}

/** `±12%`: half of the range, relative to the median. For a ratio, give both of its estimates. '' if it is unknown. */
export function spreadText(...estimates: readonly Estimate[]): string {
  if (estimates.some(({ count }) => count < MIN_SAMPLES)) return '';

  const shares = estimates.map(({ median, low, high }) => (median === 0 ? 0 : (high - low) / 2 / median));
  const percent = Math.round(100 * Math.hypot(...shares));
  return percent > 99 ? '>99%' : `±${percent}%`;
}

/** `3.2x`; `~1.2x` if it is within the noise; `?3.2x` if the samples are too few to know. */
export function ratioText(of: Estimate, to: Estimate): string {
  const ratio = of.median / to.median;
  if (of === to || !Number.isFinite(ratio)) return times(ratio);
  if (Math.min(of.count, to.count) < MIN_SAMPLES) return `?${times(ratio)}`;

  return `${isWithinNoise(of, to) ? '~' : ''}${times(ratio)}`;
}

/** Explains the marks, in lines of at most 80 columns. */
export const SPREAD_LEGEND = [
  '±: half the range between the quartiles, or between the medians of processes.',
  '~: the ratio is within the noise. ?: too few samples to know; use --processes 3.',
];
