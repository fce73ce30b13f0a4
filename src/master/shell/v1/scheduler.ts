/**
 * `POST /api/v1/scheduler`: Mesos' v1 scheduler API. Validation has Mesos' order, status codes and texts. A SUBSCRIBE
 * opens a connection of the core; other calls are messages on the connection of their framework. They are answered with
 * 202 before they take effect.
 */
import type { LinkId, LogFunction } from '../../../base/core.js';
import { MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { MAX_VALUES } from '../../../base/parse-limits.js';
import { respondText } from '../../../platform/http/responses.js';
import { type Access, authenticatePrincipal, REFUSED, respondTooMany } from '../../../platform/http/access.js';
import { parseJsonBody } from '../../../platform/http/json-body.js';
import { accepts } from '../../../platform/http/negotiation.js';
import { respondFailure, type RouteHandler, type RouterOptions } from '../../../platform/http/router.js';
import { type CallRules, NOT_ACCEPTABLE, receiveCall } from '../../../platform/http/v1-call.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import { type FrameworkId, LIMITS, type OfferId } from '../../../protocol/schema/schema.js';
import type { V1Call } from '../../../protocol/v1/calls.js';
import type { Framework, MasterState } from '../../core/state.js';
import { validateRequest } from '../../core/frameworks/stated-demand.js';
import { validateSchedulerMessage, validateUpdateTarget } from '../../core/validation/index.js';
import type { MasterDriver } from '../drive-master.js';
import { isLeading, type LeadershipStatus } from '../leadership-status.js';
import { SCHEDULER_CODECS, type SchedulerCodec } from './scheduler-codec.js';
import { openStream, type SchedulerStream } from './scheduler-stream.js';

export interface SchedulerHandlerOptions extends RouterOptions {
  readonly state: MasterState;
  readonly driver: MasterDriver;
  readonly leadershipStatus: () => LeadershipStatus;
  readonly access: Access;
  readonly log: LogFunction;
  /** Send buffer limit of a framework. */
  readonly maxBufferedBytes: number;
}

const RULES: CallRules<V1Call<SchedulerCall>> = {
  codecs: SCHEDULER_CODECS,
  maxBytes: LIMITS.messageBytes,
  callName: 'scheduler::Call',
};

/** The offer ids of an invalid ACCEPT in JSON; none for other calls. */
function offersOf(body: Uint8Array): OfferId[] {
  type Call = { readonly type?: unknown; readonly accept?: { readonly offer_ids?: unknown } } | null;
  try {
    const options = { maxValues: MAX_VALUES.schedulerCall, allowsSurrogates: true };
    const { type, accept } = (parseJsonBody(body, options) as Call) ?? {};
    const ids = type === 'ACCEPT' && Array.isArray(accept?.offer_ids) ? (accept.offer_ids as unknown[]) : [];
    return ids.map((id) => (id as { readonly value: OfferId } | null)?.value).filter((id) => id !== undefined);
  } catch (error) {
    if (error instanceof MeteError) return [];
    throw error;
  }
}

/** Handles all requests for the scheduler endpoint, with any method. */
export function schedulerHandler(options: SchedulerHandlerOptions): RouteHandler {
  const { state, driver, leadershipStatus, access, log, maxBufferedBytes, onFault } = options;
  const streams = new Map<LinkId, SchedulerStream>();
  const onEnd = ({ link }: SchedulerStream): void => void streams.delete(link);
  const streamOptions = { state, driver, log, maxBufferedBytes, onEnd };

  const subscribe = (
    exchange: Exchange,
    codec: SchedulerCodec,
    call: MessageOf<'SUBSCRIBE'>,
    principal: string | null,
  ): void => {
    const stream = openStream(exchange, codec, { ...streamOptions, principal });
    streams.set(stream.link, stream);
    const result = driver.receive(stream.link, call);
    if (result === 'stopped') stream.end(STOPPED);
    if (result === 'refused') stream.end(OVERLOADED);
  };

  const rules: CallRules<V1Call<SchedulerCall>> = {
    ...RULES,
    onRefused({ request }, reason, body) {
      const { 'mesos-stream-id': streamId } = request.headers;
      const stream = [...streams.values()].find(({ id }) => id === streamId);
      const offers = body === null ? null : offersOf(body);
      if (stream !== undefined && offers?.length !== 0) driver.acceptRejected(stream.link, offers, reason);
    },
  };

  const handle = (exchange: Exchange, call: V1Call<SchedulerCall>, principal: string | null): void => {
    const { message } = call;
    const invalid = validateCall(call, principal);
    if (invalid !== null) return respondText(exchange, 400, `Failed to validate scheduler::Call: ${invalid}`);

    const { accept, 'mesos-stream-id': streamId } = exchange.request.headers;
    // Mesos checks the Accept header of these two calls only.
    if (message?.type === 'SUBSCRIBE' || message?.type === 'RECONCILE_OPERATIONS') {
      const codec = SCHEDULER_CODECS.find(({ contentType }) => accepts(accept, contentType));
      if (codec === undefined) return respondText(exchange, 406, NOT_ACCEPTABLE);
      if (message.type === 'SUBSCRIBE') {
        if (streamId !== undefined) return respondText(exchange, 400, STREAM_ID_UNWANTED);
        return subscribe(exchange, codec, message, principal);
      }
    }

    const frameworkId = call.frameworkId!;
    const subscription = subscribedStream(state, streams, frameworkId, principal);
    if ('status' in subscription) return respondText(exchange, subscription.status, subscription.text);
    if (streamId === undefined) return respondText(exchange, 400, STREAM_ID_MISSING);
    if (streamId !== subscription.id) return respondText(exchange, 400, wrongStream(streamId, frameworkId));
    if (message === null) return respondText(exchange, 501, '');
    const invalidDemand = validateDemandOf(state, message, state.frameworks.get(frameworkId)!);
    if (invalidDemand !== null)
      return respondText(exchange, 400, `Failed to validate scheduler::Call: ${invalidDemand}`);
    if (message.type === 'UPDATE_FRAMEWORK') {
      return driver.operate({ type: 'UPDATE_FRAMEWORK', frameworkId, update: message }, (status, body) =>
        respondText(exchange, status, body ?? ''),
      );
    }
    subscription.unread.noteCall(message);
    const result = driver.receive(subscription.link, message);
    if (result === 'limited') return respondTooMany(exchange, LIMITED_MS, 'the rate limit of the principal is reached');
    // PyMesos gives up after a 503, but subscribes again after a lost connection.
    if (result === 'stopped') return exchange.abortOn?.(AbortSignal.abort());
    if (result === 'refused') return respondText(exchange, 503, OVERLOADED);
    return driver.afterBackpressure(() => respondText(exchange, 202, ''));
  };

  return (exchange) => {
    const principal = authenticatePrincipal(access, exchange, 'scheduler');
    if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;

    receiveCall(exchange, rules, {
      onCall(call) {
        if (call !== null) handle(exchange, call, principal);
      },
      onError: (error) => respondFailure(exchange, error, onFault),
    });
  };
}

/** Sent to a framework whose calls exceed the capacity of its rate limit. */
const LIMITED_MS = 1000;
const STOPPED = 'The master is shutting down';
const OVERLOADED = 'Too many queued calls';
const STREAM_ID_UNWANTED = "Subscribe calls should not include the 'Mesos-Stream-Id' header";
const STREAM_ID_MISSING = "All non-subscribe calls should include the 'Mesos-Stream-Id' header";

function wrongStream(streamId: string, frameworkId: FrameworkId): string {
  const what = `The stream ID '${streamId}' included in this request`;
  return `${what} didn't match the stream ID currently associated with framework ID ${frameworkId}`;
}

/** Validates what the schema does not cover, such as empty ids. */
function validateCall({ message, frameworkId }: V1Call<SchedulerCall>, principal: string | null): string | null {
  if (message === null) return null;
  if (message.type === 'UPDATE_FRAMEWORK') return validateUpdateTarget(frameworkId ?? '', message.frameworkInfo);
  return validateSchedulerMessage(message, principal ?? undefined);
}

function validateDemandOf(state: MasterState, message: SchedulerCall, framework: Framework): string | null {
  return message.type === 'REQUEST' ? (validateRequest(state, framework, message)?.message ?? null) : null;
}

function principalMismatch(authenticated: string, claimed: string): string {
  const what = `Authenticated principal '${authenticated}' does not match principal '${claimed}'`;
  return `${what} set in \`FrameworkInfo\``;
}

interface Refused {
  readonly status: number;
  readonly text: string;
}

/** The event stream of a framework, or the error response if it has none. */
function subscribedStream(
  state: MasterState,
  streams: ReadonlyMap<LinkId, SchedulerStream>,
  frameworkId: FrameworkId,
  principal: string | null,
): SchedulerStream | Refused {
  const framework = state.frameworks.get(frameworkId);
  if (framework === undefined) return { status: 400, text: 'Framework cannot be found' };
  const { principal: own = '' } = framework.info;
  if (principal !== null && principal !== own) return { status: 400, text: principalMismatch(principal, own) };
  if (framework.link === null) return { status: 403, text: 'Framework is not subscribed' };
  return streams.get(framework.link) ?? { status: 403, text: 'Framework is not connected via HTTP' };
}
