/** The benchmark report as one HTML file, with a chart and a table of ratios per case. */
import { sorterText } from '../../src/allocator/roles/custom-sorter.js';
import { reportPage } from '../../src/sim/report/page.js';
import type { Bar, BarChart, BarGroup, Cell, Part, Section, Table } from '../../src/sim/report/report.js';
import { CONTENDERS } from './contenders.js';
import { MESOS_SOURCE, mesosPeakRssMb } from './mesos.js';
import { digits, shortDuration, times } from './numbers.js';
import { type ContenderName, ENGINES, type Problem, sizeText, type Unit } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { inPhase, PHASES } from './report-overview.js';
import { verdictText } from './report-text.js';
import { type Row, rowsOf, showsMesos } from './rows.js';
import { type Estimate, estimate, ratioText, samplesByProcess, SPREAD_LEGEND } from './spread.js';

const COLORS: Readonly<Record<ContenderName | 'mesos', string>> = {
  native: '#1f6f8b',
  typescript: '#e08e45',
  'native-naive': '#8fbcca',
  'typescript-naive': '#f0c9a4',
  objects: '#b08fc7',
  'mete-flow': '#1f6f8b',
  'mesos-flow': '#e08e45',
  demand: '#b08fc7',
  uws: '#1f6f8b',
  ws: '#e08e45',
  memory: '#b08fc7',
  worker: '#1f6f8b',
  threads: '#7b8794',
  cluster: '#0b6e4f',
  'one-worker': '#7b8794',
  'two-workers': '#0b6e4f',
  'one-thread': '#b08fc7',
  'two-threads': '#1f6f8b',
  coreutils: '#b08fc7',
  mawk: '#e08e45',
  python: '#8fbcca',
  xargs: '#0b6e4f',
  lmdb: '#1f6f8b',
  zookeeper: '#e08e45',
  etcd: '#0b6e4f',
  'image-store': '#1f6f8b',
  umoci: '#e08e45',
  agent: '#0b6e4f',
  runc: '#e08e45',
  mesos: '#9a9a9a',
};

function valueText(value: number, unit: Unit): string {
  return unit === 'MB' ? `${digits(value)} MB` : shortDuration(value);
}

function keyOf(runs: readonly RunRecord[]): { text: string; color: string }[] {
  return [...new Set(runs.map((run) => run.contender))].map((contender) => {
    return { text: `${contender}: ${CONTENDERS[contender].title}`, color: COLORS[contender] };
  });
}

/** REQUIRES: the rows are all times, or all memory. */
function chartOf(title: string, runs: readonly RunRecord[], rows: readonly Row[]): BarChart {
  const groups = rows.map((row): BarGroup => {
    const { unit } = row.metric;
    const bars = row.cells.flatMap((cell, i): Bar[] => {
      if (cell === null) return [];
      const { contender } = runs[i]!;
      const text = valueText(cell.medianMs, unit);
      return [{ label: contender, value: cell.medianMs, text, color: COLORS[contender] }];
    });
    const { mesos } = row;
    if (mesos !== null) {
      bars.push({ label: 'Mesos', value: mesos.ms, text: valueText(mesos.ms, unit), color: COLORS.mesos });
    }
    return { label: row.name, bars };
  });
  const key = keyOf(runs);
  if (rows.some((row) => row.mesos !== null)) key.push({ text: 'Mesos, from another run', color: COLORS.mesos });
  return { kind: 'bars', title, unit: rows[0]?.metric.unit === 'MB' ? 'MB' : 'ms', groups, key };
}

