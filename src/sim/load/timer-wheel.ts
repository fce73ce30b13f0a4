/**
 * A timer wheel for everything that one process simulates: a million task ends share one timer. Deadlines are grouped
 * into slots of a few milliseconds. A slot is a list, so adding and firing cost the same however many timers are
 * pending.
 */

/** Receives a timer; `key` is the value passed to `add`. */
export interface TimerHandler {
  due(atMs: number, key: string): void;
}

/** Maximum delay of a timer; timers never fire early. */
const SLOT_MS = 4;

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
    for (const end = Math.floor(nowMs / SLOT_MS); this.next <= end;) {
      const number = this.next++; // timers added meanwhile go into a later slot
      const slot = this.slots.get(number);
      if (slot === undefined) continue;
      this.slots.delete(number);
      this.pending -= slot.keys.length;
      for (let i = 0; i < slot.keys.length; i++) slot.handlers[i]!.due(nowMs, slot.keys[i]!);
    }
  }
}
