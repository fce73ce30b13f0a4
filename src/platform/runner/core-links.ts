/**
 * The connections of a core: numbers them, decodes frames to MessageReceived events, and encodes the messages of a turn
 * as one frame for each connection. It closes a connection with a reason if a frame is invalid, a message type is not
 * accepted, or a buffer overflows, so the core never sees these cases.
 *
 * Backpressure: while the core is overloaded, frames are queued (receive-queue.ts) until `release`. First those of
 * deferrable connections are queued, then all; urgent ones are processed first.
 *
 * Slow frames: only some of them are processed at a time (`takeSlow`), so that others do not wait for thousands.
 */
import type { DriverEvent, LinkId } from '../../base/core.js';
import { MeteError } from '../../base/errors.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import {
  decodeEach,
  encodeFrames,
  firstOpcode,
  type FrameFault,
  type InvalidMessage,
  type Peer,
} from '../../protocol/codec/codec.js';
import { countRows, intoRows, type WithColumns } from '../../protocol/codec/columns.js';
import type { Message, MessageType } from '../../protocol/messages/messages.js';
import { SendBuffers } from './send-buffers.js';
import { type Queued, ReceiveQueue } from './receive-queue.js';
import type { PushResult } from './runner.js';

/** Events of connections; the caller pushes them to its runner. */
export type LinkEvent<M> = Extract<DriverEvent<M>, { readonly type: 'LinkClosed' | 'MessageReceived' }>;

export interface CoreLinksOptions<M extends Message> {
  /** Accepted message types; others close the connection. */
  readonly accepts: ReadonlySet<MessageType>;
  /** Whether the core takes messages with columns (columns.ts); absent: it gets their rows. */
  readonly takesColumns?: boolean;
  readonly now: () => number;
  readonly push: (event: LinkEvent<M>) => PushResult;
  /** The current backpressure; absent: none. */
  readonly pressure?: () => Pressure;
  /** Whether frames can be deferred under backpressure, by the opcode of the first message. */
  readonly isDeferrable?: (opcode: number | null) => boolean;
  /**
   * Whether frames take long to process, by the opcode of the first message; absent: none. Such a frame replaces one of
   * its connection that still waits: the sender repeats it until it gets a response.
   */
  readonly isSlow?: (opcode: number | null) => boolean;
  /** Returns a replacement for a message that exceeds the limits of the receiver; null: nothing is sent. */
  readonly onLong?: (link: LinkId, fault: FrameFault) => Message | null;
  /** Called for a message that is not sent, because the peer has an older protocol version without it. */
  readonly onUnreadable?: (link: LinkId, message: Message, error: MeteError) => void;
  /**
   * Size of the send buffer for a slow receiver, in addition to that of the connection; absent or 0: the connection is
   * closed when its own buffer is full.
   */
  readonly sendBufferBytes?: (link: LinkId) => number;
  /** Handles a message that does not match its schema; returns false to close the connection. Absent: it is closed. */
  readonly onInvalid?: (link: LinkId, message: InvalidMessage) => boolean;
  /** Called when a connection is closed because of the peer, for logs. */
  readonly onRefused?: (link: LinkId, remote: string, error: MeteError) => void;
}

/** Backpressure: frames of `some` connections are queued, or of `all`. */
export type Pressure = 'none' | 'some' | 'all';

/** Maximum number of slow frames at a time. */
const MAX_SLOW = 16;

/** A connection that takes messages instead of frames, such as a stream of an HTTP API. */
export interface MessageLink {
  /** Address of the peer, for logs. */
  readonly remote: string;
  /** The messages of one turn, in order. */
  send(messages: readonly Message[]): void;
  /** The messages for `send` may have columns. */
  readonly takesColumns?: boolean;
  close(reason: string): void;
  /** Buffered bytes because of a slow receiver; absent: none. */
  readonly waitingBytes?: number;
}

