/** The HTML report of simulations: a comparison of policies, then charts over time for each. */
import type {
  BarChart,
  Cell,
  ComparedRow,
  LineChart,
  Part,
  Report,
  Section,
  Table,
} from '../../../sim/report/report.js';
import { medianOf } from '../../../sim/report/shift.js';
import type { GroupResult, Moment } from '../../../sim/workloads/measure.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';
import { type Compared, contrastChart } from './answer.js';
import { jobMetricsOf, type Metric, metricsOf } from './metrics.js';
import { pairedShift } from './seeds.js';

/** Maximum lines in a chart of roles; those with the largest shares are drawn. */
const ROLES_DRAWN = 8;
const ROWS = 200;

export interface ReportFacts {
  readonly answer: string;
  readonly engine: string;
  readonly seed: number;
  /** Notes printed below the tables. */
  readonly notes: readonly string[];
}

export function reportOf(workload: Workload, compared: Compared, facts: ReportFacts): Report {
  const results = compared.map(([first]) => first!);
  const { answer, engine, seed, notes } = facts;
  const known = [
    ['agents', agentsText(workload)],
    ['frameworks', String(workload.frameworks.length)],
    ['tasks', String(results[0]!.submitted)],
    ['seed', String(seed)],
    ['engine', engine],
  ] as const;
  const about = workload.about ?? 'Simulated in virtual time by mete sim.';
  const setup: Section = { title: 'Workload', about, parts: [{ kind: 'facts', facts: known }] };

  return {
    title: `Simulation: ${workload.name}`,
    answer,
    chart: results.length > 1 ? contrastChart(compared) : waitsChart(results[0]!),
    sections: [overviewOf(compared, notes), ...results.map(sectionOf), setup],
  };
}

/** Merges groups that differ only in attributes. */
function agentsText({ agents }: Workload): string {
  const counts = new Map<string, number>();
  for (const { count, resources } of agents) counts.set(resources, (counts.get(resources) ?? 0) + count);
  return [...counts].map(([resources, count]) => `${count} × ${resources}`).join(', ');
}

const unitOf = ({ unit }: Metric): string => (unit === 'ms' || unit === 'share' ? unit : '');

/** The medians of a metric over the seeds, and how each policy compares with the first. */
function comparedRow(compared: Compared, metric: Metric, comparisons: number): ComparedRow {
  const { title, name = title, better, valueOf } = metric;
  const samples = compared.map((results) => {
    const values = results.flatMap((result) => valueOf(result) ?? []);
    return values.length === results.length ? values : null;
  });
  const [first = null] = samples;
  return {
    name,
    unit: unitOf(metric),
    values: samples.map((values) => values && medianOf(values)),
    shifts: samples.map((values) => first && values && pairedShift(first, values, better, comparisons)),
  };
}

/** The waits of all tasks, and of the roles that wait longest. */
function waitsChart({ waitingMs, roles }: SimulationResult): BarChart {
  const longest = roles.filter((role) => role.waitingMs.count > 0).sort((a, b) => b.waitingMs.p99 - a.waitingMs.p99);
  const shown = [{ name: 'all tasks', waitingMs }, ...(roles.length > 1 ? longest.slice(0, ROLES_DRAWN) : [])];
  const key = [
    { text: 'median', color: 0, rank: 'p50' },
    { text: 'p99', color: 1, rank: 'p99' },
  ] as const;

  const groups = shown.map(({ name, waitingMs: waits }) => {
    return { label: name, bars: key.map(({ text, color, rank }) => ({ label: text, value: waits[rank], color })) };
  });
  return {
    kind: 'bars',
    title: roles.length > 1 ? 'Wait of a task, by role' : 'Wait of a task',
    unit: 'ms',
    groups,
    key,
  };
}

