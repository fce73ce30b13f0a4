/**
 * What `mete bench` prints into a pipe. Scripts cut figures out of these tables, so the layout is frozen: contenders by
 * name and in a fixed order, one unit for each step, and ratios with marks. People read report-text.ts.
 */
import { wrapWords } from '../../src/clients/cli/table.js';
import { isWithinNoise, MIN_SAMPLES } from '../../src/sim/report/estimate.js';
import { CONTENDERS } from './contenders.js';
import { MESOS_SOURCE, mesosFigure, mesosPeakRssMb } from './mesos.js';
import { digits, duration, shortDuration } from './numbers.js';
import { inPhase } from './phases.js';
import { type Case, ENGINES, type Metric, type Problem, sizeText } from './problem.js';
import type { BenchRecord, RunRecord } from './record.js';
import { verdictText, workLines } from './report-text.js';
import { casesIn, estimateOf, hasMesos } from './rows.js';
import { type Estimate, spreadText } from './spread.js';

const LEGEND_WIDTH = 110;
const SPREAD_WIDTH = 5;
const RATIO_WIDTH = 8;
const MARKS_WIDTH = SPREAD_WIDTH + 1 + RATIO_WIDTH;
const OVERVIEW_WIDTHS = [8, 8, 7, 8, 8, 7, 5, 8];

export const MARKS_LEGEND = [
  '±: half the range between the quartiles, or between the medians of processes.',
  '~: the ratio is within the noise. ?: too few samples to know; use --processes 3.',
];

const WORK_LEGEND =
  'Work: a cycle is one allocation over the agents, a visit looks at one agent, a client check asks whether a role or ' +
  'framework may use it, a grant is one offer, and a sort orders roles or frameworks by their share.';

function times(ratio: number): string {
  if (!Number.isFinite(ratio)) return '–';
  return `${ratio >= 100 ? Math.round(ratio).toLocaleString('en') : Number(ratio.toPrecision(ratio < 10 ? 2 : 3))}x`;
}

/** `3.2x`; `~1.2x` if it is within the noise; `?3.2x` if the samples are too few to know. */
export function markedRatio(of: Estimate, to: Estimate): string {
  const ratio = of.median / to.median;
  if (of === to || !Number.isFinite(ratio)) return times(ratio);
  if (Math.min(of.count, to.count) < MIN_SAMPLES) return `?${times(ratio)}`;
  return `${ratio === 0 || isWithinNoise(to, of) ? '~' : ''}${times(ratio)}`;
}

export function markedSpread(...estimates: readonly Estimate[]): string {
  return spreadText(...estimates).replace('(noisy)', '>99%');
}

/** The first column is aligned to the left, the others to the right. */
function aligned(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((row) => row[at]!.length)));
  const padded = (cell: string, at: number): string =>
    at === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[at]!);
  return rows.map((row) => row.map(padded).join('  ').trimEnd());
}

/** The last cell is that of Mesos. Null if no contender has the step. */
function stepCells(problem: Problem, runs: readonly RunRecord[], step: string, { unit }: Metric): string[] | null {
  const estimates = runs.map((run) => estimateOf(run, step));
  const [best] = estimates.filter((one) => one !== null).sort((a, b) => a.median - b.median);
  if (best === undefined) return null;

  const cells = estimates.map((one) => {
    if (one === null) return '';

    const marks = `${markedSpread(one).padStart(SPREAD_WIDTH)} ${markedRatio(one, best).padStart(RATIO_WIDTH)}`;
    return `${duration(one.median, unit)}${marks}`;
  });

  const mesos = mesosFigure(problem, runs[0]!.size, step);
  const ofMesos = mesos && `${duration(mesos.ms, unit)} ${times(mesos.ms / best.median).padStart(MARKS_WIDTH - 1)}`;
  const isLooped = runs.some((run) => run.measurements.some(({ metric, by }) => metric === step && by === 'tinybench'));
  return [`  ${step}${isLooped ? ' *' : ''}`, ...cells, ofMesos ?? ''];
}

function problemTable(problem: Problem, one: Case, runs: readonly RunRecord[]): string[] {
  const title = `${problem.title}\n  ${problem.name} ${one.name}: ${sizeText(one.size)}`;
  if (runs.length === 0) return [title];

  const steps = Object.entries(problem.metrics)
    .map(([step, metric]) => stepCells(problem, runs, step, metric))
    .filter((cells) => cells !== null);
  const peaks = [...runs.map(({ peakRssMb }) => peakRssMb), mesosPeakRssMb(problem, one.size)];
  const rows = [
    ['', ...runs.map(({ contender }) => contender), 'Mesos (another run)'],
    ...steps,
    ['  peak memory', ...peaks.map((peak) => (peak === null ? '' : `${digits(peak)} MB${' '.repeat(MARKS_WIDTH)}`))],
  ];
  const isMesosKnown = steps.some((cells) => cells.at(-1) !== '');

  return [
    title,
    ...aligned(isMesosKnown ? rows : rows.map((cells) => cells.slice(0, -1))),
    ...workLines(runs),
    ...runs.flatMap(({ contender, warnings }) => warnings.map((warning) => `  warning, ${contender}: ${warning}`)),
  ];
}

