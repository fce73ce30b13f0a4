/**
 * Measures the second week of a trace from the runs of its tasks. It uses no scheduler's own idea of a fair share, so
 * that all are measured alike.
 */
import {
  createDurationHistogram,
  type Percentiles,
  percentilesOf,
  recordDuration,
} from '../../../src/sim/workloads/model/duration-histogram.js';
import { GPUS_PER_AGENT, type Job, tasksOf, WEEK_MS } from './philly-trace.js';
import type { Run } from './runs.js';

export interface RoleOutcome {
  readonly usedGpuHours: number;
  /** Until the first start of a job of the week; jobs that have not started count until the end. */
  readonly waitingMs: Percentiles;
}

export interface Outcome {
  readonly preempted: number;
  readonly lostGpuHours: number;
  /** What the next jobs of the roles could have used of their fair shares. */
  readonly lackingGpuHours: number;
  /** The part of that for which the next job needs at least a whole machine. */
  readonly lackingForLargeGpuHours: number;
  /** How long a role stays below its fair share. */
  readonly belowShareMs: Percentiles;
  readonly roles: ReadonlyMap<string, RoleOutcome>;
}

/** A job at the time of a sample, in GPUs. */
interface Progress {
  waiting: number;
  running: number;
}

const HOUR_MS = 3_600_000;
const SAMPLE_MS = 60_000;
const END_MS = 2 * WEEK_MS;

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Max-min fairness: the most that any role gets. */
export function fairLevel(wanted: readonly number[], capacity: number): number {
  let left = capacity;
  for (const [at, gpus] of wanted.toSorted((a, b) => a - b).entries()) {
    const level = left / (wanted.length - at);
    if (gpus > level) return level;
    left -= gpus;
  }
  return Infinity;
}

/** Calls `sample` with the open jobs of each role in their order, in the middle of each minute of the week. */
function replay(jobs: readonly Job[], runs: readonly Run[], sample: (roles: Progress[][]) => void): void {
  const all = jobs.map((): Progress => ({ waiting: 0, running: 0 }));
  const changes = runs.flatMap(({ job, startMs, endMs, isPreempted }) => {
    const { gpus } = tasksOf(jobs[job]!);
    return [
      { job, atMs: startMs, waiting: -gpus, running: gpus },
      { job, atMs: endMs, waiting: isPreempted ? gpus : 0, running: -gpus },
    ];
  });
  changes.sort((a, b) => b.atMs - a.atMs);
  const groups = [...new Set(jobs.map(({ group }) => group))];
  let roles = groups.map((): Progress[] => []);
  let submitted = 0;
  for (let atMs = WEEK_MS + SAMPLE_MS / 2; atMs < END_MS; atMs += SAMPLE_MS) {
    for (; (jobs[submitted]?.atMs ?? Infinity) <= atMs; submitted++) {
      const { count, gpus } = tasksOf(jobs[submitted]!);
      all[submitted]!.waiting += count * gpus;
      roles[groups.indexOf(jobs[submitted]!.group)]!.push(all[submitted]!);
    }
    while ((changes.at(-1)?.atMs ?? Infinity) <= atMs) {
      const { job, waiting, running } = changes.pop()!;
      all[job]!.waiting += waiting;
      all[job]!.running += running;
    }
    roles = roles.map((open) => open.filter(({ waiting, running }) => waiting + running > 0));
    sample(roles);
  }
}

/** The GPUs of the waiting jobs, in their order, until one does not fit below the level. */
function fitting(open: readonly Progress[], level: number): number[] {
  let left = level - sum(open.map(({ running }) => running));
  const sizes: number[] = [];
  for (const { waiting } of open) {
    if (waiting === 0) continue;
    if ((left -= waiting) < 0) break;
    sizes.push(waiting);
  }
  return sizes;
}

function gpuHoursOf(jobs: readonly Job[], runs: readonly Run[], fromMs: number): number {
  const gpuMs = runs.map(({ job, startMs, endMs }) => {
    return tasksOf(jobs[job]!).gpus * Math.max(0, Math.min(endMs, END_MS) - Math.max(startMs, fromMs));
  });
  return sum(gpuMs) / HOUR_MS;
}

function measureRole(jobs: readonly Job[], runs: readonly Run[], role: string): RoleOutcome {
  const own = runs.filter(({ job }) => jobs[job]!.group === role);
  const starts = new Map<number, number>();
  for (const { job, startMs } of own) starts.set(job, Math.min(startMs, starts.get(job) ?? END_MS));
  const waits = createDurationHistogram();
  jobs.forEach(({ group, atMs }, job) => {
    if (group === role && atMs >= WEEK_MS) recordDuration(waits, (starts.get(job) ?? END_MS) - atMs);
  });
  return { usedGpuHours: gpuHoursOf(jobs, own, WEEK_MS), waitingMs: percentilesOf(waits) };
}

export function measure(jobs: readonly Job[], capacity: number, runs: readonly Run[]): Outcome {
  const below = createDurationHistogram();
  const belowMs: number[] = [];
  const lacking = { all: 0, large: 0 };
  replay(jobs, runs, (roles) => {
    const level = fairLevel(
      roles.map((open) => sum(open.map(({ waiting, running }) => waiting + running))),
      capacity,
    );
    roles.forEach((open, role) => {
      const sizes = fitting(open, level);
      lacking.all += sum(sizes);
      if (sizes[0]! >= GPUS_PER_AGENT) lacking.large += sum(sizes);
      if (sizes.length === 0 && belowMs[role]! > 0) recordDuration(below, belowMs[role]!);
      belowMs[role] = sizes.length === 0 ? 0 : (belowMs[role] ?? 0) + SAMPLE_MS;
    });
  });
  for (const ms of belowMs) if (ms > 0) recordDuration(below, ms);
  const lost = runs.filter(({ isPreempted, endMs }) => isPreempted && endMs >= WEEK_MS && endMs < END_MS);
  const names = [...new Set(jobs.map(({ group }) => group))].sort();
  return {
    preempted: lost.length,
    lostGpuHours: gpuHoursOf(jobs, lost, 0),
    lackingGpuHours: (lacking.all * SAMPLE_MS) / HOUR_MS,
    lackingForLargeGpuHours: (lacking.large * SAMPLE_MS) / HOUR_MS,
    belowShareMs: percentilesOf(below),
    roles: new Map(names.map((role) => [role, measureRole(jobs, runs, role)])),
  };
}
