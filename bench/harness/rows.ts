/** The figures of one case: a row per step, a cell per contender. Answer, terminal and page share them. */
import { CONTENDERS } from './contenders.js';
import { IN_USE_METRICS } from './in-use.js';
import { mesosFigure, mesosPeakRssMb } from './mesos.js';
import { amountText } from './numbers.js';
import { inPhase, type Phase } from './phases.js';
import { type ContenderName, ENGINES, hasPhases, type Metric, type Problem, type Size, sizeText } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { type Estimate, estimate, type Gain, gainOf, gainText, samplesByProcess, spreadText } from './spread.js';
import { BUSY_WARNING } from './watched-runner.js';

export interface Row {
  readonly name: string;
  readonly metric: Metric;
  /** In the order of the runs; null if a contender does not have the step. */
  readonly cells: readonly (Estimate | null)[];
  readonly mesosMs: number | null;
  /** A contender was timed while V8 still compiled its code. */
  readonly isCold: boolean;
}

export interface CaseFigures {
  readonly problem: Problem;
  /** The first two are compared. */
  readonly runs: readonly RunRecord[];
  readonly rows: readonly Row[];
  /** The rows that the answer is about; at least one. */
  readonly mainRows: readonly Row[];
}

export function estimateOf({ measurements }: RunRecord, step: string): Estimate | null {
  const found = measurements.find(({ metric }) => metric === step);
  return found === undefined ? null : { ...estimate(samplesByProcess(found)), median: found.median };
}

export function isColdIn({ measurements }: RunRecord, step: string): boolean {
  return measurements.some(({ metric, isCold }) => metric === step && isCold === true);
}

/** The size that a step of a case runs at. */
export function sizeOfStep({ sizeInUse }: Problem, size: Size, step: string): Size {
  return sizeInUse !== undefined && Object.hasOwn(IN_USE_METRICS, step) ? sizeInUse(size) : size;
}

/** The size that the answer is about. */
export function mainSizeOf({ problem, runs, mainRows }: CaseFigures): Size {
  return sizeOfStep(problem, runs[0]!.size, mainRows[0]!.name);
}

/** `on your cluster (50 agents, 10 roles)`, or `at 50 agents`. '' if there is neither a setting nor a size. */
export function settingText({ setting }: Problem, size: Size): string {
  const text = sizeText(size);
  if (setting === undefined) return text === '' ? '' : `at ${text}`;
  return text === '' ? setting : `${setting} (${text})`;
}

/** The subject of "… takes 3 ms". */
export function subjectOf({ problem }: CaseFigures, { name }: Row): string {
  return problem.mainSteps[name] ?? `the step "${name}"`;
}

/** A sentence, with a space before it, if the times of a step leave out unfinished work; otherwise ''. */
export function boundsNote(runs: readonly RunRecord[], step: string): string {
  const bounded = runs.filter(({ measurements }) =>
    measurements.some(({ metric, isLowerBound }) => metric === step && isLowerBound),
  );
  if (bounded.length === 0) return '';

  const names = [...new Set(bounded.map(labelOf))].join(' and ');
  return ` Some work had not finished, so times with ${names} are lower bounds.`;
}

export function wasBusy({ runs }: CaseFigures): boolean {
  return runs.some(({ warnings }) => warnings.includes(BUSY_WARNING));
}

/** The two compared contenders come first. If the problem names none, those that are fastest in its main step do. */
function inOrder(problem: Problem, runs: readonly RunRecord[]): RunRecord[] {
  const compared = (problem.compared ?? ENGINES).flatMap((name) => runs.filter(({ contender }) => contender === name));
  if (compared.length === 2) return [...new Set([...compared, ...runs])];

  const step = Object.keys({ ...problem.mainSteps, ...problem.metrics }).find((name) =>
    runs.some((run) => estimateOf(run, name)),
  );
  const costOf = (run: RunRecord): number => estimateOf(run, step!)?.median ?? Number.MAX_VALUE;
  return runs.toSorted((a, b) => costOf(a) - costOf(b));
}

