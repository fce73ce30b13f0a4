/** The result of a test with a growing rate: its steps, the sustained rate, and the bottleneck. */
import type { LineChart, Part, Point, Section } from '../report/report.js';
import { valueText } from '../report/units.js';
import { parseObjective } from './objective.js';
import type { LoadResult } from './result.js';

/** Columns after the rate. The unit is in the title where all rows share it. */
const COLUMNS = [
  ['submitted', 'submittedPerSecond', ''],
  ['launched', 'launchesPerSecond', ''],
  ['offer p50', 'offerLatencyMs.p50', 'ms'],
  ['offer p99', 'offerLatencyMs.p99', 'ms'],
  ['master cpus', 'masterCpus', ''],
  ['generator cpus', 'generatorCpus', ''],
  ['machine', 'machineUse', 'share'],
  ['cluster', 'clusterUse', 'share'],
  ['queue', 'masterQueue', ''],
  ['loop delay', 'masterLoopDelayMs', 'ms'],
] as const;

/** Utilization from which a CPU or the cluster counts as saturated. */
const SATURATED = 0.9;

/**
 * Tasks per second in the last step before the objective was reached; null: there is none, or the rate was constant.
 */
export function heldRate({ objective }: Pick<LoadResult, 'objective'>): number | null {
  if (objective === undefined) return null;
  const { isReached, steps } = objective;
  return steps.at(isReached ? -2 : -1)?.rate ?? null;
}

/** One row per step. */
export function stepTable({ steps }: NonNullable<LoadResult['objective']>): { heads: string[]; rows: string[][] } {
  const heads = ['tasks/s', ...COLUMNS.map(([title]) => title)];
  const rows = steps.map(({ rate, figures }) => [
    valueText(rate, ''),
    ...COLUMNS.map(([, name, unit]) => valueText(figures[name] ?? NaN, unit)),
  ]);
  return { heads, rows };
}

/** The outcome of the objective, and the bottleneck. */
export function rampFacts(result: LoadResult): [name: string, value: string][] {
  const { objective } = result;
  if (objective === undefined) return [];
  const { text, isReached, steps } = objective;
  const last = steps.at(-1);
  if (last === undefined) return [['objective', `${text}: the test ended during the first step`]];
  const held = heldRate(result);
  const heldText = held === null ? 'none' : valueText(held, 'tasks/s');
  const lastText = valueText(last.rate, 'tasks/s');
  if (!isReached)
    return [
      ['sustained rate', heldText],
      ['objective', `${text}: not reached up to ${lastText}`],
    ];
  return [
    ['sustained rate', heldText],
    ['objective', `${text}: reached at ${lastText}`],
    ['bottleneck', bottleneckText(last.figures, result.processes)],
  ];
}

function bottleneckText(figures: Readonly<Record<string, number>>, processes: number): string {
  const { masterCpus, generatorCpus = 0, clusterUse = 0, machineUse = 0 } = figures;
  if (masterCpus === undefined) return 'unknown: the master did not respond';
  const uses = [
    ['master CPU', masterCpus],
    [processes === 1 ? 'generator CPU' : 'generator CPUs', generatorCpus / processes],
    ['cluster', clusterUse],
    ['machine CPU', machineUse],
  ] as const;
  const listed = (some: readonly (readonly [name: string, share: number])[]): string =>
    some.map(([name, share]) => `${name} ${valueText(share, 'share')}`).join(', ');
  const full = uses.filter(([, share]) => share >= SATURATED);
  return full.length > 0 ? listed(full) : `none: ${listed(uses)}`;
}

/** The steps as a table and as charts by rate. */
export function rampSection(objective: NonNullable<LoadResult['objective']>): Section {
  const { heads, rows } = stepTable(objective);
  const table: Part = { kind: 'table', columns: heads.map((title) => ({ title })), rows };
  const about = 'The submission rate grows with each step.';
  return { title: 'Steps', about, parts: [table, ...rampCharts(objective)] };
}

function rampCharts({ text, steps }: NonNullable<LoadResult['objective']>): LineChart[] {
  const { figure, bound } = parseObjective(text);
  const points = (...names: readonly string[]): Point[] =>
    steps.map(({ rate, figures }) => [rate, ...names.map((name) => figures[name] ?? null)]);
  const levels = ['p50', 'p99'];
  const latency = { name: 'Offer latency', levels, points: points('offerLatencyMs.p50', 'offerLatencyMs.p99') };
  return [
    {
      kind: 'lines',
      title: 'Offer latency by rate',
      unit: 'ms',
      scale: 'log',
      xUnit: 'tasks/s',
      series: [latency],
      limits: figure.startsWith('offerLatencyMs') ? [{ value: bound, text }] : [],
    },
    {
      kind: 'lines',
      title: 'CPUs used by rate',
      unit: 'cpus',
      xUnit: 'tasks/s',
      series: [
        { name: 'master', points: points('masterCpus') },
        { name: 'generator', points: points('generatorCpus') },
      ],
    },
  ];
}
