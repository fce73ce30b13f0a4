/**
 * One worker process of a load test: it simulates some agents and frameworks of a workload, connected to a real master.
 * It runs in real time, and one timer drives everything.
 */
import { createRandom, type Random } from '../../base/random.js';
import { Tls, type TlsFiles } from '../../platform/tls/tls.js';
import type { TaskBatch, Workload } from '../workloads/model/workload.js';
import { TimerWheel } from './timer-wheel.js';
import { createDialer } from './dialer.js';
import { type DrivenAgents, driveAgents } from './drive-agents.js';
import { driveFrameworks } from './drive-frameworks.js';
import type { DrivenWork } from './driven-work.js';
import { driveJobs, type DrivenJobs, type JobOptions } from './jobs/drive-jobs.js';
import { LatencyRecorder, type PeriodLatencies, type Periods } from './latency-recorder.js';
import { createMessageBatcher } from './message-batcher.js';
import { createMeasures, type SampleDetail, type WorkerSample } from './measures.js';
import type { WorkerContext, WorkerSettings } from './worker-context.js';
import type { Turnover } from './scenario-types.js';

export interface WorkerOptions extends WorkerSettings {
  readonly workload: Workload;
  /** `host:port` of the master that leads at first. */
  readonly master: string;
  /** Null: clear text. */
  readonly tls?: TlsFiles | null;
  /** Local source addresses; empty: the system chooses. */
  readonly sources: readonly string[];
  /** Rates of all workers together. */
  readonly turnover: Turnover;
  readonly periods: Periods;
  /** Null: the workload has frameworks. */
  readonly jobs: JobOptions | null;
}

export interface LoadWorker {
  /** Switches to a new leading master. */
  readonly follow: (master: string) => void;
  /** Creates the state in which a scenario of jobs begins. */
  readonly prepare: () => void;
  /** Starts submitting tasks; `startMs` is the start of the workload in milliseconds since 1970. */
  readonly begin: (startMs: number) => void;
  /** Stops submitting tasks and kills those that never end. `withdraw`: also drops tasks that wait. */
  readonly stop: (withdraw: boolean) => void;
  /** Submits one more task, which is counted when it runs (`runningAfterKill`). */
  readonly submitOne: () => void;
  /** Submits batches beside those of the workload, for a caller that sets the pace itself. REQUIRES: `begin`. */
  readonly submit: (batches: readonly TaskBatch[]) => void;
  /** Tasks that are due and do not run yet. It costs far less than a sample. */
  readonly backlog: () => number;
  readonly sample: (detail: SampleDetail) => WorkerSample;
  /** `leave`: unregister agents and frameworks first. */
  readonly close: (leave: boolean) => void;
}

/** A task is submitted and ended at a tick, so on average one tick counts towards its latency. */
export const TICK_MS = 2;

/** What a worker drives. */
interface Driven {
  readonly agents: DrivenAgents;
  readonly work: DrivenWork;
  /** The same as `work`, if that consists of jobs. */
  readonly jobs: DrivenJobs | null;
  /** The turnover. */
  readonly changes: readonly { readonly perSecond: number; readonly change: (unit: number) => void }[];
}

function drive({ workload, turnover, jobs: options }: WorkerOptions, context: WorkerContext): Driven {
  if (options !== null) {
    const jobs = driveJobs(workload, options, context);
    const { agents } = jobs;
    return { agents, work: jobs, jobs, changes: [{ perSecond: turnover.linkDrops, change: agents.drop }] };
  }

  const agents = driveAgents(workload.agents, context);
  const work = driveFrameworks(workload, context);
  const changes = [
    { perSecond: turnover.linkDrops, change: agents.drop },
    { perSecond: turnover.agentTurnover, change: agents.replace },
    { perSecond: turnover.frameworkTurnover, change: work.replace },
  ];
  return { agents, work, jobs: null, changes };
}

export function createWorker(options: WorkerOptions): LoadWorker {
  const { periods, seed, worker, workers } = options;
  const nowMs = (): number => performance.timeOrigin + performance.now();
  const measures = createMeasures(periods);
  const timers = new TimerWheel(nowMs());
  let leader = options.master;
  let refusal: string | null = null;
  const { tls: files = null } = options;
  const tls = files === null ? null : new Tls(files);
  const setRefusal = (last: string | null): void => void (refusal = last);
  const common = { ...options, tls, master: () => leader, setRefusal };
  const context: WorkerContext = {
    ...common,
    hasLabels: options.workload.frameworks.some(({ behavior }) => behavior.taskLabels !== undefined),
    nowMs,
    timers,
    measures,
    batcher: createMessageBatcher(measures),
    dialer: createDialer(common),
  };
  const { agents, work, jobs, changes } = drive(options, context);
  const random = createRandom(seed).split(`turnover ${worker}`);
  const unfinished = (): PeriodLatencies => {
    const recorder = new LatencyRecorder(periods);
    work.recordUnfinished(recorder, nowMs());
    return [...measures.withdrawn.pack(), ...recorder.pack()];
  };
  let isChanging = false;
  let tickMs = nowMs();
  let longestTickMs = 0;
  const timer = setInterval(() => {
    const atMs = nowMs();
    const elapsedMs = atMs - tickMs;
    longestTickMs = Math.max(longestTickMs, elapsedMs);
    tickMs = atMs;
    timers.advance(atMs);
    work.advance(atMs);
    agents.advance(atMs);
    if (!isChanging) return;
    for (const { perSecond, change } of changes) {
      const count = randomCount((perSecond * elapsedMs) / 1000 / workers, random);
      for (let i = 0; i < count; i++) change(random.unit());
    }
  }, TICK_MS);
  return {
    follow: (master) => void (leader = master),
    prepare: () => jobs?.prepare(),
    begin(startMs) {
      isChanging = true;
      work.begin(startMs);
    },
    submitOne: () => work.submitOne(nowMs()),
    submit(batches) {
      for (const batch of batches) work.add(batch);
      work.advance(nowMs());
    },
    backlog: () => work.waiting() + work.starting(),
    stop(withdraw) {
      isChanging = false;
      // Tasks that became due since the last tick count, too.
      work.advance(nowMs());
      work.stop(withdraw);
    },
    sample(detail) {
      const pauseMs = Math.max(TICK_MS, longestTickMs, nowMs() - tickMs) - TICK_MS;
      longestTickMs = 0;

      const cpu = process.cpuUsage();
      const { active, idle } = performance.eventLoopUtilization();
      const now = {
        waiting: work.waiting(),
        starting: work.starting(),
        live: (jobs ?? agents).tasks(),
        agents: agents.registered,
        frameworks: work.subscribed(),
        cpuMs: (cpu.user + cpu.system) / 1000,
        busyMs: active,
        uptimeMs: active + idle,
        rssBytes: process.memoryUsage.rss(),
      };
      return {
        counts: { ...measures.counts, ...now },
        pauseMs,
        latencies: detail === 'counts' ? [] : measures.latencies.take(),
        ...(detail === 'unfinished' ? { unfinished: unfinished() } : {}),
        ...(refusal === null ? {} : { refusal }),
        ...(jobs === null ? {} : { jobs: jobs.progress() }),
      };
    },
    close(leave) {
      clearInterval(timer);
      context.dialer.close();
      work.close(leave);
      agents.close(leave);
    },
  };
}

/** A random integer with this mean. */
function randomCount(mean: number, random: Random): number {
  return Math.floor(mean) + (random.chance(mean % 1) ? 1 : 0);
}
