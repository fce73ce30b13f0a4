/**
 * Simulates a workload whose jobs state how long they take: the planner of the allocator decides when and where they
 * start. There are no offers; a job starts as soon as its planned start is due.
 */
import {
  countOf,
  type PlanInput,
  type PlannedStart,
  type PlanOrder,
  type PlanRequest,
  type RunningWork,
} from '../../allocator/planner/search/plan-model.js';
import { makePlan } from '../../allocator/planner/search/planner.js';
import { Heap } from '../../base/heap.js';
import { mix32, uniform } from '../../base/mix32.js';
import { amountsOf, KINDS } from './model/amounts.js';
import type { AgentGroup, TaskBatch, Workload } from './model/workload.js';
import { addJobs, type JobResult, jobResult, NO_JOBS } from './job-times.js';
import { type SimulateOptions, simulateWorkload } from './simulate-workload.js';

/** Thousandths, as in the allocator. */
const MILLI = 1000;

/** Steps of 1/8 of their distance, for 25 days. */
const TIME_LINE = { fineness: 8, horizonMs: 2 ** 31 };
const LATER_STARTS = 32;

export interface PlanOutcome extends JobResult {
  readonly order: PlanOrder;
  /** Jobs that no plan could start: they need more than the cluster has. */
  readonly neverStarted: number;
  /** The part of the cpus that jobs use, from the first arrival to the last end; and the length of this period. */
  readonly utilisation: number;
  readonly periodMs: number;
}

/** The results of several simulations with one order as one. */
export function combined(outcomes: readonly PlanOutcome[]): PlanOutcome {
  return outcomes.reduce((a, b) => {
    const periodMs = a.periodMs + b.periodMs;
    const utilisation = periodMs === 0 ? 0 : (a.utilisation * a.periodMs + b.utilisation * b.periodMs) / periodMs;
    return { order: a.order, ...addJobs(a, b), neverStarted: a.neverStarted + b.neverStarted, utilisation, periodMs };
  });
}

/** The same with offers: frameworks state durations to the real master, whose allocator plans. */
export function simulateWithMaster(
  workload: Workload,
  order: PlanOrder,
  options: Pick<SimulateOptions, 'engine' | 'seed'>,
): PlanOutcome {
  const settings = { ...options, policy: 'durations', allocator: { planOrder: order } } as const;
  const { jobs, used, makespanMs } = simulateWorkload(workload, settings);
  return { order, ...jobs.all, neverStarted: jobs.waiting, utilisation: used['cpus'] ?? 0, periodMs: makespanMs };
}

/** Users state a random duration of up to `most` times the one that they would state. */
export function overstated(workload: Workload, most: number, seed: number): Workload {
  if (most === 1) return workload;
  const salt = mix32(seed);
  return {
    ...workload,
    *batches() {
      let number = 0;
      for (const batch of workload.batches()) {
        const { statedMs = batch.lengthMs } = batch;
        yield { ...batch, statedMs: Math.ceil(statedMs * (1 + (most - 1) * uniform(salt, number++))) };
      }
    },
  };
}

/** `count` jobs of a workload, without the first `from`. */
export function sampled(workload: Workload, from: number, count: number): Workload {
  return {
    ...workload,
    *batches() {
      let number = 0;
      let startMs: number | null = null;
      for (const batch of workload.batches()) {
        if (number++ < from) continue;
        startMs ??= batch.atMs;
        yield { ...batch, atMs: batch.atMs - startMs };
        if (number === from + count) return;
      }
    },
  };
}

/** A job whose tasks wait or run. */
interface Job {
  readonly batch: TaskBatch;
  readonly request: PlanRequest;
  waiting: number;
}

interface RunningJob {
  readonly endMs: number;
  readonly works: readonly RunningWork[];
}

/** Runs all jobs of the workload in this order. */
export function simulatePlan(workload: Workload, order: PlanOrder): PlanOutcome {
  return new PlanSimulation(workload, order).run();
}

/** The number of each agent's rack. */
function racksOf(groups: readonly AgentGroup[]): Int32Array {
  const racks = [...new Set(groups.map(({ attributes }) => attributes))];
  const numbers = groups.flatMap(({ count, attributes }) => Array<number>(count).fill(racks.indexOf(attributes)));
  return Int32Array.from(numbers);
}

