/**
 * The figures of a load test, per second and for the whole test: one flat record of numbers. Objectives and charts use
 * the names (`launchesPerSecond`, `offerLatencyMs.p99`).
 */
import { percentileMs } from '../workloads/model/duration-histogram.js';
import { LATENCIES, LATENCY_NAMES, type LatencySet, PERCENTILE_NAMES, PERCENTILES } from './histograms.js';
import { MASTER_CPU_READ_MS, MASTER_CPU_SECS } from './master-metrics.js';
import type { Counter, Counts } from './measures.js';
import type { ProcessorTimes } from './system-limits.js';

/** Counters and metrics at one time. */
export interface Moment {
  /** Milliseconds; only differences matter. */
  readonly atMs: number;
  readonly counts: Counts;
  /** Metrics of the master; absent if it did not respond. */
  readonly master: Readonly<Record<string, number>>;
  /** Of the machine that runs the test. */
  readonly processors: ProcessorTimes;
  /** The longest pause of a process of the generator in the current second. */
  readonly pauseMs?: number;
}

export interface Figure {
  readonly about: string;
  /** As in reports: `ms`, `bytes`, or the text after the number. */
  readonly unit: string;
  /** Which direction is better, if any. */
  readonly better?: 'more' | 'less';
  /**
   * How a longer period is aggregated from its seconds: mean, maximum, or mean of the second half. Absent: `of`
   * its start and end.
   */
  readonly over?: 'mean' | 'most' | 'late';
  /** Undefined if unknown, such as while the master does not respond. */
  readonly of: (now: Moment, before: Moment) => number | undefined;
}

type Other = Partial<Pick<Figure, 'better' | 'over'>>;

function rate(difference: number, now: Moment, before: Moment): number {
  return (difference * 1000) / Math.max(1, now.atMs - before.atMs);
}

function increase(now: Moment, before: Moment, ...names: readonly Counter[]): number {
  return names.reduce((sum, name) => sum + now.counts[name] - before.counts[name], 0);
}

function perSecond(about: string, unit: string, ...names: readonly Counter[]): Figure {
  return { about, unit, of: (now, before) => rate(increase(now, before, ...names), now, before) };
}

function current(about: string, unit: string, name: Counter, other: Other = {}): Figure {
  return { about, unit, ...other, of: (now) => now.counts[name] };
}

function ofMaster(about: string, unit: string, name: string, over: 'mean' | 'most'): Figure {
  return { about, unit, better: 'less', over, of: ({ master }) => master[name] };
}

/** CPU time of all processes of the master between two moments, and the period it covers. */
function masterCpu(now: Moment, before: Moment): { readonly cpuMs: number; readonly ms: number } | null {
  const increaseOf = (name: string): number => (now.master[name] ?? NaN) - (before.master[name] ?? NaN);
  const ms = increaseOf(MASTER_CPU_READ_MS);
  return ms > 0 ? { cpuMs: increaseOf(MASTER_CPU_SECS) * 1000, ms } : null;
}

function masterCpuPer(name: Counter): Figure['of'] {
  return (now, before) => {
    const cpu = masterCpu(now, before);
    const count = increase(now, before, name);
    return cpu === null || count === 0 ? undefined : cpu.cpuMs / count;
  };
}

/** A busy master may miss a request for its metrics, but not all for this time. */
export const SILENT_MS = 3000;

/** For how long the master has not answered the requests for its metrics; 0 if it has answered the latest. */
export function silenceMs({ atMs, master }: Moment): number {
  if (master['process/uptime_secs'] !== undefined) return 0;
  return Math.max(0, atMs - (master[MASTER_CPU_READ_MS] || atMs));
}

/** A master that is stopped cannot report its pause. One that was killed has none. */
function masterPause(now: Moment): number | undefined {
  const isStopped = now.counts.disconnects === 0 && silenceMs(now) >= SILENT_MS;
  return isStopped ? silenceMs(now) : now.master['process/event_loop_delay_ms/latest'];
}

