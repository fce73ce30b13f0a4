/**
 * Named timers. Setting a timer again moves it. Due timers fire in the order of their times; timers with the same time
 * fire in the order in which they were set. The table is a binary heap with lazy deletion: entries of moved and cleared
 * timers stay until they are popped, or until most entries are stale and the heap is rebuilt.
 */
import { Heap } from '../../base/heap.js';

/**
 * A name keeps its slot when its timer has fired or is cleared. A Map of V8 keeps deleted keys in their bucket until it
 * is rebuilt, so beside the timers of 5,000 agents, a key that is deleted and set in every turn becomes slow to find.
 */
interface Slot {
  readonly timer: string;
  /** Null: the timer is not set. */
  current: Entry | null;
}

interface Entry {
  readonly slot: Slot;
  readonly atMs: number;
  readonly order: number;
}

/** Number of stale entries or slots that never cause a rebuild, so that small tables are not rebuilt all the time. */
const STALE_ALLOWANCE = 64;

export class TimerTable {
  private readonly heap = new Heap<Entry>(before);
  private readonly slots = new Map<string, Slot>();
  private active = 0;
  private orders = 0;

  /** Number of active timers. */
  get size(): number {
    return this.active;
  }

  set(timer: string, atMs: number): void {
    let slot = this.slots.get(timer);
    if (slot === undefined) {
      slot = { timer, current: null };
      this.slots.set(timer, slot);
    }

    if (slot.current === null) this.active++;
    slot.current = { slot, atMs, order: this.orders++ };
    this.heap.push(slot.current);

    if (Math.max(this.heap.size, this.slots.size) > this.active * 2 + STALE_ALLOWANCE) this.rebuild();
  }

  clear(timer: string): void {
    const slot = this.slots.get(timer);
    if (slot !== undefined) this.unset(slot);
  }

  clearAll(): void {
    this.active = 0;
    this.slots.clear();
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

    this.unset(entry.slot);
    this.heap.pop();
    return entry.slot.timer;
  }

  private unset(slot: Slot): void {
    if (slot.current !== null) this.active--;
    slot.current = null;
  }

  private first(): Entry | undefined {
    for (;;) {
      const entry = this.heap.first();
      if (entry === undefined || entry.slot.current === entry) return entry;
      this.heap.pop();
    }
  }

  private rebuild(): void {
    const entries: Entry[] = [];
    for (const { timer, current } of this.slots.values()) {
      if (current === null) this.slots.delete(timer);
      else entries.push(current);
    }
    this.heap.reset(entries);
  }
}

function before(a: Entry, b: Entry): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
