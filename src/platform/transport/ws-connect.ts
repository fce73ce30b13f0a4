/**
 * Outbound connections for both drivers: uWebSockets.js has no client. In clear text the client requests the native
 * port, connects there if there is one, and falls back to the first port if that fails. `connect` rejects with the
 * reason if the peer is unreachable, rejects the connection, or times out; later events go to the handlers.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { type ClientOptions, WebSocket } from 'ws';
import { timerMs } from '../../base/duration.js';
import { invalid, MeteError } from '../../base/errors.js';
import type { Link } from '../../base/link.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { factsOfResponse } from '../../protocol/error-header.js';
import { PROTOCOL_VERSION, versionRefusal } from '../../protocol/versions.js';
import { ownerKeyFor, refuseForeignListener } from '../system/socket-owners.js';
import { explainTls } from '../tls/tls-errors.js';
import type { TlsIdentity } from '../tls/tls.js';
import { LinkEnd } from './link-end.js';
import { LinkTimeouts } from './link-timeouts.js';
import { connectWithSession } from './tls-sessions.js';
import {
  type ConnectOptions,
  LINK_PATH,
  limitsWith,
  NATIVE_HEADER,
  OWNER_HEADER,
  PROOF_HEADER,
  TICKET_HEADER,
  type TransportLimits,
  VERSION_HEADER,
} from './transport.js';
import { versionIn, wireUp, wsOptions, wsWire } from './ws-wire.js';

/** Maximum length of an error response in messages. */
const REFUSAL_BYTES = 200;

/** Timeout of the native port, since the other port works too. */
const NATIVE_TIMEOUT_MS = 2000;

const RETRY_HINT = 'check that mete is running there, then retry';

export function unreachable(url: string, reason: string, cause?: unknown, hint = RETRY_HINT): MeteError {
  return new MeteError('UNREACHABLE', { field: 'url', value: url, reason, hint, cause });
}

/** Validates a URL and sets the WebSocket path. Throws MeteError (INVALID_ARGUMENT). */
export function checkedUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || url.protocol !== 'ws:' || url.hostname === '' || !['/', '', LINK_PATH].includes(url.pathname)) {
    const hint = `write ws://host:port${LINK_PATH}, with brackets around an IPv6 address`;
    throw invalid('url', text, 'not a WebSocket URL of mete', hint);
  }
  url.pathname = LINK_PATH;
  return url;
}

/** Throws MeteError: UNREACHABLE, INVALID_ARGUMENT. */
export async function connect(options: ConnectOptions): Promise<Link> {
  const limits = limitsWith(options.limits);
  const url = checkedUrl(options.url);
  if (options.tls !== undefined) {
    url.protocol = 'wss:';
    const headers = options.token === undefined ? {} : { authorization: `Bearer ${options.token}` };
    return (await attempt(url, options, limits, headers)) as Link;
  }
  const first = await attempt(url, options, limits, { [NATIVE_HEADER]: '1' });
  if (!('port' in first)) return first;
  const { port } = first;
  const headers = admissionHeaders(first, options);
  if (headers === null) return (await attempt(url, options, limits, {})) as Link;
  const native = new URL(url);
  native.port = String(port);
  const hasty = { ...limits, handshakeTimeoutMs: Math.min(limits.handshakeTimeoutMs, NATIVE_TIMEOUT_MS) };
  try {
    return (await attempt(native, options, hasty, headers)) as Link;
  } catch {
    return (await attempt(url, options, limits, {})) as Link; // behind a firewall, or the proof is rejected
  }
}

/** The port to connect to instead. */
interface NativePort {
  readonly port: number;
  /** Null: the server requires no authentication. */
  readonly ticket: string | null;
  /** The ticket of a client whose socket the server trusts. */
  readonly owner: string | null;
}

/** What admits this client to the native port; null if nothing does. */
function admissionHeaders({ ticket, owner }: NativePort, { proofFor }: ConnectOptions): Record<string, string> | null {
  if (owner !== null) return { [OWNER_HEADER]: owner };
  if (ticket === null) return {};
  return proofFor === undefined ? null : { [TICKET_HEADER]: ticket, [PROOF_HEADER]: proofFor(ticket) };
}