export class CoreLinks<M extends Message> {
  readonly counters = {
    framesIn: 0,
    framesOut: 0,
    messagesIn: 0,
    messagesOut: 0,
    bytesIn: 0,
    bytesOut: 0,
    refused: 0,
    /** Frames that were queued because of backpressure, or because they are slow. */
    held: 0,
  };
  private readonly links = new Map<LinkId, Link>();
  private readonly messageLinks = new Map<LinkId, MessageLink>();
  private readonly deferrable = new ReceiveQueue();
  private readonly urgent = new ReceiveQueue();
  private readonly slow = new ReceiveQueue();
  private slowTaken = 0;
  private readonly sendBuffers = new SendBuffers((id) => this.options.sendBufferBytes?.(id) ?? 0);
  private nextId: LinkId = 1;
  /** Set by `closeAll`. */
  private endReason: string | null = null;

  constructor(private readonly options: CoreLinksOptions<M>) {}

  /** Number of open connections. */
  get count(): number {
    return this.links.size + this.messageLinks.size;
  }

  /** Assigns a number before frames can arrive; `handlers` belong to the connection. */
  reserve(): { readonly id: LinkId; readonly handlers: LinkHandlers } {
    const id = this.nextId++;
    const { push, now } = this.options;
    const handlers: LinkHandlers = {
      frame: (link, bytes) => this.arrived(id, link, bytes),
      drained: (link) => this.sendBuffers.drained(id, link),
      closed: ({ hasTimedOut }, reason) => {
        this.links.delete(id);
        this.sendBuffers.delete(id);
        const held = this.queueOf(id);
        if (held !== undefined) held.end(id, reason);
        else
          push({
            type: 'LinkClosed',
            at: now(),
            link: id,
            reason,
            ...(hasTimedOut === true ? { isTimeout: true } : {}),
          });
      },
    };
    return { id, handlers };
  }

  /** The connection with a reserved number is open. */
  opened(id: LinkId, link: Link): void {
    this.links.set(id, link);

    // Deferred, because an accepted connection gets its handlers only when the caller returns.
    const { endReason } = this;
    if (endReason !== null) queueMicrotask(() => link.close(endReason));
  }

  /** Assigns a number to an open message connection; the caller reports its end with `gone`. */
  openMessageLink(link: MessageLink): LinkId {
    const id = this.nextId++;
    this.messageLinks.set(id, link);
    return id;
  }

  /** A message connection has closed; only the first call counts. */
  gone(id: LinkId, reason: string): void {
    const { push, now } = this.options;
    if (this.messageLinks.delete(id)) push({ type: 'LinkClosed', at: now(), link: id, reason });
  }

  /** Sends messages in one frame; does nothing if the connection is closed. */
  send(id: LinkId, messages: readonly WithColumns<Message>[]): void {
    const link = this.links.get(id);
    if (link === undefined) {
      const other = this.messageLinks.get(id);
      other?.send(other.takesColumns === true ? messages : intoRows(messages));
      return;
    }
    const { counters, options } = this;
    counters.messagesOut += countRows(messages);
    const peer: Peer = {
      protocolVersion: link.protocolVersion,
      onLong: (fault) => (options.onLong === undefined ? fault.message : options.onLong(id, fault)),
      onUnreadable: (message, error) => options.onUnreadable?.(id, message, error),
    };
    for (const frame of encodeFrames(messages, peer)) {
      counters.framesOut++;
      counters.bytesOut += frame.length;
      if (!this.sendBuffers.send(id, link, frame)) {
        link.close('send buffer full: the receiver is too slow');
        return;
      }
    }
  }

  close(id: LinkId, reason: string, isRefusal?: boolean): void {
    this.links.get(id)?.close(reason, isRefusal);
    this.messageLinks.get(id)?.close(reason);
  }

  /** Also closes the connections that open later. One that was just being made would keep the process from exiting. */
  closeAll(reason: string): void {
    this.endReason = reason;
    for (const link of [...this.links.values(), ...this.messageLinks.values()]) link.close(reason);
  }

  /** Buffered bytes because of a slow receiver. */
  waitingBytesOf(id: LinkId): number {
    const { waitingBytes } = this.messageLinks.get(id) ?? {};
    return waitingBytes ?? this.sendBuffers.bytesOf(id) + (this.links.get(id)?.bufferedBytes ?? 0);
  }

  /** Processes queued frames, as long as there is no backpressure. */
  release(): void {
    while (this.pressure === 'none') {
      const next = this.urgent.take() ?? this.deferrable.take();
      if (next === undefined) return;
      this.process(next);
    }
  }

