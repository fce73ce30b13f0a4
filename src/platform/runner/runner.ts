/**
 * Drives a core. Events are queued; a turn reduces all queued events and then performs their effects in one batch. A
 * turn starts after all readable sockets have been read (`clock.defer`), so a busy core handles many events at once and
 * its messages for one connection leave in one frame.
 *
 * The order of a turn: queued events; due timers, including those that these events set to now; then `perform`. A turn
 * is limited (`turnLimit`, `TURN_MS`); the next turn handles the rest, and sockets are served in between. Timers wait
 * for the rest, too, but not long (`TIMER_DELAY_MS`), and for one turn after slow events (`SLOW_MS`). With a journal, no
 * effect is performed before its event is recorded.
 */
import type { Core, DriverEffect, DriverEvent, LinkId } from '../../base/core.js';
import type { Clock } from './clock.js';
import { TimerTable } from './timer-table.js';

/** The messages of one turn for one connection, in order. */
export interface LinkBatch<M> {
  readonly link: LinkId;
  readonly messages: readonly M[];
}

/** Effects that the runner performs itself. */
type Handled = 'Send' | 'SetTimer' | 'ClearTimer';

/** The effects of a turn: first all sends, then the others in order. */
export interface EffectBatch<Effect, M> {
  readonly sends: readonly LinkBatch<M>[];
  readonly rest: readonly Exclude<Effect, { readonly type: Handled }>[];
}

/**
 * Result of a push. `overloaded`: the event is queued, but the queue is long, and the sources should pause until
 * `onDrain`. `refused`: the queue is full and the message was dropped; close its connection. `stopped`: the event
 * was dropped, since the runner has ended; its owner closes the connections.
 */
export type PushResult = 'accepted' | 'overloaded' | 'refused' | 'stopped';

/** Records events before they are reduced. */
export interface EventSink<Event> {
  append(event: Event): void;
  /** The turn has ended. `final`: there are no more turns, and everything must be on disk when this returns. */
  commit(final: boolean): void;
}

export interface RunnerOptions<State, Event, Effect, M> {
  readonly core: Core<State, Event, Effect>;
  readonly state: State;
  readonly clock: Clock;
  /** Performs the effects of a turn. Events that it pushes belong to the next turn. */
  readonly perform: (batch: EffectBatch<Effect, M>) => void;
  readonly journal?: EventSink<Event>;
  /** Called for each event with its effects, `effects[from]` and after; for metrics. */
  readonly observe?: (event: Event, effects: readonly Effect[], from: number) => void;
  /** Maximum length of the queue. Further messages are refused; other events are few and always accepted. */
  readonly queueLimit?: number;
  /** Load of the queue from which the sources should pause; default: half of `queueLimit`. */
  readonly overloadedAt?: number;
  /** The load of an event, the same whenever it is asked for; default: 1. */
  readonly weightOf?: (event: Event) => number;
  /** Maximum number of events in a turn. */
  readonly turnLimit?: number;
  /** The queue is short again after it was `overloaded`. */
  readonly onDrain?: () => void;
  /** Called after each turn; events that it pushes belong to the next one. */
  readonly onTurn?: () => void;
  /**
   * The core, or `perform`, threw an error: a bug. The runner has stopped and flushed its journal; no effect of the
   * turn was performed. The process should exit. Without this hook the error is thrown.
   */
  readonly onDefect?: (error: unknown, event: Event | null) => void;
}

export interface Runner<State, Event> {
  readonly state: State;
  /** The time for new events; never goes back. */
  now(): number;
  push(event: Event): PushResult;
  /** Queues an event before all that `push` has queued: one that completes work, which should not wait behind new work. */
  pushAhead(event: Event): void;
  /** Number of queued events. */
  readonly waiting: number;
  /** Sum of their weights. */
  readonly load: number;
  /** True from the push that returned `overloaded` until `onDrain`. */
  readonly isOverloaded: boolean;
  readonly counters: Readonly<RunnerCounters>;
  /** Stops the runner: no more events or timers. The journal is on disk afterwards. */
  stop(): void;
}

export interface RunnerCounters {
  events: number;
  turns: number;
  effects: number;
  refused: number;
  /** Maximum queue length so far. */
  longestQueue: number;
}

const DEFAULT_QUEUE_LIMIT = 100_000;
const DEFAULT_TURN_LIMIT = 512;

/** Time after which a turn accepts no more events, and again no more timers: each may launch a thousand tasks. */
const TURN_MS = 30;

