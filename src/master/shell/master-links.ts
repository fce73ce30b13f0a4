/** The connections of a master: they are authenticated and rate limited, and their messages become events. */
import type { Audit } from '../../base/audit.js';
import type { LinkId, LogFunction } from '../../base/core.js';
import type { FailureLimit } from '../../base/failure-limit.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import { intoRows, type WithColumns } from '../../protocol/codec/columns.js';
import { JOBS_REMOTE } from '../../protocol/job-identity.js';
import { AGENT_CALLS } from '../../protocol/messages/agent.js';
import { hideSecrets } from '../../protocol/messages/hidden-secrets.js';
import { type AgentCall, type MessageType, OPCODES, type SchedulerCall } from '../../protocol/messages/messages.js';
import { SCHEDULER_CALLS } from '../../protocol/messages/scheduler.js';
import { CoreLinks, type LinkEvent, type MessageLink } from '../../platform/runner/core-links.js';
import type { PushResult } from '../../platform/runner/runner.js';
import type { Credentials } from '../../platform/tls/password-hash.js';
import {
  createLinkAuthenticator,
  DEFAULT_PROOF_TIMEOUT_MS,
  type LinkAuthenticator,
  type LinkAuthenticatorOptions,
} from '../../platform/transport/link-authenticator.js';
import type { MasterEvent } from '../core/events.js';
import type { MasterState } from '../core/state.js';
import type { AgentKeys } from './agent-keys.js';
import { backpressureOf, type MasterLinks, type MasterRunner } from './backpressure.js';
import { invalidMessageEvents } from './invalid-calls.js';
import { replaceLongMessage } from './long-messages.js';
import type { MessageLimit } from './message-limit.js';

export interface MasterLinkOptions {
  readonly state: MasterState;
  readonly journal?: string | undefined;
  /** Secrets of frameworks and agents by principal, for native connections. */
  readonly credentials?: Credentials | undefined;
  /** Validates the tokens of the drivers of modules. */
  readonly readToken?: LinkAuthenticatorOptions['readToken'];
  /** Why a connection is not admitted by its socket or certificate; null if it is. Absent: all are. */
  readonly refusalOf?: ((link: Link) => string | null) | undefined;
  readonly authenticationTimeoutMs?: number | undefined;
  /** Failed authentications, shared with HTTP. */
  readonly failures?: FailureLimit | undefined;
  readonly audit?: Audit | undefined;
  readonly messageLimit?: MessageLimit | undefined;
  readonly log: LogFunction;
}

export interface LinkAcceptors {
  /** Accepts a native connection. */
  accept(link: Link): LinkHandlers;
  /**
   * Opens a connection with its own encoding: an event stream of the v1 API. `principal` is the authenticated
   * principal; null if authentication is not required.
   */
  open(link: MessageLink, principal: string | null): LinkId;
}

const ACCEPTED_TYPES: ReadonlySet<MessageType> = new Set([
  ...Object.keys(SCHEDULER_CALLS),
  ...Object.keys(AGENT_CALLS),
] as MessageType[]);

/** Send buffer limit of an agent: it may receive many tasks with large data in a row. */
const AGENT_SEND_BUFFER_BYTES = 2 ** 30;

/** An agent reports all its tasks when it reregisters; after a failover thousands of them do. */
const isReregistration = (opcode: number | null): boolean => opcode === OPCODES.REREGISTER_AGENT;

const isSchedulerCall = (opcode: number | null): boolean => opcode !== null && opcode < OPCODES.SUBSCRIBED;

type Incoming = LinkEvent<SchedulerCall | AgentCall>;

/** An object: a rate limit with this capacity has dropped the event. */
type Entered = PushResult | { readonly capacity: number };

