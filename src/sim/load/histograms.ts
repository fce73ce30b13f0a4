/** The latency histograms of a load test. */
import {
  addDurations,
  createDurationHistogram,
  type DurationHistogram,
  packDurations,
} from '../workloads/model/duration-histogram.js';

/** The measured latencies and their definitions, in milliseconds. */
export const LATENCIES = {
  offerLatencyMs: 'from the scheduled submission of a task to its launch on an offer',
  startLatencyMs: 'from the launch of a task to its TASK_RUNNING update',
  startupLatencyMs: 'from the scheduled submission of a task to its TASK_RUNNING update',
  taskLatencyMs: 'from the scheduled submission of a task to its terminal update, minus its run time',
  probeLatencyMs: 'task latency of the single tasks of probe frameworks',
  submitLatencyMs: 'from the scheduled submission of a job to the response of the master',
} as const;

export type Latency = keyof typeof LATENCIES;

export const LATENCY_NAMES = Object.keys(LATENCIES) as Latency[];

/** The reported percentiles. */
export const PERCENTILES = { p50: 50, p90: 90, p99: 99, p999: 99.9, max: 100 } as const;

export type Percentile = keyof typeof PERCENTILES;

export const PERCENTILE_NAMES = Object.keys(PERCENTILES) as Percentile[];

/** One histogram for each latency. */
export type LatencySet = Readonly<Record<Latency, DurationHistogram>>;

export function createLatencySet(): LatencySet {
  return Object.fromEntries(LATENCY_NAMES.map((name) => [name, createDurationHistogram()])) as unknown as LatencySet;
}

/** Serialized latencies; those without samples are omitted. */
export type PackedLatencies = Readonly<Partial<Record<Latency, string>>>;

export function packLatencies(set: LatencySet): PackedLatencies {
  const filled = LATENCY_NAMES.filter((name) => set[name].totalCount > 0);
  return Object.fromEntries(filled.map((name) => [name, packDurations(set[name])]));
}

/** Adds serialized latencies, also of other processes. */
export function addLatencies(set: LatencySet, packed: PackedLatencies): void {
  for (const name of LATENCY_NAMES) {
    const text = packed[name];
    if (text !== undefined) addDurations(set[name], text);
  }
}