/** REQUIRES: the runs are of one case, and have measured a step. */
export function figuresOf(problem: Problem, given: readonly RunRecord[], phase: Phase = 'warm'): CaseFigures {
  const runs = inOrder(problem, hasPhases(problem) ? given.map((run) => inPhase(run, phase)) : given);
  const rows = Object.entries(problem.metrics).flatMap(([name, metric]): Row[] => {
    const cells = runs.map((run) => estimateOf(run, name));
    if (cells.every((cell) => cell === null)) return [];

    const mesosMs = mesosFigure(problem, runs[0]!.size, name)?.ms ?? null;
    return [{ name, metric, cells, mesosMs, isCold: runs.some((run) => isColdIn(run, name)) }];
  });

  const main = Object.keys(problem.mainSteps).flatMap((step) => rows.filter(({ name }) => name === step));
  return { problem, runs, rows, mainRows: main.length > 0 ? main : rows.slice(0, 1) };
}

/** The runs of each case of a problem that has figures. */
export function runsByCase(problem: Problem, record: BenchRecord): RunRecord[][] {
  const runs = record.runs.filter((run) => run.problem === problem.name && run.measurements.length > 0);
  return [...Map.groupBy(runs, (run) => run.case).values()];
}

export function casesIn(record: BenchRecord, problems: readonly Problem[]): CaseFigures[] {
  return problems.flatMap((problem) => runsByCase(problem, record).map((runs) => figuresOf(problem, runs)));
}

/** A stored record may have contenders that this version does not know. */
export function labelOf({ contender }: { readonly contender: ContenderName }): string {
  return CONTENDERS[contender]?.label ?? contender;
}

/** Of the first contender against the second; null unless both have the step. */
export function gainIn({ cells: [own, other] }: Row): Gain | null {
  return own && other ? gainOf(own, other) : null;
}

/** A factor between cold times says so. */
export function gainTextIn({ metric, isCold }: Row, gain: Gain): string {
  const isFactor = gain.kind === 'less' || gain.kind === 'more';
  return `${gainText(gain, metric.unit === 'MB')}${isCold && isFactor ? ', cold' : ''}`;
}

export function hasMesos({ rows }: CaseFigures): boolean {
  return rows.some(({ mesosMs }) => mesosMs !== null);
}

export interface CaseTable {
  readonly head: readonly string[];
  /** Without `row`: the peak memory. */
  readonly lines: readonly { readonly row?: Row; readonly cells: readonly string[] }[];
}

/** The two compared contenders with their ratio and its spread, then the others. Empty columns are left out. */
export function tableOf({ problem, runs, rows }: CaseFigures): CaseTable {
  const arrange = (name: string, own: readonly string[], gain: string, spread: string, mesos: string): string[] => {
    return [name, ...own.slice(0, 2), gain, spread, ...own.slice(2), mesos];
  };

  const steps = rows.map((row) => {
    const { name, metric, cells, mesosMs } = row;
    const text = (value: number | null | undefined): string =>
      typeof value === 'number' ? amountText(value, metric.unit) : '';
    const gain = gainIn(row);
    const compared = cells.slice(0, 2).filter((cell) => cell !== null);
    const spread = compared.length === 0 ? '' : spreadText(...compared);
    const times = cells.map((cell) => text(cell?.median));
    return {
      row,
      cells: arrange(name, times, gain === null ? '' : gainTextIn(row, gain), spread, text(mesosMs)),
    };
  });

  const ofMesos = mesosPeakRssMb(problem, runs[0]!.size);
  const peaks = runs.map(({ peakRssMb }) => amountText(peakRssMb, 'MB'));
  const lines = [
    ...steps,
    { cells: arrange('peak memory', peaks, '', '', ofMesos === null ? '' : amountText(ofMesos, 'MB')) },
  ];

  const labels = runs.map(labelOf);
  const isFilled = (_: string, column: number): boolean => lines.some(({ cells }) => cells[column] !== '');
  return {
    head: arrange(
      'step',
      labels,
      labels.length > 2 ? labels.slice(0, 2).join(' vs ') : `${labels[0]} is`,
      'spread',
      'Mesos *',
    ).filter(isFilled),
    lines: lines.map((line) => ({ ...line, cells: line.cells.filter(isFilled) })),
  };
}