function nativePortOf({ headers }: IncomingMessage): NativePort | null {
  const port = Number(headers[NATIVE_HEADER]);
  if (!(port > 0 && port < 65_536)) return null;
  const textOf = (name: string): string | null => (typeof headers[name] === 'string' ? headers[name] : null);
  return { port, ticket: textOf(TICKET_HEADER), owner: textOf(OWNER_HEADER) };
}

/** `ws` passes on the host without brackets, the port and the local address. */
function connectorOf(tls: TlsIdentity, server: Purpose | undefined): NonNullable<ClientOptions['createConnection']> {
  return (options: unknown) => {
    const { host, port, localAddress } = options as { host: string; port: number; localAddress?: string };
    const address = { host, port: Number(port), server };
    return connectWithSession(tls, localAddress === undefined ? address : { ...address, localAddress });
  };
}

/** Resolves to a connection, or to the native port to use instead. */
function attempt(
  url: URL,
  { url: wanted, handlers, localAddress, tls, server, checksListener, onFault = () => undefined }: ConnectOptions,
  limits: TransportLimits,
  headers: Record<string, string>,
): Promise<Link | NativePort> {
  const ws = new WebSocket(url, {
    ...wsOptions(limits),
    ...(tls === undefined ? {} : { createConnection: connectorOf(tls, server) }),
    headers: { ...headers, ...ownerKeyFor(url), [VERSION_HEADER]: String(PROTOCOL_VERSION) },
    finishRequest(request) {
      if (tls === undefined) refuseForeignListener(request, checksListener);
      request.end();
    },
    ...(localAddress === undefined ? {} : { localAddress }),
    handshakeTimeout: timerMs(limits.handshakeTimeoutMs),
    generateMask: (mask) => mask.fill(0),
  });
  return new Promise((resolve, reject) => {
    let socket: Socket;
    let version: number;
    const fail = (error: NodeJS.ErrnoException): void => {
      const explained = explainTls(error, 'server');
      const reason = error.message === '' ? (error.code ?? 'connection failed') : error.message;
      reject(unreachable(wanted, explained?.reason ?? reason, error, explained?.hint));
    };
    ws.once('error', fail);
    ws.once('upgrade', (response) => {
      version = versionIn(response);
      socket = response.socket;
      socket.setNoDelay(true);
    });
    ws.once('unexpected-response', (request, response) => {
      const port = nativePortOf(response);
      void refusalText(response).then((text) => {
        request.destroy();
        if (port !== null) resolve(port);
        else reject(refusedError(wanted, response, text));
      });
    });
    ws.once('open', () => {
      const outdated = versionRefusal(version);
      if (outdated !== null) {
        ws.terminate();
        return reject(unreachable(wanted, outdated, undefined, 'docs/operate/upgrade.md has the steps'));
      }

      ws.off('error', fail);
      const watch = new LinkTimeouts(limits, false);
      const wire = wsWire(ws, socket, { protocolVersion: version, isClient: true });
      const link = new LinkEnd({ wire, limits, onFault, onEnd: (end) => watch.delete(end) });
      link.attach(handlers);
      watch.add(link);
      wireUp(ws, socket, link, limits, true);
      ws.pause(); // the caller gets the connection before its handlers are called
      setImmediate(() => ws.resume());
      resolve(link);
    });
  });
}

function refusedError(url: string, { statusCode = 0, headers }: IncomingMessage, text: string): MeteError {
  const reason = `the peer refused: ${statusCode} ${text}`.trim();
  const facts = factsOfResponse(headers);
  return new MeteError('UNREACHABLE', { field: 'url', value: url, reason, hint: RETRY_HINT, facts });
}

function refusalText(response: IncomingMessage): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const done = (): void => resolve(text.slice(0, REFUSAL_BYTES).trim());
    response.setEncoding('utf8');
    response.on('data', (chunk: string) => {
      text += chunk;
      if (text.length > REFUSAL_BYTES) done();
    });
    response.on('close', done);
  });
}
