/**
 * A simulated process: a core under the real runner, with virtual time and the simulated network. A crash drops its
 * queue and timers and closes its connections without any event.
 */
import type { Core, DriverEffect, DriverEvent, LinkId, LogFields, LogLevel } from '../../base/core.js';
import { defined } from '../../base/defined.js';
import type { Message } from '../../protocol/messages/messages.js';
import type { Clock } from '../../platform/runner/clock.js';
import { createRunner, type EffectBatch, type EventSink, type Runner } from '../../platform/runner/runner.js';
import type { Endpoint, LinkEnd, Network } from './network.js';
import type { World } from './world.js';

export interface Typed {
  readonly type: string;
}

export type LogSink = (name: string, level: LogLevel, text: string, fields: LogFields | undefined) => void;

export interface ProcessOptions<State, Event extends Typed, Effect extends Typed> {
  readonly name: string;
  /** As of `Endpoint`. */
  readonly address?: string;
  readonly host: string;
  readonly world: World;
  readonly network: Network;
  readonly core: Core<State, Event, Effect>;
  readonly state: State;
  /** Performs effects specific to the core. */
  readonly perform: (effect: Effect, process: Process<State, Event>) => void;
  /**
   * Stores the persistent effects of a turn and calls back when they are durable. Until then no effects of this or
   * later turns are performed. False: nothing to store.
   */
  readonly persist?: (effects: readonly Effect[], done: () => void) => boolean;
  /** Called after each event. */
  readonly observe?: (event: Event, effects: readonly Effect[], from: number) => void;
  readonly journal?: EventSink<Event> | undefined;
  readonly log?: LogSink | undefined;
  /** The core threw an exception. */
  readonly defect: (name: string, error: unknown, event: Event | null) => void;
}

export interface Process<State, Event> extends Endpoint {
  readonly state: State;
  readonly alive: boolean;
  push(event: Event): void;
  now(): number;
  /** Registers the near end of a connection that this process has requested; the core may then use its id. */
  adopt(end: LinkEnd): LinkId;
  /** Open connections, oldest first. */
  ends(): LinkEnd[];
  crash(): void;
  /** Suspends the process for a while; input is queued. This simulates swapping or SIGSTOP. */
  freeze(ms: number): void;
}

/** The clock of a process, and how to suspend it. */
function freezableClock(world: World): { clock: Clock; freeze: (ms: number) => void } {
  let frozenUntilMs = 0;
  const whenThawed = (callback: () => void) => (): void => {
    if (world.nowMs < frozenUntilMs) world.schedule(frozenUntilMs, callback);
    else callback();
  };
  const clock: Clock = {
    nowMs: () => world.nowMs,
    wakeAt: (atMs, callback) => world.schedule(atMs, whenThawed(callback)),
    defer: (callback) => void world.schedule(world.nowMs, whenThawed(callback)),
  };
  const freeze = (ms: number): void => {
    frozenUntilMs = world.nowMs + ms;
  };
  return { clock, freeze };
}

/** Performs batches in order, each after `persist` has stored its persistent effects. */
function gated<Batch>(
  persist: (batch: Batch, done: () => void) => boolean,
  perform: (batch: Batch) => void,
): (batch: Batch) => void {
  const waiting: Batch[] = [];
  let storing = false;
  const next = (): void => {
    while (!storing && waiting.length > 0) {
      const batch = waiting.shift()!;
      storing = persist(batch, () => {
        storing = false;
        perform(batch);
        next();
      });
      if (!storing) perform(batch);
    }
  };
  return (batch) => {
    waiting.push(batch);
    next();
  };
}

/** Performs the effects of a turn. After the process has exited only connections and logs are handled. */
function performBatch<State, Event extends Typed, Effect extends Typed>(
  options: ProcessOptions<State, Event, Effect>,
  links: ReadonlyMap<LinkId, LinkEnd>,
  self: Process<State, Event>,
  { sends, rest }: EffectBatch<Effect, Message>,
): void {
  const { network } = options;
  for (const { link, messages } of sends) {
    const end = links.get(link);
    if (end !== undefined) network.send(end, messages);
  }
  for (const effect of rest as readonly Effect[]) {
    const known = effect as unknown as DriverEffect<Message>;
    if (known.type === 'CloseLink') {
      const end = links.get(known.link);
      if (end !== undefined) network.close(end, known.reason);
    } else if (known.type === 'Log') {
      options.log?.(options.name, known.level, known.text, known.fields);
    } else if (self.alive) {
      options.perform(effect, self);
    }
  }
}

/** Starts a process; it is idle until the first event. */
export function startProcess<State, Event extends Typed, Effect extends Typed>(
  options: ProcessOptions<State, Event, Effect>,
): Process<State, Event> {
  const { name, host, world, network, core, state, journal, observe } = options;
  const links = new Map<LinkId, LinkEnd>();
  let alive = true;
  const { clock, freeze } = freezableClock(world);
  const runner: Runner<State, Event> = createRunner<State, Event, Effect, Message>({
    core,
    state,
    clock,
    ...defined({ journal, observe }),
    perform: gated<EffectBatch<Effect, Message>>(
      (batch, done) => options.persist?.(batch.rest, done) === true,
      (batch) => {
        if (alive) performBatch(options, links, self, batch);
      },
    ),
    onDefect: (error, event) => options.defect(name, error, event),
  });
  const drive = (event: DriverEvent<Message>): void => void runner.push(event as unknown as Event);
  const self: Process<State, Event> = {
    name,
    address: options.address,
    host,
    state,
    get alive() {
      return alive;
    },
    push: (event) => void runner.push(event),
    now: () => runner.now(),
    adopt(end) {
      links.set(end.link, end);
      return end.link;
    },
    ends: () => [...links.values()],
    linkOpened(end) {
      links.set(end.link, end);
      const { owner } = end.peer;
      drive({ type: 'LinkOpened', at: runner.now(), link: end.link, remote: owner.address ?? owner.name });
    },
    received(end, messages) {
      if (!alive) return;
      for (const message of messages) drive({ type: 'MessageReceived', at: runner.now(), link: end.link, message });
    },
    linkClosed(end, reason) {
      if (links.delete(end.link) && alive) drive({ type: 'LinkClosed', at: runner.now(), link: end.link, reason });
    },
    crash() {
      alive = false;
      runner.stop();
      links.clear();
      network.remove(self);
    },
    freeze,
  };
  return self;
}

/** The connection that a model has requested; null: it failed. */
export interface Connected {
  readonly type: 'Connected';
  readonly at: number;
  readonly link: LinkId | null;
}

/** Opens a connection for a model of an executor or a framework. */
export function connectModel(network: Network, process: Process<unknown, Connected>, address: string): void {
  network.connect(process, address, (end) => {
    if (process.alive) {
      const link = end?.open === true ? process.adopt(end) : null;
      process.push({ type: 'Connected', at: process.now(), link });
    } else if (end !== null) network.close(end, 'not wanted');
  });
}
