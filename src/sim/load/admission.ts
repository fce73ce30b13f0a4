/**
 * Flow control of the load generator. A task needs five messages in a row. If new tasks entered without a limit, they
 * would queue ahead of the messages that end earlier ones, and more load would end fewer tasks. So tasks that are due
 * wait here while many earlier ones have yet to run. Their latencies still count from the time when they were due.
 */
import type { LaunchedTask, TaskStep } from '../workloads/model/framework-state.js';
import type { TaskBatch } from '../workloads/model/workload.js';

/** Admitted tasks that do not run yet, from which no more are admitted. */
export const MAX_STARTING = 16_000;

/**
 * Tasks that get no offer may wait for resources, and must not block others for long. So this many of them stop
 * counting in each second.
 */
export const EXPIRED_PER_SECOND = 4000;

/** Tasks that are admitted between two reads of the sockets. A job is never split, so it may exceed this. */
export const MAX_PER_TICK = 1000;

export class Admission {
  /** Tasks that are due, but not admitted. */
  waiting = 0;
  /** Tasks that were admitted recently and wait for an offer. */
  private unlaunched = 0;
  /** Tasks that were launched, and have neither run nor ended. */
  starting = 0;
  private tickMs = Infinity;
  private batches: TaskBatch[] = [];
  private head = 0;

  add(batch: TaskBatch): void {
    this.batches.push(batch);
    this.waiting += batch.count;
  }

  stepped(step: TaskStep, { runningMs }: LaunchedTask): void {
    if (step === 'launched') {
      this.starting++;
      this.unlaunched = Math.max(0, this.unlaunched - 1);
    } else if (step === 'running' || runningMs === null) this.starting--;
  }

  /** Takes the batches of one tick, oldest first. */
  take(nowMs: number): TaskBatch[] {
    const expired = (Math.max(0, nowMs - this.tickMs) * EXPIRED_PER_SECOND) / 1000;
    this.unlaunched = Math.max(0, this.unlaunched - expired);
    this.tickMs = nowMs;
    const { batches, head } = this;
    let end = head;
    let room = Math.min(MAX_PER_TICK, MAX_STARTING - this.starting - this.unlaunched);
    while (room > 0 && end < batches.length) {
      const { count } = batches[end++]!;
      room -= count;
      this.waiting -= count;
      // A huge job would block others for minutes.
      this.unlaunched = Math.min(MAX_STARTING, this.unlaunched + count);
    }
    this.head = end;
    if (end * 2 > batches.length) {
      this.batches = batches.slice(end);
      this.head = 0;
    }
    return batches.slice(head, end);
  }

  /** The batches that are due, but not admitted. */
  pending(): readonly TaskBatch[] {
    return this.batches.slice(this.head);
  }

  /** Drops the waiting tasks; returns their number. */
  withdraw(): number {
    const { waiting } = this;
    this.batches = [];
    this.head = 0;
    this.waiting = 0;
    return waiting;
  }
}
