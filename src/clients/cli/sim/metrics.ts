/** Metrics of simulation results, shown on the terminal and in reports. */
import { sorterText } from '../../../allocator/roles/custom-sorter.js';
import type { ByKind } from '../../../sim/workloads/measure.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import { valueText } from '../../../charts/units.js';

export interface Metric {
  /** Column title; it may depend on the column before. */
  readonly title: string;
  /** Full name; default: the title. */
  readonly name?: string;
  /** `index`: a value from 0 to 1 that is not a share; `factor`: one from 1 on. */
  readonly unit: 'ms' | 'share' | 'index' | 'factor' | 'count';
  readonly better: 'more' | 'less';
  readonly valueOf: (result: SimulationResult) => number | null;
}

/** The resource with the highest utilization. */
function scarcest(used: ByKind): string {
  return Object.entries(used).sort(([, a], [, b]) => b - a)[0]?.[0] ?? 'cpus';
}

function strandedOf({ stranded, used }: SimulationResult): number | null {
  return stranded[scarcest(used)] ?? null;
}

export function metricsOf(results: readonly SimulationResult[]): Metric[] {
  const time = { unit: 'ms', better: 'less' } as const;
  const count = { unit: 'count', better: 'less' } as const;
  return [
    { title: 'makespan', ...time, valueOf: ({ makespanMs }) => makespanMs },
    { title: 'wait p50', ...time, valueOf: ({ waitingMs }) => waitingMs.p50 },
    { title: 'p90', name: 'wait p90', ...time, valueOf: ({ waitingMs }) => waitingMs.p90 },
    { title: 'p99', name: 'wait p99', ...time, valueOf: ({ waitingMs }) => waitingMs.p99 },
    ...Object.keys(results[0]!.used).map((kind): Metric => {
      return { title: `${kind} used`, unit: 'share', better: 'more', valueOf: ({ used }) => used[kind] ?? null };
    }),
    { title: 'stranded', unit: 'share', better: 'less', valueOf: strandedOf },
    { title: 'fairness', unit: 'index', better: 'more', valueOf: ({ fairness }) => fairness },
    { title: 'offers', name: 'offers made', ...count, valueOf: ({ offers }) => offers.made },
    { title: 'declined', name: 'offers declined', ...count, valueOf: ({ offers }) => offers.declined },
  ];
}

const JOB_METRICS: readonly Metric[] = [
  { title: 'mean slowdown', unit: 'factor', better: 'less', valueOf: ({ jobs }) => jobs.all.meanSlowdown },
  { title: 'mean wait', unit: 'ms', better: 'less', valueOf: ({ jobs }) => jobs.all.meanWaitMs },
  { title: 'longest wait', unit: 'ms', better: 'less', valueOf: ({ jobs }) => jobs.all.longestWaitMs },
  {
    title: 'of large jobs',
    name: 'longest wait of large jobs',
    unit: 'ms',
    better: 'less',
    valueOf: ({ jobs: { large } }) => (large.count === 0 ? null : large.longestWaitMs),
  },
];

/** The waits of whole jobs, which plans shorten; none unless a policy states durations. */
export function jobMetricsOf(results: readonly SimulationResult[]): readonly Metric[] {
  return results.some(({ policy }) => policy === 'durations') ? JOB_METRICS : [];
}

export const spanText = (ms: number): string => valueText(ms, 'ms');

/** Notes printed below the tables. */
export function notesOn(results: readonly SimulationResult[]): string[] {
  const notes: string[] = [];
  for (const result of results) {
    const { probeWaitingMs } = result;
    if (probeWaitingMs === null || probeWaitingMs.count === 0) continue;
    const { count, p50, p90, p99, max } = probeWaitingMs;
    const waits = [p50, p90, p99, max].map(spanText).join(', ');
    notes.push(`Wait times of ${count} probe tasks: ${waits} (p50, p90, p99, max; ${result.label})`);
  }
  const { warmUpMs, makespanMs } = results[0]!;
  if (warmUpMs > 0) {
    const isOver = makespanMs > warmUpMs;
    const ended = 'is longer than the simulation, so there are no results: reduce --warm-up';
    notes.push(`The warm-up of ${spanText(warmUpMs)} ${isOver ? 'is excluded from the results' : ended}`);
  }
  const left = results.filter((result) => result.open > 0).map((result) => `${result.open} (${result.label})`);
  if (left.length > 0) notes.push(`Unfinished tasks at the end of the simulation: ${left.join(', ')}`);

  const modules = results.flatMap(({ sorters }) => Object.values(sorters)).filter(({ sha256 }) => sha256 !== undefined);
  return [...notes, ...new Set(modules.map((sorter) => `Sorter: ${sorterText(sorter)}`))];
}
