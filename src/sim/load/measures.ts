/** Counters and latencies of one process of a load test; the main process adds them up. */
import { recordDuration } from '../workloads/model/duration-histogram.js';
import { createLatencySet, type LatencySet, type PackedLatencies, packLatencies } from './histograms.js';

/** Totals since the start, or current values. */
export const COUNTERS = {
  submitted: 'tasks submitted to frameworks',
  withdrawn: 'submitted tasks withdrawn at the end of the test, before their launch',
  launched: 'task launches, including relaunches of lost tasks',
  running: 'tasks that reached TASK_RUNNING',
  ended: 'tasks whose framework received a terminal update',
  lost: 'launches whose task was lost and relaunched',
  lostRunning: 'lost launches whose task had reached TASK_RUNNING',
  runningAfterKill: 'tasks submitted when the master was killed that reached TASK_RUNNING',
  endedAgain: 'duplicate terminal updates',
  toldAgain: 'status updates that agents retried because the acknowledgement was late',
  waiting: 'tasks waiting for an offer',
  live: 'tasks launched and not yet ended',
  agents: 'registered agents',
  frameworks: 'subscribed frameworks',
  agentsLeft: 'agents that unregistered and were replaced',
  frameworksLeft: 'frameworks that were torn down after their last task and replaced',
  messagesIn: 'messages from the master',
  messagesOut: 'messages to the master',
  bytesIn: 'bytes from the master',
  bytesOut: 'bytes to the master',
  cpuMs: 'CPU time of the load generator',
  rssBytes: 'resident memory of the load generator',
} as const;

export type Counter = keyof typeof COUNTERS;
export type Counts = Readonly<Record<Counter, number>>;

/** A sample of a process: its counters, and if requested the latencies since the previous sample. */
export interface WorkerSample {
  readonly counts: Counts;
  readonly latencies: PackedLatencies;
  /** Why the master persistently rejects agents or frameworks of this process; absent if it does not. */
  readonly refusal?: string;
}

export interface Measures {
  readonly counts: Record<Counter, number>;
  readonly latencies: LatencySet;
  readonly record: (name: keyof LatencySet, ms: number) => void;
  /** Returns the latencies and resets them. */
  readonly take: () => PackedLatencies;
}

export function noCounts(): Record<Counter, number> {
  return Object.fromEntries(Object.keys(COUNTERS).map((name) => [name, 0])) as Record<Counter, number>;
}

export function createMeasures(): Measures {
  const latencies = createLatencySet();
  /** The tasks of a message mostly have the same latency, so it is added to its histogram once. */
  const run = { name: 'offerLatencyMs' as keyof LatencySet, ms: 0, count: 0 };
  const flush = (): void => {
    if (run.count > 0) recordDuration(latencies[run.name], run.ms, run.count);
    run.count = 0;
  };
  return {
    counts: noCounts(),
    get latencies() {
      flush();
      return latencies;
    },
    record(name, ms) {
      if (name !== run.name || ms !== run.ms) flush();
      run.name = name;
      run.ms = ms;
      run.count++;
    },
    take() {
      flush();
      const packed = packLatencies(latencies);
      for (const histogram of Object.values(latencies)) if (histogram.totalCount > 0) histogram.reset();
      return packed;
    },
  };
}
