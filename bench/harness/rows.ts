/** The table of one case: a row per step, a cell per contender. Terminal and HTML report share it. */
import { mesosFigure } from './mesos.js';
import type { Metric, Problem } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { type Estimate, estimate, ratioText, samplesByProcess, spreadText } from './spread.js';

export interface Cell {
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly count: number;
  readonly by: 'hand' | 'tinybench';
  /** Relative to the best median of the row. */
  readonly ratio: number;
  /** The ratio with the mark for noise, and the spread of the samples, as texts. */
  readonly ratioText: string;
  readonly spreadText: string;
}

export interface Row {
  readonly name: string;
  readonly metric: Metric;
  /** In the order of the runs; null if a contender does not have the step. */
  readonly cells: readonly (Cell | null)[];
  readonly bestMs: number;
  readonly mesos: { readonly ms: number; readonly note: string } | null;
}

export function rowsOf(problem: Problem, runs: readonly RunRecord[]): Row[] {
  const size = runs[0]?.size ?? {};
  return Object.entries(problem.metrics).flatMap(([name, metric]) => {
    const found = runs.map((run) => run.measurements.find((one) => one.metric === name) ?? null);
    const medians = found.flatMap((one) => (one === null ? [] : [one.median]));
    if (medians.length === 0) return [];
    const bestMs = Math.min(...medians);
    const estimates = found.map(
      (one): Estimate | null => one && { ...estimate(samplesByProcess(one)), median: one.median },
    );
    const best = estimates.find((one) => one?.median === bestMs)!;
    const cells = found.map((one, i) => {
      if (one === null) return null;

      const texts = { ratioText: ratioText(estimates[i]!, best), spreadText: spreadText(estimates[i]!) };
      return {
        medianMs: one.median,
        p99Ms: one.p99,
        count: one.count,
        by: one.by,
        ratio: one.median / bestMs,
        ...texts,
      };
    });
    return [{ name, metric, cells, bestMs, mesos: mesosFigure(problem, size, name) }];
  });
}

/** Whether a report shows a figure of Mesos, and so must name its source. */
export function showsMesos({ runs }: BenchRecord, problems: readonly Problem[]): boolean {
  return problems.some((problem) => {
    return runs.some((run) => run.problem === problem.name && rowsOf(problem, [run]).some((row) => row.mesos !== null));
  });
}