  /** Processes the next slow frames; called when the core has handled the previous ones. */
  takeSlow(): void {
    for (this.slowTaken = 0; this.slowTaken < MAX_SLOW && this.pressure !== 'all'; this.slowTaken++) {
      const next = this.slow.take();
      if (next === undefined) return;
      this.process(next);
    }
  }

  private get pressure(): Pressure {
    return this.options.pressure?.() ?? 'none';
  }

  private process(next: Queued): void {
    const { push, now } = this.options;
    if ('link' in next) this.receive(next.id, next.link, next.bytes);
    else push({ type: 'LinkClosed', at: now(), link: next.id, reason: next.reason });
  }

  /** The queue that has frames of a connection; later frames must go there too, to keep their order. */
  private queueOf(id: LinkId): ReceiveQueue | undefined {
    if (this.urgent.has(id)) return this.urgent;
    if (this.deferrable.has(id)) return this.deferrable;
    return this.slow.has(id) ? this.slow : undefined;
  }

  /** The queue for a new frame; undefined: process it at once. */
  private queueFor(id: LinkId, bytes: Uint8Array): ReceiveQueue | undefined {
    const { isDeferrable } = this.options;
    const now = this.pressure;
    const before = this.queueOf(id);
    if (before !== undefined) return before;
    if (this.isSlow(bytes) && ++this.slowTaken > MAX_SLOW) return this.slow;
    if (now === 'none') return undefined;
    if (isDeferrable?.(firstOpcode(bytes)) === true) return this.deferrable;
    return now === 'all' ? this.urgent : undefined;
  }

  private isSlow(bytes: Uint8Array): boolean {
    return this.options.isSlow?.(firstOpcode(bytes)) === true;
  }

  private arrived(id: LinkId, link: Link, bytes: Uint8Array): void {
    const queue = this.queueFor(id, bytes);
    if (queue === undefined) return this.receive(id, link, bytes);
    this.counters.held++;
    const frame = { id, link, bytes };
    const isRepeated = queue === this.slow && this.isSlow(bytes);
    if (isRepeated && queue.replaceLast(frame, (last) => this.isSlow(last))) return;
    if (!queue.add(frame)) this.disconnect(id, link, overloaded());
  }

  /** Rejects a frame: later frames of the connection are dropped, also queued ones. */
  private rejectFrame(id: LinkId, link: Link, error: MeteError): void {
    this.queueOf(id)?.drop(id);
    this.disconnect(id, link, error);
  }

  /** Closes a connection because of the peer; frames that were queued before are still processed. */
  private disconnect(id: LinkId, link: Link, error: MeteError): void {
    this.counters.refused++;
    this.options.onRefused?.(id, link.remote, error);
    link.close(error.message.slice(0, 120));
  }

  private receive(id: LinkId, link: Link, bytes: Uint8Array): void {
    const { counters, options } = this;
    counters.framesIn++;
    counters.bytesIn += bytes.length;
    let messages: ReturnType<typeof decodeEach>;
    try {
      messages = decodeEach(bytes, options.takesColumns);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      this.rejectFrame(id, link, error);
      return;
    }
    const at = options.now();
    for (const message of messages) {
      if (message.type === 'INVALID') {
        if (options.accepts.has(message.messageType) && options.onInvalid?.(id, message) === true) continue;
        this.rejectFrame(id, link, message.error);
        return;
      }
      if (!options.accepts.has(message.type)) {
        this.rejectFrame(id, link, unexpected(message.type));
        return;
      }
      counters.messagesIn += 1 + (message.more?.taskIds.length ?? 0);
      if (options.push({ type: 'MessageReceived', at, link: id, message: message as M }) === 'refused') {
        this.rejectFrame(id, link, overloaded());
        return;
      }
    }
  }
}

function unexpected(type: MessageType): MeteError {
  return new MeteError('UNKNOWN_MESSAGE', {
    field: 'message',
    value: type,
    reason: 'this receiver does not accept the message',
    hint: 'check the address and port',
  });
}

function overloaded(): MeteError {
  return new MeteError('UNAVAILABLE', {
    field: 'connection',
    value: 'messages',
    reason: 'too many messages are queued',
    hint: 'reconnect later',
  });
}
