/** What a comparison of load tests has found: the shift of each figure, and its page. */
import { timesText, valueText } from '../../charts/units.js';
import type { SampledFigure } from '../report/outliers.js';
import type { Side } from '../report/regression.js';
import type { BarChart, Bar, LineChart, Part, Report } from '../report/report.js';
import type { ShiftedFigure } from '../report/shift-answer.js';
import { medianOf, type Shift, shiftOf, shiftText, type WhichSide, whichSide } from '../report/shift.js';
import { faultOf, isRateLowerBound } from './answer.js';
import { comparedRows, differences, faults, titleOf } from './comparison.js';
import { FIGURE_NAMES, type FigureRow } from './figures.js';
import { LATENCY_NAMES } from './histograms.js';
import { pointsOf } from './load-report.js';
import { heldRate } from './ramp.js';
import { busySideOf, isMainFigure } from './regressions.js';
import type { LoadResult } from './result.js';

type Tests = Side<LoadResult>;

export interface MedianRow extends FigureRow {
  /** The answer is about these, and so is the gate, apart from the time to recover. */
  readonly isMain: boolean;
  /** Of each side against the first; null if there is nothing to judge. */
  readonly shifts: readonly (Shift | null)[];
  /** Of each side, the runs that have the figure. */
  readonly runs: readonly SampledFigure['runs'][];
}

const RECOVERY = 'recoveryMs';

/** From the kill of the master until the last part of the cluster is back; null without a kill. */
export function recoveryMsOf({ marks }: LoadResult): number | null {
  return marks.length < 2 ? null : marks.at(-1)!.atMs - marks[0]!.atMs;
}

function recoveryRows(results: readonly LoadResult[]): FigureRow[] {
  const values = results.map(recoveryMsOf);
  if (values.every((value) => value === null)) return [];
  return [{ name: RECOVERY, title: 'time to recover', unit: 'ms', better: 'less', values }];
}

function isLowerBound(figure: string, result: LoadResult): boolean {
  if (figure === 'heldRate') return heldRate(result) !== null && isRateLowerBound(result);
  if (figure === RECOVERY) return faultOf(result) !== null;
  return (result.unfinishedTasks ?? 0) > 0 && LATENCY_NAMES.some((name) => figure.startsWith(`${name}.`));
}

function lowerBoundSide(figure: string, baseline: Tests, side: Tests): WhichSide {
  const hasBound = ({ runs }: Tests): boolean => runs.some(({ result }) => isLowerBound(figure, result));
  return whichSide(hasBound(baseline), hasBound(side));
}

/** As `comparedRows`, with the time to recover, and the median of each side's runs. */
export function medianRows(sides: readonly Tests[]): MedianRow[] {
  const all = sides.flatMap(({ runs }) => runs);
  const results = all.map(({ result }) => result);
  const rows = [...comparedRows(results), ...recoveryRows(results)];
  const mainRows = rows.filter((row) => isMainFigure(row, all[0]!.result));

  return rows.map((row) => {
    const isMain = mainRows.includes(row);
    const runs = sides.map((side) =>
      side.runs.flatMap((run) => {
        const value = row.values[all.indexOf(run)] ?? null;
        return value === null ? [] : { file: run.file, value };
      }),
    );
    const samples = runs.map((own) => own.map(({ value }) => value));
    const shifts = samples.map((after, at): Shift | null => {
      const { better } = row;
      const before = samples[0]!;
      const fewest = Math.min(before.length, after.length);
      if (at === 0 || better === undefined || fewest === 0) return null;

      // The other figures are extremes or small counts, which may differ by any factor between equal runs.
      if (!isMain && fewest === 1) return { kind: 'undecided' };

      const busy = busySideOf(sides[0]!, sides[at]!);
      const lowerBound = lowerBoundSide(row.name, sides[0]!, sides[at]!);
      return shiftOf({ better, before, after, busy, lowerBound }, (isMain ? mainRows : rows).length);
    });
    return { ...row, isMain, shifts, runs, values: samples.map((own) => (own.length === 0 ? null : medianOf(own))) };
  });
}

