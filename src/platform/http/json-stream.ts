/**
 * Responses whose text is generated in pieces: short ones are sent as a whole, long ones in chunks, with pauses for
 * other work of the process. Generation follows the speed of the client and stops when it disconnects. A client that
 * reads nothing for a minute is disconnected, because a response in progress keeps old state in memory. Like Mesos,
 * responses from one kilobyte on are compressed if the client accepts gzip. `?jsonp=f` wraps the text in a callback.
 */
import { promisify } from 'node:util';
import { constants, createGzip, gzip } from 'node:zlib';
import { invalid } from '../../base/errors.js';
import type { BodyStream, Responder } from '../../base/exchange.js';
import { createDrain, IDLE_TIMEOUT_MS } from './drain.js';
import { type Chunk, park } from './parked-bytes.js';
import { TimeSlice } from './time-slices.js';

/** Approximate size of the first chunk; shorter texts are sent as a whole. */
const FIRST_CHUNK_LENGTH = 64 * 1024;

/** Chunks double up to this size: each waits for a turn of the event loop, which is long in a saturated process. */
const MAX_CHUNK_LENGTH = 512 * 1024;

/** Minimum size for compression. */
const GZIP_FROM_BYTES = 1024;

export interface TextResponse {
  readonly contentType?: string;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Pieces are joined to chunks; asynchronous ones are sent as they are. */
type Pieces = Iterable<string> | AsyncIterable<string>;

/** Sends JSON in pieces; resolves when all was written or the client disconnected. */
export async function respondPieces(exchange: Responder, pieces: Pieces, options: TextResponse = {}): Promise<void> {
  const { status = 200 } = options;
  const callback = jsonpOf(exchange);
  const contentType = callback === null ? (options.contentType ?? 'application/json') : 'text/javascript';
  const head = { 'content-type': contentType, ...options.headers };
  const all = slices(pieces, callback === null ? ['', ''] : [`${callback}(`, ');']);
  const first = await all.next();
  const second = first.done === true ? first : await all.next();
  if (first.done === true || second.done === true) {
    await respondWhole(exchange, status, head, first.done === true ? '' : first.value);
    return;
  }
  try {
    await sendStream(exchange, status, head, rejoined(first.value, second.value, all));
  } finally {
    // `rejoined` does not end the generation if the client disconnects during the first two chunks.
    await all.return(undefined);
  }
}

/** The JSONP callback; null if there is none. Throws MeteError (INVALID_ARGUMENT) for an invalid name. */
function jsonpOf(exchange: Responder): string | null {
  const callback = new URLSearchParams(exchange.request.query).get('jsonp');
  if (callback === null || /^[\w$.[\]]+$/.test(callback)) return callback;
  throw invalid('jsonp', callback, 'it is not a function name', 'give the name of a function');
}

async function* rejoined(first: string, second: string, rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield first;
  yield second;
  yield* rest;
}

/** Joins pieces to chunks between two texts, with a pause after each long period of work. */
async function* slices(
  pieces: Pieces,
  [begin, end]: readonly [begin: string, end: string],
): AsyncGenerator<string, undefined> {
  if (Symbol.asyncIterator in pieces) {
    if (begin !== '') yield begin;
    yield* pieces;
    if (end !== '') yield end;
    return;
  }
  let text = begin;
  let length = FIRST_CHUNK_LENGTH;
  const slice = new TimeSlice();
  for (const piece of pieces) {
    text += piece;
    if (text.length >= length) {
      yield text;
      text = '';
      length = Math.min(2 * length, MAX_CHUNK_LENGTH);
    }
    if (slice.isOver) await slice.next();
  }
  text += end;
  if (text !== '') yield text;
}

/** Whether a client accepts gzip. */
export function acceptsGzip(exchange: Responder): boolean {
  const items = (exchange.request.headers['accept-encoding'] ?? '').toLowerCase().split(',');
  return items.some((item) => /^\s*(?:gzip|\*)\s*(?:;\s*q\s*=\s*(?!0(?:\.0*)?\s*$).*)?$/.test(item));
}

async function respondWhole(
  exchange: Responder,
  status: number,
  head: Readonly<Record<string, string>>,
  text: string,
): Promise<void> {
  const bytes = Buffer.from(text);
  if (bytes.length < GZIP_FROM_BYTES || !acceptsGzip(exchange)) return exchange.respond(status, head, bytes);
  const packed = await promisify(gzip)(bytes);
  exchange.respond(status, { ...head, 'content-encoding': 'gzip' }, packed);
}

/** A writable with backpressure. */
interface Sink {
  write(chunk: Uint8Array): boolean;
  /** Resolves when the buffer has drained or the client disconnected. */
  drained(): Promise<void>;
  end(): void;
}

async function sendStream(
  exchange: Responder,
  status: number,
  head: Readonly<Record<string, string>>,
  chunks: AsyncIterable<string>,
): Promise<void> {
  const isPacked = acceptsGzip(exchange);
  const stream = exchange.stream(status, isPacked ? { ...head, 'content-encoding': 'gzip' } : head);
  const drain = createDrain(stream, IDLE_TIMEOUT_MS);
  let isGone = false;
  exchange.onAborted(() => {
    isGone = true;
    drain.wake();
  });
  if (exchange.request.method === 'HEAD') return stream.end();
  const plain: Sink = {
    write: (chunk) => stream.write(chunk),
    drained: () => (isGone ? Promise.resolve() : drain.wait()),
    end: () => stream.end(),
  };
  const sink = isPacked ? packing(stream, plain, () => isGone) : plain;
  for await (const text of chunks) {
    if (isGone) return;
    if (!sink.write(Buffer.from(text)) && !isGone) await sink.drained();
  }
  sink.end();
}

/** Compresses data on its way to a stream, in a thread of libuv. */
function packing(stream: BodyStream, plain: Sink, isGone: () => boolean): Sink {
  // Unless it is flushed, zlib may hold back megabytes of similar records, and the client gives up waiting.
  const packer = createGzip({ flush: constants.Z_SYNC_FLUSH, chunkSize: FIRST_CHUNK_LENGTH });
  packer.on('data', (chunk: Buffer) => {
    if (isGone()) return;
    if (!stream.write(chunk) && stream.bufferedBytes > 0) {
      packer.pause();
      void plain.drained().then(() => packer.resume());
    }
  });
  packer.on('end', () => plain.end());
  return {
    write: (chunk) => packer.write(chunk),
    drained: () => new Promise((resolve) => void packer.once('drain', resolve)),
    end: () => void packer.end(),
  };
}

/** Generates a text in chunks, with pauses; stops when `isWanted` returns false. */
export async function collectPieces(pieces: Iterable<string>, isWanted: () => boolean = () => true): Promise<Chunk[]> {
  const chunks: Chunk[] = [];
  for await (const chunk of slices(pieces, ['', ''])) {
    if (!isWanted()) break;
    chunks.push(park(Buffer.from(chunk)));
  }
  return chunks;
}
