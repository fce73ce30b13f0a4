/**
 * Connects the master's core to its connections, registry, journal and operators: input becomes events, effects are
 * performed.
 *
 * Backpressure: when the event queue is long, calls of frameworks are buffered per connection and processed
 * round-robin, their HTTP responses are delayed, and connections with many unanswered requests are not read
 * (src/transport/pipelines.ts). Most messages of agents result from new tasks, so they become fewer when calls are held
 * back. They are throttled only at a much longer queue, and are served before frameworks then.
 */
import type { Audit } from '../../base/audit.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import type { FailureLimit } from '../../base/failure-limit.js';
import type { LinkId, LogFields, LogLevel } from '../../base/core.js';
import { countRows } from '../../protocol/codec/columns.js';
import { AGENT_CALLS } from '../../protocol/messages/agent.js';
import { hideSecrets, mapSecrets, revealed } from '../../protocol/messages/hidden-secrets.js';
import {
  type AgentCall, type AgentEvent, type MessageType, OPCODES, type SchedulerCall, type SchedulerEvent,
} from '../../protocol/messages/messages.js';
import type { OperatorEvent } from '../../protocol/messages/operator.js';
import { snapshotRegistry } from '../../protocol/stored/registry-snapshot.js';
import type { OfferId } from '../../protocol/schema/schema.js';
import { SCHEDULER_CALLS } from '../../protocol/messages/scheduler.js';
import { commonVersion, PROTOCOL_VERSION } from '../../protocol/versions.js';
import type { Clock } from '../../runner/clock.js';
import {
  type CoreLinks, createCoreLinks, type LinkEvent, type MessageLink, type Pressure,
} from '../../runner/core-links.js';
import { createJournal, type Journal } from '../../runner/journal.js';
import {
  createLinkAuthenticator, DEFAULT_PROOF_TIMEOUT_MS, type LinkAuthenticator,
} from '../../transport/link-authenticator.js';
import { createRunner, type EffectBatch, type PushResult, type Runner } from '../../runner/runner.js';
import type { Registrar } from '../../storage/registrar.js';
import type { Credentials } from '../../tls/password-hash.js';
import type { MasterConfig } from '../core/config.js';
import type { MasterEffect, MasterEvent, OperatorCall } from '../core/events.js';
import { tasksOf } from '../core/offers/accept.js';
import { reduceMaster } from '../core/reduce.js';
import type { MasterState } from '../core/state.js';
import { AgentKeys } from './agent-keys.js';
import { rejectedAcceptEvent, invalidMessageEvents } from './invalid-calls.js';
import type { MessageLimit } from './message-limit.js';
import { replaceLongMessage } from './long-messages.js';

export type LogFunction = (level: LogLevel, text: string, fields?: LogFields) => void;

/** Receives the response to an operator call: HTTP status and a line of text. */
export type OperatorCallback = (status: number, body?: string) => void;

export interface MasterDriverOptions {
  readonly state: MasterState;
  readonly config: MasterConfig;
  readonly clock: Clock;
  readonly journal?: string | undefined;
  readonly version: string;
  /** Secrets of frameworks and agents by principal, for native connections. */
  readonly credentials?: Credentials | undefined;
  readonly authenticationTimeoutMs?: number | undefined;
  /** Failed authentications, shared with HTTP. */
  readonly failures?: FailureLimit | undefined;
  readonly audit?: Audit | undefined;
  readonly messageLimit?: MessageLimit | undefined;
  readonly log: LogFunction;
  readonly onDefect: (error: unknown) => void;
  /** The core requests the end of the process. */
  readonly onExit: (reason: string, code: number) => void;
  /** Checked before effects are performed; if false, they are dropped. */
  readonly mayAct: () => boolean;
  /** Called after each turn of the core. */
  readonly onTurn?: () => void;
}

/** The part of Registrar used here. */
export type MasterRegistrar = Pick<Registrar, 'registry' | 'store' | 'previousLeader'> &
  Partial<Pick<Registrar, 'metrics' | 'close'>>;

