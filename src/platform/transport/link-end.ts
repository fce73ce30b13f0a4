/**
 * One end of a connection: everything that does not depend on the transport. It combines the frames of a tick into one
 * write, enforces the limits, detects idle timeouts and reports the close once. A `Wire` sends the data.
 *
 * Invariants: handlers are never called inside `send` or `close`, nor after `closed`; a frame is either accepted or the
 * connection is closed; buffered data never exceeds `maxBufferedBytes`.
 */
import type { Link, LinkHandlers, SendResult } from '../../base/link.js';
import type { LocalPeer } from '../../base/local-peer.js';
import type { PeerCertificate } from '../../base/peer-certificate.js';
import { CLOSE, cutReason, reasonOf } from './close-reason.js';
import type { TransportLimits } from './transport.js';

/** The part that a transport implements. */
export interface Wire {
  readonly remote: string;
  readonly certificate?: PeerCertificate | undefined;
  readonly local?: LocalPeer | undefined;
  readonly needsToken?: boolean | undefined;
  readonly protocolVersion?: number;
  /** Bytes in the buffers of the transport, in this process. */
  bufferedBytes(): number;
  /** Writes frames in order; returns false if some were dropped. */
  write(frames: readonly Uint8Array[]): boolean;
  ping(): void;
  /** Flushes the buffer, sends the close frame, and gives up after a timeout. Reports nothing. */
  close(code: number, reason: string): void;
}

/** Combined frames are written before the end of the tick from this size on. */
const GATHERED_BYTES = 64 * 1024;

/** Copies below this size use Node's buffer pool, which costs a third of an allocation. */
const POOLED_BYTES = 4096;

/** Copies bytes that belong to another owner. */
export function ownCopy(bytes: Uint8Array): Uint8Array {
  return bytes.length < POOLED_BYTES ? Buffer.from(bytes) : Uint8Array.prototype.slice.call(bytes);
}

/** Connections with combined frames to write. */
let gathering: LinkEnd[] = [];

/** A received frame is being handled: responses are sent after all received frames are handled. */
let isReceiving = false;

function flushAll(): void {
  const ends = gathering;
  gathering = [];
  for (const end of ends) end.flush();
}

/** Schedules the write of combined frames: at the end of the tick, or after all received frames are handled. */
function gather(end: LinkEnd): void {
  if (gathering.push(end) > 1) return;
  if (isReceiving) setImmediate(flushAll);
  else process.nextTick(flushAll);
}

export interface LinkEndOptions {
  readonly wire: Wire;
  readonly limits: TransportLimits;
  readonly onFault: (error: unknown) => void;
  /** Called once when the connection closes, before `closed`. */
  readonly onEnd: (end: LinkEnd) => void;
  /** The peer must authenticate; called when it has. */
  readonly onAdmitted?: (() => void) | undefined;
}

export class LinkEnd implements Link {
  /** Timeout checks since the last received data; any frame, ping or pong resets it. */
  quietSweeps = 0;
  hasTimedOut = false;
  isRefused = false;
  /** Whether a frame was received. */
  hasReceivedFrame = false;
  /** Timeout checks since the connection was opened. */
  sweeps = 0;
  isAdmitted: boolean;
  private handlers: LinkHandlers | null = null;
  private readonly wire: Wire;
  private readonly limits: TransportLimits;
  /** Null while it is empty: thousands of idle lists would miss the cache, and be copied by the garbage collector. */
  private queue: Uint8Array[] | null = null;
  private queuedBytes = 0;
  private isGathering = false;
  /** The transport has buffered data. */
  private hasBufferedData = false;
  private owesDrained = false;
  private isEnded = false;

  constructor(private readonly options: LinkEndOptions) {
    this.wire = options.wire;
    this.limits = options.limits;
    this.isAdmitted = options.onAdmitted === undefined;
  }

  get remote(): string {
    return this.wire.remote;
  }

  get certificate(): PeerCertificate | undefined {
    return this.wire.certificate;
  }

  get local(): LocalPeer | undefined {
    return this.wire.local;
  }

  get needsToken(): boolean | undefined {
    return this.wire.needsToken;
  }

  get protocolVersion(): number | undefined {
    return this.wire.protocolVersion;
  }

  get bufferedBytes(): number {
    if (this.isEnded) return 0;
    return this.queuedBytes + (this.hasBufferedData ? this.wire.bufferedBytes() : 0);
  }

