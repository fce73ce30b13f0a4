/**
 * A small HTTP client on node:http for executors: they fetch code and ranges of inputs, and upload results. Bodies are
 * streamed, connections are kept alive, and idle requests time out. Only a request that fails on a stale connection is
 * repeated.
 */
import { createHash } from 'node:crypto';
import type { Agent, ClientRequest, IncomingMessage } from 'node:http';
import { timerMs } from '../../base/duration.js';
import { ERRORS, type ErrorCode, MeteError } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { createPool, requestResponse } from '../tls/http-request.js';
import { pinOptions } from '../tls/pinned.js';
import { type Received, writeVerified } from './body.js';
import { type ByteRange, rangeHeader } from './ranges.js';

export interface HttpClientOptions {
  /** Maximum connections per host; default 8. */
  readonly maxConnections?: number;
  /** Idle timeout of a request; default 30,000. */
  readonly idleTimeoutMs?: number;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The body. Read it to the end, or call `return` to close the connection. */
  readonly chunks: AsyncGenerator<Uint8Array, void, void>;
}

export interface FetchOptions {
  /** Requests a range; `to` is exclusive. A response with the whole body is rejected then. */
  readonly range?: ByteRange;
}

export interface DownloadOptions extends FetchOptions {
  readonly maxBytes: number;
  /** The expected checksum, in hexadecimal. */
  readonly sha256?: string;
}

/** Methods throw MeteError: UNREACHABLE, TIMED_OUT, PEER_GONE, INVALID_ARGUMENT (invalid URL), or by HTTP status. */
export interface HttpClient {
  /** Streams a body. Throws for any status but 200 and 206: NOT_FOUND, LIMIT_EXCEEDED, UNREACHABLE … */
  get(url: string, options?: FetchOptions): Promise<HttpResponse>;
  /**
   * Downloads a file; it appears at `path` only when it is complete and verified. Throws LIMIT_EXCEEDED above
   * `maxBytes`, WRONG_DIGEST.
   */
  getFile(url: string, path: string, options: DownloadOptions): Promise<Received>;
  /** Uploads bytes. Throws for any status but 2xx. */
  put(url: string, body: Uint8Array): Promise<void>;
  /** Closes all connections; pending requests fail. */
  close(): void;
}

const REFUSAL_BYTES = 500;

export function createHttpClient(options: HttpClientOptions = {}): HttpClient {
  const { maxConnections = 8, idleTimeoutMs = 30_000 } = options;
  const pooling = { maxSockets: maxConnections, maxFreeSockets: maxConnections };
  /** By the certificate in their URLs, or else by protocol. Node 26 reuses no connection whose pool lacks its check. */
  const pools = new Map<string, Agent>();
  const send = (request: Omit<Sending, 'agent' | 'idleTimeoutMs'>): Promise<IncomingMessage> => {
    const isSecure = request.url.startsWith('https:');
    const pin = isSecure ? pinOptions(request.url) : {};
    const key = pin.ca ?? (isSecure ? 'https' : 'http');
    if (!pools.has(key)) pools.set(key, createPool(isSecure, { ...pooling, ...pin }));
    return sendRequest({ ...request, agent: pools.get(key)!, idleTimeoutMs });
  };
  const get = async (url: string, { range }: FetchOptions = {}): Promise<HttpResponse> => {
    if (range !== undefined && range.to <= range.from) return emptyResponse();
    const headers = range === undefined ? {} : { range: rangeHeader(range.from, range.to) };
    const response = await send({ method: 'GET', url, headers });
    const status = response.statusCode ?? 0;
    if (status !== (range === undefined ? 200 : 206)) throw await refusal(url, response, idleTimeoutMs);
    return { status, headers: response.headers, chunks: chunksOf(url, response, idleTimeoutMs) };
  };
  return {
    get,
    // The file is opened first: a response that is not read would keep its connection.
    getFile: (url, path, { maxBytes, sha256, ...fetching }) =>
      writeVerified(path, sha256, async (write) => {
        const { chunks } = await get(url, fetching);
        return receiveChunks(url, chunks, maxBytes, write);
      }),
    async put(url, body) {
      const headers = { 'content-type': 'application/octet-stream', 'content-length': String(body.length) };
      const response = await send({ method: 'PUT', url, headers, body });
      const status = response.statusCode ?? 0;
      if (status < 200 || status > 299) throw await refusal(url, response, idleTimeoutMs);
      for await (const _ of chunksOf(url, response, idleTimeoutMs));
    },
    close: () => {
      for (const pool of pools.values()) pool.destroy();
    },
  };
}