export interface MasterDriver {
  /** Starts serving as the leader, with this registry. */
  recover(registrar: MasterRegistrar): void;
  /** Accepts a native connection. */
  accept(link: Link): LinkHandlers;
  /**
   * Opens a connection with its own encoding: an event stream of the v1 API. `principal` is the authenticated
   * principal; null if authentication is not required.
   */
  open(link: MessageLink, principal: string | null): LinkId;
  /** Handles a message for a connection from `open`. `limited`: it was dropped because of a rate limit. */
  receive(link: LinkId, message: SchedulerCall): PushResult | 'limited';
  /**
   * Reports an ACCEPT that was rejected before it reached the core, so that its offers are rescinded; null if the offer
   * ids could not be parsed: all offers of the framework.
   */
  acceptRejected(link: LinkId, offerIds: readonly OfferId[] | null, reason: string): void;
  /** Runs the callback when there is no backpressure: immediately or later. */
  afterBackpressure(callback: () => void): void;
  /** Reports the end of a connection from `open`. */
  gone(link: LinkId, reason: string): void;
  operate(call: OperatorCall, answer: OperatorCallback): void;
  /** Subscribes to the events of the operator API. */
  onPublish(listener: (event: OperatorEvent) => void): void;
  readonly agentKeys: AgentKeys;
  /** Counters of messages, events and batches, for metrics. */
  counters(): Readonly<Record<string, number>>;
  stop(): void;
}

type Out = SchedulerEvent | AgentEvent;
type Rest = EffectBatch<MasterEffect, Out>['rest'][number];

const ACCEPTED_TYPES: ReadonlySet<MessageType> = new Set(
  [...Object.keys(SCHEDULER_CALLS), ...Object.keys(AGENT_CALLS)] as MessageType[],
);

/** Loads of the queue at which frameworks, then also agents, are throttled; the first is about 10 ms of work. */
const BACKPRESSURE_EVENTS = 4096;
const FULL_BACKPRESSURE_EVENTS = 32_768;

/** A message for many tasks is as much load as a quarter of as many messages. */
function weightOf(event: MasterEvent): number {
  if (event.type !== 'MessageReceived') return 1;
  const { message } = event;
  let tasks = countRows([message]);
  if (message.type === 'ACCEPT') for (const operation of message.operations ?? []) tasks += tasksOf(operation).length;
  return Math.ceil(tasks / 4);
}

/** Send buffer limit of an agent: it may receive many tasks with large data in a row. */
const AGENT_SEND_BUFFER_BYTES = 2 ** 30;

/** An agent reports all its tasks when it reregisters; after a failover thousands of them do. */
const isReregistration = (opcode: number | null): boolean => opcode === OPCODES.REREGISTER_AGENT;

const isSchedulerCall = (opcode: number | null): boolean => opcode !== null && opcode < OPCODES.SUBSCRIBED;

export function driveMaster(options: MasterDriverOptions): MasterDriver {
  const { state, clock, log } = options;
  const calls = { next: 1, answers: new Map<number, OperatorCallback>() };
  const listeners: ((event: OperatorEvent) => void)[] = [];
  let registrar: MasterRegistrar | null = null;
  // A replay must have the same effects.
  state.sendsColumns = options.journal === undefined;
  const deferred = backpressureQueue(() => runner.isOverloaded);
  const perform = (batch: EffectBatch<MasterEffect, Out>): void => {
    if (!options.mayAct()) return;
    sendRevealed(links, batch.sends);
    for (const effect of eventsFirst(batch.rest)) performOne(effect);
  };
  const performOne = (effect: Rest): void => {
    if (effect.type === 'CloseLink') links.close(effect.link, effect.reason);
    else if (effect.type === 'Log') log(effect.level, effect.text, effect.fields);
    else if (effect.type === 'Exit') options.onExit(effect.reason, effect.code);
    else if (effect.type === 'Publish') listeners.forEach((listener) => listener(effect.event));
    else if (effect.type === 'StoreRegistry') {
      registrar!.store(effect.operations, (ok) =>
        runner.push({ type: 'RegistryStored', at: runner.now(), store: effect.store, ok }));
    } else {
      calls.answers.get(effect.request)?.(effect.status, effect.body);
      calls.answers.delete(effect.request);
    }
  };
  let slowUntil = 0;
  const runner = createRunner<MasterState, MasterEvent, MasterEffect, Out>({
    core: { reduce: reduceMaster },
    state,
    clock,
    perform,
    overloadedAt: BACKPRESSURE_EVENTS,
    weightOf,
    onDrain: () => {
      deferred.open();
      links.release();
    },
    onTurn() {
      options.onTurn?.();
      slowUntil = takeSlowFrames(links, runner, slowUntil);
    },
    onDefect: options.onDefect,
    ...openJournal(options),
  });
  const agentKeys = new AgentKeys();
  const enter = entryOf(options, runner, agentKeys);
  const links = createLinks(options, runner, (event) => reportLimit(links, event, enter(event)));
  return {
    agentKeys,
    ...linkAcceptors(options, links, runner),
    recover(recovered) {
      registrar = recovered;
      // The core does not need the jobs, and the variables in them should not be in the journal.
      const { jobs: _jobs, jobFrameworks: _frameworks, ...registry } = snapshotRegistry(recovered.registry);
      runner.push({ type: 'RegistryRecovered', at: runner.now(), registry });
    },
    receive(link, message) {
      const result = enter({ type: 'MessageReceived', at: runner.now(), link, message });
      return typeof result === 'object' ? 'limited' : result;
    },
    acceptRejected: (link, offerIds, reason) =>
      void runner.push({ ...rejectedAcceptEvent(reason, offerIds), at: runner.now(), link }),
    afterBackpressure: (callback) => deferred.enter(callback),
    gone: (link, reason) => links.gone(link, reason),
    operate(call, answer) {
      const request = calls.next++;
      calls.answers.set(request, answer);
      runner.push({ type: 'OperatorCalled', at: runner.now(), request, call });
    },
    onPublish: (listener) => void listeners.push(listener),
    counters: () => ({ ...countersOf(options, links, runner), ...registrar?.metrics?.() }),
    stop() {
      options.messageLimit?.stop();
      runner.stop();
    },
  };
}

