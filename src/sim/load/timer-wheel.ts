/**
 * A timer wheel for everything that one process simulates: a million task ends share one timer. Deadlines are grouped
 * into slots of a millisecond. A slot is a list, so adding and firing cost the same however many timers are
 * pending.
 */

/** Receives a timer; `key` is the value passed to `add`. */
export interface TimerHandler {
  due(atMs: number, key: string): void;
}

/** Timers never fire early. A task that waits for the end of its slot ends late, which would count as latency. */
const SLOT_MS = 1;

interface Slot {
  readonly handlers: TimerHandler[];
  readonly keys: string[];
}

export class TimerWheel {
  /** Number of pending timers. */
  pending = 0;
  private readonly slots = new Map<number, Slot>();
  /** The first slot that has not passed. */
  private next: number;

  constructor(startMs: number) {
    this.next = Math.ceil(startMs / SLOT_MS);
  }

  add(atMs: number, handler: TimerHandler, key: string): void {
    const number = Math.max(this.next, Math.ceil(atMs / SLOT_MS));
    let slot = this.slots.get(number);
    if (slot === undefined) this.slots.set(number, (slot = { handlers: [], keys: [] }));
    slot.handlers.push(handler);
    slot.keys.push(key);
    this.pending++;
  }

  /** Fires all timers whose slot has passed, in slot order. */
  advance(nowMs: number): void {
    // Timers that the handlers add go into a later slot.
    const first = this.next;
    this.next = Math.max(first, Math.floor(nowMs / SLOT_MS) + 1);

    for (let number = first; number < this.next; number++) {
      const slot = this.slots.get(number);
      if (slot === undefined) continue;
      this.slots.delete(number);
      this.pending -= slot.keys.length;
      for (let i = 0; i < slot.keys.length; i++) slot.handlers[i]!.due(nowMs, slot.keys[i]!);
    }
  }
}
