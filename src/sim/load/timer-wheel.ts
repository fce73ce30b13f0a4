/**
 * A timer wheel for everything that one process simulates: a million task ends share one timer. Deadlines are grouped
 * into slots of a few milliseconds. A slot is a list, so adding and firing cost the same however many timers are
 * pending.
 */

/** Receives a timer; `key` is the value passed to `add`. */
export interface TimerHandler {
  due(atMs: number, key: string): void;
}

export interface TimerWheel {
  /** Number of pending timers. */
  readonly pending: number;
  add(atMs: number, handler: TimerHandler, key: string): void;
  /** Fires all timers whose slot has passed, in slot order. */
  advance(nowMs: number): void;
}

/** Maximum delay of a timer; timers never fire early. */
const SLOT_MS = 4;

interface Slot {
  readonly handlers: TimerHandler[];
  readonly keys: string[];
}

export function createTimerWheel(startMs: number): TimerWheel {
  const slots = new Map<number, Slot>();
  /** The first slot that has not passed. */
  let next = Math.ceil(startMs / SLOT_MS);
  let pending = 0;
  return {
    get pending() {
      return pending;
    },
    add(atMs, handler, key) {
      const number = Math.max(next, Math.ceil(atMs / SLOT_MS));
      let slot = slots.get(number);
      if (slot === undefined) slots.set(number, (slot = { handlers: [], keys: [] }));
      slot.handlers.push(handler);
      slot.keys.push(key);
      pending++;
    },
    advance(nowMs) {
      for (const end = Math.floor(nowMs / SLOT_MS); next <= end; ) {
        const number = next++; // timers added meanwhile go into a later slot
        const slot = slots.get(number);
        if (slot === undefined) continue;
        slots.delete(number);
        pending -= slot.keys.length;
        for (let i = 0; i < slot.keys.length; i++) slot.handlers[i]!.due(nowMs, slot.keys[i]!);
      }
    },
  };
}
