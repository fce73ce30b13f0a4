/**
 * Event streams of the operator API: SUBSCRIBED with the state, a heartbeat immediately and at each interval, then
 * events. Serializing and sending the state of a large cluster takes time; events are queued meanwhile. They are
 * serialized when they happen, as for any other stream, so catching up only copies bytes, however busy the master is.
 * When the maximum number of streams is exceeded, the oldest is closed, as in Mesos.
 */
import type { LogFunction } from '../../../base/core.js';
import type { Exchange } from '../../../base/exchange.js';
import { startInterval } from '../../../base/long-timer.js';
import { MIB } from '../../../base/size.js';
import { type ResponseBudget, RESPONSES, type ResponseShare } from '../../../platform/http/response-budget.js';
import { IDLE_TIMEOUT_MS } from '../../../platform/http/drain.js';
import { collectPieces } from '../../../platform/http/json-stream.js';
import { type Chunk, unpark } from '../../../platform/http/parked-bytes.js';
import { frameRecord, frameText } from '../../../platform/http/record-io.js';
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

/** Maximum size of the events that wait behind an initial state. Streams share the memory of equal events. */
const MAX_BACKLOG_BYTES = 256 * MIB;

export interface SubscriberOptions {
  readonly state: MasterState;
  readonly driver: Pick<MasterDriver, 'operate' | 'onPublish'>;
  readonly log: LogFunction;
  readonly maxSubscribers: number;
  /** Send buffer limit of a stream. */
  readonly maxBufferedBytes: number;
  readonly maxBacklogBytes?: number;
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

/** Serializes and frames events. */
interface EventCodec {
  readonly heartbeat: Uint8Array;
  event(event: OperatorEvent): Uint8Array;
  /** The SUBSCRIBED event in parts. The items of its lists are fixed now, not when they are serialized. */
  subscribed(
    state: MasterState,
    visibility: views.Visibility,
    intervalMs: number,
    share: ResponseShare,
    isWanted: () => boolean,
  ): Promise<readonly Chunk[]>;
}

const CODECS: { readonly [F in Form]: EventCodec } = {
  [JSON_TYPE]: {
    heartbeat: frameText('{"type":"HEARTBEAT"}'),
    event: (event) => frameText(printOperatorEventV1(event)),
    subscribed(state, visibility, intervalMs, share, isWanted) {
      const pieces = subscribedPieces(views.viewStateMessages(state, visibility), intervalMs / 1000);
      return collectPieces(share.keep(pieces), isWanted);
    },
  },
  [PROTOBUF_TYPE]: {
    heartbeat: frameRecord(operatorEventToProtobuf({ type: 'HEARTBEAT' })),
    event: (event) => frameRecord(operatorEventToProtobuf(event)),
    subscribed: (state, visibility, intervalMs, share, isWanted) =>
      subscribedParts(Object.values(views.viewStateMessages(state, visibility)), intervalMs / 1000, share, isWanted),
  },
};

function* subscribedPieces(messages: ReturnType<typeof views.viewStateMessages>, seconds: number): Generator<string> {
  yield '{"type":"SUBSCRIBED","subscribed":{"get_state":';
  yield* views.printMessages(messages);
  yield `,"heartbeat_interval_seconds":${Number.isInteger(seconds) ? seconds.toFixed(1) : seconds}}}`;
}

interface Backlog {
  readonly records: Uint8Array[];
  bytes: number;
}

function* takeRecords(backlog: Backlog): Generator<Uint8Array> {
  const records = backlog.records.splice(0).reverse();
  for (let record = records.pop(); record !== undefined; record = records.pop()) {
    backlog.bytes -= record.length;
    yield record;
  }
}

interface Subscriber {
  readonly stream: RecordStream;
  readonly maxBufferedBytes: number;
  readonly form: Form;
  readonly visibility: views.Visibility;
  /** Events queued until the initial state is sent; null: events are sent immediately. */
  backlog: Backlog | null;
  timer: NodeJS.Timeout | null;
}

export function createSubscribers(options: SubscriberOptions): Subscribers {
  const { state, driver, log, maxSubscribers, maxBufferedBytes, budget = RESPONSES } = options;
  const { maxBacklogBytes = MAX_BACKLOG_BYTES } = options;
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
    log('warn', 'event stream closed: too many events wait behind its initial state', { maxBacklogBytes });
    end(subscriber);
  };
  const send = (subscriber: Subscriber, record: Uint8Array): void => {
    const { stream, backlog } = subscriber;
    if (backlog === null) return stream.writeFramed(record);

    backlog.records.push(record);
    backlog.bytes += record.length;
    if (backlog.bytes > maxBacklogBytes) overflow(subscriber);
  };
  const encode = (form: Form, event: OperatorEvent): Uint8Array =>
    CODECS[form].event(state.settings.strictMesosApi ? strictOperatorEvent(event) : event);

  driver.onPublish((event) => {
    const records: Partial<{ [F in Form]: Uint8Array }> = {};
    for (const subscriber of subscribers) {
      const { form, visibility } = subscriber;
      const visible = visibility === null ? event : views.visibleEvent(state, visibility, event);
      if (visible === event) send(subscriber, (records[form] ??= encode(form, event)));
      else if (visible !== null) send(subscriber, encode(form, visible));
    }
  });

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
      const backlog: Backlog = { records: [], bytes: 0 };
      const subscriber: Subscriber = { stream, maxBufferedBytes, form, visibility, backlog, timer: null };
      subscribers.add(subscriber);
      // From this response on every change is published; events after the initial state are queued behind it.
      driver.operate({ type: 'WATCH', watching: true }, () => {
        startStream(subscriber, state, share).catch((error: unknown) => failed(subscriber, error));
      });
    },
  };
}

/** Each wait for the client costs a turn of a busy master. So a stream that is far behind writes more at once. */
function aheadBytesOf({ backlog, maxBufferedBytes }: Subscriber): number {
  return Math.min(backlog?.bytes ?? 0, maxBufferedBytes / 2);
}

/** Sends the initial state, a heartbeat and the queued events. Later events are sent immediately. */
async function startStream(subscriber: Subscriber, state: MasterState, share: ResponseShare): Promise<void> {
  const { stream, form } = subscriber;
  const codec = CODECS[form];
  const backlog: Backlog = { records: [], bytes: 0 };
  subscriber.backlog = backlog;
  try {
    await writeState(subscriber, state, share);
  } finally {
    share.release();
  }
  stream.writeFramed(codec.heartbeat);
  // Events may have been added since the last write.
  while (backlog.records.length > 0 && stream.isOpen) {
    await stream.writeMany(takeRecords(backlog), aheadBytesOf(subscriber));
  }
  subscriber.backlog = null;
  const beat = (): void => stream.writeFramed(codec.heartbeat);
  if (stream.isOpen) subscriber.timer = startInterval(beat, state.settings.heartbeatIntervalMs);
}

async function writeState(subscriber: Subscriber, state: MasterState, share: ResponseShare): Promise<void> {
  const { stream, form, visibility } = subscriber;
  const { heartbeatIntervalMs } = state.settings;
  const parts = await CODECS[form].subscribed(state, visibility, heartbeatIntervalMs, share, () => stream.isOpen);
  if (!stream.isOpen) return;
  if (parts.length === 1) stream.write(unpark(parts[0]!));
  else await stream.writeParts(parts, aheadBytesOf(subscriber));
}
