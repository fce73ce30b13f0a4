/**
 * The deadlines of offer filters. Filters with the same deadline and generation share a bucket, and the buckets are in
 * a binary heap, earliest first.
 *
 * The generation of a bucket is the number of batch timers that were set before its creation. Timers fire in order of
 * deadline, then of creation. So a bucket that is due together with a batch expires first if its generation is earlier.
 */
import { Heap } from '../../base/heap.js';

export interface Bucket {
  readonly id: number;
  readonly deadlineMs: number;
  readonly generation: number;
  /** The first entry in the bucket's chain of filters, or -1. */
  first: number;
  /** Number of filters that have not ended. */
  live: number;
}

export class Deadlines {
  private readonly heap = new Heap<Bucket>(isBefore);
  private readonly byId: (Bucket | undefined)[] = [];
  private readonly latest = new Map<number, Bucket>();
  private readonly freeIds: number[] = [];
  /** The last result of `bucketFor`. It is cached because offers are usually declined in groups. */
  private recent: Bucket | null = null;
  private emptied = 0;

  /** The bucket of a deadline in the current generation. */
  bucketFor(deadlineMs: number, generation: number): Bucket {
    const { recent } = this;
    if (recent?.deadlineMs === deadlineMs && recent.generation === generation) return recent;
    const known = this.latest.get(deadlineMs);
    if (known?.generation === generation) return (this.recent = known);
    const id = this.freeIds.pop() ?? this.byId.length;
    const bucket: Bucket = { id, deadlineMs, generation, first: -1, live: 0 };
    this.byId[id] = bucket;
    this.latest.set(deadlineMs, bucket);
    this.heap.push(bucket);
    return (this.recent = bucket);
  }

  bucket(id: number): Bucket {
    return this.byId[id]!;
  }

  /** Empties the chains of all buckets, so that the caller can link the filters again. */
  unlink(): void {
    for (const bucket of this.byId) {
      if (bucket === undefined) continue;
      bucket.first = -1;
      bucket.live = 0;
    }
  }

  /** Counts a bucket whose last filter has ended; removes empty buckets when they are the majority. */
  noteEmptied(): void {
    this.emptied++;
    if (this.emptied < 64 || this.emptied * 2 < this.heap.size) return;
    this.emptied = 0;
    const kept: Bucket[] = [];
    for (const bucket of this.heap.values()) {
      if (bucket.live > 0) kept.push(bucket);
      else this.forget(bucket);
    }
    this.heap.reset(kept);
  }

  /** The earliest deadline of a filter; drops empty buckets before it. */
  nextMs(): number {
    for (;;) {
      const first = this.heap.first();
      if (first === undefined) return Infinity;
      if (first.live > 0) return first.deadlineMs;
      this.heap.pop();
      this.forget(first);
      this.emptied--;
    }
  }

  /** Removes and returns the first bucket if it is due before a timer of `generation` at `dueMs`. */
  popDue(dueMs: number, generation: number): Bucket | null {
    const first = this.heap.first();
    if (first === undefined || first.deadlineMs > dueMs) return null;
    if (first.deadlineMs === dueMs && first.generation >= generation) return null;
    this.heap.pop();
    this.forget(first);
    return first;
  }

  private forget(bucket: Bucket): void {
    this.byId[bucket.id] = undefined;
    this.freeIds.push(bucket.id);
    if (this.recent === bucket) this.recent = null;
    if (this.latest.get(bucket.deadlineMs) === bucket) this.latest.delete(bucket.deadlineMs);
  }
}

function isBefore(a: Bucket, b: Bucket): boolean {
  return a.deadlineMs < b.deadlineMs || (a.deadlineMs === b.deadlineMs && a.generation < b.generation);
}
