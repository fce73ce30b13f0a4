/** How long jobs wait. A job is a batch of tasks; its wait ends when its last task is launched. */
import { dominantShare } from '../../allocator/engine/share-order.js';
import type { TaskBatch } from './model/workload.js';
import type { Amounts } from './usage-ledger.js';

/** The slowdown of shorter jobs is that of a job of this length, as in the literature. */
const SHORT_MS = 10_000;

/** A large job needs at least this share of the cluster. */
const LARGE_SHARE = 0.1;

export interface JobResult {
  readonly count: number;
  /** (wait + run time) / run time, at least 1. */
  readonly meanSlowdown: number;
  readonly meanWaitMs: number;
  readonly longestWaitMs: number;
}

export interface JobResults {
  readonly all: JobResult;
  readonly large: JobResult;
  /** Jobs that still wait at the end; they count with their wait so far. */
  readonly waiting: number;
}

export const NO_JOBS: JobResult = { count: 0, meanSlowdown: 1, meanWaitMs: 0, longestWaitMs: 0 };

/** The result of two sets of jobs together. */
export function addJobs(a: JobResult, b: JobResult): JobResult {
  const count = a.count + b.count;
  if (count === 0) return NO_JOBS;
  return {
    count,
    meanSlowdown: (a.count * a.meanSlowdown + b.count * b.meanSlowdown) / count,
    meanWaitMs: (a.count * a.meanWaitMs + b.count * b.meanWaitMs) / count,
    longestWaitMs: Math.max(a.longestWaitMs, b.longestWaitMs),
  };
}

/** The result of a job whose wait ends this long after the start of the workload. */
export function jobResult({ atMs, lengthMs }: TaskBatch, elapsedMs: number): JobResult {
  const waitMs = elapsedMs - atMs;
  const slowdown = lengthMs === Infinity ? 1 : Math.max(1, (waitMs + lengthMs) / Math.max(lengthMs, SHORT_MS));
  return { count: 1, meanSlowdown: slowdown, meanWaitMs: waitMs, longestWaitMs: waitMs };
}

export class JobTimes {
  all = NO_JOBS;
  large = NO_JOBS;
  /** Jobs of which only some tasks are launched, with their number. */
  private readonly launched = new Map<TaskBatch, number>();

  /** `total`: the resources of the cluster. */
  constructor(private readonly total: Amounts) {}

  /** A task is launched, this long after the start of the workload. */
  addLaunch(batch: TaskBatch, elapsedMs: number): void {
    const launched = (this.launched.get(batch) ?? 0) + 1;
    if (launched < batch.count) this.launched.set(batch, launched);
    else this.addJob(batch, elapsedMs);
  }

  /** The wait of a job ends. Tasks that were lost are no new job. */
  addJob(batch: TaskBatch, elapsedMs: number): void {
    const {
      count,
      need: { cpus, mem, gpus = 0 },
      lostMs,
    } = batch;
    this.launched.delete(batch);
    if (lostMs !== undefined) return;
    const job = jobResult(batch, elapsedMs);
    this.all = addJobs(this.all, job);
    const share = count * dominantShare(Float64Array.of(cpus, mem, gpus), this.total);
    if (share >= LARGE_SHARE) this.large = addJobs(this.large, job);
  }
}
