/**
 * The body of a request on node:http, with its limits of time and size. Chunks go from the parser directly to the
 * reader: events of a stream and a timer would cost more than the rest of a short request. The stream of the message
 * only buffers what arrives while there is no reader, or while reading is paused.
 */
import { IncomingMessage, type ServerResponse } from 'node:http';
import { startTimer } from '../../base/long-timer.js';
import { answerRaw } from './exchange-text.js';
import type { TransportLimits } from './transport.js';

export type BodyCallback = (chunk: Uint8Array, last: boolean) => boolean;

/** Minimum average rate of a request body. */
const MIN_BYTES_PER_MS = 1024 / 1000;

const NOTHING = new Uint8Array(0);

/** The server creates its requests with this class. Node's parser calls `push` for each chunk, and with null at the end. */
export class RequestMessage extends IncomingMessage {
  /** Null: the stream buffers. */
  reader: RequestBody | null = null;

  override push(chunk: Buffer | null): boolean {
    const { reader } = this;
    if (reader === null) return super.push(chunk);

    if (chunk === null) {
      super.push(null);
      reader.end();
    } else {
      reader.take(chunk);
    }
    return true;
  }
}

/** Bodies that began in this turn of the event loop. Most are complete at its end, and never need a timer. */
let begun: RequestBody[] = [];

function watchBegun(): void {
  const bodies = begun;
  begun = [];
  for (const body of bodies) body.watch();
}

/**
 * The timeout is the handshake timeout at first; received data extends it, up to the same value. Time during which
 * reading was paused does not count.
 */
export class RequestBody {
  /** Null before `read`, and after the end. */
  private callback: BodyCallback | null = null;
  private isLimited = true;
  private isPaused = false;
  private isDropped = false;
  private bytes = 0;
  /** The chunk that completes the Content-Length; it is delivered together with the end. */
  private lastChunk: Uint8Array = NOTHING;
  private timer: NodeJS.Timeout | null = null;
  private allowedMs: number;
  private sinceMs = 0;

  constructor(
    private readonly message: RequestMessage,
    private readonly response: ServerResponse,
    private readonly limits: TransportLimits,
    private readonly owner: { refuseBody(): void },
  ) {
    this.allowedMs = limits.handshakeTimeoutMs;
  }

  /** `isStream`: without the limits of time and size. */
  read(callback: BodyCallback, isStream: boolean): void {
    if (this.isDropped) return;

    this.callback = callback;
    this.isLimited = !isStream;
    this.flow();
  }

  pause(): void {
    this.isPaused = true;
    this.message.reader = null;
    this.unwatch();
  }

  resume(): void {
    if (!this.isPaused) return;

    this.isPaused = false;
    this.flow();
  }

  /** Nothing more is delivered: another reader consumes the rest, or the connection has closed. */
  drop(): void {
    this.isDropped = true;
    this.detach();
  }

  /** The response is complete. Node discards the rest of the body, so its end is not delivered; the timeout remains. */
  discard(): void {
    if (this.callback !== null) this.callback = () => true;
  }

  take(chunk: Buffer): void {
    const { callback, limits, message } = this;
    this.bytes += chunk.length;
    if (this.timer !== null) {
      this.unwatch();
      this.allowedMs = Math.min(limits.handshakeTimeoutMs, this.allowedMs + chunk.length / MIN_BYTES_PER_MS);
      this.watch();
    }

    if (this.isLimited && this.bytes > limits.maxBodyBytes) this.owner.refuseBody();
    else if (this.bytes === Number(message.headers['content-length'])) this.lastChunk = chunk;
    else if (!callback!(chunk, false)) this.cutOff();
  }

  end(): void {
    const { callback, lastChunk } = this;
    this.detach();
    if (!callback!(lastChunk, true) && lastChunk.length > 0) this.cutOff();
  }

  /** Starts the timer if the body is being read. */
  watch(): void {
    if (this.timer !== null || !this.isLimited || this.message.reader === null || this.message.destroyed) return;

    this.sinceMs = performance.now();
    this.timer = startTimer(() => this.timeOut(), Math.max(1, this.allowedMs)).unref();
  }

  private unwatch(): void {
    if (this.timer === null) return;

    clearTimeout(this.timer);
    this.timer = null;
    this.allowedMs -= performance.now() - this.sinceMs;
  }

  private get isFlowing(): boolean {
    return this.callback !== null && !this.isPaused;
  }

  /** Delivers what the stream has buffered, and then takes the chunks of the parser. */
  private flow(): void {
    const { message } = this;
    while (this.isFlowing && message.readableLength > 0) {
      const chunk = message.read() as Buffer | null;
      if (chunk === null) break;
      this.take(chunk);
    }
    if (!this.isFlowing) return;
    if (message.complete) return this.end();

    message.reader = this;
    if (begun.push(this) === 1) setImmediate(watchBegun);
  }

  private detach(): void {
    this.callback = null;
    this.lastChunk = NOTHING;
    this.message.reader = null;
    this.unwatch();
  }

  private timeOut(): void {
    const text = `timeout while reading the request body: ${this.bytes} bytes received`;
    if (this.response.headersSent) this.cutOff();
    else answerRaw(this.message.socket, 408, text);
  }

  private cutOff(): void {
    this.detach();
    this.message.socket.destroy();
  }
}