/** The table of the terminal output, and a comparison of all policies with the first. */
function overviewOf(compared: Compared, notes: readonly string[]): Section {
  const results = compared.map(([first]) => first!);
  const metrics = [...metricsOf(results), ...jobMetricsOf(results)];
  const table: Table = {
    kind: 'table',
    columns: [
      { title: 'policy', text: true },
      ...metrics.map((metric) => ({ title: metric.title, unit: unitOf(metric) })),
    ],
    rows: results.map((result) => [result.label, ...metrics.map(({ valueOf }) => valueOf(result))]),
  };
  const allNotes = notes.map((text): Part => ({ kind: 'text', text }));
  const rows = metrics.map((metric) => comparedRow(compared, metric, metrics.length * (results.length - 1)));
  const runs = results.map(({ label }) => label);
  const seeds = compared[0]!.length;
  const title = `Ratio to the first${seeds === 1 ? '' : `; medians of ${seeds} seeds`}`;
  const ratios: Part[] = results.length > 1 ? [{ kind: 'comparison', title, runs, rows }] : [];
  return { title: 'Overview', parts: [table, ...allNotes, ...ratios] };
}

function sectionOf(result: SimulationResult): Section {
  const { moments, roles, frameworks, warmUpMs } = result;
  const marks = warmUpMs > 0 ? [{ at: warmUpMs, text: 'end of warm-up' }] : [];
  const charts = [sharesChart(moments, roles), ...clusterCharts(result)];
  const parts: Part[] = charts.map((chart) => ({ ...chart, marks }));
  parts.push(groupTable('Roles', roles), groupTable('Frameworks', frameworks));
  return { title: `Policy ${result.label}`, parts };
}

function sharesChart(moments: readonly Moment[], roles: readonly GroupResult[]): LineChart {
  const order = roles.map((_, i) => i).sort((a, b) => roles[b]!.meanShare - roles[a]!.meanShare);
  const series = order.slice(0, ROLES_DRAWN).map((role) => ({
    name: roles[role]!.name,
    // With few roles, a role has the same color in the charts of all policies.
    ...(roles.length > ROLES_DRAWN ? {} : { color: role }),
    points: moments.map(({ atMs, shares }) => [atMs, shares[role]!] as const),
  }));
  const title = roles.length > ROLES_DRAWN ? `Dominant shares of the ${ROLES_DRAWN} largest roles` : 'Dominant shares';
  return { kind: 'lines', title, unit: 'share', series };
}

function clusterCharts({ moments, used }: SimulationResult): LineChart[] {
  const kinds = Object.keys(used);
  const byKind = (title: string, valueOf: (moment: Moment, kind: string) => number | undefined): LineChart => ({
    kind: 'lines',
    title,
    unit: 'share',
    series: kinds.map((name) => {
      return { name, points: moments.map((moment) => [moment.atMs, valueOf(moment, name) ?? null] as const) };
    }),
  });
  const fairness = moments.map((moment) => [moment.atMs, moment.fairness] as const);
  return [
    byKind('Utilization', (moment, kind) => moment.used[kind]),
    byKind('Stranded: free, but too small for any waiting task', (moment, kind) => moment.stranded[kind]),
    {
      kind: 'lines',
      title: "Fairness among sibling roles with waiting tasks (Jain's index)",
      unit: '',
      series: [{ name: 'fairness', points: fairness }],
    },
  ];
}

function groupTable(title: string, groups: readonly GroupResult[]): Table {
  const shown = [...groups].sort((a, b) => b.waitingMs.p99 - a.waitingMs.p99).slice(0, ROWS);
  const rows = shown.map(({ name, ended, waitingMs: { count, p50, p90, p99 }, meanShare, lastShare }): Cell[] => {
    return [name, ended, ...(count === 0 ? [null, null, null] : [p50, p90, p99]), meanShare, lastShare];
  });
  const share = { unit: 'share' };
  const ms = { unit: 'ms' };
  return {
    kind: 'table',
    title: groups.length > ROWS ? `${title}: the ${ROWS} with the longest waits, of ${groups.length}` : title,
    columns: [
      { title: 'name', text: true },
      { title: 'tasks ended' },
      { title: 'wait p50', ...ms },
      { title: 'p90', ...ms },
      { title: 'p99', ...ms },
      { title: 'mean share', ...share },
      { title: 'share at the end', ...share },
    ],
    rows,
  };
}
