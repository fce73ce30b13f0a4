/** Names the runs that are far from the others of their side, since medians and the gate's test ignore them. */
import { counted } from '../../base/counted.js';
import { logarithmOf } from './regression.js';
import { medianOf, outliersOf } from './shift.js';

/** One figure in the runs of one side. */
export interface SampledFigure {
  readonly title: string;
  readonly runs: readonly { readonly file: string; readonly value: number }[];
  readonly format: (value: number) => string;
}

const MOST_NAMED = 5;

/** A sentence about the figure with the widest outlier; none if the side has no outliers. */
export function outlierSentences(side: string, figures: readonly SampledFigure[]): string[] {
  const found = figures.flatMap((figure) => {
    const values = figure.runs.map(({ value }) => value);
    const median = medianOf(values);
    const outliers = outliersOf(values).map((at) => figure.runs[at]!);
    const gap = Math.max(...outliers.map(({ value }) => Math.abs(logarithmOf(value) - logarithmOf(median))));
    return outliers.length === 0 ? [] : { ...figure, median, outliers, gap };
  });
  const [widest, ...others] = found.sort((a, b) => b.gap - a.gap);
  if (widest === undefined) return [];

  const { title, runs, format, median, outliers } = widest;
  const named = outliers.slice(0, MOST_NAMED).map(({ file, value }) => `${format(value)} in ${file}`);
  const values = `${named.join(', ')}${outliers.length > MOST_NAMED ? ', …' : ''}`;
  const subject = `${outliers.length} of ${runs.length} runs of ${side} ${outliers.length === 1 ? 'is' : 'are'}`;
  const more = others.length === 0 ? [] : [`${side} has outliers in ${counted(others.length, 'more figure')}.`];
  return [`${subject} far from the median of ${format(median)} in ${title}: ${values}.`, ...more];
}
