/** The simulated frameworks of one process, and the tasks submitted to them. */
import { createBacklog } from '../workloads/model/backlog.js';
import {
  createSimulatedFramework,
  type FrameworkOutlet,
  type LaunchedTask,
  type SimulatedFramework,
  type TaskStep,
} from '../workloads/model/framework-state.js';
import { frameworkReceives, onFrameworkTimer, submit, subscription } from '../workloads/model/simulated-framework.js';
import type { FrameworkPlan, TaskBatch, Workload } from '../workloads/model/workload.js';
import { Admission } from './admission.js';
import type { DrivenWork } from './driven-work.js';
import type { ConnectionHandlers, FrameworkConnection } from './framework-connection.js';
import { openHttpConnection } from './http-connection.js';
import type { Latency } from './histograms.js';
import type { LatencyRecorder } from './latency-recorder.js';
import type { Measures } from './measures.js';
import { openNativeConnection } from './native-connection.js';
import type { WorkerContext } from './worker-context.js';

export interface DrivenFrameworks extends DrivenWork {
  /** One framework gets no more tasks and leaves after its last one; a new framework replaces it at once. */
  readonly replace: (unit: number) => void;
}

interface Driven {
  readonly framework: SimulatedFramework;
  readonly outlet: FrameworkOutlet;
  readonly connection: FrameworkConnection;
  /** Number of the framework at its position, from 1. */
  readonly generation: number;
  phase: 'stays' | 'leaves' | 'left';
  /** Kills tasks that would delay the end of the test or of this framework. */
  kill: ((nowMs: number) => void) | null;
}

/** Maximum kills per framework and tick. */
const MAX_KILLS_PER_TICK = 50;

/** Retry interval for kills. */
const KILL_RETRY_MS = 5000;

/** Job number of the tasks of `submitOne`, and their run time. */
const EXTRA = { job: -1_000_000, lengthMs: 1000 } as const;

/** Tasks that end by themselves within this time are not killed. */
const ENDS_SOON_MS = 30_000;