/** One event for each row of a message with columns: journals and rate limits count single messages. */
export function eventsOfRows(event: MasterEvent): MasterEvent[] {
  if (event.type !== 'MessageReceived') return [event];

  const batch: WithColumns<SchedulerCall | AgentCall> = event.message;
  return batch.more === undefined
    ? [event]
    : intoRows<SchedulerCall | AgentCall>([batch]).map((message) => ({ ...event, message }));
}

/** Passes events of connections to the core, those of frameworks with a rate limit later. */
export function entryOf(
  { state, messageLimit: limit }: MasterLinkOptions,
  runner: MasterRunner,
  agentKeys: AgentKeys,
): (event: Incoming) => Entered {
  const push = (event: MasterEvent): void => void runner.push({ ...event, at: runner.now() });

  return (event) => {
    if (event.type === 'MessageReceived') hideSecrets(event.message);
    agentKeys.take(event);
    if (limit === undefined) return runner.push(event);
    const { link } = event;
    const owner = state.links.get(link)?.owner;
    if (event.type === 'LinkClosed') limit.after(link, () => push(event));
    else if (owner?.type !== 'framework') return runner.push(event);
    else {
      const principal = owner.framework.info.principal ?? '';
      for (const one of limit.appliesTo(principal) ? eventsOfRows(event) : [event]) {
        const capacity = limit.enter(link, principal, () => push(one));
        if (capacity !== null) return { capacity };
        if (limit.hasWaiting(link)) runner.push({ type: 'CallDelayed', at: runner.now(), link });
      }
    }
    return 'accepted';
  };
}

/** Sends ERROR to a framework if its rate limit has dropped the message. */
function reportLimit(links: MasterLinks, event: Incoming, result: Entered): PushResult {
  if (typeof result !== 'object') return result;
  if (event.type !== 'MessageReceived') return 'accepted';
  const message = `Message ${event.message.type} dropped: capacity(${result.capacity}) exceeded`;
  links.send(event.link, [{ type: 'ERROR', message }]);
  return 'accepted';
}

export function createLinks(
  options: MasterLinkOptions,
  runner: MasterRunner,
  enter: (event: Incoming) => Entered,
): MasterLinks {
  const { log } = options;
  const links: MasterLinks = new CoreLinks<SchedulerCall | AgentCall>({
    accepts: ACCEPTED_TYPES,
    takesColumns: true,
    now: () => runner.now(),
    push: (event) => reportLimit(links, event, enter(event)),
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
  return links;
}

type AuthenticatedPeer = Pick<Extract<MasterEvent, { type: 'LinkAuthenticated' }>, 'isV1' | 'purposes' | 'refusal'>;

/** Accepts connections, both native and of the v1 API. */
export function linkAcceptors(options: MasterLinkOptions, links: MasterLinks, runner: MasterRunner): LinkAcceptors {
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
      const refusal = options.refusalOf?.(link) ?? null;
      if (refusal !== null) authenticated(id, null, { refusal });
      return guard(handlers, (subject, purposes) => {
        const stated = purposes === undefined ? {} : { purposes, ...(refusal === null ? {} : { refusal }) };
        if (typeof subject === 'string') authenticated(id, subject, stated);
        else authenticated(id, subject?.claims['sub'] ?? null, { purposes: ['user'] });
      });
    },
    open(link, principal) {
      const id = links.openMessageLink(link);
      opened(id, link);
      authenticated(id, principal, link.remote === JOBS_REMOTE ? {} : { isV1: true });
      return id;
    },
  };
}

function linkAuthenticatorOf({
  credentials = new Map(),
  readToken,
  authenticationTimeoutMs,
  failures,
  audit,
  log,
}: MasterLinkOptions): LinkAuthenticator {
  return createLinkAuthenticator({
    credentials,
    ...(readToken === undefined ? {} : { readToken }),
    failures,
    audit,
    timeoutMs: authenticationTimeoutMs ?? DEFAULT_PROOF_TIMEOUT_MS,
    onRefused: (remote, reason) => log('warn', 'authentication failed', { remote, reason }),
  });
}
