/**
 * A few seconds of load on a subject, from idle to idle. Tasks arrive at a rate, whatever the servers do; or a fixed
 * number is in flight, as in pgbench, so that a pause of the machine costs only its length.
 */
import { sleep } from '../../src/base/wait.js';
import { TICK_MS } from '../../src/sim/load/load-worker.js';
import { workloadOf } from '../../src/sim/load/scenarios.js';
import { type ProcessorTimes, processorTimes } from '../../src/sim/load/system-limits.js';
import { type BacklogSample, judge } from '../../src/sim/load/verdict.js';
import { percentileMs } from '../../src/sim/workloads/model/duration-histogram.js';
import type { TaskBatch } from '../../src/sim/workloads/model/workload.js';
import { type Path, setupOf } from './paths.js';
import type { Observed } from './points.js';
import type { Subject } from './subject.js';

export interface Slice {
  /** Per second; 0: the path's number of tasks is kept in flight. */
  readonly rate: number;
  /** The measured time. */
  readonly ms: number;
  readonly seed: number;
}

/** Tasks take a second. The measured time begins when they end as fast as they start. */
const LEAD_MS = 1300;

/** As in a load test. */
const SAMPLE_MS = 50;

export const TIMEOUT_MS = 180_000;

/** The next contender begins when the servers use less than this share of a CPU, or after some checks. */
const IDLE = { cpus: 0.3, ms: 200, checks: 25 };

/** Totals at one time. */
interface Reading {
  readonly atMs: number;
  readonly submitted: number;
  readonly started: number;
  readonly serverCpuMs: number;
  readonly ownCpuMs: number;
  readonly ownBusyMs: number;
  readonly processors: ProcessorTimes;
}

export async function until(what: string, isTrue: () => boolean): Promise<void> {
  const endMs = performance.now() + TIMEOUT_MS;
  while (!isTrue()) {
    if (performance.now() > endMs) throw new Error(`timed out before ${what}`);
    await sleep(SAMPLE_MS);
  }
}

/** Decides which batches of a path are due. */
export class Pacer {
  submitted = 0;
  private readonly source: Iterator<TaskBatch, never>;
  private next: TaskBatch;

  constructor(
    private readonly path: Path,
    private readonly slice: Slice,
    private readonly startMs: number,
  ) {
    const batches = workloadOf(setupOf(path, slice.rate || path.openRate, slice.seed)).batches();
    this.source = batches[Symbol.iterator]() as Iterator<TaskBatch, never>;
    this.next = this.source.next().value;
  }

  take(nowMs: number, backlog: number): TaskBatch[] {
    const isOpen = this.slice.rate > 0;
    const most = isOpen ? Infinity : this.submitted + this.path.inFlight - backlog;
    const due: TaskBatch[] = [];
    while (this.submitted < most) {
      const atMs = isOpen ? this.startMs + this.next.atMs : nowMs;
      if (atMs > nowMs) break;

      due.push({ ...this.next, atMs });
      this.submitted += this.next.count;
      this.next = this.source.next().value;
    }
    return due;
  }
}

async function read(subject: Subject, pacer: Pacer): Promise<Reading> {
  const serverCpuMs = await subject.cpuMs();
  const { user, system } = process.cpuUsage();
  return {
    atMs: performance.now(),
    submitted: pacer.submitted,
    started: pacer.submitted - subject.backlog(),
    serverCpuMs,
    ownCpuMs: (user + system) / 1000,
    ownBusyMs: performance.eventLoopUtilization().active,
    processors: processorTimes(),
  };
}

/** Kubernetes still writes the events of pods after their bindings. */
async function untilIdle(subject: Subject): Promise<void> {
  for (let check = 0; check < IDLE.checks; check++) {
    const beforeMs = await subject.cpuMs();
    await sleep(IDLE.ms);
    if ((await subject.cpuMs()) - beforeMs < IDLE.cpus * IDLE.ms) return;
  }
}

export async function playSlice(subject: Subject, path: Path, slice: Slice): Promise<Observed> {
  const pacer = new Pacer(path, slice, performance.now());
  const backlog: BacklogSample[] = [];
  let generatorPauseMs = 0;
  let isOver = false;

  const submit = async (): Promise<void> => {
    while (!isOver) {
      const atMs = performance.now();
      const tasks = subject.backlog();
      if (atMs >= (backlog.at(-1)?.atMs ?? 0) + SAMPLE_MS) backlog.push({ atMs, submitted: pacer.submitted, tasks });

      const due = pacer.take(atMs, tasks);
      if (due.length > 0) subject.submit(due);
      await sleep(TICK_MS);
      generatorPauseMs = Math.max(generatorPauseMs, performance.now() - atMs - TICK_MS);
    }
  };
  const measure = async (): Promise<[Reading, Reading]> => {
    await sleep(LEAD_MS);
    subject.takeLatencies();
    const first = await read(subject, pacer);
    backlog.length = 0;
    generatorPauseMs = 0;

    await sleep(slice.ms);
    return [first, await read(subject, pacer)];
  };
  const [[from, to]] = await Promise.all([measure().finally(() => (isOver = true)), submit()]);

  await until('all tasks have ended', () => subject.isDrained());
  await untilIdle(subject);

  const { rate } = slice;
  const latencies = subject.takeLatencies();
  const [p50Ms, p99Ms] = latencies.totalCount === 0 ? [] : [percentileMs(latencies, 50), percentileMs(latencies, 99)];
  const perMs = (name: Exclude<keyof Reading, 'processors'>): number => (to[name] - from[name]) / (to.atMs - from.atMs);
  const figures = {
    submittedPerSecond: 1000 * perMs('submitted'),
    'taskLatencyMs.p99': p99Ms ?? Infinity,
    masterCpus: perMs('serverCpuMs'),
    generatorCpus: perMs('ownCpuMs'),
    generatorUse: perMs('ownBusyMs'),
    generatorPauseMs,
    machineUse: (to.processors.busyMs - from.processors.busyMs) / (to.processors.allMs - from.processors.allMs),
  };
  return {
    rate,
    verdict: judge({
      kind: rate > 0 ? 'rate' : 'requests',
      backlog,
      figures,
      seconds: [],
      processes: 1,
      requestedRate: rate,
    }),
    achievedRate: 1000 * perMs('started'),
    p50Ms,
    p99Ms,
    cpuMs: to.started === from.started ? undefined : figures.masterCpus / perMs('started'),
    figures,
  };
}
