/**
 * Sends one response to several clients.
 *
 * - Each client gets all chunks in order, at its own speed. One that disconnects or times out does not affect the others.
 * - The response is generated as fast as the fastest client reads, and no longer when all have disconnected.
 * - Chunks that slower clients have yet to read are kept once. At the limit of that memory, the lag of a response stops
 *   growing: it proceeds at the speed of its slowest client.
 */
import type { BodyStream, ExchangeRequest, Responder } from '../../base/exchange.js';
import { createDrain, type Drain, IDLE_TIMEOUT_MS, writeChunks } from './drain.js';
import { type Chunk, park } from './parked-bytes.js';

/** From this lag on, chunks are likely to wait for long. */
const PARK_FROM_BYTES = 4 * 2 ** 20;

type Headers = Readonly<Record<string, string>>;

/** The memory for the lag of all responses. */
export interface LagBudget {
  readonly maxBytes: number;
  bytes: number;
}

class Client {
  queuedBytes = 0;
  private readonly queue: Chunk[] = [];
  private out: { readonly stream: BodyStream; readonly drain: Drain } | null = null;
  private isWriting = false;
  private isEnded = false;
  isGone = false;

  constructor(
    readonly exchange: Responder,
    private readonly onProgress: () => void,
  ) {
    exchange.onAborted(() => {
      this.isGone = true;
      this.queue.length = 0;
      this.out?.drain.wake();
      onProgress();
    });
  }

  open(status: number, headers: Headers): void {
    const stream = this.exchange.stream(status, headers);
    this.out = { stream, drain: createDrain(stream, IDLE_TIMEOUT_MS) };
  }

  write(chunk: Chunk): void {
    this.queue.push(chunk);
    this.queuedBytes += chunk.length;
    this.flush();
  }

  end(): void {
    this.isEnded = true;
    this.flush();
  }

  destroy(): void {
    this.out?.stream.destroy();
  }

  private flush(): void {
    if (this.isWriting) return;

    this.isWriting = true;
    void writeChunks(this.out!.stream, this.out!.drain, this.chunks(), () => !this.isGone);
  }

  private *chunks(): Generator<Chunk> {
    for (let chunk = this.queue.shift(); chunk !== undefined; chunk = this.queue.shift()) {
      yield chunk;
      this.queuedBytes -= chunk.length;
      queueMicrotask(this.onProgress);
    }

    this.isWriting = false;
    if (this.isEnded && !this.isGone) this.out!.stream.end();
  }
}

export class FanOut implements Responder {
  private clients: Client[] = [];
  /** What the slowest client has yet to read: now, and before the latest write. */
  private lagBytes = 0;
  private formerLagBytes = 0;
  private drained: (() => void) | null = null;
  private aborted: (() => void) | null = null;

  constructor(
    readonly request: ExchangeRequest,
    private readonly budget: LagBudget,
  ) {}

  /** The number of connected clients. */
  get size(): number {
    return this.clients.length;
  }

  /** REQUIRES: the response has not begun. */
  add(exchange: Responder): void {
    this.clients.push(new Client(exchange, () => this.progressed()));
  }

  respond(status: number, headers: Headers, body?: Uint8Array | string): void {
    for (const { exchange } of this.clients) exchange.respond(status, headers, body);
  }

  stream(status: number, headers: Headers): BodyStream {
    for (const client of this.clients) client.open(status, headers);

    const lagBytes = (): number => this.lagBytes;
    return {
      get bufferedBytes() {
        return lagBytes();
      },
      write: (chunk) => this.write(chunk),
      onDrain: (callback) => void (this.drained = callback),
      end: () => this.clients.forEach((client) => client.end()),
      destroy: () => this.clients.forEach((client) => client.destroy()),
    };
  }

  onAborted(callback: () => void): void {
    this.aborted = callback;
    if (this.size === 0) this.progressed();
  }

  private get wantsMore(): boolean {
    const mayGrow = this.budget.bytes < this.budget.maxBytes || this.lagBytes <= this.formerLagBytes;
    return mayGrow && this.clients.some(({ queuedBytes }) => queuedBytes === 0);
  }

  private write(chunk: Uint8Array): boolean {
    this.formerLagBytes = this.lagBytes;
    const waiting = this.lagBytes < PARK_FROM_BYTES ? chunk : park(chunk);
    for (const client of this.clients) client.write(client.queuedBytes === 0 ? chunk : waiting);

    this.countLag();
    return this.wantsMore;
  }

  private progressed(): void {
    this.clients = this.clients.filter(({ isGone }) => !isGone);
    this.countLag();

    if (this.wantsMore) this.drained?.();
    if (this.size > 0) return;

    this.aborted?.();
    this.aborted = null;
  }

  private countLag(): void {
    const lagBytes = this.clients.reduce((most, { queuedBytes }) => Math.max(most, queuedBytes), 0);
    this.budget.bytes += lagBytes - this.lagBytes;
    this.lagBytes = lagBytes;
  }
}
