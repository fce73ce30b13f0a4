/**
 * The event stream of a subscribed v1 framework, which is a connection for the core. Events are adapted to the
 * framework's capabilities. The core is notified once when the stream ends.
 */
import { randomUUID } from 'node:crypto';
import type { LinkId, LogFunction } from '../../../base/core.js';
import type { Exchange } from '../../../base/exchange.js';
import { openRecordStream } from '../../../platform/http/record-stream.js';
import type { Message, SchedulerEvent } from '../../../protocol/messages/messages.js';
import { strictSchedulerEvent } from '../../../protocol/protobuf/strict.js';
import type { MasterState } from '../../core/state.js';
import type { MasterDriver } from '../drive-master.js';
import { UnreadEvents } from '../unread-events.js';
import type { SchedulerCodec } from './scheduler-codec.js';
import { adaptEvent } from './scheduler-forms.js';

const NO_CAPABILITIES: ReadonlySet<string> = new Set();

export interface SchedulerStream {
  /** The Mesos-Stream-Id. */
  readonly id: string;
  readonly link: LinkId;
  readonly unread: UnreadEvents;
  /** Closes the stream after the buffered events. */
  end(reason: string): void;
}

export interface StreamOptions {
  readonly state: MasterState;
  readonly driver: MasterDriver;
  readonly log: LogFunction;
  /** The authenticated principal. */
  readonly principal: string | null;
  /** Send buffer limit, checked when an event is written. */
  readonly maxBufferedBytes: number;
  /** Called once, when the stream has ended. */
  readonly onEnd: (stream: SchedulerStream) => void;
}

/** Answers a SUBSCRIBE with an event stream. */
export function openStream(exchange: Exchange, codec: SchedulerCodec, options: StreamOptions): SchedulerStream {
  const { state, driver, log, principal, maxBufferedBytes, onEnd } = options;
  const { remote } = exchange.request;
  const id = randomUUID();
  const unread = new UnreadEvents();
  driver.unread.add(unread);
  const ended = (reason: string): void => {
    driver.unread.delete(unread);
    onEnd(stream);
    driver.gone(stream.link, reason);
  };
  const records = openRecordStream(exchange, {
    headers: { 'content-type': codec.contentType, 'mesos-stream-id': id },
    maxBufferedBytes,
    onEnd(isSlow) {
      if (isSlow) log('warn', 'event stream closed: send buffer limit exceeded', { remote, maxBufferedBytes });
      ended(isSlow ? 'send buffer limit exceeded: slow framework' : 'the framework closed the event stream');
    },
  });
  let capabilities: () => ReadonlySet<string> = () => NO_CAPABILITIES;
  const write = (event: SchedulerEvent): void => {
    if (!unread.admit(event, state.nowMs)) return;
    if (event.type === 'SUBSCRIBED') {
      const { frameworkId } = event;
      capabilities = () => state.frameworks.get(frameworkId)?.capabilities ?? NO_CAPABILITIES;
    }

    const adapted = adaptEvent(capabilities(), event);
    // A framework that states its demand has asked for `gang` and `request`, and cannot use its offers without them.
    const isStrict = state.settings.strictMesosApi && !(event.type === 'OFFERS' && capabilities().has('DEMAND'));
    records.write(codec.encodeEvent(isStrict ? strictSchedulerEvent(adapted) : adapted));
  };
  const end = (reason: string): void => {
    if (!records.isOpen) return;
    records.close();
    ended(reason);
  };
  const own = {
    remote,
    send(messages: readonly Message[]) {
      for (const message of messages) if (records.isOpen) write(message as SchedulerEvent);
    },
    close: end,
  };
  const link = driver.open(own, principal);
  const stream: SchedulerStream = { id, link, unread, end };
  return stream;
}
