/** Compares simulations over several seeds, since one seed may favour either side. */
import { logarithmOf } from '../../../sim/report/regression.js';
import { type Shift, shiftOf } from '../../../sim/report/shift.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';

/** The test has little power with fewer runs, and no more with five, of which it ignores two. */
const USUAL_RUNS = 4;

/** The gate spreads its chance of a false alarm over many comparisons, but an answer is judged once. */
const SHARE_OF_FIGURES = 1 / 4;

/** The results of one policy, for each seed. */
export type BySeed<Result> = readonly Result[];

/** Returns the workload for a seed. */
export type SeededWorkload = (seed: number) => Workload;

/** For a workload that is the same with each seed. */
export function unseeded(workload: Workload): SeededWorkload {
  return () => workload;
}

/** `runs`: the value of `--runs`. */
export function seedsFrom(first: number, runs = USUAL_RUNS): number[] {
  return Array.from({ length: runs }, (_, at) => (first + at) >>> 0);
}

/**
 * How `after` compares with `before`, by the outcomes of `compare`. A seed may change the workload of both, so the
 * samples are their ratios. `comparisons` is the number of those from which this one was chosen.
 */
export function pairedShift(
  before: BySeed<number>,
  after: BySeed<number>,
  better: 'more' | 'less',
  comparisons: number,
): Shift {
  const ratios = after.map((value, at) => Math.exp(logarithmOf(value) - logarithmOf(before[at]!)));
  const shift = shiftOf(
    { better, before: ratios.map(() => 1), after: ratios, busy: null },
    comparisons * SHARE_OF_FIGURES,
  );
  return shift.kind === 'equal' && shift.outliers !== undefined ? { kind: 'undecided' } : shift;
}

/** `4 seeds cannot tell`. */
export function cannotTell(seeds: number): string {
  return `${seeds === 1 ? 'One seed' : `${seeds} seeds`} cannot tell`;
}

export function moreRunsAdvice(seeds: number): string {
  return `try --runs ${Math.max(USUAL_RUNS, 3 * seeds)}`;
}

/** What the figures of an answer and of the tables are; '' for one seed. */
export function seedsSentence(seeds: readonly number[]): string {
  if (seeds.length === 1) return '';
  return ` The comparison has the medians of seeds ${seeds[0]} to ${seeds.at(-1)}; the tables show seed ${seeds[0]}.`;
}
