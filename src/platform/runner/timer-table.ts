/**
 * Named timers. Setting a timer again moves it. Due timers fire in the order of their times; timers with the same time
 * fire in the order in which they were set. The table is a binary heap with lazy deletion: entries of moved and cleared
 * timers stay until they are popped, or until most entries are stale and the heap is rebuilt.
 */
import { Heap } from '../../base/heap.js';

interface Entry {
  readonly timer: string;
  readonly atMs: number;
  readonly order: number;
}

/** Number of stale entries that never cause a rebuild, so that small tables are not rebuilt all the time. */
const STALE_ALLOWANCE = 64;

export class TimerTable {
  private readonly heap = new Heap<Entry>(before);
  private readonly live = new Map<string, Entry>();
  private orders = 0;

  /** Number of active timers. */
  get size(): number {
    return this.live.size;
  }

  set(timer: string, atMs: number): void {
    const entry: Entry = { timer, atMs, order: this.orders++ };
    this.live.set(timer, entry);
    this.heap.push(entry);
    if (this.heap.size > this.live.size * 2 + STALE_ALLOWANCE) this.heap.reset(this.live.values());
  }

  clear(timer: string): void {
    this.live.delete(timer);
  }

  clearAll(): void {
    this.live.clear();
    this.heap.reset();
  }

  /** Time of the first timer; Infinity if there is none. */
  firstMs(): number {
    return this.first()?.atMs ?? Infinity;
  }

  /** Removes the first timer that is due at `nowMs` and returns its name; undefined if there is none. */
  takeDue(nowMs: number): string | undefined {
    const entry = this.first();
    if (entry === undefined || entry.atMs > nowMs) return undefined;
    this.live.delete(entry.timer);
    this.heap.pop();
    return entry.timer;
  }

  private first(): Entry | undefined {
    for (;;) {
      const entry = this.heap.first();
      if (entry === undefined || this.live.get(entry.timer) === entry) return entry;
      this.heap.pop();
    }
  }
}

function before(a: Entry, b: Entry): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