/**
 * Publishes the events of a turn before operators get their responses: a new event stream starts with the state after
 * the turn, so it must not get these events again.
 */
function eventsFirst(effects: readonly Rest[]): readonly Rest[] {
  const isEvent = ({ type }: Rest): boolean => type === 'Publish';
  if (!effects.some(isEvent)) return effects;
  return [...effects.filter(isEvent), ...effects.filter((effect) => !isEvent(effect))];
}

/**
 * Processes the next slow frames when the latest ones are done: when the runner has handled `until` events. Returns the
 * number of events after which the next ones are done.
 */
function takeSlowFrames(
  links: CoreLinks<SchedulerCall | AgentCall>,
  runner: Runner<MasterState, MasterEvent>,
  until: number,
): number {
  if (runner.counters.events < until) return until;
  links.takeSlow();
  return runner.counters.events + runner.waiting;
}

function backpressureOf({ isOverloaded, load }: Runner<MasterState, MasterEvent>): Pressure {
  if (!isOverloaded) return 'none';
  return load < FULL_BACKPRESSURE_EVENTS ? 'some' : 'all';
}

type Incoming = LinkEvent<SchedulerCall | AgentCall>;

/** Passes events of connections to the core, those of frameworks with a rate limit later. `limited`: dropped. */
function entryOf(
  { state, messageLimit: limit }: MasterDriverOptions,
  runner: Runner<MasterState, MasterEvent>,
  agentKeys: AgentKeys,
): (event: Incoming) => PushResult | { readonly capacity: number } {
  return (event) => {
    if (event.type === 'MessageReceived') hideSecrets(event.message);
    agentKeys.take(event);
    if (limit === undefined) return runner.push(event);
    const { link } = event;
    const later = (): void => void runner.push({ ...event, at: runner.now() });
    const owner = state.links.get(link)?.owner;
    if (event.type === 'LinkClosed') limit.after(link, later);
    else if (owner?.type !== 'framework') return runner.push(event);
    else {
      const capacity = limit.enter(link, owner.framework.info.principal ?? '', later);
      if (capacity !== null) return { capacity };
    }
    return 'accepted';
  };
}

/** Secrets are hidden in the state; their receivers get the values. */
function sendRevealed(
  links: CoreLinks<SchedulerCall | AgentCall>,
  sends: EffectBatch<MasterEffect, Out>['sends'],
): void {
  for (const { link, messages } of sends) {
    links.send(link, messages.map((message) => mapSecrets(message, revealed)));
  }
}

/** Tells a framework that its rate limit dropped a message. */
function reportLimit(
  links: CoreLinks<SchedulerCall | AgentCall>,
  event: Incoming,
  result: PushResult | { readonly capacity: number },
): PushResult {
  if (typeof result !== 'object') return result;
  if (event.type !== 'MessageReceived') return 'accepted';
  const message = `Message ${event.message.type} dropped: capacity(${result.capacity}) exceeded`;
  links.send(event.link, [{ type: 'ERROR', message }]);
  return 'accepted';
}

