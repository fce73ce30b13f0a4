/** Counters and latencies of one process of a load test; the main process adds them up. */
import type { JobProgress } from './jobs/job-figures.js';
import { LatencyRecorder, type PeriodLatencies, type Periods } from './latency-recorder.js';

/** Totals since the start, or current values. */
export const COUNTERS = {
  submitted: 'tasks submitted to frameworks',
  withdrawn: 'submitted tasks withdrawn at the end of the test, before their launch',
  offers: 'offers that frameworks received',
  launched: 'task launches, including relaunches of lost tasks',
  running: 'tasks that reached TASK_RUNNING',
  ended: 'tasks whose framework received a terminal update',
  lost: 'launches whose task was lost and relaunched',
  lostRunning: 'lost launches whose task had reached TASK_RUNNING',
  runningAfterKill: 'extra tasks, submitted when the master was killed or during reads, that reached TASK_RUNNING',
  endedAgain: 'duplicate terminal updates',
  startedAgain: 'instances of jobs that were started a second time without a reason',
  toldAgain: 'status updates that agents retried because the acknowledgement was late',
  waiting: 'tasks waiting for an offer',
  starting: 'tasks launched and not yet running',
  live: 'tasks launched and not yet ended',
  agents: 'registered agents',
  frameworks: 'subscribed frameworks',
  disconnects: 'connections of agents and frameworks that were lost, except those that the test closed',
  agentsLeft: 'agents that unregistered and were replaced',
  frameworksLeft: 'frameworks that were torn down after their last task and replaced',
  jobsAccepted: 'jobs that the master accepted',
  busyCpus: 'with jobs: cpus that tasks use on the agents',
  allCpus: 'with jobs: cpus of the agents',
  messagesIn: 'messages from the master',
  messagesOut: 'messages to the master',
  bytesIn: 'bytes from the master',
  bytesOut: 'bytes to the master',
  cpuMs: 'CPU time of the load generator',
  busyMs: 'time in which the event loop of the load generator was not idle',
  uptimeMs: 'time since the start of the load generator',
  rssBytes: 'resident memory of the load generator',
} as const;

export type Counter = keyof typeof COUNTERS;
export type Counts = Readonly<Record<Counter, number>>;

/** What a sample includes. Each level adds to the one before. */
export type SampleDetail = 'counts' | 'latencies' | 'unfinished';

export interface WorkerSample {
  readonly counts: Counts;
  /** The longest pause of the process since the previous sample. */
  readonly pauseMs?: number;
  /** The latencies since the previous sample that had them. */
  readonly latencies: PeriodLatencies;
  /** Lower bounds for the latencies of tasks that have not ended, or were withdrawn. */
  readonly unfinished?: PeriodLatencies;
  /** Why the master persistently rejects agents or frameworks of this process; absent if it does not. */
  readonly refusal?: string;
  /** Only in scenarios of jobs. */
  readonly jobs?: JobProgress;
}

export interface Measures {
  readonly counts: Record<Counter, number>;
  readonly latencies: LatencyRecorder;
  /** The time that withdrawn tasks had waited. */
  readonly withdrawn: LatencyRecorder;
}

export function noCounts(): Record<Counter, number> {
  return Object.fromEntries(Object.keys(COUNTERS).map((name) => [name, 0])) as Record<Counter, number>;
}

export function createMeasures(periods: Periods = { warmUpMs: 0, stepMs: null }): Measures {
  return { counts: noCounts(), latencies: new LatencyRecorder(periods), withdrawn: new LatencyRecorder(periods) };
}
