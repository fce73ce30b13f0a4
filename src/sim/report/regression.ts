/**
 * Whether a figure has become worse, for `--threshold` of `mete bench compare` and `mete load compare`. Each run is one
 * sample: its seconds, repetitions and processes meet the same state of the machine, so they understate the noise.
 */
import { differenceOf } from './t-test.js';

/** One side of a comparison: the runs of one version. */
export interface Side<Result> {
  readonly name: string;
  readonly runs: readonly { readonly file: string; readonly result: Result }[];
}

/** A figure in each run of the baseline, and in each later run. */
export interface Change {
  /** For scripts, and for people. */
  readonly name: string;
  readonly title: string;
  readonly better: 'more' | 'less';
  readonly before: readonly number[];
  readonly after: readonly number[];
  /** Other programs loaded the machine clearly more in the later runs, which may explain a worse figure. */
  readonly wasBusier: boolean;
  /** If the figure is the median time of repetitions of equal work: the shortest time in each run. */
  readonly shortest?: Pick<Change, 'before' | 'after'> | undefined;
}

/** What the gate judges of a change. */
type Figure = Omit<Change, 'name' | 'title'>;

export interface Comparison {
  readonly changes: readonly Change[];
  /** Failed runs, and whatever else keeps the two from being compared. */
  readonly faults: readonly string[];
  /** Why the comparison cannot pass, although nothing has failed. */
  readonly doubts: readonly string[];
}

export interface Judgement {
  readonly outcome: 'passed' | 'failed' | 'inconclusive';
  /** By how much the figure is worse, as a share of the baseline; negative if it is better. */
  readonly worsening: number;
  readonly basis: 'figure' | 'shortest';
}

/** Noise does not explain such a factor between all runs of two sides, however few they are. */
const GROSS_FACTOR = { usual: 3, busier: 10 };

/** A pass rules out this factor on top of the threshold. Ruling out the threshold itself takes many times the runs. */
export const PASS_MARGIN = 1.25;

const CONFIDENCE = 0.95;

/** Users compare again after each run until the gate decides. Over 20 runs, these chances add up to about 5 %. */
const WRONG_PASSES = 0.01;

/** The accepted chance that noise fails any figure of equal code. It falls as more runs mean more comparisons. */
function falseAlarms({ before, after }: Figure): number {
  return Math.min(0.005, 0.02 / Math.min(before.length, after.length));
}

/** Stands for 0, which has no logarithm, and absorbs rounding errors at the bounds. */
const TINY = 1e-12;

/** Noise is proportional to a figure, so tests are on logarithms. */
export function logarithmOf(value: number): number {
  return Math.log(Math.max(value, TINY));
}

/** The largest factor between two sides, in either direction, that their runs do not rule out as surely as a pass does. */
export function largestFactor(before: readonly number[], after: readonly number[]): number {
  const { mean, margin } = differenceOf(before.map(logarithmOf), after.map(logarithmOf));
  return Math.exp(Math.abs(mean) + margin(1 - WRONG_PASSES));
}

/** With fewer runs a side, one lucky repetition could decide. */
const LEAST_RUNS_FOR_SHORTEST = 3;

/**
 * `figures` is the number of all judged figures: the more there are, the likelier one is extreme by chance.
 *
 * A machine's noise only adds time, so shortest times vary far less than medians. They miss a cost that only some
 * repetitions have, so they pass no figure whose medians suggest such a cost.
 */
export function judgeChange(change: Figure, threshold: number, figures: number): Judgement {
  const usual = judgeRuns(change, threshold, figures);
  const hasEnoughRuns = Math.min(change.before.length, change.after.length) >= LEAST_RUNS_FOR_SHORTEST;

  if (change.shortest !== undefined && hasEnoughRuns && usual.outcome !== 'failed') {
    const { outcome, worsening } = judgeRuns({ ...change, ...change.shortest }, threshold, figures);
    const isDecisive = outcome === 'failed' || (outcome === 'passed' && !usual.isSuspect);
    if (isDecisive) return { outcome, worsening, basis: 'shortest' };
  }

  return { outcome: usual.outcome, worsening: usual.worsening, basis: 'figure' };
}

interface Finding extends Omit<Judgement, 'basis'> {
  /** Whether the figure is likely to be beyond the threshold, or its mean is far beyond it. */
  readonly isSuspect: boolean;
}

function judgeRuns(change: Figure, threshold: number, figures: number): Finding {
  // A higher cost is always worse.
  const sign = change.better === 'less' ? 1 : -1;
  const cost = (value: number): number => sign * logarithmOf(value);
  const before = change.before.map(cost);
  const after = change.after.map(cost);
  const allowed = cost(1 + sign * threshold) + TINY;

  const { mean, confidenceAbove } = differenceOf(before, after);
  const worsening = sign * Math.expm1(sign * mean);
  const isLikelyBeyond = confidenceAbove(allowed) >= CONFIDENCE;
  const isSuspect = isLikelyBeyond || mean > allowed + Math.log(PASS_MARGIN);

  if (mean <= allowed) {
    const isEveryRunWithin = Math.max(...after) - Math.min(...before) <= allowed;
    const isBounded = confidenceAbove(allowed + Math.log(PASS_MARGIN)) <= WRONG_PASSES;
    return { outcome: isEveryRunWithin || isBounded ? 'passed' : 'inconclusive', worsening, isSuspect };
  }

  const gross = Math.log(change.wasBusier ? GROSS_FACTOR.busier : GROSS_FACTOR.usual) - TINY;
  const isGross = Math.min(...after) - Math.max(...before) >= Math.max(gross, allowed);
  const isSignificant = isLikelyBeyond && confidenceAbove(0) >= 1 - falseAlarms(change) / figures;
  return {
    outcome: isGross || (isSignificant && !change.wasBusier) ? 'failed' : 'inconclusive',
    worsening,
    isSuspect,
  };
}