function rowOf(row: Row): Cell[] {
  const { mesos, metric } = row;
  const cells = row.cells.map((cell): Cell => {
    if (cell === null) return null;
    const hint = `${cell.count} samples by ${cell.by}; p99 ${valueText(cell.p99Ms, metric.unit)}`;
    const value = [valueText(cell.medianMs, metric.unit), cell.spreadText, `(${cell.ratioText})`]
      .filter(Boolean)
      .join(' ');
    return { value, hint, ...(cell.ratio === 1 ? { tone: 'best' } : {}) };
  });
  const theirs =
    mesos === null
      ? [null, null]
      : [{ value: valueText(mesos.ms, metric.unit), hint: mesos.note }, times(mesos.ms / row.bestMs)];
  return [{ value: row.name, hint: metric.title }, ...cells, ...theirs];
}

function tableOf(problem: Problem, runs: readonly RunRecord[], rows: readonly Row[]): Table {
  const titles = ['step', ...runs.map((run) => run.contender), 'Mesos (another run)', 'Mesos / best'];
  const theirs = mesosPeakRssMb(problem, runs[0]!.size);
  const memory = runs.map((run) => `${digits(run.peakRssMb)} MB`);
  return filledTable(titles, [
    ...rows.map(rowOf),
    ['peak memory', ...memory, theirs === null ? null : `${digits(theirs)} MB`, null],
  ]);
}

/** A table without the columns that have no value. */
function filledTable(titles: readonly string[], rows: readonly (readonly Cell[])[]): Table {
  const isFilled = (_: unknown, column: number): boolean => rows.some((row) => row[column] !== null);
  return {
    kind: 'table',
    columns: titles.filter(isFilled).map((title) => ({ title })),
    rows: rows.map((row) => row.filter(isFilled)),
  };
}

/** The charts and the table of one case. */
function caseParts(title: string, problem: Problem, runs: readonly RunRecord[]): (BarChart | Table)[] {
  const rows = rowsOf(problem, runs);
  const byUnit = [rows.filter(({ metric }) => metric.unit !== 'MB'), rows.filter(({ metric }) => metric.unit === 'MB')];
  const charts = byUnit.filter((some) => some.length > 0).map((some) => chartOf(title, runs, some));
  return [...charts, tableOf(problem, runs, rows)];
}

function byCase(runs: readonly RunRecord[]): RunRecord[][] {
  return [...new Set(runs.map((run) => run.case))].map((name) => runs.filter((run) => run.case === name));
}

/** The growth: for each step, and for memory, a chart by the number of agents. */
function growthCharts(problem: Problem, runs: readonly RunRecord[]): BarChart[] {
  const chart = (title: string, unit: 'ms' | 'MB', valueOf: (run: RunRecord) => number | undefined): BarChart => {
    const groups = byCase(runs).map((own): BarGroup => {
      const bars = own.map((run): Bar => {
        const value = valueOf(run) ?? NaN;
        return { label: run.contender, value, text: valueText(value, unit), color: COLORS[run.contender] };
      });
      return { label: sizeText({ agents: own[0]!.size['agents']! }), bars };
    });
    return { kind: 'bars', title, unit, groups, key: keyOf(runs) };
  };
  const steps = Object.keys(problem.metrics).map((name) => chart(name, 'ms', (run) => estimateOf(run, name)?.median));
  return [...steps, chart('peak memory', 'MB', (run) => run.peakRssMb)];
}

/** The growth: how many times as long the TypeScript engine takes; with only one engine, its times. */
function growthTable(problem: Problem, runs: readonly RunRecord[]): Table {
  const steps = Object.keys(problem.metrics);
  const hasBoth = ENGINES.every((engine) => runs.some(({ contender }) => contender === engine));
  const rows = byCase(runs).map((own): Cell[] => {
    const cells = steps.map((step) => {
      const [native = null, typescript = null] = ENGINES.map((engine) =>
        estimateOf(
          own.find((run) => run.contender === engine),
          step,
        ),
      );
      if (hasBoth) return native && typescript && ratioText(typescript, native);

      const only = estimateOf(own[0], step);
      return only && shortDuration(only.median);
    });
    return [sizeText(own[0]!.size), ...cells];
  });
  return filledTable([hasBoth ? 'TypeScript / native' : runs[0]!.contender, ...steps], rows);
}