function overviewLine(name: string, cells: readonly string[]): string {
  return `${name.padEnd(21)}${cells.map((cell, at) => cell.padStart(OVERVIEW_WIDTHS[at]!)).join('')}`.trimEnd();
}

function overviewTable(problem: Problem, { size }: Case, runs: readonly RunRecord[]): string[] {
  if (runs.length === 0) return [];

  const engines = ENGINES.map((name) => runs.find(({ contender }) => contender === name));
  const isMesosKnown = Object.keys(problem.metrics).some((step) => mesosFigure(problem, size, step) !== null);
  const timeText = (ms: number | undefined): string => (ms === undefined ? '–' : shortDuration(ms));

  const steps = Object.entries(problem.metrics).flatMap(([step, { group }]) => {
    const cells = (['cold', 'warm'] as const).flatMap((phase) => {
      const [native, typescript] = engines.map((run) => run && estimateOf(inPhase(run, phase), step));
      const ratio = native && typescript ? markedRatio(typescript, native) : '–';
      const spread = native && typescript ? markedSpread(native, typescript) : '';
      return [timeText(native?.median), timeText(typescript?.median), ratio, ...(phase === 'warm' ? [spread] : [])];
    });
    const mesos = isMesosKnown ? timeText(mesosFigure(problem, size, step)?.ms) : '';
    return [...(group === undefined ? [] : [group]), overviewLine(`  ${step}`, [...cells, mesos])];
  });

  const peaks = engines.map((run) => (run === undefined ? '–' : `${digits(run.peakRssMb)} MB`));
  return [
    wrapWords(sizeText(size), 80, '  '),
    `${' '.repeat(23)}cold ${'-'.repeat(16)}  warm ${'-'.repeat(21)}`,
    overviewLine('', ['native', 'TS', 'ratio', 'native', 'TS', 'ratio', '', isMesosKnown ? 'Mesos *' : '']),
    ...steps,
    overviewLine('peak memory', ['', '', '', ...peaks]),
  ];
}

export function pipedCase(problem: Problem, one: Case, runs: readonly RunRecord[], isOverview: boolean): string {
  return (isOverview ? overviewTable : problemTable)(problem, one, runs).join('\n');
}

function overviewLegend(record: BenchRecord, problem: Problem): string[] {
  const runs = record.runs.filter((run) => run.problem === problem.name);
  if (runs.length === 0) return [];

  return [
    'TS: the TypeScript engine. Ratio: TS / native. Cold: the first time in a new',
    'process. Warm: the median after V8 has compiled the code.',
    ...MARKS_LEGEND,
    ...(problem.phaseNotes ?? []),
    ...(casesIn(record, [problem]).some(hasMesos) ? ['* From another run, on another machine.'] : []),
    ...new Set(runs.flatMap(({ warnings }) => warnings.map((warning) => `warning: ${warning}`))),
  ];
}

function problemsLegend(record: BenchRecord, problems: readonly Problem[]): string[] {
  const { runs } = record;
  const shown = Object.values(CONTENDERS).filter(({ name }) => runs.some(({ contender }) => contender === name));
  const notes = [
    ...(shown.length === 0 ? [] : [`Columns: ${shown.map(({ name, title }) => `${name} = ${title}`).join('; ')}.`]),
    ...(runs.some(({ counters }) => counters !== null) ? [WORK_LEGEND] : []),
    ...(casesIn(record, problems).some(hasMesos) ? [MESOS_SOURCE] : []),
  ];
  return [
    'Times are medians; 2x is twice the best of the row. *: the step is repeated in a loop, by the library tinybench.',
    ...MARKS_LEGEND,
    ...notes.map((note) => wrapWords(note, LEGEND_WIDTH)),
  ];
}

/** The text after all tables. */
export function pipedClosing(record: BenchRecord, problems: readonly Problem[], isOverview: boolean): string {
  const { version, commit, node, machine, calibration, absent, failures, verdicts } = record;
  const system = `Node ${node}, ${machine.cpu} x ${machine.cpus}`;
  const notRun = absent.map(({ contender, reason }) => `not run: ${contender}: ${reason}`);

  if (isOverview) {
    const failed = failures.map(({ problem, reason }) => `FAILED ${problem}: ${reason}`);
    return [...overviewLegend(record, problems[0]!), `mete ${version}, ${system}`, ...notRun, ...failed].join('\n');
  }

  const speed = (key: keyof typeof calibration.before): string =>
    `${digits(calibration.before[key])}/${digits(calibration.after[key])} ms`;
  return [
    ...problemsLegend(record, problems),
    `mete ${version}, commit ${commit}, ${system}, ${digits(machine.memoryMb)} MB, ${machine.system}`,
    `speed of this machine before/after the run: sort 500k ${speed('sort500kMs')}, ` +
      `2.5M reads ${speed('reads2500kMs')}, 250k dependent reads ${speed('dependentReads250kMs')}`,
    ...notRun,
    ...verdicts.map(verdictText),
    ...failures.map(({ problem, case: name, reason }) => `FAILED ${problem} ${name}: ${reason}`),
  ].join('\n');
}
