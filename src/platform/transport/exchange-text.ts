/** HTTP helpers: request targets, headers, error responses. */
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { invalid } from '../../base/errors.js';
import type { ExchangeRequest, ExchangeStream } from '../../base/exchange.js';
import { hostPort } from '../../base/host-port.js';
import type { TransportLimits } from './transport.js';

/** An unread body up to this size is read to its end; for larger ones the connection is closed. */
const SMALL_BYTES = 64 * 1024;

/** A stream that discards its data. */
export const NO_STREAM: ExchangeStream = {
  write: () => false,
  beginChunk: () => undefined,
  bufferedBytes: 0,
  onDrain: () => undefined,
  end: () => undefined,
  destroy: () => undefined,
};

export function remoteOf({ remoteAddress = 'unknown', remotePort = 0 }: Socket): string {
  return hostPort(remoteAddress, remotePort);
}

/** Splits a request target into path and query; removes the host of an absolute target. */
export function splitTarget(target: string): { path: string; query: string } {
  const rest = target.startsWith('/') ? null : /^https?:\/\/[^/?]*/i.exec(target);
  const local = rest === null ? target : target.slice(rest[0].length);
  const mark = local.indexOf('?');
  if (mark < 0) return { path: local === '' ? '/' : local, query: '' };
  return { path: mark === 0 ? '/' : local.slice(0, mark), query: local.slice(mark + 1) };
}

/** Status codes without a response body. */
export function hasNoBody(status: number): boolean {
  return status === 204 || status === 304;
}

/** Throws MeteError (INVALID_ARGUMENT) for invalid headers, which could split the response. */
export function checkHeaders(headers: Readonly<Record<string, string>>): void {
  for (const name in headers) {
    const value = headers[name]!;
    if (/^[\w!#$%&'*+.^`|~-]+$/.test(name) && !/[\r\n\0]/.test(value)) continue;
    const hint = 'remove line breaks from the header, and spaces from its name';
    throw invalid(`header ${name}`, value, 'not a valid HTTP header', hint);
  }
}

/** How long the body of a request can be, by its headers. */
export function maxBodyBytesOf({ headers }: { readonly headers: Readonly<Record<string, unknown>> }): number {
  return headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : Infinity;
}

/** Whether the request has a small body, by its headers. */
export function isSmall(request: ExchangeRequest): boolean {
  return maxBodyBytesOf(request) <= SMALL_BYTES;
}

/** The status for a request that exceeds the limits; null if it is valid. */
export function refusalOf(request: ExchangeRequest, limits: TransportLimits): number | null {
  const { method, path, query, headers } = request;
  let length = method.length + path.length + query.length;
  for (const name in headers) length += name.length + headers[name]!.length;
  if (length > limits.maxHeadBytes) return 431;
  return Number(headers['content-length'] ?? 0) > limits.maxBodyBytes ? 413 : null;
}

/** The response to upgrade requests with an Origin: browsers let every web page open WebSockets to any host. */
export const NO_PAGES = 'web pages may not open connections';

/** Rejects an upgrade request and closes the connection. */
export function answerRaw(socket: Socket, status: number, text: string, headers: Record<string, string> = {}): void {
  const fields = { connection: 'close', 'content-type': 'text/plain', 'content-length': text.length, ...headers };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`);
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}`;
  socket.end(`${head}\r\n${text}`, () => socket.destroy());
}