function createLinks(
  { log, journal, messageLimit }: MasterDriverOptions,
  runner: Runner<MasterState, MasterEvent>,
  push: (event: Incoming) => PushResult,
): CoreLinks<SchedulerCall | AgentCall> {
  return createCoreLinks<SchedulerCall | AgentCall>({
    accepts: ACCEPTED_TYPES,
    // Journals and rate limits have one entry for each message.
    takesColumns: journal === undefined && messageLimit === undefined,
    now: () => runner.now(),
    push,
    pressure: () => backpressureOf(runner),
    isDeferrable: isSchedulerCall,
    isSlow: isReregistration,
    onLong(link, fault) {
      const { replacement, event } = replaceLongMessage(link, runner.now(), fault);
      if (event !== null) runner.push(event);
      const outcome = replacement === null ? 'dropped' : 'shortened';
      if (replacement !== fault.message) log('warn', `${outcome} ${fault.message.type}: ${fault.reason}`, { link });
      return replacement;
    },
    onUnreadable: (link, { type }, error) => log('warn', `dropped ${type}: ${error.message}`, { link }),
    sendBufferBytes: (link) => (runner.state.links.get(link)?.owner?.type === 'agent' ? AGENT_SEND_BUFFER_BYTES : 0),
    onInvalid(link, invalid) {
      const events = invalidMessageEvents(link, runner.now(), invalid);
      return events !== null && events.every((event) => runner.push(event) !== 'refused');
    },
    onRefused: (link, remote, error) => log('warn', `connection closed: ${error.message}`, { link, remote }),
  });
}

/** Callbacks that wait for the end of backpressure. */
function backpressureQueue(isOverloaded: () => boolean): { enter(callback: () => void): void; open(): void } {
  let waiting: (() => void)[] = [];
  return {
    enter: (callback) => (isOverloaded() ? void waiting.push(callback) : callback()),
    open() {
      const callbacks = waiting;
      waiting = [];
      for (const callback of callbacks) callback();
    },
  };
}

type AuthenticatedPeer = Pick<Extract<MasterEvent, { type: 'LinkAuthenticated' }>, 'isOlder' | 'purposes'>;

/** Accepts connections, both native and of the v1 API. */
function linkAcceptors(
  options: MasterDriverOptions,
  links: CoreLinks<SchedulerCall | AgentCall>,
  runner: Runner<MasterState, MasterEvent>,
): Pick<MasterDriver, 'accept' | 'open'> {
  const guard = linkAuthenticatorOf(options);
  const opened = (link: LinkId, { remote }: { readonly remote: string }): void =>
    void runner.push({ type: 'LinkOpened', at: runner.now(), link, remote });
  const authenticated = (link: LinkId, principal: string | null, more: AuthenticatedPeer = {}): void =>
    void runner.push({ type: 'LinkAuthenticated', at: runner.now(), link, principal, ...more });
  return {
    accept(link) {
      const { id, handlers } = links.reserve();
      links.opened(id, link);
      opened(id, link);
      const age = commonVersion(link.protocolVersion) < PROTOCOL_VERSION ? { isOlder: true } : {};
      return guard(handlers, (subject, purposes) => {
        const stated = purposes === undefined ? {} : { purposes };
        authenticated(id, typeof subject === 'string' ? subject : null, { ...age, ...stated });
      });
    },
    open(link, principal) {
      const id = links.openMessageLink(link);
      opened(id, link);
      authenticated(id, principal);
      return id;
    },
  };
}

function linkAuthenticatorOf({
  credentials = new Map(),
  authenticationTimeoutMs,
  failures,
  audit,
  log,
}: MasterDriverOptions): LinkAuthenticator {
  return createLinkAuthenticator({
    credentials,
    failures,
    audit,
    timeoutMs: authenticationTimeoutMs ?? DEFAULT_PROOF_TIMEOUT_MS,
    onRefused: (remote, reason) => log('warn', 'authentication failed', { remote, reason }),
  });
}

function countersOf(
  { failures, messageLimit }: MasterDriverOptions,
  links: CoreLinks<SchedulerCall | AgentCall>,
  runner: Runner<MasterState, MasterEvent>,
): Record<string, number> {
  return {
    ...prefixed('links', { open: links.count, ...links.counters }),
    ...prefixed('runner', { waiting: runner.waiting, ...runner.counters }),
    ...prefixed('authentication', failures?.counters ?? {}),
    ...prefixed('rate_limits/messages', messageLimit?.counters ?? {}),
  };
}

function prefixed(prefix: string, counters: object): Record<string, number> {
  return Object.fromEntries(Object.entries(counters).map(([name, value]) => [`${prefix}/${name}`, value as number]));
}

/** The journal for `mete replay`, if enabled; its header has the serializable part of the configuration. */
function openJournal(options: MasterDriverOptions): { journal?: Journal<MasterEvent> } {
  const { journal: path, state, config, version } = options;
  if (path === undefined) return {};
  const { engine: _engine, stopwatch: _stopwatch, ...allocator } = config.allocator;
  const journal = createJournal<MasterEvent>({
    path,
    header: {
      program: version,
      core: 'master',
      engine: state.allocator.engineName,
      config: { ...config, allocator },
      seed: config.allocator.seed ?? 0,
    },
  });
  return { journal };
}
