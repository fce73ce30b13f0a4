/**
 * Flow control of the load generator. A task needs five messages in a row. If new tasks entered without a limit, they
 * would queue ahead of the messages that end earlier ones, and more load would end fewer tasks. So tasks that are due
 * wait here while many launched ones have yet to run. Their latencies still count from the time when they were due.
 */
import type { TaskBatch } from '../workload/workload.js';

/** Launched tasks that do not run yet, from which no more are admitted. */
export const MAX_STARTING = 16_000;

/** Tasks that are admitted between two reads of the sockets. A job is never split, so it may exceed this. */
export const MAX_PER_TICK = 2000;

export class Admission {
  /** Tasks that are due, but not admitted. */
  waiting = 0;
  /** Tasks that were launched, and have neither run nor ended. */
  starting = 0;
  private batches: TaskBatch[] = [];
  private head = 0;

  add(batch: TaskBatch): void {
    this.batches.push(batch);
    this.waiting += batch.count;
  }

  /** Takes the batches of one tick, oldest first. */
  take(): TaskBatch[] {
    const { batches, head } = this;
    let end = head;
    for (let room = Math.min(MAX_PER_TICK, MAX_STARTING - this.starting); room > 0 && end < batches.length; end++) {
      room -= batches[end]!.count;
      this.waiting -= batches[end]!.count;
    }
    this.head = end;
    if (end * 2 > batches.length) {
      this.batches = batches.slice(end);
      this.head = 0;
    }
    return batches.slice(head, end);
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