class PlanSimulation {
  private readonly totals: Float64Array;
  private readonly racks: Int32Array;
  private readonly roles: readonly string[];
  private readonly arrivals: Iterator<TaskBatch>;
  private arrival: TaskBatch | undefined;
  private readonly waiting = new Map<number, Job>();
  private readonly running = new Heap<RunningJob>((a, b) => a.endMs < b.endMs);
  private promises: readonly PlannedStart[] = [];
  /** The first planned start after now. */
  private nextStartMs = Infinity;
  private nowMs = 0;
  private jobs = 0;
  private started = NO_JOBS;
  /** Thousandths of cpus times milliseconds. */
  private work = 0;

  constructor(
    private readonly workload: Workload,
    private readonly order: PlanOrder,
  ) {
    const agents = workload.agents.flatMap(({ count, resources }) => {
      const amounts = amountsOf(resources);
      const own = KINDS.map((kind) => Math.round((amounts[kind] ?? 0) * MILLI));
      return Array.from({ length: count }, () => own);
    });
    this.totals = Float64Array.from(agents.flat());
    this.racks = racksOf(workload.agents);
    this.roles = [...new Set(workload.frameworks.map(({ role }) => role))];
    this.arrivals = workload.batches()[Symbol.iterator]();
    this.arrival = this.nextArrival();
  }

  private nextArrival(): TaskBatch | undefined {
    const next = this.arrivals.next();
    return next.done === true ? undefined : next.value;
  }

  run(): PlanOutcome {
    const firstMs = this.arrival?.atMs ?? 0;
    for (;;) {
      const endMs = this.running.first()?.endMs ?? Infinity;
      const nextMs = Math.min(this.arrival?.atMs ?? Infinity, endMs, this.nextStartMs);
      if (nextMs === Infinity) break;
      this.nowMs = nextMs;
      while ((this.running.first()?.endMs ?? Infinity) <= nextMs) this.running.pop();
      for (; this.arrival !== undefined && this.arrival.atMs <= nextMs; this.arrival = this.nextArrival()) {
        this.submit(this.arrival);
      }
      this.nextStartMs = Infinity;
      if (this.waiting.size > 0) this.plan();
    }
    const periodMs = Math.max(0, this.nowMs - firstMs);
    const cpus = this.totals.reduce((sum, amount, at) => sum + (at % KINDS.length === 0 ? amount : 0), 0);
    const utilisation = this.work === 0 ? 0 : this.work / (cpus * periodMs);
    return { order: this.order, ...this.started, neverStarted: this.waiting.size, utilisation, periodMs };
  }

  private submit(batch: TaskBatch): void {
    const { need, count, statedMs = batch.lengthMs, isGang = false, near, priority = 0 } = batch;
    const id = this.jobs++;
    const amounts = Float64Array.from(KINDS, (kind) => Math.round((need[kind] ?? 0) * MILLI));
    const role = this.roles.indexOf(this.workload.frameworks[batch.framework]!.role);
    const places = near === undefined ? null : this.racks;
    const work = { need: amounts, lengthMs: statedMs, isGang, excluded: null, places };
    const request = { id, role, priority, sinceMs: batch.atMs, work, count };
    this.waiting.set(id, { batch, request, waiting: count });
  }

  private plan(): void {
    const { nowMs, totals, order } = this;
    const input: PlanInput = {
      nowMs,
      kinds: KINDS.length,
      totals,
      weights: this.roles.map((role) => this.workload.weights?.[role] ?? 1),
      running: [...this.running.values()].flatMap(({ works }) => works),
      requests: [...this.waiting.values()].map(({ request, waiting }) => ({ ...request, count: waiting })),
      promises: this.promises,
    };
    const plan = makePlan(input, { order, ...TIME_LINE, laterStarts: LATER_STARTS });
    for (const start of plan.due) this.start(start);
    this.promises = plan.later.filter(({ isPromised }) => isPromised);
    for (const { slots } of plan.later) {
      for (const { startMs } of slots) this.nextStartMs = Math.min(this.nextStartMs, startMs);
    }
  }

  private start({ request: { id, role, work }, slots }: PlannedStart): void {
    const { nowMs } = this;
    const job = this.waiting.get(id)!;
    const { lengthMs } = job.batch;
    const works = slots.map(({ agent, count }) => {
      return { agent, role, need: work.need, count, endMs: nowMs + work.lengthMs };
    });
    this.running.push({ endMs: nowMs + lengthMs, works });
    job.waiting -= countOf(slots);
    this.work += work.need[0]! * countOf(slots) * lengthMs;
    if (job.waiting > 0) return;
    this.waiting.delete(id);
    this.started = addJobs(this.started, jobResult(job.batch, nowMs));
  }
}