  send(frame: Uint8Array): SendResult {
    if (this.isEnded) return 'dropped';
    const { length } = frame;
    const { maxFrameBytes, maxBufferedBytes } = this.limits;
    if (length > maxFrameBytes) {
      this.end(CLOSE.TOO_BIG, `a frame of ${length} bytes exceeds the limit of ${maxFrameBytes} bytes`);
      return 'dropped';
    }
    if (this.hasBufferedData && this.bufferedBytes + length > maxBufferedBytes) {
      this.endTooSlow();
      return 'dropped';
    }
    if (this.queue === null) this.queue = [frame];
    else this.queue.push(frame);
    this.queuedBytes += length;
    if (this.queuedBytes >= GATHERED_BYTES) {
      this.flush();
    } else if (!this.isGathering) {
      this.isGathering = true;
      gather(this);
    }
    if (this.isEnded) return 'dropped';
    if (!this.hasBufferedData) return 'sent';
    this.owesDrained = true;
    return 'buffered';
  }

  close(reason: string, isRefusal = false): void {
    this.end(isRefusal ? CLOSE.REFUSED : CLOSE.NORMAL, reason);
  }

  admit(): void {
    if (this.isAdmitted) return;
    this.isAdmitted = true;
    this.options.onAdmitted?.();
  }

  /** Sets the handlers; call it once, before the first event. */
  attach(handlers: LinkHandlers): void {
    this.handlers = handlers;
  }

  /** As `attach`, with the handlers that `onLink` returns. */
  accept(onLink: (link: Link) => LinkHandlers): void {
    try {
      this.handlers = onLink(this);
    } catch (error) {
      this.options.onFault(error);
      this.end(CLOSE.INTERNAL_ERROR, 'internal error');
    }
  }

  /** Writes the combined frames. */
  flush(): void {
    this.isGathering = false;
    const frames = this.queue;
    if (frames === null) return;
    this.queue = null;
    this.queuedBytes = 0;
    const areTaken = this.wire.write(frames);
    this.hasBufferedData = this.wire.bufferedBytes() > 0;
    if (!areTaken) this.endTooSlow();
  }

  /** Closes the connection from this side. */
  end(code: number, reason: string): void {
    if (!this.isEnded) this.flush();
    if (this.isEnded) return;
    this.isEnded = true;
    this.wire.close(code, cutReason(reason));
    this.options.onEnd(this);
    process.nextTick(() => this.notifyClosed(reason));
  }

  /** From the transport: a frame; the receiver owns its bytes. */
  received(bytes: Uint8Array): void {
    this.quietSweeps = 0;
    this.hasReceivedFrame = true;
    if (this.isEnded) return;
    const { maxFrameBytes } = this.limits;
    if (bytes.length > maxFrameBytes) {
      this.end(CLOSE.TOO_BIG, `received a frame of ${bytes.length} bytes, over the limit of ${maxFrameBytes} bytes`);
      return;
    }
    isReceiving = true;
    try {
      this.handlers?.frame(this, bytes);
    } catch (error) {
      this.options.onFault(error);
      this.end(CLOSE.INTERNAL_ERROR, 'internal error');
    } finally {
      isReceiving = false;
    }
  }

  /** From the transport: a text frame, which is not supported. */
  receivedText(): void {
    this.end(CLOSE.UNSUPPORTED_DATA, 'received a text frame; only binary frames are supported');
  }

  /** From the transport: a ping or a pong. */
  receivedPing(): void {
    this.quietSweeps = 0;
  }

  /** From the transport: the send buffer has shrunk. */
  bufferDrained(): void {
    if (this.isEnded || !this.hasBufferedData || this.wire.bufferedBytes() > 0) return;
    this.hasBufferedData = false;
    if (!this.owesDrained) return;
    this.owesDrained = false;
    try {
      this.handlers?.drained?.(this);
    } catch (error) {
      this.options.onFault(error);
      this.end(CLOSE.INTERNAL_ERROR, 'internal error');
    }
  }

  /** From the transport: the connection is closed. */
  lost(code: number, text: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.isRefused = code === CLOSE.REFUSED;
    this.queue = null;
    this.queuedBytes = 0;
    this.options.onEnd(this);
    this.notifyClosed(reasonOf(code, text));
  }

  ping(): void {
    this.wire.ping();
  }

  private endTooSlow(): void {
    const { maxBufferedBytes } = this.limits;
    this.end(CLOSE.TRY_AGAIN_LATER, `send buffer full: the peer reads too slowly (limit ${maxBufferedBytes} bytes)`);
  }

  private notifyClosed(reason: string): void {
    const { handlers } = this;
    this.handlers = null;
    try {
      handlers?.closed(this, reason);
    } catch (error) {
      this.options.onFault(error);
    }
  }
}