/** Starting and ending a task count as half a task each, so that a test with only one of them has a value. */
function perTask(cpuMs: number | undefined, now: Moment, before: Moment): number | undefined {
  const tasks = increase(now, before, 'running', 'ended') / 2;
  return tasks === 0 || cpuMs === undefined ? undefined : cpuMs / tasks;
}

/** The larger of the used shares of cpus and memory. */
function clusterUse({ master }: Moment): number | undefined {
  const cpus = master['master/cpus_percent'];
  const mem = master['master/mem_percent'];
  return cpus === undefined || mem === undefined ? undefined : Math.max(cpus, mem);
}

export const FIGURES = {
  submittedPerSecond: perSecond('tasks submitted', 'tasks/s', 'submitted'),
  launchesPerSecond: { ...perSecond('tasks launched', 'tasks/s', 'launched'), better: 'more' },
  endsPerSecond: { ...perSecond('tasks ended, as seen by their frameworks', 'tasks/s', 'ended'), better: 'more' },
  offersPerSecond: {
    about: 'offers that the simulated frameworks received',
    unit: 'offers/s',
    of: (now, before) => (now.counts.offers === 0 ? undefined : rate(increase(now, before, 'offers'), now, before)),
  },
  offersPerTask: {
    about: 'offers received per task launched',
    unit: '',
    of(now, before) {
      const launched = increase(now, before, 'launched');
      return now.counts.offers === 0 || launched === 0 ? undefined : increase(now, before, 'offers') / launched;
    },
  },
  waitingTasks: current('tasks waiting for an offer', '', 'waiting', { over: 'mean' }),
  liveTasks: current('tasks launched and not yet ended', '', 'live', { over: 'mean' }),
  jobsPerSecond: {
    about: 'jobs that the master accepted',
    unit: 'jobs/s',
    better: 'more',
    of: (now, before) =>
      now.counts.allCpus === 0 ? undefined : rate(increase(now, before, 'jobsAccepted'), now, before),
  },
  agentUse: {
    about: 'share of the cpus that jobs use, counted on the agents',
    unit: 'share',
    better: 'more',
    over: 'late',
    of: ({ counts }) => (counts.allCpus === 0 ? undefined : counts.busyCpus / counts.allCpus),
  },
  agents: current('registered agents', '', 'agents'),
  frameworks: current('subscribed frameworks', '', 'frameworks'),
  messagesPerSecond: perSecond('messages to and from the master', 'messages/s', 'messagesIn', 'messagesOut'),
  bytesPerSecond: perSecond('bytes to and from the master per second', 'bytes', 'bytesIn', 'bytesOut'),
  clusterUse: {
    about: 'cluster utilization, the larger of cpus and memory',
    unit: 'share',
    over: 'most',
    of: clusterUse,
  },
  masterCpus: {
    about: 'CPUs used by the master',
    unit: 'cpus',
    of(now, before) {
      const cpu = masterCpu(now, before);
      return cpu === null ? undefined : cpu.cpuMs / cpu.ms;
    },
  },
  masterTaskMs: {
    about: 'CPU time of the master per task: half for its start, half for its end',
    unit: 'ms',
    better: 'less',
    of: (now, before) => perTask(masterCpu(now, before)?.cpuMs, now, before),
  },
  masterOfferMs: {
    about: 'CPU time of the master, including that for tasks, divided by the offers',
    unit: 'ms',
    of: masterCpuPer('offers'),
  },
  masterJobMs: {
    about: 'CPU time of the master per accepted job',
    unit: 'ms',
    better: 'less',
    of: masterCpuPer('jobsAccepted'),
  },
  masterRssBytes: ofMaster('resident memory of the master', 'bytes', 'process/rss_bytes', 'most'),
  masterQueue: ofMaster('events queued in the master', '', 'runner/waiting', 'mean'),
  masterLoopDelayMs: ofMaster(
    'event loop delay of the master, maximum of each second',
    'ms',
    'process/event_loop_delay_ms/latest',
    'mean',
  ),
  masterPauseMs: { about: 'event loop delay of the master', unit: 'ms', better: 'less', over: 'most', of: masterPause },
  allocationMs: ofMaster(
    'duration of recent allocation cycles, p99',
    'ms',
    'allocator/mesos/allocation_run_ms/p99',
    'mean',
  ),
  generatorCpus: {
    about: 'CPUs used by the load generator',
    unit: 'cpus',
    of: (now, before) => rate(increase(now, before, 'cpuMs'), now, before) / 1000,
  },
  generatorUse: {
    about: 'share of the time in which the load generator was busy or waited for a CPU',
    unit: 'share',
    of(now, before) {
      const uptimeMs = increase(now, before, 'uptimeMs');
      return uptimeMs > 0 ? increase(now, before, 'busyMs') / uptimeMs : undefined;
    },
  },
  generatorPauseMs: {
    about: 'event loop delay of the load generator',
    unit: 'ms',
    over: 'most',
    of: (now) => now.pauseMs,
  },
  generatorTaskMs: {
    about: 'CPU time of the load generator per task, counted the same way',
    unit: 'ms',
    of: (now, before) => perTask(increase(now, before, 'cpuMs'), now, before),
  },
  machineUse: {
    about: 'CPU utilization of this machine, all processes',
    unit: 'share',
    of: ({ processors: now }, { processors: before }) =>
      now.allMs > before.allMs ? (now.busyMs - before.busyMs) / (now.allMs - before.allMs) : undefined,
  },
  generatorRssBytes: current('resident memory of the load generator', 'bytes', 'rssBytes', { over: 'most' }),
} satisfies Readonly<Record<string, Figure>>;

