/** Whether a figure differs between the runs of two versions, and the sentences that say so. */
import { counted } from '../../base/counted.js';
import { MIN_RATIO, quantile } from './estimate.js';
import { type Change, GROSS_FACTOR, logarithmOf } from './regression.js';
import { differenceOf } from './t-test.js';

/** `unknown`: a side has only one run, which does not show the noise. */
export type Shift = 'better' | 'worse' | 'noise' | 'unknown';

/** The accepted chance that noise appears as a difference in any figure. */
const FALSE_CLAIMS = 0.05;

export function medianOf(values: readonly number[]): number {
  return quantile(
    values.toSorted((a, b) => a - b),
    0.5,
  );
}

/** `figures` is the number of compared figures. `isUneven`: other programs loaded the machine more on one side. */
export function shiftOf(
  { better, before, after }: Pick<Change, 'better' | 'before' | 'after'>,
  figures: number,
  isUneven: boolean,
): Shift {
  const earlier = before.map(logarithmOf);
  const later = after.map(logarithmOf);
  const { mean, confidenceAbove } = differenceOf(earlier, later);
  const direction = mean > 0 === (better === 'more') ? 'better' : 'worse';

  const gap = Math.max(Math.min(...later) - Math.max(...earlier), Math.min(...earlier) - Math.max(...later));
  if (gap >= Math.log(isUneven ? GROSS_FACTOR.busier : GROSS_FACTOR.usual)) return direction;
  if (Math.min(before.length, after.length) === 1) return 'unknown';

  const doubt = 2 * Math.min(confidenceAbove(0), 1 - confidenceAbove(0));
  const isClear = Math.abs(mean) >= Math.log(MIN_RATIO) && doubt <= FALSE_CLAIMS / figures;
  return isClear && !isUneven ? direction : 'noise';
}

/** The words for a table. */
export const SHIFT_TEXTS: Readonly<Record<Shift, string>> = {
  better: 'better',
  worse: 'worse',
  noise: 'within noise',
  unknown: 'may be noise',
};

export interface ShiftedFigure {
  readonly title: string;
  readonly shift: Shift;
  /** The medians of the sides. */
  readonly before: number;
  readonly after: number;
  readonly format: (value: number) => string;
}

/** `task latency p99 (15 ms instead of 10 ms)`. REQUIRES: there is a figure. */
function largestOf(figures: readonly ShiftedFigure[]): string {
  const size = ({ before, after }: ShiftedFigure): number => Math.abs(logarithmOf(after) - logarithmOf(before));
  const { title, before, after, format } = figures.toSorted((a, b) => size(b) - size(a))[0]!;
  return `${title} (${format(after)} instead of ${format(before)})`;
}

/** How the side `later` differs from the side `baseline`. */
export function shiftAnswer(figures: readonly ShiftedFigure[], baseline: string, later: string): string {
  if (figures.length === 0) return `${later} and ${baseline} have no figure in common.`;

  const [first, second] = (['worse', 'better'] as const).flatMap((shift) => {
    const own = figures.filter((figure) => figure.shift === shift);
    if (own.length === 0) return [];

    const where =
      own.length === 1 ? largestOf(own) : `${own.length} of ${figures.length} figures, most in ${largestOf(own)}`;
    return { shift, where };
  });
  if (first !== undefined) {
    const more = second === undefined ? '' : ` It is ${second.shift} in ${second.where}.`;
    return `${later} is ${first.shift} than ${baseline} in ${first.where}.${more}`;
  }

  if (figures.every(({ shift }) => shift === 'noise')) {
    return `${later} does not differ from ${baseline} beyond the noise, in ${counted(figures.length, 'figure')}.`;
  }
  if (figures.every(({ before, after }) => before === after)) return `${later} has the same figures as ${baseline}.`;

  const gap = `The largest gap, in ${largestOf(figures)}, may be noise`;
  return `One run cannot tell ${later} from ${baseline}. ${gap}; compare directories of three or more runs.`;
}
