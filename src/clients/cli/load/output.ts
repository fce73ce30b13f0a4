/** Output of `mete load`: live table, log lines without a terminal, results, comparison, list of scenarios. */
import { differences, faults, titleOf } from '../../../sim/load/comparison.js';
import { type MedianRow, medianRows, oneSidedFigures } from '../../../sim/load/comparison-report.js';
import { LATENCY_TITLES } from '../../../sim/load/figure-titles.js';
import { FIGURE_NAMES, type Row } from '../../../sim/load/figures.js';
import { LATENCY_NAMES } from '../../../sim/load/histograms.js';
import { conditionsOf, factsOf } from '../../../sim/load/load-report.js';
import { PROFILES } from '../../../sim/load/profiles.js';
import { stepTable, trialText } from '../../../sim/load/ramp.js';
import { readTable } from '../../../sim/load/read-figures.js';
import type { LoadResult, Trial } from '../../../sim/load/result.js';
import { SCENARIOS } from '../../../sim/load/scenarios.js';
import type { TimedRow } from '../../../sim/load/watch.js';
import type { Side } from '../../../sim/report/regression.js';
import { shiftText } from '../../../sim/report/shift.js';
import { timesText, valueText } from '../../../charts/units.js';
import { factLines, paragraph, PIPE, resultTable } from '../result-text.js';
import { formatTable, printableCell, type TerminalSize } from '../table.js';
import { roughTime } from '../time-left.js';
import { hasParameter } from './setup.js';

function figureText(figures: Row, name: string): string {
  return valueText(figures[name] ?? NaN, FIGURE_NAMES.get(name)!.unit);
}

/** What follows the current run of a search, at least. */
export interface SearchOutlook {
  readonly run: number;
  readonly runsLeft: number;
  readonly laterMs: number;
}

/** The planned length of a test. `endMs` is 0 if it ends with its tasks, and an upper bound if `mayEndEarly`. */
export interface Schedule {
  readonly endMs: number;
  readonly mayEndEarly: boolean;
  readonly search?: SearchOutlook | undefined;
}

/** `12 s left`, or `run 3 of at least 8, 2 min left or more`; '' if nothing is known. */
export function outlookText({ atMs, phase }: TimedRow, { endMs, mayEndEarly, search }: Schedule): string {
  const leftMs = phase === 'draining' ? 0 : Math.max(0, endMs - Math.max(0, atMs));
  if (search !== undefined) {
    const { run, runsLeft, laterMs } = search;
    return `run ${run} of at least ${run + runsLeft}, ${roughTime(leftMs + laterMs)} or more left`;
  }
  return leftMs === 0 ? '' : `${mayEndEarly ? 'at most ' : ''}${roughTime(leftMs)} left`;
}

/** The measurements of one second in a line. */
export function rowLine({ atMs, phase, figures }: TimedRow, outlook: string): string {
  const text = (name: string): string => figureText(figures, name);
  if (phase === 'joining') return `joining: ${text('agents')} agents, ${text('frameworks')} frameworks`;
  if (phase === 'preparing') return `preparing: ${text('waitingTasks')} queued, ${text('liveTasks')} running`;
  const parts = [
    `${(atMs / 1000).toFixed(0)} s ${phase}: ${text('submittedPerSecond')} submitted, ${text('endsPerSecond')} ended`,
    `${text('waitingTasks')} queued, ${text('liveTasks')} running`,
    `offer p50 ${text('offerLatencyMs.p50')} p99 ${text('offerLatencyMs.p99')}`,
    `task p50 ${text('taskLatencyMs.p50')} p99 ${text('taskLatencyMs.p99')}`,
    `master ${text('masterCpus')}, generator ${text('generatorCpus')}`,
  ];
  return [...parts, outlook].filter((part) => part !== '').join('; ');
}

const RATES = [
  ['submitted', 'submittedPerSecond'],
  ['launched', 'launchesPerSecond'],
  ['ended', 'endsPerSecond'],
  ['queued', 'waitingTasks'],
  ['running', 'liveTasks'],
  ['agents', 'agents'],
] as const;

const PROCESSES = [
  ['master', 'masterCpus'],
  ['memory', 'masterRssBytes'],
  ['queue', 'masterQueue'],
  ['loop delay', 'masterLoopDelayMs'],
  ['allocation', 'allocationMs'],
  ['generator', 'generatorCpus'],
] as const;

function flat(columns: readonly (readonly [title: string, figure: string])[], figures: Row): string[] {
  const heads = columns.map(([title]) => title);
  return formatTable(heads, [columns.map(([, figure]) => figureText(figures, figure))]).split('\n');
}

/** The measurements of one second as tables, for a terminal. */
export function rowTable({ atMs, phase, figures }: TimedRow, outlook: string): string[] {
  const measured = LATENCY_NAMES.filter((name) => figures[`${name}.p50`] !== undefined);
  const levels = ['p50', 'p90', 'p99', 'max'];
  const latencies = measured.map((name) => [
    LATENCY_TITLES[name],
    ...levels.map((level) => figureText(figures, `${name}.${level}`)),
  ]);
  return [
    `${phase}, ${(atMs / 1000).toFixed(0)} s${outlook === '' ? '' : `; ${outlook}`}`,
    'Ctrl-C stops the test and prints its results',
    '',
    ...flat(RATES, figures),
    '',
    ...(latencies.length === 0 ? [] : [...formatTable(['latency', ...levels], latencies).split('\n'), '']),
    ...flat(PROCESSES, figures),
  ];
}