/**
 * Timers wait for queued events, at most for this time: an allocation then knows all responses to earlier offers, and a
 * busy master makes fewer offers that are declined.
 */
const TIMER_DELAY_MS = 50;

/** Events that take this long, such as a file of a thousand jobs, leave as much work to the timers that they set. */
const SLOW_MS = 1.5 * TURN_MS;

/** Maximum number of timers in one turn: a timer that sets itself to now must not block the sockets. */
const TIMERS_PER_TURN = 256;

/** Events and effects of a core and of its driver. */
interface Typed {
  readonly type: string;
}

/** Creates a runner; it is idle until an event is pushed. `M` is the union of the messages that the core sends. */
export function createRunner<State, Event extends Typed, Effect extends Typed, M>(
  options: RunnerOptions<State, Event, Effect, M>,
): Runner<State, Event> {
  return new CoreRunner<State, Event, Effect, M>(options);
}

class CoreRunner<State, Event extends Typed, Effect extends Typed, M> implements Runner<State, Event> {
  readonly state: State;
  readonly counters: RunnerCounters = { events: 0, turns: 0, effects: 0, refused: 0, longestQueue: 0 };
  load = 0;
  isOverloaded = false;
  private readonly timers = new TimerTable();
  private readonly queueLimit: number;
  private readonly turnLimit: number;
  private queue: Event[] = [];
  /** Position of the next event in the queue. */
  private head = 0;
  /** So many events from there on are those of `pushAhead`. */
  private ahead = 0;
  private effects: Effect[] = [];
  private current: Event | null = null;
  private scheduled = false;
  private stopped = false;
  /** The last turn has left its timers to the next one, which fires them however slow its events are. */
  private areTimersPostponed = false;
  private readonly overloadedAt: number;
  private lastMs = -Infinity;
  private wakeMs = Infinity;
  private cancelWake: (() => void) | null = null;

  constructor(private readonly options: RunnerOptions<State, Event, Effect, M>) {
    this.state = options.state;
    this.queueLimit = options.queueLimit ?? DEFAULT_QUEUE_LIMIT;
    this.overloadedAt = options.overloadedAt ?? Math.ceil(this.queueLimit / 2);
    this.turnLimit = options.turnLimit ?? DEFAULT_TURN_LIMIT;
  }

  get waiting(): number {
    return this.queue.length - this.head;
  }

  now(): number {
    const ms = this.options.clock.nowMs();
    if (ms > this.lastMs) this.lastMs = ms;
    return this.lastMs;
  }

  push(event: Event): PushResult {
    if (this.stopped) return 'stopped';
    const waiting = this.waiting;
    if (waiting >= this.queueLimit && event.type === 'MessageReceived') {
      this.counters.refused++;
      return 'refused';
    }
    this.queue.push(event);
    if (waiting >= this.counters.longestQueue) this.counters.longestQueue = waiting + 1;
    if (!this.scheduled) this.schedule();
    const { load } = this;
    this.load += this.weightOf(event);
    if (load < this.overloadedAt) return 'accepted';
    this.isOverloaded = true;
    return 'overloaded';
  }

  pushAhead(event: Event): void {
    if (this.stopped || this.push(event) === 'refused') return;

    this.queue.pop();
    this.queue.splice(this.head + this.ahead, 0, event);
    this.ahead++;
  }

  stop(): void {
    if (this.stopped) return;
    this.halt();
    this.options.journal?.commit(true);
  }

  private weightOf(event: Event): number {
    return this.options.weightOf?.(event) ?? 1;
  }

  private halt(): void {
    this.stopped = true;
    this.load = 0;
    this.queue = [];
    this.head = 0;
    this.timers.clearAll();
    this.cancelWake?.();
    this.cancelWake = null;
  }

  private schedule(): void {
    this.scheduled = true;
    this.options.clock.defer(this.turn);
  }

  /** One turn, as described at the top of this file. */
  private readonly turn = (): void => {
    this.scheduled = false;
    if (this.stopped) return;
    this.counters.turns++;
    try {
      const beginMs = this.now();
      this.reduceWaiting(beginMs + TURN_MS);

      this.areTimersPostponed = !this.areTimersPostponed && this.now() - beginMs >= SLOW_MS;
      if (!this.areTimersPostponed) this.fireTimers();

      this.current = null;
      this.options.journal?.commit(false);
      this.perform();
    } catch (error) {
      this.fail(error);
      return;
    }
    this.afterTurn();
  };

