/** The spread of samples, and whether a ratio exceeds it. */
import { type Estimate, estimate, isWithinNoise, MIN_SAMPLES } from '../../src/sim/report/estimate.js';
import { type Shift, shiftOf, shiftText } from '../../src/sim/report/shift.js';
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

/**
 * How one cost compares with another. `ratio` is the other cost divided by this one. `undecided`: the samples are too
 * few for their noise. `unknown`: they are too few to show it.
 */
export type Gain = { readonly ratio: number } & (
  { readonly kind: 'less' | 'more' | 'undecided' | 'unknown' } | Extract<Shift, { kind: 'equal' }>
);

/**
 * The gate spreads its chance of a false alarm over its figures, and over many comparisons of growing directories. A
 * ratio is judged once, so it may take the chance of four: 2 % in each direction.
 */
const SHARE_OF_FIGURES = 1 / 4;

export function gainOf(own: Estimate, other: Estimate): Gain {
  const ratio = other.median / own.median;
  if (Math.min(own.count, other.count) < MIN_SAMPLES) return { ratio, kind: 'unknown' };

  const shift = shiftOf({ better: 'less', before: other.runs, after: own.runs, busy: null }, SHARE_OF_FIGURES);
  // Within one process, compilation and garbage collection make a few samples slow as a rule.
  if (shift.kind === 'equal')
    return own.hasProcesses ? { ratio, ...shift } : { ratio, kind: 'equal', bound: shift.bound };

  // The samples of one process understate the noise, so their usual ranges must be apart, too.
  const isClear = shift.kind !== 'undecided' && !isWithinNoise(own, other) && Number.isFinite(Math.log(ratio));
  if (!isClear) return { ratio, kind: 'undecided' };
  return { ratio, kind: ratio > 1 ? 'less' : 'more' };
}

/** `3.2× as fast`, or why there is no such claim. */
export function gainText(gain: Gain, isMemory = false): string {
  if (gain.kind === 'equal') return shiftText(gain);

  const { ratio, kind } = gain;
  if (kind === 'unknown') return 'too few samples';
  if (kind === 'undecided') return kind;

  if (isMemory) return `${factorText(1 / ratio)}× the memory`;
  return kind === 'less' ? `${factorText(ratio)}× as fast` : `${factorText(1 / ratio)}× as slow`;
}