export function driveFrameworks(workload: Workload, context: WorkerContext): DrivenFrameworks {
  const { counts } = context.measures;
  /** Current framework by position, and all frameworks including those that are leaving. */
  const driven = new Map<number, Driven>();
  const all = new Set<Driven>();
  const clock = { startMs: 0 };
  const admission = new Admission();
  const join = (position: number, generation: number): void => {
    const one = driveFramework(workload.frameworks[position]!, generation, context, clock, admission);
    driven.set(position, one);
    all.add(one);
  };
  const { worker, workers } = context;
  for (let position = worker; position < workload.frameworks.length; position += workers) join(position, 1);
  const positions = [...driven.keys()];
  let source: Iterator<TaskBatch> | null = null;
  let next: TaskBatch | null = null;
  let last: TaskBatch | null = null;
  const nextBatch = (): void => {
    const taken = source?.next();
    next = taken === undefined || taken.done === true ? null : taken.value;
  };
  const add = (batch: TaskBatch): void => {
    last = batch;
    if (!driven.has(batch.framework)) return;

    counts.submitted += batch.count;
    admission.add(batch);
  };
  const recordWaiting = (recorder: LatencyRecorder, nowMs: number): void => {
    const record = (batch: TaskBatch, count: number): void => {
      const submittedMs = clock.startMs + batch.atMs;
      const isProbe = workload.frameworks[batch.framework]!.isProbe === true;
      recorder.record('offerLatencyMs', nowMs - (batch.lostMs ?? submittedMs), batch.atMs, count);
      recorder.record('startupLatencyMs', nowMs - (batch.lostMs ?? submittedMs), batch.atMs, count);
      if (batch.lengthMs < Infinity) recorder.record(endLatency(isProbe), nowMs - submittedMs, batch.atMs, count);
    };
    for (const batch of admission.pending()) record(batch, batch.count);
    for (const { framework } of all) for (const { batch, left } of framework.backlog.waiting) record(batch, left);
  };
  return {
    subscribed: () => [...driven.values()].filter(({ framework }) => framework.subscribedMs !== null).length,
    waiting: () => [...all].reduce((sum, { framework }) => sum + framework.backlog.count, admission.waiting),
    starting: () => admission.starting,
    recordUnfinished(recorder, nowMs) {
      recordWaiting(recorder, nowMs);
      for (const { framework } of all) recordLaunched(recorder, framework, clock.startMs, nowMs);
    },
    begin(startMs) {
      clock.startMs = startMs;
      source = workload.batches()[Symbol.iterator]();
      nextBatch();
    },
    add,
    advance(nowMs) {
      for (; next !== null && clock.startMs + next.atMs <= nowMs; nextBatch()) add(next);
      for (const batch of admission.take(nowMs)) {
        const { framework, outlet } = driven.get(batch.framework)!;
        submit(framework, batch, nowMs, outlet);
      }
      for (const one of all) {
        one.kill?.(nowMs);
        if (leavesNow(one) && all.delete(one)) counts.frameworksLeft++;
      }
    },
    submitOne(nowMs) {
      const target = driven.get(worker);
      if (target === undefined || last === null) return;
      counts.submitted++;
      submit(target.framework, extraTask(last, worker, nowMs - clock.startMs), nowMs, target.outlet);
    },
    replace(unit) {
      const position = positions[Math.floor(unit * positions.length)] ?? -1;
      const previous = driven.get(position);
      if (previous === undefined || previous.framework.subscribedMs === null) return;
      previous.phase = 'leaves';
      previous.kill = createKiller(previous);
      join(position, previous.generation + 1);
    },
    stop(withdraw) {
      source = null;
      next = null;
      for (const one of all) one.kill ??= createKiller(one);
      if (!withdraw) return;
      recordWaiting(context.measures.withdrawn, context.nowMs());
      counts.withdrawn += admission.withdraw();
      for (const { framework } of all) counts.withdrawn += clearBacklog(framework);
    },
    close(leave) {
      for (const { connection } of all) {
        if (leave) connection.call({ type: 'TEARDOWN' });
        context.batcher.defer(() => connection.close());
      }
    },
  };
}

/** Tears down a framework that leaves and has no tasks. */
function leavesNow(one: Driven): boolean {
  if (one.phase !== 'leaves' || !isDone(one.framework)) return false;
  one.connection.call({ type: 'TEARDOWN' });
  one.phase = 'left';
  return true;
}

/** One short task like those of a batch. */
function extraTask(batch: TaskBatch, framework: number, atMs: number): TaskBatch {
  return { ...batch, ...EXTRA, atMs, framework, count: 1 };
}

/** Drops all waiting tasks; returns their number. */
function clearBacklog({ backlog }: SimulatedFramework): number {
  const { count, lastId } = backlog;
  Object.assign(backlog, createBacklog(), { lastId });
  return count;
}

/** No waiting or running tasks, and the master is reachable. */
function isDone({ backlog, tasks, subscribedMs }: SimulatedFramework): boolean {
  return backlog.count === 0 && tasks.size === 0 && subscribedMs !== null;
}