/** All figures by name, including latencies. */
export const FIGURE_NAMES: ReadonlyMap<string, Omit<Figure, 'of'>> = new Map<string, Omit<Figure, 'of'>>([
  ...Object.entries(FIGURES),
  ...LATENCY_NAMES.flatMap((name) =>
    PERCENTILE_NAMES.map((percentile) => {
      const figure = { about: `${percentile}: ${LATENCIES[name]}`, unit: 'ms', better: 'less' } as const;
      return [`${name}.${percentile}`, figure] as const;
    }),
  ),
]);

export type Row = Readonly<Record<string, number>>;

/** A figure in each of several results. */
export interface FigureRow extends Pick<Figure, 'unit' | 'better'> {
  /** For scripts, and for people. */
  readonly name: string;
  readonly title: string;
  readonly values: readonly (number | null)[];
}

/** The figures between two moments. Unknown values and percentiles without samples are absent. */
export function rowOf(now: Moment, before: Moment, latencies: LatencySet): Row {
  const row: Record<string, number> = {};
  for (const [name, { of }] of Object.entries<Figure>(FIGURES)) {
    const value = of(now, before);
    if (value !== undefined) row[name] = rounded(value);
  }
  for (const name of LATENCY_NAMES) {
    if (latencies[name].totalCount === 0) continue;
    for (const percentile of PERCENTILE_NAMES) {
      row[`${name}.${percentile}`] = percentileMs(latencies[name], PERCENTILES[percentile]);
    }
  }
  return row;
}

function rounded(value: number): number {
  return Number(value.toPrecision(6));
}

/** Replaces end values of a longer period by the mean or maximum of its seconds. */
export function overSeconds(whole: Row, seconds: readonly Row[]): Row {
  const row: Record<string, number> = { ...whole };
  for (const [name, { over }] of Object.entries<Figure>(FIGURES)) {
    const values = seconds.slice(over === 'late' ? seconds.length >> 1 : 0).flatMap((second) => second[name] ?? []);
    if (over === undefined || values.length === 0) continue;
    const sum = values.reduce((all, value) => all + value, 0);
    row[name] = over === 'most' ? values.reduce((most, value) => Math.max(most, value)) : rounded(sum / values.length);
  }
  return row;
}
