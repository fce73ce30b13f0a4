/** Output of `mete load`: live table, log lines without a terminal, results, comparison, list of scenarios. */
import { differences, faults, medianRows, titleOf } from '../../../sim/load/comparison.js';
import { FIGURE_NAMES, type Row } from '../../../sim/load/figures.js';
import { LATENCY_NAMES } from '../../../sim/load/histograms.js';
import { factsOf } from '../../../sim/load/load-report.js';
import { PROFILES } from '../../../sim/load/profiles.js';
import { stepTable, trialText } from '../../../sim/load/ramp.js';
import { readTable } from '../../../sim/load/read-figures.js';
import type { LoadResult, Trial } from '../../../sim/load/result.js';
import { SCENARIOS } from '../../../sim/load/scenarios.js';
import type { TimedRow } from '../../../sim/load/watch.js';
import type { Side } from '../../../sim/report/regression.js';
import { timesText, valueText } from '../../../charts/units.js';
import { formatTable } from '../table.js';
import { hasParameter } from './setup.js';

function figureText(figures: Row, name: string): string {
  return valueText(figures[name] ?? NaN, FIGURE_NAMES.get(name)!.unit);
}

/** The measurements of one second in a line. */
export function rowLine({ atMs, phase, figures }: TimedRow): string {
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
  return parts.join('; ');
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
export function rowTable({ atMs, phase, figures }: TimedRow): string[] {
  const measured = LATENCY_NAMES.filter((name) => figures[`${name}.p50`] !== undefined);
  const levels = ['p50', 'p90', 'p99', 'max'];
  const latencies = measured.map((name) => [name, ...levels.map((level) => figureText(figures, `${name}.${level}`))]);
  return [
    `${phase}, ${(atMs / 1000).toFixed(0)} s; Ctrl-C stops the test and prints its results`,
    '',
    ...flat(RATES, figures),
    '',
    ...(latencies.length === 0 ? [] : [...formatTable(['latency', ...levels], latencies).split('\n'), '']),
    ...flat(PROCESSES, figures),
  ];
}

export function resultText(result: LoadResult): string {
  const facts = factsOf(result);
  const width = Math.max(...facts.map(([name]) => name.length));
  const lines = facts.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join('\n');
  const steps = stepTable(result) ?? readTable(result);
  return steps === null ? lines : `${lines}\n\n${formatTable(steps.heads, steps.rows)}\n`;
}

/** One run of a search in a line. */
export function trialLine(trial: Trial): string {
  const latency = figureText(trial.figures, 'taskLatencyMs.p99');
  return `${valueText(trial.rate, 'tasks/s')}: ${trialText(trial)}; task latency p99 ${latency}`;
}

/** Problems, different settings, and measurements of several results. */
export function comparisonText(sides: readonly Side<LoadResult>[]): string {
  const names = sides.map(titleOf);
  const rows = medianRows(sides).map(({ name, unit, values }) => {
    const [first] = values;
    return [
      name,
      ...values.map((value, i) => {
        const text = valueText(value ?? NaN, unit);
        return i === 0 || value === null || !first ? text : `${text} (${timesText(value / first)})`;
      }),
    ];
  });
  const settings = differences(sides);
  const parts = [
    faults(sides).join('\n'),
    settings.length === 0 ? '' : formatTable(['setting', ...names], settings),
    formatTable(['figure', ...names], rows),
  ];
  return parts.filter((part) => part !== '').join('\n\n');
}

/** `mete load --list`. */
export function listText(): string {
  const scenarios = Object.entries(SCENARIOS).map(([name, scenario]) => {
    const { about, parameters, offerTimeoutMs } = scenario;
    const usable = Object.entries(parameters).filter(([key]) => hasParameter(scenario, key));
    const given = usable.map(([key, value]) => `${key}=${value}`);
    if (offerTimeoutMs !== undefined) given.push(`offerTimeoutMs=${offerTimeoutMs}`);
    return `${name}: ${about}\n    ${given.join(' ')}`;
  });
  const kinds = Object.entries(PROFILES).map(([name, { about, need, jobTasks, lengthMs }]) => {
    const length = lengthMs === Infinity ? 'until the test ends' : valueText(lengthMs, 'ms');
    return [name, String(jobTasks), length, String(need.cpus), String(need.mem), about];
  });
  const head = ['kind', 'tasks at once', 'duration', 'cpus', 'MB', 'description'];
  return `Scenarios\n\n${scenarios.join('\n')}\n\nKinds of frameworks, for --mix\n\n${formatTable(head, kinds)}`;
}
