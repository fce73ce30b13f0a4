/**
 * Implements the library's option `firstOffers`. A window limits how many agents a client is offered just after it
 * revives offers (docs/internals/allocator/filters.md). A master does not use windows: it sets the limits itself.
 *
 * A framework that revives offers usually has a task or two. Without a window it would be offered every agent with free
 * resources, and decline nearly all. So it gets a few agents first, and others are offered the rest. The window grows
 * with time, not with declined offers, so frameworks that wait for many free agents at once soon get all. It does not
 * grow while the framework's response to earlier offers is pending.
 */
import type { EngineProgram } from '../program/program.js';

/** Window data of a client. */
export interface WindowedClient {
  readonly index: number;
  readonly framework: { readonly id: string };
  /** The number of agents that may be offered until the window grows. 0 means that the client has no window. */
  windowSize: number;
  /** How many more agents the client may be offered. -1 means no limit. */
  room: number;
}

/** The timer at which a window grows. deadlines.ts explains generations. */
export interface Growing {
  readonly deadlineMs: number;
  readonly generation: number;
}

/**
 * Determines which timers fire before a run: those with an earlier deadline, and at the same deadline those of earlier
 * generations.
 */
export interface Due {
  readonly dueMs: number;
  readonly generation: number;
}

/**
 * Ids of frameworks whose response to offers is pending. If they have revived offers, they are not offered more agents
 * than in the first offers until the response has arrived.
 */
export type AwaitedFrameworks = ReadonlySet<string>;

/** The part of the allocator's state used here. */
interface Surroundings {
  readonly clockMs: number;
  readonly generation: number;
  readonly program: EngineProgram;
}

/** Maximum initial size of a window. */
export const MAX_FIRST_OFFERS = 100_000;

/** Interval at which a window grows. */
export const GROW_MS = 20;

export const GROWTH = 4;

/** A window is removed if it is this long overdue, because the caller evidently ignores `nextDeadlineMs`. */
const LATE_MS = 500;

/** A window that would grow to this multiple of its initial size is removed. */
export const WINDOW_END = GROWTH ** 4;

export class OfferWindows<Client extends WindowedClient> {
  /** The windows whose timer is running. All timers are equally long, so the map is in order of deadline. */
  readonly growing = new Map<Client, Growing>();
  /** The windows that were opened since the last run. Their timers have not started yet. */
  readonly fresh = new Set<Client>();

  /** `first`: the initial size of a window; Infinity: no windows. */
  constructor(private readonly first: number) {}

  /** Opens a window when a client revives offers, or refills the one it has. */
  open(client: Client, program: EngineProgram): void {
    if (this.first === Infinity) return;
    if (client.windowSize === 0) this.fresh.add(client);
    this.give(client, Math.max(this.first, client.windowSize), program);
  }

  /** Closes a client's window, if it has one. */
  close(client: Client, program: EngineProgram): void {
    if (client.windowSize > 0) this.drop(client, program);
  }

  /** Sends a client's grant limit to the engine, if it has one. */
  send({ index, room }: Client, program: EngineProgram): void {
    if (room >= 0) program.setRoom(index, room);
  }

  /** Starts the timers of new windows after a run. */
  begin({ clockMs, generation }: Surroundings): void {
    for (const client of this.fresh) this.growing.set(client, { deadlineMs: clockMs + GROW_MS, generation });
    this.fresh.clear();
  }

  nextMs(): number {
    if (this.growing.size === 0) return Infinity;
    for (const { deadlineMs } of this.growing.values()) return deadlineMs;
    return Infinity;
  }

  /**
   * Grows each due window by a single step, even if several are overdue, because a busy caller has yet to process the
   * responses to the first offers. Windows of `awaited` frameworks keep their size until the next step. Returns whether
   * a client had used up its window, in which case another run may have offers for it.
   */
  grow({ dueMs, generation }: Due, now: Surroundings, awaited: AwaitedFrameworks): boolean {
    let any = false;
    for (const [client, due] of this.growing) {
      if (due.deadlineMs > dueMs || (due.deadlineMs === dueMs && due.generation >= generation)) break;
      this.growing.delete(client);
      if (awaited.has(client.framework.id)) {
        this.growing.set(client, { deadlineMs: now.clockMs + GROW_MS, generation: now.generation });
        continue;
      }
      any ||= client.room === 0;
      const isInTime = now.clockMs - due.deadlineMs < LATE_MS;
      const size = isInTime ? Math.max(this.first, client.windowSize) * GROWTH : Infinity;
      if (size >= this.first * WINDOW_END) {
        this.drop(client, now.program);
      } else {
        this.give(client, size, now.program);
        this.growing.set(client, { deadlineMs: now.clockMs + GROW_MS, generation: now.generation });
      }
    }
    return any;
  }

  restore(client: Client, size: number, room: number, growing: Growing | null, program: EngineProgram): void {
    if (this.first === Infinity) return;
    this.give(client, Math.min(size, (this.first * WINDOW_END) / GROWTH), program);
    client.room = Math.min(room, client.windowSize);
    program.setRoom(client.index, client.room);
    if (growing === null) this.fresh.add(client);
    else this.growing.set(client, growing);
  }

  private give(client: Client, size: number, program: EngineProgram): void {
    client.windowSize = size;
    client.room = size;
    program.setRoom(client.index, size);
  }

  private drop(client: Client, program: EngineProgram): void {
    this.fresh.delete(client);
    this.growing.delete(client);
    client.windowSize = 0;
    client.room = -1;
    program.setRoom(client.index, -1);
  }
}
