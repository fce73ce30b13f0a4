/** HTTP requests to masters and agents, with the certificates of their cluster. */
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { PROGRAM_HEADER } from '../../base/exchange.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { type ListenerCheck, ownerKeyFor, refuseForeignListener } from '../system/socket-owners.js';
import { createPool, requestResponse } from './http-request.js';
import { explainTls } from './tls-errors.js';
import { clientOptions, type TlsIdentity } from './tls.js';

export interface FetchOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | URLSearchParams | Uint8Array;
  readonly signal?: AbortSignal;
  /** What the certificate of the server must be for. Default: anything. */
  readonly server?: Purpose;
  /** Whether a master in clear text on this machine must run as this user or as root. Default: as for commands. */
  readonly checksListener?: ListenerCheck | undefined;
  /** Connections to reuse, from `clusterPool`. Default: a new one. */
  readonly pool?: Agent | undefined;
}

export interface HttpResponse {
  readonly status: number;
  /** The status is 200 to 299. */
  readonly ok: boolean;
  readonly headers: IncomingHttpHeaders;
  /** Decompressed. The connection stays open until the body is read or the request is aborted. */
  readonly body: AsyncIterable<Uint8Array>;
  text(): Promise<string>;
  json(): Promise<unknown>;
}

/** Idle connections are closed soon, because a proxy or a firewall may drop them silently. */
const IDLE_MS = 4000;

/**
 * Connections that the requests of one identity to one kind of server reuse. The pool checks the certificates, since
 * Node 26 closes the connection of a request that has its own check. TLS sessions are not cached, because a
 * resumed one would skip the check. With `idleMs` 0, only the server closes idle connections.
 */
export function clusterPool(tls: TlsIdentity | null, server: Purpose, idleMs = IDLE_MS): Agent {
  if (tls === null) return createPool(false, { timeout: idleMs });

  return createPool(true, {
    timeout: idleMs,
    maxCachedSessions: 0,
    checkServerIdentity: (host, certificate) => clientOptions(tls, server).checkServerIdentity(host, certificate),
  });
}

/** An aborted request fails with the reason of its signal. */
async function* bodyOf(message: IncomingMessage, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  const isCompressed = message.headers['content-encoding'] === 'gzip';
  // The pipeline passes errors to its last stream.
  const stream = isCompressed ? pipeline(message, createGunzip(), () => undefined) : message;
  try {
    for await (const chunk of stream) yield chunk as Uint8Array;
  } catch (error) {
    signal?.throwIfAborted();
    throw error;
  }
}

function responseOf(message: IncomingMessage, signal?: AbortSignal): HttpResponse {
  const { statusCode: status = 0, headers } = message;
  const body = bodyOf(message, signal);
  const text = async (): Promise<string> => {
    const chunks: Uint8Array[] = [];
    for await (const chunk of body) chunks.push(chunk);
    return Buffer.concat(chunks).toString();
  };
  const json = async (): Promise<unknown> => JSON.parse(await text()) as unknown;
  return { status, ok: status >= 200 && status < 300, headers, body, text, json };
}

/** With an identity the URL is one of `https:`. Redirects are not followed. */
export async function sendRequest(
  tls: TlsIdentity | null,
  url: string,
  options: FetchOptions = {},
): Promise<HttpResponse> {
  const { method = 'GET', body, signal, server = null, pool = false } = options;
  const isForm = body instanceof URLSearchParams;
  const content = isForm ? String(body) : body;
  const headers = {
    'accept-encoding': 'gzip',
    ...(isForm ? { 'content-type': 'application/x-www-form-urlencoded;charset=UTF-8' } : {}),
    ...(content === undefined ? {} : { 'content-length': String(Buffer.byteLength(content)) }),
    [PROGRAM_HEADER]: '1',
    ...(server === null ? {} : ownerKeyFor(url)),
    ...options.headers,
  };
  const settings = { ...(tls === null ? {} : clientOptions(tls, server)), method, headers, signal, agent: pool };
  // A master that takes passwords often runs under an account of its own.
  const trustsSocket = tls === null && server === 'master' && !('authorization' in headers);
  const onRequest = (call: ClientRequest): void => {
    if (trustsSocket) refuseForeignListener(call, options.checksListener);
  };

  try {
    // Node rejects a URL of another protocol, so a client with an identity never sends clear text.
    const protocol = tls === null ? 'http:' : 'https:';
    return responseOf(await requestResponse(url, { ...settings, protocol, body: content, onRequest }), signal);
  } catch (error) {
    const explained = tls === null ? null : explainTls(error as Error, 'server');
    throw explained === null ? error : new Error(`${explained.reason}; ${explained.hint}`, { cause: error });
  }
}