function estimateOf(run: RunRecord | undefined, step: string): Estimate | null {
  const found = run?.measurements.find(({ metric }) => metric === step);
  return found === undefined ? null : estimate(samplesByProcess(found));
}

/** REQUIRES: there are runs. */
function chartsAndTables(problem: Problem, runs: readonly RunRecord[]): (BarChart | Table)[] {
  if (problem.name === 'growth') return [...growthCharts(problem, runs), growthTable(problem, runs)];

  return byCase(runs).flatMap((own) => {
    const size = sizeText(own[0]!.size);
    if (problem.phaseNotes === undefined) return caseParts(`Medians of ${size}`, problem, own);
    return PHASES.flatMap((phase) =>
      caseParts(
        `${size}, ${phase}`,
        problem,
        own.map((run) => inPhase(run, phase)),
      ),
    );
  });
}

function sectionOf(problem: Problem, record: BenchRecord): Section {
  const runs = record.runs.filter((run) => run.problem === problem.name);
  const failed = record.failures.filter((failure) => failure.problem === problem.name);
  const faults = failed.map(({ reason }): Part => {
    return { kind: 'text', text: `Figures are invalid: ${reason}`, tone: 'bad' };
  });
  const warnings = runs.flatMap((run) =>
    run.warnings.map((warning): Part => {
      return { kind: 'text', text: `Warning, ${run.contender}, ${run.case}: ${warning}`, tone: 'note' };
    }),
  );
  const parts = [...faults, ...(runs.length === 0 ? [] : chartsAndTables(problem, runs)), ...warnings];
  return { id: problem.name, title: problem.title, about: problem.shape, parts };
}

/** Measurement conditions and their reliability. */
function conditions(record: BenchRecord, problems: readonly Problem[]): Section {
  const { before, after } = record.calibration;
  const absent = record.absent.map(({ contender, reason }) => `Not run: ${contender}: ${reason}`);
  const texts = [
    `Bars and cells are medians on a logarithmic scale; ratios are to the best contender of the row.
    The charts of a problem share their axis. Results of all contenders were equal before a figure was counted.`,
    SPREAD_LEGEND.join(' '),
    ...(showsMesos(record, problems) ? [MESOS_SOURCE] : []),
    `Calibration before and after: sort 500k ${digits(before.sort500kMs)} and ${digits(after.sort500kMs)} ms;
    2.5M reads ${digits(before.reads2500kMs)} and ${digits(after.reads2500kMs)} ms; 250k dependent reads
    ${digits(before.dependentReads250kMs)} and ${digits(after.dependentReads250kMs)} ms.`,
    ...absent,
  ];
  return { id: 'conditions', title: 'Conditions', parts: texts.map((text) => ({ kind: 'text', text, tone: 'note' })) };
}

function budgets(record: BenchRecord): Section[] {
  if (record.verdicts.length === 0) return [];
  const parts = record.verdicts.map((verdict): Part => {
    return { kind: 'text', text: verdictText(verdict), ...(verdict.kept ? {} : { tone: 'bad' }) };
  });
  return [{ id: 'budgets', title: 'Budgets', parts }];
}

export function reportHtml(record: BenchRecord, problems: readonly Problem[]): string {
  const { machine } = record;
  return reportPage({
    title: `mete benchmarks, ${record.commit}`,
    facts: [
      ['mete', `${record.version}, commit ${record.commit}`],
      ['Node', record.node],
      ['at', record.at],
      record.cluster === undefined ? ['sizes', record.scale] : ['cluster', JSON.stringify(record.cluster)],
      ...(record.sorters ?? []).map((sorter): [string, string] => ['sorter', sorterText(sorter)]),
      ['machine', `${machine.cpu} × ${machine.cpus}, ${digits(machine.memoryMb)} MB`],
      ['system', machine.system],
    ],
    sections: [conditions(record, problems), ...problems.map((one) => sectionOf(one, record)), ...budgets(record)],
  });
}
