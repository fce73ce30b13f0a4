/** The pool of an executor's slots: assigns, creates and retires them. */
import { availableParallelism } from 'node:os';
import type { HttpClient } from '../../../platform/http/client.js';
import { Slot } from './slot.js';

/** How long a surplus thread is kept. */
const IDLE_MS = 10_000;

/**
 * A thread has the priority of the executor's main thread until it has started. Dozens of them at once would starve the
 * main thread, which has little time to reconnect before a restarted agent kills the executor.
 */
const MAX_STARTING = availableParallelism();

export interface Slots {
  readonly count: number;
  /** A free slot with at least this heap. Creates one if fewer than `wanted` exist; null if the task must wait. */
  take(heapMb: number, wanted: number): Slot | null;
  /** Starts a first slot ahead of its task. */
  warm(heapMb: number): void;
  drop(slot: Slot): void;
  /** Terminates a slot that has been surplus for long. Call it periodically. */
  retire(wanted: number): void;
  close(): Promise<void>;
}

/** `onChange` is called when a slot has started or died, so that another can be created. */
export function createSlots(http: HttpClient, onChange: () => void): Slots {
  let slots: Slot[] = [];
  let neededMs = performance.now();

  const drop = (slot: Slot): void => {
    slots = slots.filter((other) => other !== slot);
  };
  const add = (heapMb: number): Slot => {
    const slot = new Slot(heapMb, http, (changed) => {
      if (changed.dead) drop(changed);
      onChange();
    });
    slots.push(slot);
    return slot;
  };
  return {
    drop,
    get count() {
      return slots.length;
    },
    take: (heapMb, wanted) => {
      const free = slots.filter((slot) => !slot.busy && !slot.dead);
      const fitting = free.find((slot) => slot.heapMb >= heapMb);
      if (fitting !== undefined) return fitting;
      if (slots.filter((slot) => slot.starting).length >= MAX_STARTING) return null;

      if (slots.length >= wanted) {
        const [small] = free;
        if (small === undefined) return null;
        drop(small);
        void small.destroy();
      }
      return add(heapMb);
    },
    warm: (heapMb) => {
      if (slots.length === 0) add(heapMb);
    },
    retire: (wanted) => {
      const free = slots.find((slot) => !slot.busy);
      const nowMs = performance.now();
      if (slots.length <= wanted || free === undefined) neededMs = nowMs;
      if (free === undefined || nowMs - neededMs <= IDLE_MS) return;
      drop(free);
      void free.destroy();
    },
    close: async () => {
      await Promise.all(slots.map((slot) => slot.destroy()));
    },
  };
}
