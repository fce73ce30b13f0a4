/**
 * A response that is a stream of records: RecordIO, one record per chunk. A client that exceeds the buffer limit is
 * disconnected. `onEnd` is called once when the stream ends.
 */
import type { Exchange } from '../../base/exchange.js';
import { createDrain, writeChunks } from './drain.js';
import type { Chunk } from './parked-bytes.js';
import { frameRecord, frameText } from './record-io.js';

/** Timeout for sending buffered data after `close`. */
const CLOSE_TIMEOUT_MS = 10_000;

/** Buffer limit when writing many records; above it writing is paused. */
const PORTION_BYTES = 256 * 1024;

export interface RecordStreamOptions {
  /** Content-Type and other headers; the status is 200. */
  readonly headers: Readonly<Record<string, string>>;
  /** Send buffer limit: the client is disconnected if it is exceeded at the next write. */
  readonly maxBufferedBytes: number;
  /** Idle timeout of the client in `writeParts` and `writeMany`; absent: none. */
  readonly idleTimeoutMs?: number;
  /** Called once when the stream ends other than by `close`. `isSlow`: the buffer limit was exceeded. */
  readonly onEnd: (isSlow: boolean) => void;
}

export interface RecordStream {
  readonly isOpen: boolean;
  /** Writes a record; strings must be ASCII. Does nothing after the end of the stream. */
  write(record: Uint8Array | string): void;
  /** The same for a record that has its length already, so that several streams can share it. */
  writeFramed(record: Uint8Array): void;
  /**
   * Writes one record in parts, with backpressure; resolves when the last one was written or the stream has ended. Do
   * not write anything else meanwhile. `aheadBytes` may be buffered before it waits for the client.
   */
  writeParts(parts: readonly Chunk[], aheadBytes?: number): Promise<void>;
  /** Writes many framed records with backpressure, each generated when it is sent; resolves like `writeParts`. */
  writeMany(records: Iterable<Uint8Array>, aheadBytes?: number): Promise<void>;
  /** Ends the stream after the written data. */
  close(): void;
}

/** Starts a stream as the response of an exchange. */
export function openRecordStream(exchange: Exchange, options: RecordStreamOptions): RecordStream {
  const { headers, maxBufferedBytes, idleTimeoutMs = null, onEnd } = options;
  const out = exchange.stream(200, headers);
  let isOpen = true;
  const drain = createDrain(out, idleTimeoutMs);
  const ended = (isSlow: boolean): void => {
    if (!isOpen) return;
    isOpen = false;
    drain.wake();
    onEnd(isSlow);
  };
  exchange.onAborted(() => ended(false));
  const writeAll = (chunks: Iterable<Chunk>, mostWaiting: number): Promise<void> =>
    writeChunks(out, drain, chunks, () => isOpen, mostWaiting);
  const writeFramed = (record: Uint8Array): void => {
    if (!isOpen) return;
    if (out.bufferedBytes <= maxBufferedBytes) return void out.write(record);

    out.destroy();
    ended(true);
  };
  return {
    get isOpen() {
      return isOpen;
    },
    write: (record) => writeFramed(framed(record)),
    writeFramed,
    async writeParts(parts, aheadBytes = 0) {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const head = Buffer.from(`${length}\n`);
      if (isOpen) out.beginChunk(head.length + length);
      await writeAll([head, ...parts], aheadBytes);
    },
    writeMany: (records, aheadBytes = PORTION_BYTES) => writeAll(records, aheadBytes),
    close() {
      if (!isOpen) return;
      isOpen = false;
      drain.wake();
      out.end();
      setTimeout(() => out.destroy(), CLOSE_TIMEOUT_MS).unref();
    },
  };
}

export function framed(record: Uint8Array | string): Uint8Array {
  return typeof record === 'string' ? frameText(record) : frameRecord(record);
}
