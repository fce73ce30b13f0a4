/**
 * Reads request bodies into memory up to a limit, or into a file with a checksum. The total memory of all bodies is
 * limited as well (body-budget.ts).
 */
import { createHash, randomUUID } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import { createGunzip } from 'node:zlib';
import { invalid, MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { checkJsonLimits, MAX_VALUES } from '../../base/parse-limits.js';
import { type BodyBudget, BODIES, type BodyShare } from './body-budget.js';

/** Buffer limit for writes to a file; above it the client is paused (backpressure). */
const WAITING_BYTES = 4 * 2 ** 20;

/** Chunks are merged in groups of this size, because each small chunk has an overhead of about 100 bytes. */
const MERGED_CHUNKS = 256;

/** Size and SHA-256 (lower-case hexadecimal) of received data. */
export interface Received {
  readonly bytes: number;
  readonly sha256: string;
}

function tooLong(maxBytes: number): MeteError {
  return new MeteError('LIMIT_EXCEEDED', {
    field: 'body',
    value: `over ${maxBytes} bytes`,
    reason: `the limit is ${maxBytes} bytes`,
    hint: 'send less per request',
  });
}

function gone(): MeteError {
  return new MeteError('PEER_GONE', {
    field: 'body',
    value: undefined,
    reason: 'the client disconnected before the end of the body',
    hint: 'send it again',
  });
}

/** Whether the Content-Length exceeds the limit. */
function isTooLong(exchange: Exchange, maxBytes: number): boolean {
  return Number(exchange.request.headers['content-length'] ?? 0) > maxBytes;
}

/** Rejects a body with a Content-Length above the limit. */
function checkLength(exchange: Exchange, maxBytes: number): void {
  if (isTooLong(exchange, maxBytes)) throw tooLong(maxBytes);
}

/** Decompresses a body in gzip up to `maxBytes`; counts the result in the body's share of the memory. */
async function decompress(packed: Uint8Array, maxBytes: number, share: BodyShare): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const gunzip = createGunzip();
  gunzip.end(packed);
  try {
    for await (const chunk of gunzip as AsyncIterable<Uint8Array>) {
      if (share.isReleased) return packed; // already rejected
      bytes += chunk.length;
      if (bytes > maxBytes) throw tooLong(maxBytes);
      share.grow(chunk.length);
      chunks.push(chunk);
    }
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const reason = `its content encoding is gzip, but it cannot be decompressed: ${(cause as Error).message}`;
    const hint = 'compress it with gzip, or send it without Content-Encoding';
    throw invalid('body', undefined, reason, hint, cause);
  }
  return Buffer.concat(chunks);
}

/** Its methods must not throw. */
export interface BodyReceiver {
  onBody(body: Uint8Array): void;
  onError(error: MeteError): void;
}

/**
 * Reads a whole body and decompresses gzip, as Mesos does. It ends with one call of `onBody` or `onError`, which may be
 * within `read`. Errors: LIMIT_EXCEEDED above `maxBytes` (immediately if the Content-Length exceeds it), OVERLOADED if
 * all bodies exceed the memory limit and this is the largest, INVALID_ARGUMENT for invalid gzip, PEER_GONE.
 */
class BodyReader {
  private chunks: Uint8Array[] = [];
  private tail: Uint8Array[] = [];
  /** Null while no data is kept: most bodies arrive in one piece. */
  private share: BodyShare | null = null;
  private isOver = false;

  constructor(
    private readonly exchange: Exchange,
    private readonly maxBytes: number,
    private readonly receiver: BodyReceiver,
    private readonly budget: BodyBudget,
  ) {}

  read(): void {
    const { exchange, maxBytes } = this;
    if (isTooLong(exchange, maxBytes)) return this.fail(tooLong(maxBytes));

    exchange.onAborted(() => this.fail(gone()));
    exchange.onBody((chunk, last) => {
      // After an error the response closes the connection.
      if (!this.isOver) this.take(chunk, last);
      return true;
    });
  }

  private take(chunk: Uint8Array, last: boolean): void {
    const { exchange, maxBytes } = this;
    const isPacked = last && exchange.request.headers['content-encoding']?.toLowerCase() === 'gzip';
    const isWhole = last && !isPacked && this.share === null;
    if (isWhole && chunk.length <= maxBytes && this.budget.hasRoom(chunk.length)) return this.succeed(chunk);

    const share = (this.share ??= this.budget.share((error) => this.fail(error)));
    if (chunk.length > 0) this.tail.push(chunk);
    if (this.tail.length === MERGED_CHUNKS) {
      this.chunks.push(Buffer.concat(this.tail));
      this.tail = [];
    }
    share.grow(chunk.length);
    if (share.bytes > maxBytes) this.fail(tooLong(maxBytes));
    if (this.isOver || !last) return;

    const chunks = [...this.chunks, ...this.tail];
    const body = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    if (!isPacked) return this.succeed(body);
    decompress(body, maxBytes, share).then(
      (whole) => this.succeed(whole),
      (error: MeteError) => this.fail(error),
    );
  }