interface Sending {
  readonly method: string;
  readonly url: string;
  readonly headers: Record<string, string>;
  readonly body?: Uint8Array;
  readonly agent: Agent;
  readonly idleTimeoutMs: number;
}

async function sendRequest(given: Sending): Promise<IncomingMessage> {
  const { url, idleTimeoutMs, ...options } = given;
  if (!URL.canParse(url) || !/^https?:/.test(url)) throw failed('INVALID_ARGUMENT', url, 'it is not an HTTP URL');

  let hasResponse = false;
  const onRequest = (sent: ClientRequest): void => {
    sent.setTimeout(timerMs(idleTimeoutMs), () => {
      if (!hasResponse) sent.destroy(timedOut(url, idleTimeoutMs));
    });
  };
  try {
    const pin = url.startsWith('https:') ? pinOptions(url) : {};
    const response = await requestResponse(url, { ...options, ...pin, onRequest });
    hasResponse = true;
    return response;
  } catch (error) {
    if (error instanceof MeteError) throw error;

    const { code, message } = error as NodeJS.ErrnoException;
    throw failed('UNREACHABLE', url, message || (code ?? 'no connection'), error);
  }
}

function timedOut(url: string, afterMs: number): MeteError {
  return failed('TIMED_OUT', url, `no data received for ${afterMs} ms`);
}

const HINTS: Partial<Record<ErrorCode, string>> = {
  INVALID_ARGUMENT: 'write http://host:port/path',
  NOT_FOUND: 'check the path',
  LIMIT_EXCEEDED: 'request less data',
};

function failed(code: ErrorCode, url: string, reason: string, cause?: unknown): MeteError {
  const hint = HINTS[code] ?? (ERRORS[code].retry ? 'try again' : 'see the log of the server');
  return new MeteError(code, { field: 'url', value: url.replace(/#.*/, ''), reason, hint, cause });
}

const CODES: Readonly<Record<number, ErrorCode>> = { 404: 'NOT_FOUND', 413: 'LIMIT_EXCEEDED', 416: 'LIMIT_EXCEEDED' };

/** The error for an unexpected HTTP status. */
async function refusal(url: string, response: IncomingMessage, timeoutMs: number): Promise<MeteError> {
  const status = response.statusCode ?? 0;
  let text = '';
  for await (const chunk of chunksOf(url, response, timeoutMs)) {
    text += Buffer.from(chunk).toString();
    if (text.length > REFUSAL_BYTES) break;
  }
  const code = CODES[status] ?? (status >= 500 ? 'UNREACHABLE' : 'INVALID_ARGUMENT');
  return failed(code, url, `HTTP status ${status} ${text.slice(0, REFUSAL_BYTES).trim()}`.trim());
}

function emptyResponse(): HttpResponse {
  const none = async function* (): AsyncGenerator<Uint8Array, void, void> {};
  return { status: 206, headers: {}, chunks: none() };
}

/** The body of a response. The timeout applies only while waiting for a chunk, not to a slow consumer. */
async function* chunksOf(
  url: string,
  response: IncomingMessage,
  timeoutMs: number,
): AsyncGenerator<Uint8Array, void, void> {
  const state = { wake: (): void => undefined, error: null as Error | null, isOver: false };
  const fail = (error: Error): void => {
    state.error ??= error;
    state.wake();
  };
  response.on('readable', () => state.wake());
  response.on('end', () => {
    state.isOver = true;
    state.wake();
  });
  response.on('error', (cause) =>
    fail(failed('PEER_GONE', url, 'the connection was closed before the end of the body', cause)),
  );
  try {
    while (!state.isOver) {
      const chunk = response.read() as Buffer | null;
      if (chunk !== null) {
        yield chunk;
        continue;
      }
      if (state.error !== null) throw state.error;
      if (state.isOver) return;
      const timer = startTimer(() => fail(timedOut(url, timeoutMs)), timeoutMs);
      await new Promise<void>((resolve) => (state.wake = resolve));
      clearTimeout(timer);
    }
  } finally {
    if (!state.isOver) response.destroy();
  }
}

/** Passes on chunks, limits their size and computes the checksum. */
async function receiveChunks(
  url: string,
  chunks: AsyncIterable<Uint8Array>,
  maxBytes: number,
  pass: (chunk: Uint8Array) => void | Promise<void>,
): Promise<Received> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw failed('LIMIT_EXCEEDED', url, `it is longer than ${maxBytes} bytes`);
    hash.update(chunk);
    await pass(chunk);
  }
  return { bytes, sha256: hash.digest('hex') };
}
