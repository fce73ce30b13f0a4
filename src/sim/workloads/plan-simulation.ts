/**
 * Simulates a workload whose jobs state how long they take: the scheduler of an allocator decides when and where they
 * start, as it does for the jobs of a master. There are no messages, so a job starts at the moment of that decision.
 */
import { MAX_DURATION_MS } from '../../allocator/demand/demand-checks.js';
import { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { Offer } from '../../allocator/model.js';
import { createEngineFactory } from '../../allocator/native/create-engine.js';
import type { PlanOrder } from '../../allocator/scheduler/model.js';
import { ownValue } from '../../base/fields.js';
import { Heap } from '../../base/heap.js';
import { mix32, uniform } from '../../base/mix32.js';
import { parseAttributes } from '../../resources/attributes.js';
import { type Quantities, quantitiesFromRecord } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { amountsOf, KINDS } from './model/amounts.js';
import type { OnTasks, TaskBatch, Workload } from './model/workload.js';
import { addJobs, type JobResult, jobResult, NO_JOBS } from './job-times.js';
import { type SimulateOptions, simulateWorkload } from './simulate-workload.js';

export interface PlanOutcome extends JobResult {
  readonly order: PlanOrder;
  /** Jobs that could never start: they need more than the cluster has. */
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
  options: Pick<SimulateOptions, 'engine' | 'seed' | 'onProgress' | 'onTasks'>,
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
  readonly id: string;
  readonly batch: TaskBatch;
  readonly resources: Quantities;
  waiting: number;
  running: number;
}

interface RunningTasks {
  readonly endMs: number;
  readonly job: Job;
  readonly offer: Offer;
  readonly tasks: number;
}

/** The fields of a request in the queue that these jobs do not use. */
const PLAIN = {
  isService: false,
  isLimited: false,
  maxPerAgent: null,
  runningOn: [],
  keptOn: [],
  endedOn: [],
  avoided: [],
  failedOn: [],
  excluded: [],
} as const;

/** Runs all jobs of the workload in this order. */
export function simulatePlan(
  workload: Workload,
  order: PlanOrder,
  onProgress?: (elapsedMs: number) => void,
  onTasks?: OnTasks,
): PlanOutcome {
  return new PlanSimulation(workload, order, onTasks).run(onProgress);
}

function scalarsOf(
  amounts: Readonly<Partial<Record<(typeof KINDS)[number], number | undefined>>>,
): Record<string, number> {
  return Object.fromEntries(KINDS.flatMap((kind) => ((amounts[kind] ?? 0) > 0 ? [[kind, amounts[kind]!]] : [])));
}

class PlanSimulation {
  private readonly allocator: HierarchicalAllocator;
  private readonly jobs = new Map<string, Job>();
  private readonly running = new Heap<RunningTasks>((a, b) => a.endMs < b.endMs);
  private cpus = 0;
  private nowMs = 0;
  private submitted = 0;
  private started = NO_JOBS;
  /** Cpus times milliseconds. */
  private work = 0;

  constructor(
    private readonly workload: Workload,
    private readonly order: PlanOrder,
    private readonly onTasks: OnTasks | undefined,
  ) {
    const allocator = new HierarchicalAllocator({ engine: createEngineFactory('typescript'), planOrder: order });
    this.allocator = allocator;

    workload.agents.forEach(({ count, resources, attributes = '' }, group) => {
      const total = Resources.fromScalars(scalarsOf(amountsOf(resources)));
      const ids = Array.from({ length: count }, (_, at) => `a${group}-${at}`);
      allocator.addAgents({ ids, total, attributes: parseAttributes(attributes) });
      this.cpus += count * total.amount('cpus');
    });

    // As in a master, one framework has the jobs of a role, and their users share it.
    for (const role of new Set(workload.frameworks.map((framework) => framework.role))) {
      allocator.addFramework({ id: role, roles: [role], capabilities: ['GPU_RESOURCES'], demand: { [role]: [] } });
      allocator.updateWeights([{ role, weight: ownValue(workload.weights, role) ?? 1 }]);
    }
  }

  run(onProgress?: (elapsedMs: number) => void): PlanOutcome {
    const arrivals = this.workload.batches()[Symbol.iterator]();
    let arrival = arrivals.next();
    const firstMs = arrival.done === true ? 0 : arrival.value.atMs;

    for (;;) {
      const nextMs = Math.min(
        arrival.done === true ? Infinity : arrival.value.atMs,
        this.running.first()?.endMs ?? Infinity,
      );
      if (nextMs === Infinity) break;

      this.nowMs = nextMs;
      while ((this.running.first()?.endMs ?? Infinity) <= nextMs) this.end(this.running.pop()!);
      for (; arrival.done !== true && arrival.value.atMs <= nextMs; arrival = arrivals.next())
        this.submit(arrival.value);
      this.startOffered(this.allocator.allocate(nextMs).offers);
      onProgress?.(nextMs - firstMs);
    }
    this.allocator.close();
    for (const { batch, waiting } of this.jobs.values()) this.onTasks?.(batch, waiting, null, null);

    const periodMs = Math.max(0, this.nowMs - firstMs);
    const utilisation = this.work === 0 ? 0 : this.work / (this.cpus * periodMs);
    return { order: this.order, ...this.started, neverStarted: this.jobs.size, utilisation, periodMs };
  }

  private submit(batch: TaskBatch): void {
    const resources = quantitiesFromRecord(scalarsOf(batch.need), 'need');
    const job = { id: `j${this.submitted++}`, batch, resources, waiting: batch.count, running: 0 };
    this.jobs.set(job.id, job);
    this.state(job);
  }

  /** Gives the allocator the present counts of a job. */
  private state({ id, batch, resources, waiting, running }: Job): void {
    const { statedMs = batch.lengthMs, isGang = false, near, priority = 0, atMs } = batch;
    const { role, name: user } = this.workload.frameworks[batch.framework]!;
    const client = { frameworkId: role, role };
    if (waiting + running === 0) {
      this.jobs.delete(id);
      this.allocator.queue.remove(client, id);
      return;
    }

    const request = {
      id,
      count: waiting,
      resources,
      durationMs: Math.min(MAX_DURATION_MS, Math.max(1, Math.ceil(statedMs))),
      priority,
      ...(isGang ? { gang: true, ...(near === undefined ? {} : { near }) } : {}),
    };
    this.allocator.queue.put(client, request, { user, sinceMs: atMs, running, ...PLAIN }, []);
  }

  private startOffered(offers: readonly Offer[]): void {
    const changed = new Set<Job>();
    for (const offer of offers) {
      const job = this.jobs.get(offer.planned!.request!)!;
      const { lengthMs } = job.batch;
      const [name, amount] = [...job.resources][0]!;
      const tasks = offer.resources.get(name) / amount;

      this.running.push({ endMs: this.nowMs + lengthMs, job, offer, tasks });
      this.onTasks?.(job.batch, tasks, this.nowMs, this.nowMs + lengthMs);
      this.work += offer.resources.amount('cpus') * lengthMs;
      job.waiting -= tasks;
      job.running += tasks;
      changed.add(job);
    }

    for (const job of changed) {
      this.state(job);
      if (job.waiting === 0) this.started = addJobs(this.started, jobResult(job.batch, this.nowMs));
    }
  }

  private end({ job, offer, tasks }: RunningTasks): void {
    const { frameworkId, role, agentId, resources, planned } = offer;
    this.allocator.queue.taskEnded({ frameworkId, role }, `${job.id}.0`, agentId);
    this.allocator.moveEnd(offer, planned!.endMs, Infinity);
    this.allocator.recoverResources(frameworkId, agentId, role, resources);

    job.running -= tasks;
    this.state(job);
  }
}
