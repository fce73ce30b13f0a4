/**
 * Event streams of the operator API: SUBSCRIBED with the state, a heartbeat immediately and at each interval, then
 * events. Serializing and sending the state of a large cluster takes time; events are queued meanwhile. When the
 * maximum number of streams is exceeded, the oldest is closed, as in Mesos.
 */
import type { LogFunction } from '../../../base/core.js';
import type { Exchange } from '../../../base/exchange.js';
import { type ResponseBudget, RESPONSES, type ResponseShare } from '../../../platform/http/response-budget.js';
import { IDLE_TIMEOUT_MS } from '../../../platform/http/drain.js';
import { collectPieces } from '../../../platform/http/json-stream.js';
import { openRecordStream, type RecordStream } from '../../../platform/http/record-stream.js';
import { JSON_TYPE, PROTOBUF_TYPE } from '../../../platform/http/v1-call.js';
import type { OperatorEvent } from '../../../protocol/messages/operator.js';
import { printOperatorEventV1 } from '../../../protocol/v1/operator-json.js';
import { operatorEventToProtobuf } from '../../../protocol/protobuf/operator.js';
import { strictOperatorEvent } from '../../../protocol/protobuf/strict.js';
import type { MasterState } from '../../core/state.js';
import * as views from '../../core/views/index.js';
import type { MasterDriver } from '../drive-master.js';
import { subscribedParts } from './operator-protobuf.js';

/** Maximum number of events queued until the initial state is sent. */
const MAX_PENDING_EVENTS = 100_000;

/** Number of queued events that are serialized in one write. */
const EVENTS_PER_WRITE = 1000;

export interface SubscriberOptions {
  readonly state: MasterState;
  readonly driver: Pick<MasterDriver, 'operate' | 'onPublish'>;
  readonly log: LogFunction;
  readonly maxSubscribers: number;
  /** Send buffer limit of a stream. */
  readonly maxBufferedBytes: number;
  /** Memory budget for the initial states that are being sent. */
  readonly budget?: ResponseBudget;
}

export interface Subscribers {
  readonly count: number;
  /**
   * `visibility` is what the subscriber may see. Throws MeteError (OVERLOADED) if too many initial states are being
   * sent.
   */
  subscribe(exchange: Exchange, form: Form, visibility: views.Visibility): void;
}

type Form = typeof JSON_TYPE | typeof PROTOBUF_TYPE;
type EventRecord = string | Uint8Array;

/** Serializes events. */
interface EventCodec {
  readonly heartbeat: EventRecord;
  event(event: OperatorEvent): EventRecord;
  /** The SUBSCRIBED event in parts. The items of its lists are fixed now, not when they are serialized. */
  subscribed(
    state: MasterState,
    visibility: views.Visibility,
    intervalMs: number,
    share: ResponseShare,
    isWanted: () => boolean,
  ): Promise<readonly Uint8Array[]>;
}

const CODECS: { readonly [F in Form]: EventCodec } = {
  [JSON_TYPE]: {
    heartbeat: '{"type":"HEARTBEAT"}',
    event: printOperatorEventV1,
    subscribed(state, visibility, intervalMs, share, isWanted) {
      const pieces = subscribedPieces(views.viewStateMessages(state, visibility), intervalMs / 1000);
      return collectPieces(share.keep(pieces), isWanted);
    },
  },
  [PROTOBUF_TYPE]: {
    heartbeat: operatorEventToProtobuf({ type: 'HEARTBEAT' }),
    event: operatorEventToProtobuf,
    subscribed: (state, visibility, intervalMs, share, isWanted) =>
      subscribedParts(Object.values(views.viewStateMessages(state, visibility)), intervalMs / 1000, share, isWanted),
  },
};

function* subscribedPieces(messages: ReturnType<typeof views.viewStateMessages>, seconds: number): Generator<string> {
  yield '{"type":"SUBSCRIBED","subscribed":{"get_state":';
  yield* views.printMessages(messages);
  yield `,"heartbeat_interval_seconds":${Number.isInteger(seconds) ? seconds.toFixed(1) : seconds}}}`;
}

/** Drains the queue, including events that are added meanwhile. */
function* recordsOf(codec: EventCodec, pending: OperatorEvent[]): Generator<EventRecord> {
  while (pending.length > 0) for (const event of pending.splice(0, EVENTS_PER_WRITE)) yield codec.event(event);
}

interface Subscriber {
  readonly stream: RecordStream;
  readonly form: Form;
  readonly visibility: views.Visibility;
  /** Events queued until the initial state is sent; null: events are sent immediately. */
  pending: OperatorEvent[] | null;
  timer: NodeJS.Timeout | null;
}

