/**
 * Records latencies by the period in which their task was planned to be submitted. So a task counts for that period,
 * however late it ends.
 */
import { recordDuration } from '../workloads/model/duration-histogram.js';
import {
  createLatencySet,
  type Latency,
  LATENCY_NAMES,
  type LatencySet,
  type PackedLatencies,
  packLatencies,
} from './histograms.js';

export interface Periods {
  readonly warmUpMs: number;
  /** Null: everything after the warm-up is period 0. */
  readonly stepMs: number | null;
}

const WARM_UP_PERIOD = -1;

/** The period of a time since the start of the workload. */
export function periodAt({ warmUpMs, stepMs }: Periods, atMs: number): number {
  if (atMs < warmUpMs) return WARM_UP_PERIOD;
  return stepMs === null ? 0 : Math.floor(atMs / stepMs);
}

/** Serialized latencies. A period may have several entries. */
export type PeriodLatencies = readonly { readonly period: number; readonly latencies: PackedLatencies }[];

/** Consecutive equal values of a latency. */
interface Run {
  readonly name: Latency;
  ms: number;
  period: number;
  count: number;
}

export class LatencyRecorder {
  private readonly sets = new Map<number, LatencySet>();
  /** The tasks of a message mostly have the same latency, so it is added to its histogram once. */
  private readonly runs = new Map<Latency, Run>(
    LATENCY_NAMES.map((name) => [name, { name, ms: 0, period: 0, count: 0 }]),
  );

  constructor(readonly periods: Periods) {}

  /** `plannedMs`: the planned submission, since the start of the workload. */
  record(name: Latency, ms: number, plannedMs: number, count = 1): void {
    const run = this.runs.get(name)!;
    const period = periodAt(this.periods, plannedMs);
    if (ms !== run.ms || period !== run.period) this.flush(run);

    run.ms = ms;
    run.period = period;
    run.count += count;
  }

  pack(): PeriodLatencies {
    for (const run of this.runs.values()) this.flush(run);
    return [...this.sets].map(([period, set]) => ({ period, latencies: packLatencies(set) }));
  }

  /** Returns the latencies and resets them. */
  take(): PeriodLatencies {
    const packed = this.pack();
    this.sets.clear();
    return packed;
  }

  private flush(run: Run): void {
    const { sets } = this;
    if (run.count === 0) return;

    if (!sets.has(run.period)) sets.set(run.period, createLatencySet());
    recordDuration(sets.get(run.period)![run.name], run.ms, run.count);
    run.count = 0;
  }
}
