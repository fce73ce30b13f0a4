/** The objective of a load test: a figure, an operator and a bound, such as `offerLatencyMs.p99 > 100`. */
import { DURATION_EXAMPLES, parseDuration } from '../../base/duration.js';
import { invalid } from '../../base/errors.js';
import { FIGURE_NAMES, FIGURES, type Row } from './figures.js';

export interface Objective {
  readonly text: string;
  readonly figure: string;
  readonly bound: number;
  /** The figure is a percentile of a latency. */
  readonly isLatency: boolean;
  /** Whether these figures satisfy the objective. */
  readonly isReached: (row: Row) => boolean;
}

const OPERATORS: Readonly<Record<string, (value: number, bound: number) => boolean>> = {
  '>': (value, bound) => value > bound,
  '>=': (value, bound) => value >= bound,
  '<': (value, bound) => value < bound,
  '<=': (value, bound) => value <= bound,
};

const FORM = /^\s*([A-Za-z][\w.]*)\s*(>=|<=|>|<)\s*(\d.*?)\s*$/;

/** Parses a bound in the unit of its figure; milliseconds may be durations: `100`, `100ms`, `0.1s`. */
function boundOf(text: string, unit: string): number | null {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  return unit === 'ms' ? parseDuration(text) : null;
}

/** Throws MeteError INVALID_ARGUMENT for an invalid objective or an unknown figure. */
export function parseObjective(text: string): Objective {
  const [, figure = '', operator = '', bound = ''] = FORM.exec(text) ?? [];
  if (figure === '') throw invalid('--until', text, 'it is not an objective', 'write "offerLatencyMs.p99 > 100"');
  if (!FIGURE_NAMES.has(figure)) {
    const names = [...FIGURE_NAMES.keys()];
    const alike = names.filter((name) => name.startsWith(figure.split('.')[0]!));
    const hint = `use one of ${(alike.length > 0 ? alike : names).join(', ')}`;
    throw invalid('--until', text, `there is no metric ${figure}`, hint);
  }
  const { unit } = FIGURE_NAMES.get(figure)!;
  const limit = boundOf(bound, unit);
  if (limit === null) {
    const numbers = unit === 'ms' ? `a number of milliseconds or a duration, such as ${DURATION_EXAMPLES}` : 'a number';
    throw invalid('--until', text, `${bound} is not a valid bound of ${figure}`, `write ${numbers}`);
  }
  const compare = OPERATORS[operator]!;
  return {
    text: text.trim(),
    figure,
    bound: limit,
    isLatency: !(figure in FIGURES),
    isReached: (row) => compare(row[figure]!, limit),
  };
}
