/**
 * Budgets: allowed ranges of ratios, from budget.json next to a scenario. A ratio divides two figures: one engine by
 * the other, incremental by naive, a large cluster by a small one. The best times of all runs are compared, because
 * noise only adds time. Absolute times are never checked: they depend more on the machine than on the code.
 */
import { readData } from './data.js';
import type { ContenderName, Problem, Scale } from './problem.js';
import type { RunRecord, Verdict } from './record.js';

/** One figure: the best time of a step, a work counter, or peak memory. */
export interface Figure {
  readonly contender: ContenderName;
  readonly case: string;
  /** The name of a step, of a counter such as `counters.visits`, or `peakRssMb`. */
  readonly figure: string;
}

export interface Budget {
  readonly name: string;
  readonly of: Figure;
  /** Absent fields are as in `of`. */
  readonly by: Partial<Figure>;
  readonly range: Readonly<Partial<Record<Scale, readonly [low: number, high: number]>>>;
  /** Number of measurements behind the range. */
  readonly runs: number;
  readonly reason: string;
}

export function readBudgets(problem: Problem): readonly Budget[] {
  return readData<Budget>(problem, 'budget.json');
}

/** Whether a budget of this scale uses this contender in this case. */
export function hasBudget(budgets: readonly Budget[], scale: Scale, name: string, contender: ContenderName): boolean {
  return budgets.some(({ of, by, range }) => {
    if (range[scale] === undefined) return false;
    return [of, { ...of, ...by }].some((figure) => figure.case === name && figure.contender === contender);
  });
}

/** The least value of a figure in these runs; null if none has it. */
function valueOf(runs: readonly RunRecord[], problem: string, figure: Figure): number | null {
  const values = runs
    .filter((run) => run.problem === problem && run.case === figure.case && run.contender === figure.contender)
    .map((run) => valueIn(run, figure.figure))
    .filter((value) => value !== null);
  return values.length === 0 ? null : Math.min(...values);
}

function valueIn(run: RunRecord, figure: string): number | null {
  if (figure === 'peakRssMb') return run.peakRssMb;
  if (figure.startsWith('counters.')) {
    const counters = run.counters as Readonly<Record<string, number>> | null;
    return counters?.[figure.slice('counters.'.length)] ?? null;
  }
  return run.measurements.find((one) => one.metric === figure)?.min ?? null;
}

/** Checks the budgets of a problem. Budgets without a range for the scale are skipped. */
export function checkBudgets(
  problem: string,
  budgets: readonly Budget[],
  runs: readonly RunRecord[],
  scale: Scale,
): Verdict[] {
  return budgets.flatMap(({ name, of, by, range }) => {
    const bounds = range[scale];
    if (bounds === undefined) return [];
    const over = valueOf(runs, problem, of);
    const under = valueOf(runs, problem, { ...of, ...by });
    const ratio = over === null || under === null || under === 0 ? null : over / under;
    const kept = ratio === null || (ratio >= bounds[0] && ratio <= bounds[1]);
    return [{ problem, budget: name, ratio, range: bounds, kept }];
  });
}