/** A sentence for each side with figures that the others lack. */
export function oneSidedFigures(sides: readonly Tests[], rows: readonly MedianRow[]): string[] {
  return sides.flatMap(({ name }, side) => {
    const own = rows.filter(
      ({ values }) => sides.length > 1 && values.every((value, at) => (value !== null) === (at === side)),
    );
    return own.length === 0 ? [] : `Only ${name} has: ${own.map(({ title }) => title).join(', ')}.`;
  });
}

export function mainFigures(sides: readonly Tests[], rows: readonly MedianRow[], side: number): ShiftedFigure[] {
  const runs = Math.min(sides[0]!.runs.length, sides[side]!.runs.length);
  const busy = busySideOf(sides[0]!, sides[side]!);

  return rows.flatMap(({ isMain, name, title, unit, values, shifts }) => {
    const shift = shifts[side] ?? null;
    if (!isMain || shift === null) return [];
    return {
      title,
      shift,
      before: values[0]!,
      after: values[side]!,
      runs,
      busy,
      lowerBound: lowerBoundSide(name, sides[0]!, sides[side]!),
      format: (value: number) => valueText(value, unit),
    };
  });
}

const SHIFT_COLORS: Readonly<Record<Shift['kind'], Bar['color']>> = {
  better: 'good',
  worse: 'bad',
  equal: 0,
  undecided: 'muted',
};

function ratiosChart(sides: readonly Tests[], rows: readonly MedianRow[]): BarChart | undefined {
  const groups = rows.flatMap((row) => {
    const bars = sides.flatMap(({ name }, at) =>
      mainFigures(sides, [row], at)
        .filter(({ before }) => before > 0)
        .map(({ shift, before, after, format }): Bar => {
          const text = `${sides.length > 2 ? `${name}: ` : ''}${format(after)}, ${timesText(after / before)}, ${shiftText(shift)}`;
          return { label: name, value: after / before, text, color: SHIFT_COLORS[shift.kind] };
        }),
    );
    return bars.length === 0 ? [] : { label: row.title, bars };
  });
  if (groups.length === 0) return undefined;

  const title = `${sides.length === 2 ? sides[1]!.name : 'The other results'}, relative to ${sides[0]!.name} (dashed line)`;
  return { kind: 'bars', title, unit: '×', groups, key: [], reference: 1 };
}

export function comparisonReport(sides: readonly Tests[], answer: string): Report {
  const names = sides.map(titleOf);
  const runs = sides.flatMap((side, color) => side.runs.map((run) => ({ ...run, color })));
  const chart = (name: string, title: string): LineChart => {
    const series = runs.map(({ file, result, color }) => ({ name: file, color, points: pointsOf(result, [name]) }));
    return { kind: 'lines', title, unit: FIGURE_NAMES.get(name)!.unit, series };
  };
  const charts = [
    chart('endsPerSecond', 'Tasks ended per second'),
    chart('offerLatencyMs.p99', 'Offer latency, p99'),
    chart('taskLatencyMs.p99', 'Task latency, p99'),
    chart('masterCpus', 'CPUs used by the master'),
  ];

  const rows = medianRows(sides);
  const table = (isMain: boolean): Part => {
    const own = rows.filter((row) => row.isMain === isMain);
    return { kind: 'comparison', runs: names, rows: own.map((row) => ({ ...row, name: row.title })) };
  };
  const remarks = [
    ...faults(sides).map((text): Part => ({ kind: 'text', tone: 'bad', text })),
    ...oneSidedFigures(sides, rows).map((text): Part => ({ kind: 'text', text })),
  ];

  const settings = differences(sides, true);
  const columns = ['', ...names].map((title) => ({ title, text: true }));
  const ofSettings: Part =
    settings.length === 0
      ? { kind: 'text', text: 'None: the settings are the same.' }
      : { kind: 'table', columns, rows: settings };
  return {
    title: 'Load tests compared',
    answer,
    chart: ratiosChart(sides, rows),
    sections: [
      { title: 'Main figures', parts: [table(true), ...remarks] },
      { title: 'Over time', parts: charts },
      { title: 'Other figures', parts: [table(false)] },
      { title: 'Different settings', parts: [ofSettings] },
    ],
  };
}
