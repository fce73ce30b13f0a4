/** How a figure compares between the runs of two versions. The outcomes and the statistics are those of the gate. */
import { counted } from '../../base/counted.js';
import { median as d3Median } from '../../charts/d3-package.js';
import { MIN_RATIO, MIN_SAMPLES } from './estimate.js';
import { type Change, judgeChange, largestFactor, logarithmOf, PASS_MARGIN } from './regression.js';
import { differenceOf } from './t-test.js';

export type Shift =
  | { readonly kind: 'better' | 'worse' }
  /** The sides differ by at most this share, apart from their outliers. */
  | { readonly kind: 'equal'; readonly bound: number; readonly outliers?: number }
  /** With an obstacle, more runs of the same kind would not decide. */
  | { readonly kind: 'undecided'; readonly obstacle?: 'lowerBound' | 'cold' };

/** The sides of which something is true. */
export type WhichSide = 'before' | 'after' | 'both' | null;

export function whichSide(before: boolean, after: boolean): WhichSide {
  if (before) return after ? 'both' : 'before';
  return after ? 'after' : null;
}

/** What limits the meaning of a figure, on each side. */
export interface Conditions {
  /** During which runs other programs loaded the machine: clearly more on one side, or on both. */
  readonly busy: WhichSide;
  /** The true values may be higher by any factor. */
  readonly lowerBound?: WhichSide;
  /** The times include V8's compilation of the code. */
  readonly cold?: WhichSide;
}

export interface Runs extends Conditions, Pick<Change, 'better' | 'before' | 'after' | 'shortest'> {}

/** On a loaded machine, fewer runs of equal code may differ by any factor. */
export const LEAST_BUSY_RUNS = 3;

/** NaN if there are no values. */
export function medianOf(values: readonly number[]): number {
  return d3Median(values) ?? NaN;
}

/** Noise does not explain this factor between a run and the median of its side. */
const OUTLIER_FACTOR = 3;

/** The positions of the runs that are far from the others. The test ignores such runs, so reports must name them. */
export function outliersOf(values: readonly number[]): number[] {
  const median = medianOf(values);
  if (values.length < MIN_SAMPLES || median === 0) return [];

  const isFar = (value: number): boolean => Math.max(value / median, median / value) >= OUTLIER_FACTOR;
  return values.flatMap((value, at) => (isFar(value) ? at : []));
}

function swapped({ better, before, after, shortest, busy }: Runs): Runs {
  return {
    better,
    before: after,
    after: before,
    shortest: shortest && { before: shortest.after, after: shortest.before },
    busy: busy === 'before' ? 'after' : busy === 'after' ? 'before' : busy,
  };
}

function failsGate(runs: Runs, figures: number): boolean {
  return judgeChange({ ...runs, wasBusier: runs.busy === 'after' }, 0, figures).outcome === 'failed';
}

/** `figures` is the number of compared figures. */
export function shiftOf(runs: Runs, figures: number): Shift {
  const { better, before, after, busy, lowerBound = null, cold = null } = runs;
  if (cold === 'before' || cold === 'after') return { kind: 'undecided', obstacle: 'cold' };

  const isRandom = busy === 'both' && Math.min(before.length, after.length) < LEAST_BUSY_RUNS;
  const shift: Shift = isRandom ? { kind: 'undecided' } : measuredShift(runs, figures);
  if (lowerBound === null) return shift;

  // A lower bound can only show that its side is the higher one.
  const higher = (shift.kind === 'better') === (better === 'more') ? 'after' : 'before';
  const isShown = (shift.kind === 'better' || shift.kind === 'worse') && lowerBound === higher;
  return isShown ? shift : { kind: 'undecided', obstacle: 'lowerBound' };
}

/**
 * Gaps below `MIN_RATIO` count as none. A figure with a larger gap differs if it fails the gate, in either direction.
 * One with a smaller gap is equal if the runs rule out as much as a pass of the gate does.
 */
function measuredShift(runs: Runs, figures: number): Shift {
  const { better, before, after, busy } = runs;
  const { mean } = differenceOf(before.map(logarithmOf), after.map(logarithmOf));

  if (Math.abs(mean) >= Math.log(MIN_RATIO)) {
    const kind = mean > 0 === (better === 'more') ? 'better' : 'worse';
    return failsGate(kind === 'worse' ? runs : swapped(runs), figures) ? { kind } : { kind: 'undecided' };
  }

  // A load on one side may hide a difference, just as it may cause one.
  if (busy === 'before' || busy === 'after') return { kind: 'undecided' };

  const factor = Math.max(largestFactor(before, after), MIN_RATIO);
  if (factor > MIN_RATIO * PASS_MARGIN) return { kind: 'undecided' };

  const outliers = outliersOf(before).length + outliersOf(after).length;
  return { kind: 'equal', bound: factor - 1, ...(outliers === 0 ? {} : { outliers }) };
}

/** Rounded up, so that it stays a bound. */
export function boundText(bound: number): string {
  return `within ${Math.ceil(Number((100 * bound).toFixed(6)))}%`;
}

/** The words for a table. */
export function shiftText(shift: Shift): string {
  if (shift.kind !== 'equal') return shift.kind;

  const { bound, outliers } = shift;
  return `equal ${boundText(bound)}${outliers === undefined ? '' : `, except ${counted(outliers, 'run')}`}`;
}
