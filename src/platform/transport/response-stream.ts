/**
 * A streamed response on node:http. Each write becomes one chunk of the transfer encoding, because clients of Mesos
 * expect one chunk for each record. A slow reader is disconnected when its send buffer is full.
 */
import type { ServerResponse } from 'node:http';
import type { ExchangeStream } from '../../base/exchange.js';

/** Short chunks are framed here and passed to Node together, up to this size: Node needs three writes for each. */
const BATCH_BYTES = 16 * 1024;

const HEX_DIGITS = Buffer.from('0123456789abcdef');
const LINE_END = 0x0d0a;

export class ResponseStream implements ExchangeStream {
  private givenBytes = 0;
  /** Remaining bytes of a chunk that takes several writes. */
  private openBytes = 0;
  /** Short chunks of this tick, and their size with the framing. */
  private batch: Uint8Array[] = [];
  private batchBytes = 0;
  private drained: (() => void) | null = null;

  /** `totalBytes`: the Content-Length; Infinity without one. */
  constructor(
    private readonly response: ServerResponse,
    private readonly totalBytes: number,
    private readonly maxBufferedBytes: number,
  ) {
    response.on('drain', () => this.drained?.());
  }

  get bufferedBytes(): number {
    return this.response.destroyed ? 0 : this.response.writableLength + this.batchBytes;
  }

  write(chunk: Uint8Array): boolean {
    const { response } = this;
    if (!this.isOpen) return false;

    const room = this.totalBytes - this.givenBytes;
    const wanted = chunk.length <= room ? chunk : chunk.subarray(0, room);
    if (wanted.length === 0) return !response.writableNeedDrain;
    this.givenBytes += wanted.length;

    const isTaken = this.openBytes > 0 ? this.writePart(wanted) : this.writeChunk(wanted);
    if (this.bufferedBytes > this.maxBufferedBytes) response.destroy();
    return isTaken;
  }

  beginChunk(bytes: number): void {
    if (!this.isOpen || !this.response.chunkedEncoding || bytes === 0) return;

    this.flush();
    this.openBytes = bytes;
    this.writePlain(`${bytes.toString(16)}\r\n`);
  }

  onDrain(callback: () => void): void {
    this.drained = callback;
  }

  end(): void {
    this.flush();
    const isWhole = this.openBytes === 0 && (this.totalBytes === Infinity || this.givenBytes === this.totalBytes);
    if (isWhole) this.response.end();
    else this.response.destroy(); // the client must see that the response is incomplete
  }

  destroy(): void {
    this.response.destroy();
  }

  private get isOpen(): boolean {
    return !this.response.destroyed && !this.response.writableEnded;
  }

  private writeChunk(chunk: Uint8Array): boolean {
    const { response } = this;
    if (!response.chunkedEncoding) return response.write(chunk);
    if (chunk.length >= BATCH_BYTES) {
      this.beginChunk(chunk.length);
      return this.writePart(chunk);
    }

    if (this.batch.push(chunk) === 1) process.nextTick(() => this.flush());
    this.batchBytes += hexLength(chunk.length) + chunk.length + 4;
    if (this.batchBytes >= BATCH_BYTES) this.flush();
    return !response.writableNeedDrain;
  }

  private writePart(part: Uint8Array): boolean {
    const { openBytes } = this;
    if (part.length > openBytes) throw new RangeError(`a write of ${part.length} bytes into a chunk of ${openBytes}`);

    this.openBytes -= part.length;
    const isTaken = this.writePlain(part);
    return this.openBytes === 0 ? this.writePlain('\r\n') : isTaken;
  }

  private flush(): void {
    const { batch, batchBytes } = this;
    if (batch.length === 0) return;

    this.batch = [];
    this.batchBytes = 0;
    if (this.isOpen) this.writePlain(framed(batch, batchBytes));
  }

  /** Since version 24 Node combines the writes of one turn into one chunk, unless the response claims not to be chunked. */
  private writePlain(bytes: Uint8Array | string): boolean {
    const { response } = this;
    response.chunkedEncoding = false;
    const isTaken = response.write(bytes);
    response.chunkedEncoding = true;
    return isTaken;
  }
}

/** REQUIRES: `value` is positive. */
function hexLength(value: number): number {
  return (35 - Math.clz32(value)) >> 2;
}

/** The chunks in the transfer encoding, which takes `bytes`. */
function framed(chunks: readonly Uint8Array[], bytes: number): Buffer {
  const out = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const chunk of chunks) {
    const { length } = chunk;
    for (let shift = 4 * (hexLength(length) - 1); shift >= 0; shift -= 4)
      out[at++] = HEX_DIGITS[(length >> shift) & 15]!;
    at = out.writeUInt16BE(LINE_END, at);
    out.set(chunk, at);
    at = out.writeUInt16BE(LINE_END, at + length);
  }
  return out;
}