  private reduceWaiting(endMs: number): void {
    const end = Math.min(this.queue.length, this.head + this.turnLimit);
    while (this.head < end) {
      const event = this.queue[this.head++]!;
      if (this.ahead > 0) this.ahead--;
      this.load -= this.weightOf(event);
      this.reduce(event);
      if (this.now() >= endMs) break;
    }
    if (this.head === this.queue.length) {
      this.queue = [];
      this.head = 0;
    } else if (this.head > this.waiting) {
      this.queue = this.queue.slice(this.head);
      this.head = 0;
    }
  }

  private fireTimers(): void {
    const at = this.now();
    if (this.waiting > 0 && at < this.timers.firstMs() + TIMER_DELAY_MS) return;
    for (let fired = 0; fired < TIMERS_PER_TURN; fired++) {
      const timer = this.timers.takeDue(at);
      if (timer === undefined) return;
      const event: DriverEvent<M> = { type: 'TimerFired', at, timer };
      this.reduce(event as unknown as Event);
      if (this.now() >= at + TURN_MS) return;
    }
  }

  private reduce(event: Event): void {
    const { core, journal, observe } = this.options;
    const { effects } = this;
    this.current = event;
    journal?.append(event);
    const from = effects.length;
    core.reduce(this.state, event, effects);
    this.counters.events++;
    observe?.(event, effects, from);
    this.applyTimers(from);
  }

  /** Timers are set immediately, so one that is set to now fires in this turn. */
  private applyTimers(from: number): void {
    const { effects } = this;
    for (let i = from; i < effects.length; i++) {
      const effect = effects[i] as unknown as DriverEffect<M>;
      if (effect.type === 'SetTimer') this.timers.set(effect.timer, effect.atMs);
      else if (effect.type === 'ClearTimer') this.timers.clear(effect.timer);
    }
  }

  private perform(): void {
    const { effects } = this;
    if (effects.length === 0) return;
    this.effects = [];
    this.counters.effects += effects.length;
    const batch = groupEffects<Effect, M>(effects);
    if (batch.sends.length > 0 || batch.rest.length > 0) this.options.perform(batch);
  }

  private afterTurn(): void {
    if (this.stopped) return;
    const { waiting } = this;
    if (this.isOverloaded && this.load * 2 < this.overloadedAt) {
      this.isOverloaded = false;
      this.options.onDrain?.();
    }
    this.options.onTurn?.();
    const firstMs = this.timers.firstMs();
    if (waiting > 0 || firstMs <= this.lastMs) {
      if (!this.scheduled) this.schedule();
      return;
    }
    this.wake(firstMs);
  }

  /** Schedules one wake-up of the clock, for the first timer or earlier. */
  private wake(atMs: number): void {
    if (atMs >= this.wakeMs) return;
    this.cancelWake?.();
    this.wakeMs = atMs;
    this.cancelWake = this.options.clock.wakeAt(atMs, () => {
      this.wakeMs = Infinity;
      this.cancelWake = null;
      if (!this.scheduled && !this.stopped) this.turn();
    });
  }

  private fail(error: unknown): void {
    const event = this.current;
    this.halt();
    this.effects = [];
    this.options.journal?.commit(true);
    if (this.options.onDefect === undefined) throw error;
    this.options.onDefect(error, event);
  }
}

/**
 * Groups sends by connection and drops timers; the other effects keep their order. Messages for a connection that was
 * closed before are dropped.
 */
export function groupEffects<Effect extends Typed, M>(effects: readonly Effect[]): EffectBatch<Effect, M> {
  type Sends = { readonly link: LinkId; readonly messages: M[] };
  const sends: Sends[] = [];
  const byLink = new Map<LinkId, Sends>();
  const rest: DriverEffect<M>[] = [];
  const closed = new Set<LinkId>();
  /** Consecutive messages mostly have the same connection. */
  let last = null as Sends | null;
  for (const effect of effects as unknown as readonly DriverEffect<M>[]) {
    switch (effect.type) {
      case 'Send': {
        const { link } = effect;
        if (last?.link !== link) {
          if (closed.has(link)) break;
          last = byLink.get(link) ?? null;
          if (last === null) {
            last = { link, messages: [] };
            byLink.set(link, last);
            sends.push(last);
          }
        }
        last.messages.push(effect.message);
        break;
      }
      case 'SetTimer':
      case 'ClearTimer':
        break;
      case 'CloseLink':
        closed.add(effect.link);
        last = null;
        rest.push(effect);
        break;
      default:
        rest.push(effect);
    }
  }
  return { sends, rest: rest as unknown as EffectBatch<Effect, M>['rest'] };
}
