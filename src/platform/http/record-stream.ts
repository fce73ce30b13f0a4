/**
 * A response that is a stream of records: RecordIO, one record per chunk. A client that exceeds the buffer limit is
 * disconnected. `onEnd` is called once when the stream ends.
 */
import type { Exchange } from '../../base/exchange.js';
import { createDrain } from './drain.js';
import { pause, SLICE_MS } from './time-slices.js';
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
  /**
   * Writes one record in parts, with backpressure; resolves when the last one was written or the stream has ended. Do
   * not write anything else meanwhile.
   */
  writeParts(parts: readonly Uint8Array[]): Promise<void>;
  /** Writes many records with backpressure, each generated when it is sent; resolves like `writeParts`. */
  writeMany(records: Iterable<Uint8Array | string>): Promise<void>;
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
  /** Writes chunks with pauses; waits for the client when more than `mostWaiting` bytes are buffered. */
  const writeAll = async (chunks: Iterable<Uint8Array>, mostWaiting: number): Promise<void> => {
    let sinceMs = performance.now();
    for (const chunk of chunks) {
      if (!isOpen) return;
      if (!out.write(chunk) && out.bufferedBytes > mostWaiting) await drain.wait();
      // A fast client drains immediately, which gives the event loop no pause.
      if (performance.now() - sinceMs < SLICE_MS) continue;
      await pause();
      sinceMs = performance.now();
    }
  };
  return {
    get isOpen() {
      return isOpen;
    },
    write(record) {
      if (!isOpen) return;
      if (out.bufferedBytes > maxBufferedBytes) {
        out.destroy();
        ended(true);
        return;
      }
      out.write(framed(record));
    },
    async writeParts(parts) {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const head = Buffer.from(`${length}\n`);
      if (isOpen) out.beginChunk(head.length + length);
      await writeAll([head, ...parts], 0);
    },
    writeMany: (records) => writeAll(framedAll(records), PORTION_BYTES),
    close() {
      if (!isOpen) return;
      isOpen = false;
      drain.wake();
      out.end();
      setTimeout(() => out.destroy(), CLOSE_TIMEOUT_MS).unref();
    },
  };
}

function framed(record: Uint8Array | string): Uint8Array {
  return typeof record === 'string' ? frameText(record) : frameRecord(record);
}

function* framedAll(records: Iterable<Uint8Array | string>): Generator<Uint8Array> {
  for (const record of records) yield framed(record);
}
