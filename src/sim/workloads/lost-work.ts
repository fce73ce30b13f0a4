/** Measures what preemption costs and gains in a simulation: lost work, and waiting times by priority. */
import {
  createDurationHistogram,
  type DurationHistogram,
  type Percentiles,
  percentilesOf,
  recordDuration,
} from './model/duration-histogram.js';
import type { LaunchedTask, TaskStep } from './model/framework-state.js';
import type { TaskBatch } from './model/workload.js';
import type { Simulation } from './simulation.js';

export interface LostWork {
  /** Preempted tasks, and how long they had run, times their resources. */
  readonly tasks: number;
  readonly cpuSeconds: number;
  readonly gpuSeconds: number;
  /** Until the first start, the highest priority first. Tasks that have not started count until the end. */
  readonly waitingMs: readonly ({ readonly priority: number } & Percentiles)[];
}

/** In simulations without faults, tasks are lost only by preemption. */
export class LostWorkMeasure {
  private readonly sums = { tasks: 0, cpuSeconds: 0, gpuSeconds: 0 };
  private readonly waits = new Map<number, DurationHistogram>();

  constructor(
    private readonly startMs: number,
    private readonly warmUpMs: number,
  ) {}

  stepped(step: TaskStep, { batch, launchedMs }: LaunchedTask, atMs: number): void {
    if (atMs < this.startMs + this.warmUpMs) return;
    if (step === 'launched') this.waited(batch, atMs, 1);
    if (step !== 'lost') return;
    const { cpus, gpus = 0 } = batch.need;
    this.sums.tasks++;
    this.sums.cpuSeconds += (cpus * (atMs - launchedMs)) / 1000;
    this.sums.gpuSeconds += (gpus * (atMs - launchedMs)) / 1000;
  }

  /** Call it once. */
  result({ frameworks, world }: Simulation): LostWork {
    for (const { batch, left } of frameworks.flatMap(({ backlog }) => backlog.waiting)) {
      this.waited(batch, world.nowMs, left);
    }
    const waits = [...this.waits].sort(([a], [b]) => b - a);
    return { ...this.sums, waitingMs: waits.map(([priority, times]) => ({ priority, ...percentilesOf(times) })) };
  }

  private waited({ priority = 0, atMs, lostMs }: TaskBatch, untilMs: number, count: number): void {
    if (lostMs !== undefined) return;
    if (!this.waits.has(priority)) this.waits.set(priority, createDurationHistogram());
    recordDuration(this.waits.get(priority)!, untilMs - this.startMs - atMs, count);
  }
}