function driveFramework(
  given: FrameworkPlan,
  generation: number,
  context: WorkerContext,
  clock: { readonly startMs: number },
  admission: Admission,
): Driven {
  const { timers, measures, nowMs, api } = context;
  const plan = generation === 1 ? given : { ...given, name: `${given.name}-${generation}` };
  // Renamed after its random generator was created: the same seed gives the same behavior under any name.
  const named = { ...plan, name: `${plan.name}${context.nameSuffix}` };
  const framework = { ...createSimulatedFramework(plan, context.seed), plan: named, sharesRecords: true };
  const isProbe = plan.isProbe === true;
  const timerHandler = { due: (atMs: number, key: string) => onFrameworkTimer(framework, key, atMs, outlet) };
  const handlers: ConnectionHandlers = {
    opened: () => connection.call(subscription(framework, context.credential?.principal)),
    received(events) {
      const atMs = nowMs();
      for (const event of events) {
        if (event.type === 'OFFERS') measures.counts.offers += event.offers.length;
        frameworkReceives(framework, event, atMs, outlet);
        if (event.type === 'ERROR') context.onFault(new Error(`framework ${plan.name} failed: ${event.message}`));
      }
    },
    lost() {
      if (framework.subscribedMs !== null && driven.phase !== 'left') measures.counts.disconnects++;
      framework.subscribedMs = null;
      if (driven.phase === 'left') connection.close();
    },
  };
  const connection =
    api === 'native' ? openNativeConnection(context, handlers) : openHttpConnection(context, api, handlers);
  const outlet: FrameworkOutlet = {
    call(message) {
      if (driven.phase !== 'left') connection.call(message);
    },
    setTimer: (atMs, key) => timers.add(atMs, timerHandler, key),
    stepped(step, task, atMs) {
      admission.stepped(step, task);
      recordStep(measures, clock.startMs, isProbe, step, task, atMs);
    },
    endedAgain: () => void measures.counts.endedAgain++,
  };
  const driven: Driven = { framework, outlet, connection, generation, phase: 'stays', kill: null };
  return driven;
}

function endLatency(isProbe: boolean): Latency {
  return isProbe ? 'probeLatencyMs' : 'taskLatencyMs';
}

/** Records the latencies that launched tasks will have at least. */
function recordLaunched(
  recorder: LatencyRecorder,
  { plan, tasks }: SimulatedFramework,
  startMs: number,
  nowMs: number,
): void {
  for (const { batch, launchedMs, runningMs } of tasks.values()) {
    if (runningMs === null) {
      recorder.record('startLatencyMs', nowMs - launchedMs, batch.atMs);
      recorder.record('startupLatencyMs', nowMs - (batch.lostMs ?? startMs + batch.atMs), batch.atMs);
    }
    if (batch.lengthMs === Infinity) continue;

    const lateMs = Math.max(launchedMs, nowMs - batch.lengthMs) - (startMs + batch.atMs);
    recorder.record(endLatency(plan.isProbe === true), lateMs, batch.atMs);
  }
}

function recordStep(
  { counts, latencies }: Measures,
  startMs: number,
  isProbe: boolean,
  step: TaskStep,
  { batch, launchedMs, runningMs }: LaunchedTask,
  atMs: number,
): void {
  const submittedMs = startMs + batch.atMs;
  counts[step]++;
  if (step === 'lost' && runningMs !== null) counts.lostRunning++;
  if (step === 'launched') latencies.record('offerLatencyMs', atMs - (batch.lostMs ?? submittedMs), batch.atMs);
  else if (step === 'running') {
    latencies.record('startLatencyMs', atMs - launchedMs, batch.atMs);
    latencies.record('startupLatencyMs', atMs - (batch.lostMs ?? submittedMs), batch.atMs);
    if (batch.job === EXTRA.job) counts.runningAfterKill++;
  }
  // A task killed early has no expected end, so it has no latency.
  else if (step === 'ended' && atMs - launchedMs >= batch.lengthMs) {
    latencies.record(endLatency(isProbe), atMs - submittedMs - batch.lengthMs, batch.atMs);
  }
}

/** Kills tasks of a framework that would not end soon, a few per tick. */
function createKiller({ framework, outlet }: Driven): (nowMs: number) => void {
  let tasks = framework.tasks.entries();
  let retryMs = 0;
  return (nowMs) => {
    if (nowMs < retryMs) return;
    for (let killed = 0; killed < MAX_KILLS_PER_TICK;) {
      const next = tasks.next();
      if (next.done === true) {
        tasks = framework.tasks.entries();
        retryMs = nowMs + KILL_RETRY_MS;
        return;
      }
      const [taskId, { agentId, batch, launchedMs }] = next.value;
      if (launchedMs + batch.lengthMs - nowMs <= ENDS_SOON_MS) continue;
      outlet.call({ type: 'KILL', taskId, agentId });
      killed++;
    }
  };
}