export function resultText(result: LoadResult, terminal: TerminalSize = PIPE): string {
  const lines = factLines([...factsOf(result), ...conditionsOf(result)], terminal);
  const steps = stepTable(result);
  const table = steps ?? readTable(result);
  if (table === null) return lines;

  // A terminal divides the table of steps, and its last column, the verdict, belongs in the first part.
  const arrange = (cells: readonly string[]): readonly string[] =>
    steps !== null && terminal.isTerminal ? [cells[0]!, cells.at(-1)!, ...cells.slice(1, -1)] : cells;
  return `${lines}\n\n${resultTable(arrange(table.heads), table.rows.map(arrange), terminal)}\n`;
}

/** One run of a search in a line. */
export function trialLine(trial: Trial): string {
  const latency = figureText(trial.figures, 'taskLatencyMs.p99');
  return `${valueText(trial.rate, 'tasks/s')}: ${trialText(trial)}; task latency p99 ${latency}`;
}

/** The value of each side, with its ratio to the first. */
function valueCells({ unit, values }: MedianRow): string[] {
  const [first] = values;
  return values.map((value, i) => {
    const text = valueText(value ?? NaN, unit);
    return i === 0 || value === null || !first ? text : `${text} (${timesText(value / first)})`;
  });
}

/** The other percentiles are on the page. */
const MINOR_PERCENTILE = /\.(?:p90|p999|max)$/;

/** The main figures come first, and each later side says whether it differs. Letters stand for the long names. */
function comparisonForPeople(sides: readonly Side<LoadResult>[], terminal: TerminalSize): string[] {
  const letters = sides.map((_, at) => (at < 26 ? String.fromCharCode(65 + at) : String(at + 1)));
  const legend = sides.map((side, at) => `${letters[at]}: ${titleOf(side)}`);
  const rows = medianRows(sides);

  const mainHead = ['main figure', letters[0]!, ...letters.slice(1).flatMap((letter) => [letter, `${letter} is`])];
  const main = rows
    .filter(({ isMain }) => isMain)
    .map((row) => {
      const [first, ...later] = valueCells(row);
      const shifts = row.shifts.slice(1).map((shift) => (shift === null ? '' : shiftText(shift)));
      return [row.title, first!, ...later.flatMap((cell, at) => [cell, shifts[at]!])];
    });
  const others = rows.filter(({ isMain, name }) => !isMain && !MINOR_PERCENTILE.test(name));
  const settings = differences(sides, true);

  const lines = (texts: readonly string[]): string => paragraph(texts.map(printableCell).join('\n'), terminal, '  ');
  return [
    lines(legend),
    main.length === 0 ? '' : resultTable(mainHead, main, terminal),
    lines([...faults(sides), ...oneSidedFigures(sides, rows)]),
    settings.length === 0 ? '' : resultTable(['setting', ...letters], settings, terminal),
    resultTable(
      ['other figure', ...letters],
      others.map((row) => [row.title, ...valueCells(row)]),
      terminal,
    ),
  ];
}

/** Scripts find a figure by its key in the JSON result. */
function comparisonForScripts(sides: readonly Side<LoadResult>[]): string[] {
  const names = sides.map(titleOf);
  const settings = differences(sides, false);
  const rows = medianRows(sides).map((row) => [row.name, ...valueCells(row)]);
  return [
    faults(sides).join('\n'),
    settings.length === 0 ? '' : resultTable(['setting', ...names], settings, PIPE),
    resultTable(['figure', ...names], rows, PIPE),
  ];
}

/** Problems, different settings, and measurements of several results. */
export function comparisonText(sides: readonly Side<LoadResult>[], terminal: TerminalSize = PIPE): string {
  const parts = terminal.isTerminal ? comparisonForPeople(sides, terminal) : comparisonForScripts(sides);
  return parts.filter((part) => part !== '').join('\n\n');
}

/** `mete load --list`. */
export function listText(terminal: TerminalSize): string {
  const scenarios = Object.entries(SCENARIOS).map(([name, scenario]) => {
    const { about, parameters, offerTimeoutMs } = scenario;
    const usable = Object.entries(parameters).filter(([key]) => hasParameter(scenario, key));
    const given = usable.map(([key, value]) => `${key}=${value}`);
    if (offerTimeoutMs !== undefined) given.push(`offerTimeoutMs=${offerTimeoutMs}`);
    return `${paragraph(`${name}: ${about}`, terminal, '  ')}\n${paragraph(`    ${given.join(' ')}`, terminal)}`;
  });
  const kinds = Object.entries(PROFILES).map(([name, { about, need, jobTasks, lengthMs }]) => {
    const length = lengthMs === Infinity ? 'until the test ends' : valueText(lengthMs, 'ms');
    return [name, String(jobTasks), length, String(need.cpus), String(need.mem), about];
  });
  const head = ['kind', 'tasks at once', 'duration', 'cpus', 'MB', 'description'];
  return `Scenarios\n\n${scenarios.join('\n')}\n\nKinds of frameworks, for --mix\n\n${resultTable(head, kinds, terminal)}`;
}