  private succeed(body: Uint8Array): void {
    if (this.end()) this.receiver.onBody(body);
  }

  private fail(error: MeteError): void {
    if (this.end()) this.receiver.onError(error);
  }

  /** Frees the memory; false if the body has ended before. */
  private end(): boolean {
    if (this.isOver) return false;

    this.isOver = true;
    if (this.share === null) return true;
    this.share.release();
    this.chunks = [];
    this.tail = [];
    return true;
  }
}

/** Reads a body without a promise, for endpoints with many requests; see `BodyReader`. */
export function receiveBody(
  exchange: Exchange,
  maxBytes: number,
  receiver: BodyReceiver,
  budget: BodyBudget = BODIES,
): void {
  new BodyReader(exchange, maxBytes, receiver, budget).read();
}

/** Reads the whole body. Throws the errors of `BodyReader`; the caller must send the response. */
export function readBody(exchange: Exchange, maxBytes: number, budget: BodyBudget = BODIES): Promise<Uint8Array> {
  return new Promise((onBody, onError) => receiveBody(exchange, maxBytes, { onBody, onError }, budget));
}

/** Throws MeteError: INVALID_ARGUMENT for invalid JSON, and those of `readBody` and `checkJsonLimits`. */
export async function readJson(
  exchange: Exchange,
  maxBytes: number,
  maxValues: number = MAX_VALUES.item,
): Promise<unknown> {
  const bytes = await readBody(exchange, maxBytes);
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
  checkJsonLimits(text, maxValues, { field: 'body' });

  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    throw invalid('body', text.slice(0, 100), 'it is not valid JSON', 'send a JSON value', cause);
  }
}

export interface ReceiveOptions {
  readonly maxBytes: number;
  /** The expected checksum, in hexadecimal. */
  readonly sha256?: string;
}

/**
 * Writes the body to a temporary file and renames it to `path` when it is complete and its checksum matches. Replaces
 * an existing file. Throws MeteError: LIMIT_EXCEEDED, WRONG_DIGEST, PEER_GONE; errors of the file system as they are.
 */
export async function receiveFile(exchange: Exchange, path: string, options: ReceiveOptions): Promise<Received> {
  checkLength(exchange, options.maxBytes);
  exchange.pauseBody();
  return writeVerified(path, options.sha256, (write) => writeBody(exchange, options.maxBytes, write));
}

/** Lets `fill` write a temporary file, which becomes `path` if its checksum is the expected one. */
export async function writeVerified(
  path: string,
  sha256: string | undefined,
  fill: (write: Write) => Promise<Received>,
): Promise<Received> {
  const partial = `${path}.${randomUUID()}.partial`;
  const file = await open(partial, 'wx');
  try {
    const received = await fill((chunk) => file.writeFile(chunk));
    await file.close();
    checkDigest(received, sha256);
    await rename(partial, path);
    return received;
  } catch (error) {
    await file.close().catch(() => undefined);
    await rm(partial, { force: true });
    throw error;
  }
}

/** Throws MeteError (WRONG_DIGEST) for a checksum mismatch. */
function checkDigest({ sha256 }: Received, wanted: string | undefined): void {
  if (wanted === undefined || wanted.toLowerCase() === sha256) return;
  throw new MeteError('WRONG_DIGEST', {
    field: 'sha256',
    value: sha256,
    reason: `checksum mismatch: expected ${wanted}`,
    hint: 'send the data again',
  });
}

type Write = (chunk: Uint8Array) => Promise<void>;

/** Writes the body chunk by chunk, with backpressure. */
function writeBody(exchange: Exchange, maxBytes: number, write: Write): Promise<Received> {
  return new Promise((resolve, reject) => {
    const hash = createHash('sha256');
    let bytes = 0;
    let waitingBytes = 0;
    let isOver = false;
    let written = Promise.resolve();
    const fail = (error: unknown): void => {
      isOver = true;
      // wait for the current write: the file is closed next
      void written.catch(() => undefined).then(() => reject(error instanceof Error ? error : new Error(String(error))));
    };
    exchange.onAborted(() => {
      if (!isOver) fail(gone());
    });
    const put = async (before: Promise<void>, chunk: Uint8Array): Promise<void> => {
      await before;
      if (!isOver) await write(chunk);
      waitingBytes -= chunk.length;
      if (waitingBytes < WAITING_BYTES) exchange.resumeBody();
    };
    exchange.onBody((chunk, last) => {
      if (isOver) return true;
      bytes += chunk.length;
      if (bytes > maxBytes) {
        fail(tooLong(maxBytes));
        return true;
      }
      if (chunk.length > 0) {
        hash.update(chunk);
        waitingBytes += chunk.length;
        if (waitingBytes >= WAITING_BYTES) exchange.pauseBody();
        written = put(written, chunk);
        written.catch((error: unknown) => {
          if (!isOver) fail(error);
        });
      }
      if (last) {
        written.then(
          () => {
            if (isOver) return;
            isOver = true;
            resolve({ bytes, sha256: hash.digest('hex') });
          },
          () => undefined,
        );
      }
      return true;
    });
    exchange.resumeBody();
  });
}
