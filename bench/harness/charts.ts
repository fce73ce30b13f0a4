/** The charts of benchmarks, for pages and for the manual. */
import type { Bar, BarChart, BarGroup } from '../../src/sim/report/report.js';
import { amountText } from './numbers.js';
import { ENGINES, sizeText } from './problem.js';
import type { RunRecord } from './record.js';
import { type CaseFigures, gainIn, gainTextIn, labelOf, mainSizeOf, type Row } from './rows.js';
import type { Gain } from './spread.js';

/** An engine has the same color in all charts. */
function colorOf(run: RunRecord, runs: readonly RunRecord[]): number {
  const names = new Set([...ENGINES, ...runs.map(({ contender }) => contender).sort()]);
  return [...names].indexOf(run.contender);
}

function keyOf({ runs }: CaseFigures): BarChart['key'] {
  return runs.length === 1 ? [] : runs.map((run) => ({ text: labelOf(run), color: colorOf(run, runs) }));
}

/** A clear gain is named at the first bar. */
function barsOf({ runs }: CaseFigures, row: Row, divisor = 1): Bar[] {
  const gain = gainIn(row);
  const remark = gain?.kind === 'less' || gain?.kind === 'more' ? `, ${gainTextIn(row, gain)}` : '';

  return runs.flatMap((run, at) => {
    const cell = row.cells[at];
    if (!cell) return [];

    const value = cell.median / divisor;
    const text = amountText(value, row.metric.unit) + (at === 0 ? remark : '');
    return { label: labelOf(run), value, text, color: colorOf(run, runs) };
  });
}

/** The times of the main steps. */
export function timesChart(figures: CaseFigures): BarChart {
  const { problem, mainRows } = figures;
  const groups = mainRows.map((row) => ({ label: row.name, bars: barsOf(figures, row) }));
  const subject = problem.setting === undefined ? 'Time taken' : `Time taken ${problem.setting}`;
  const title = `${subject}${mainRows[0]!.isCold ? ', cold' : ''}: ${sizeText(mainSizeOf(figures))}`;
  return { kind: 'bars', title, unit: 'ms', groups, key: keyOf(figures) };
}

interface ChartedCase {
  readonly label: string;
  readonly figures: CaseFigures;
  /** Divides the times. */
  readonly per?: number;
}

/** The times of the first main step in each case. */
export function casesChart(title: string, cases: readonly ChartedCase[]): BarChart {
  const groups = cases.map(({ label, figures, per }) => ({ label, bars: barsOf(figures, figures.mainRows[0]!, per) }));
  return { kind: 'bars', title, unit: 'ms', groups, key: keyOf(cases[0]!.figures) };
}

/** Of cases with growing numbers of agents: equal bars mean that the time grows in proportion. */
export function growthChart(cases: readonly CaseFigures[]): BarChart {
  const charted = cases.map((figures) => {
    const agents = Number(figures.runs[0]!.size['agents']);
    return { label: sizeText({ agents }), figures, per: agents };
  });
  return casesChart('Time of a round, per agent', charted);
}

/** The speed of the first contender as a multiple of the second's. Only a clear difference has a color. */
export function gainsChart({ runs }: CaseFigures, steps: readonly { label: string; row: Row }[]): BarChart {
  const [own, other] = runs.map(labelOf);
  const colors: Record<Gain['kind'], Bar['color']> = {
    less: colorOf(runs[0]!, runs),
    more: colorOf(runs[1]!, runs),
    equal: 'muted',
    undecided: 'muted',
    unknown: 'muted',
  };

  const groups = steps.flatMap(({ label, row }): BarGroup[] => {
    const gain = gainIn(row);
    if (gain === null || row.metric.unit === 'MB' || !Number.isFinite(gain.ratio)) return [];
    return [{ label, bars: [{ label, value: gain.ratio, text: gainTextIn(row, gain), color: colors[gain.kind] }] }];
  });
  const title = `Speed of ${own}, relative to ${other} (dashed line)`;
  return { kind: 'bars', title, unit: '×', groups, key: [], reference: 1 };
}