export function createSubscribers(options: SubscriberOptions): Subscribers {
  const { state, driver, log, maxSubscribers, maxBufferedBytes, budget = RESPONSES } = options;
  /** Oldest first, including streams that wait for their initial state. */
  const subscribers = new Set<Subscriber>();

  const remove = (subscriber: Subscriber): void => {
    if (subscriber.timer !== null) clearInterval(subscriber.timer);
    if (subscribers.delete(subscriber) && subscribers.size === 0) {
      driver.operate({ type: 'WATCH', watching: false }, () => undefined);
    }
  };
  const end = (subscriber: Subscriber): void => {
    subscriber.stream.close();
    remove(subscriber);
  };
  const overflow = (subscriber: Subscriber): void => {
    log('warn', 'event stream closed: too many events wait behind its initial state', { limit: MAX_PENDING_EVENTS });
    end(subscriber);
  };
  const toSend = (event: OperatorEvent): OperatorEvent =>
    state.settings.strictMesosApi ? strictOperatorEvent(event) : event;
  driver.onPublish((event) => {
    const records: Partial<{ [F in Form]: EventRecord }> = {};
    for (const subscriber of [...subscribers]) {
      const { form, stream, pending, visibility } = subscriber;
      if (visibility !== null) publishVisible(subscriber, visibility, event);
      else if (pending === null) stream.write((records[form] ??= CODECS[form].event(toSend(event))));
      else if (pending.push(toSend(event)) > MAX_PENDING_EVENTS) overflow(subscriber);
    }
  });

  /** Sends an event if the subscriber may see it. */
  const publishVisible = (
    subscriber: Subscriber,
    visibility: NonNullable<views.Visibility>,
    event: OperatorEvent,
  ): void => {
    const { form, stream, pending } = subscriber;
    const visible = views.visibleEvent(state, visibility, event);
    if (visible === null) return;
    if (pending === null) stream.write(CODECS[form].event(toSend(visible)));
    else if (pending.push(toSend(visible)) > MAX_PENDING_EVENTS) overflow(subscriber);
  };

  const failed = (subscriber: Subscriber, error: unknown): void => {
    log('error', 'event stream closed: failed to build the initial state', { reason: String(error) });
    end(subscriber);
  };

  return {
    get count() {
      return subscribers.size;
    },
    subscribe(exchange, form, visibility) {
      const share = budget.share();
      const [oldest] = subscribers;
      if (oldest !== undefined && subscribers.size >= maxSubscribers) end(oldest);
      const stream = openRecordStream(exchange, {
        headers: { 'content-type': form },
        maxBufferedBytes,
        idleTimeoutMs: IDLE_TIMEOUT_MS,
        onEnd(isSlow) {
          if (isSlow) log('warn', 'event stream closed: its client reads too slowly', { maxBufferedBytes });
          remove(subscriber);
        },
      });
      const subscriber: Subscriber = { stream, form, visibility, pending: [], timer: null };
      subscribers.add(subscriber);
      // From this response on every change is published; events after the initial state are queued behind it.
      driver.operate({ type: 'WATCH', watching: true }, () => {
        startStream(subscriber, state, share).catch((error: unknown) => failed(subscriber, error));
      });
    },
  };
}

/** Sends the initial state, a heartbeat and the queued events. Later events are sent immediately. */
async function startStream(subscriber: Subscriber, state: MasterState, share: ResponseShare): Promise<void> {
  const { stream, form } = subscriber;
  const codec = CODECS[form];
  const pending: OperatorEvent[] = [];
  subscriber.pending = pending;
  try {
    await writeState(subscriber, state, share);
  } finally {
    share.release();
  }
  stream.write(codec.heartbeat);
  // Events may have been added since the last write.
  while (pending.length > 0 && stream.isOpen) await stream.writeMany(recordsOf(codec, pending));
  subscriber.pending = null;
  const beat = (): void => stream.write(codec.heartbeat);
  if (stream.isOpen) subscriber.timer = setInterval(beat, state.settings.heartbeatIntervalMs);
}

async function writeState(subscriber: Subscriber, state: MasterState, share: ResponseShare): Promise<void> {
  const { stream, form, visibility } = subscriber;
  const { heartbeatIntervalMs } = state.settings;
  const parts = await CODECS[form].subscribed(state, visibility, heartbeatIntervalMs, share, () => stream.isOpen);
  if (!stream.isOpen) return;
  if (parts.length === 1) stream.write(parts[0]!);
  else await stream.writeParts(parts);
}
