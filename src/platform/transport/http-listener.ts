/**
 * The port of a listener, on node:http. Requests become exchanges. WebSocket upgrades on `/link` are accepted with
 * `ws`, or redirected to the native port if there is one and the client supports it.
 *
 * Both transports use this listener. uWebSockets.js could serve HTTP too, but it closes connections that are idle for
 * ten seconds, which breaks clients that never retry; it does not report the buffered bytes of a streamed response; and
 * it does not distinguish a half-sent request from an idle client. node:http handles all three.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type WebSocket, WebSocketServer } from 'ws';
import { timerMs } from '../../base/duration.js';
import type { LocalPeer } from '../../base/local-peer.js';
import type { Tickets } from '../../base/tickets.js';
import { errorHeader } from '../../protocol/error-header.js';
import { PROTOCOL_VERSION, versionRefusal } from '../../protocol/versions.js';
import { isLocalConnection } from '../system/own-addresses.js';
import { Connections } from './connections.js';
import { answerRaw, maxBodyBytesOf, NO_PAGES, refusalOf, remoteOf, splitTarget } from './exchange-text.js';
import { LinkEnd } from './link-end.js';
import type { LinkTimeouts } from './link-timeouts.js';
import { listenError } from './listen-error.js';
import { LocalClients } from './local-clients.js';
import { type HttpClient, NodeExchange } from './node-exchange.js';
import { Pipelines } from './pipelines.js';
import { limitReports } from './refusal-reports.js';
import { RequestMessage } from './request-body.js';
import { isTls, type Refusal, TlsPort } from './tls-port.js';
import {
  LINK_PATH,
  type ListenOptions,
  NATIVE_HEADER,
  OWNER_HEADER,
  TICKET_HEADER,
  type TransportLimits,
  VERSION_HEADER,
} from './transport.js';
import { limitUnauthenticated, versionIn, wireUp, wsOptions, type WsPeer, wsWire } from './ws-wire.js';

/** How long a closing listener waits for close handshakes and pending responses. */
const CLOSING_MS = 1000;

/**
 * Backlog of connections to accept; the system has its own limit too. After a failover all agents reconnect at once; a
 * refused TCP connection is retried after one second, then after three.
 */
const BACKLOG = 65_535;

/** After this idle time the system probes a connection, and closes it if the machine of the client has vanished. */
const PROBE_MS = 3_600_000;

/** Each header takes memory, however short. Browsers send some 20, proxies add a few. */
const MAX_HEADERS = 100;

/** Response to clients beyond the limit. */
const FULL = 'Too many connected clients; retry later, or raise --max-connections';

const CLOSED =
  'the cluster is closed, and other machines must use TLS; ask an operator for an invitation (mete invite)';
const NEEDS_TLS: Refusal = { status: 403, text: CLOSED, facts: { kind: 'PRINCIPAL_REQUIRED', cause: CLOSED } };

/**
 * A request with a body is an ordinary one, whatever upgrade it offers: Node 26 would consume the body, so that
 * `ignoreUpgrade` could not put it back. Versions without this option leave the body on the socket.
 */
const UPGRADES = { shouldUpgradeCallback: (message: IncomingMessage): boolean => maxBodyBytesOf(message) === 0 };

export interface HttpListener {
  readonly port: number;
  /** Closes the HTTP connections; the caller closes the WebSocket connections. */
  close(): Promise<void>;
}

export interface HttpListenerOptions extends ListenOptions {
  readonly limits: TransportLimits;
  /** All WebSocket connections of the listener, of both ports. */
  readonly watch: LinkTimeouts;
  readonly onFault: (error: unknown) => void;
  /** The port of uWebSockets.js for connections in clear text; null: there is none. */
  readonly nativePort: number | null;
  /** For clients of the native port whose owners are trusted. */
  readonly owners: Tickets<LocalPeer>;
}

/** What the port knows about its connections. */
interface Port {
  readonly sockets: Connections;
  readonly security: TlsPort | null;
  readonly locals: LocalClients | null;
}

/** Throws MeteError: ADDRESS_IN_USE, ADDRESS_UNUSABLE. */
export async function openHttpListener(given: HttpListenerOptions): Promise<HttpListener> {
  const onRefused = limitReports(given.onRefused ?? (() => undefined));
  const options = { ...given, onRefused };
  const { host, port, limits, tls, onFault, onFull = () => undefined } = options;
  const sockets = new Connections(limits, onFull);
  const locals = options.trustsOwner === undefined ? null : new LocalClients();
  const clients = new WeakMap<Socket, HttpClient>();
  const pipelines = new Pipelines<RequestMessage>(limits.handshakeTimeoutMs, (message, response) => {
    const { socket } = message;
    let client = clients.get(socket);
    const local = locals?.of(message);
    if (client === undefined || client.local !== local)
      clients.set(socket, (client = clientOf(socket, local, limits, known)));
    serve(options, known, client, message, response);
  });
  const server = createServer({
    ...UPGRADES,
    IncomingMessage: RequestMessage,
    headersTimeout: timerMs(limits.handshakeTimeoutMs),
    requestTimeout: 0,
    connectionsCheckingInterval: timerMs(limits.handshakeTimeoutMs / 4),
    keepAliveTimeout: 0,
    maxHeaderSize: limits.maxHeadBytes,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: PROBE_MS,
  });
  server.maxHeadersCount = MAX_HEADERS + 1;
  server.on('connection', (socket) => {
    sockets.add(socket);
    locals?.add(socket);
    options.onConnection?.();
  });
  server.on('request', (message, response) => {
    if (message.socket.writableEnded) return; // the client knows that the connection closes
    // A closing listener only completes its pending responses.
    if (server.listening) pipelines.enter(message, response);
    else message.socket.destroy();
  });
  server.on('clientError', (error: NodeJS.ErrnoException & { rawPacket?: Buffer }, socket: Socket) => {
    if (isTls(error)) onRefused(remoteOf(socket), 'the client uses TLS, this server does not: set --tls-cert');
    const cutOff = (): void => endBroken(socket, !pipelines.isAnswering(socket), error.code);
    if (error.code === LATE) pipelines.headIsLate(socket, cutOff);
    else cutOff();
  });
  const { handshakeTimeoutMs } = limits;
  const security = tls === undefined ? null : new TlsPort(server, { ...options, sockets, handshakeTimeoutMs, tls });
  // With TLS, the listener above is called only after the handshake, when the accept is long past.
  if (security !== null) server.on('connection', () => options.onConnection?.());
  const known: Port = { sockets, security, locals };
  const accept = acceptor(options, known);
  server.on('upgrade', (message: IncomingMessage, socket: Socket, head: Buffer) => {
    pipelines.upgraded(socket);
    if (hasManyHeaders(message)) return endBroken(socket, true, TOO_LONG);
    const protocol = message.headers.upgrade?.toLowerCase();
    if (protocol === 'websocket') return accept(message, socket, head, () => sockets.release(socket));
    const take = options.onUpgrade?.(message.url ?? '');
    if (take === undefined) return ignoreUpgrade(server, message, socket, head);
    sockets.release(socket);
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: ${protocol}\r\n\r\n`);
    take(socket);
  });
  server.listen({ host, port, exclusive: true, backlog: BACKLOG });
  await once(server, 'listening').catch((error: Error) => {
    throw listenError(host, port, error);
  });
  server.on('error', onFault); // accepting a connection failed: too many open files
  try {
    locals?.open(server.address() as AddressInfo);
  } catch (error) {
    server.close();
    throw error;
  }
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      locals?.close();
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeIdleConnections();
      sockets.destroySilent();
      const timer = setTimeout(() => sockets.destroyAll(), CLOSING_MS);
      await closed;
      clearTimeout(timer);
    },
  };
}

/** Node ignores those beyond the limit, and one of them could be important. */
function hasManyHeaders({ rawHeaders }: IncomingMessage): boolean {
  return rawHeaders.length > 2 * MAX_HEADERS;
}

function clientOf(
  socket: Socket,
  local: LocalPeer | undefined,
  limits: TransportLimits,
  { sockets, security }: Port,
): HttpClient {
  return {
    limits,
    remote: remoteOf(socket),
    isSecure: socket instanceof TLSSocket,
    certificate: security?.certificateOf(socket),
    local,
    onAdmitted: () => sockets.admit(socket),
  };
}

function clearTextRefusal(
  { allowsClearText, onRefused }: HttpListenerOptions,
  message: IncomingMessage,
): Refusal | null {
  const { socket, url = '/' } = message;
  if (allowsClearText === undefined || socket instanceof TLSSocket || isLocalConnection(socket)) return null;
  if (allowsClearText(splitTarget(url).path)) return null;

  onRefused?.(remoteOf(socket), 'the client is on another machine, and does not use TLS');
  return NEEDS_TLS;
}

function serve(
  options: HttpListenerOptions,
  { sockets, security }: Port,
  client: HttpClient,
  message: RequestMessage,
  response: ServerResponse,
): void {
  const { limits, onExchange, onFault } = options;
  const { socket } = message;
  if (hasManyHeaders(message)) return endBroken(socket, true, TOO_LONG);
  const exchange = new NodeExchange(message, response, client);
  // Only a closed server refuses a token that has ended since it was signed.
  const hasToken = options.trustsOwner !== undefined && security?.hasTokenInstead(message) === true;
  const rejection = hasToken ? null : (security?.refusalOf(message) ?? clearTextRefusal(options, message));
  if (rejection !== null) {
    const headers = { connection: 'close', ...errorHeader(rejection.facts) };
    return exchange.respond(rejection.status, headers, `${rejection.text}\n`);
  }
  if (client.certificate !== undefined) exchange.admit();
  if (!sockets.begin(socket, response)) return exchange.respond(503, { connection: 'close' }, FULL);
  const refusal = refusalOf(exchange.request, limits) ?? (onExchange === undefined ? 404 : null);
  if (refusal !== null) return exchange.respond(refusal, {}, '');
  try {
    onExchange!(exchange);
  } catch (error) {
    onFault(error);
    exchange.respond(500, {}, '');
  }
}

/** Node's error code for request headers that time out. */
const LATE = 'ERR_HTTP_REQUEST_TIMEOUT';
/** That of the parser for headers that are too long. */
const TOO_LONG = 'HPE_HEADER_OVERFLOW';

const STATUS_OF_BROKEN: Readonly<Record<string, number>> = {
  [LATE]: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  [TOO_LONG]: 431,
};

/** Closes a connection after invalid data, with an error response if possible. */
function endBroken(socket: Socket, canAnswer: boolean, code = ''): void {
  const status = STATUS_OF_BROKEN[code] ?? 400;
  if (socket.writable && canAnswer) {
    socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
  }
  socket.destroy();
}

/**
 * Some clients offer an upgrade to HTTP/2 but do not need it. Node hands over the socket permanently, so the request is
 * put back without the upgrade header, and the socket is treated as a new connection.
 */
function ignoreUpgrade(server: Server, message: IncomingMessage, socket: Socket, rest: Buffer): void {
  const { method, url, rawHeaders } = message;
  let head = `${method} ${url} HTTP/1.1\r\n`;
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const name = rawHeaders[i]!;
    if (!/^(upgrade|connection|http2-settings)$/i.test(name)) head += `${name}: ${rawHeaders[i + 1]}\r\n`;
  }
  socket.unshift(Buffer.concat([Buffer.from(`${head}\r\n`, 'latin1'), rest]));
  server.emit('connection', socket);
}

/** `onAdmitted`: the client has authenticated, or need not. */
type Accept = (message: IncomingMessage, socket: Socket, head: Buffer, onAdmitted: () => void) => void;

function acceptor(options: HttpListenerOptions, { security, locals }: Port): Accept {
  const { onLink, limits, watch, nativePort, admission, trustsOwner, owners } = options;
  const upgrader = new WebSocketServer({ ...wsOptions(limits), noServer: true, clientTracking: false });
  upgrader.on('headers', (headers) => void headers.push(`${VERSION_HEADER}: ${PROTOCOL_VERSION}`));
  return (message, socket, head, onAdmitted) => {
    socket.on('error', () => undefined);
    const needsToken = security?.hasTokenInstead(message) ?? false;
    const rejection = needsToken ? null : (security?.refusalOf(message) ?? clearTextRefusal(options, message));
    if (rejection !== null) return answerRaw(socket, rejection.status, rejection.text, errorHeader(rejection.facts));
    const certificate = security?.certificateOf(socket);
    if (onLink === undefined || message.url !== LINK_PATH) {
      return answerRaw(socket, 404, `WebSocket connections are accepted on ${LINK_PATH}`);
    }
    if (message.headers.origin !== undefined) return answerRaw(socket, 403, NO_PAGES);
    const protocolVersion = versionIn(message);
    const outdated = versionRefusal(protocolVersion);
    if (outdated !== null) {
      options.onRefused?.(remoteOf(socket), outdated);
      options.onOutdated?.(protocolVersion);
      return answerRaw(socket, 426, outdated);
    }
    if (watch.links.size >= limits.maxLinks) return answerRaw(socket, 503, 'too many connections');
    const local = locals?.of(message);
    const isTrusted = local !== undefined && trustsOwner?.(local) === true;
    if (nativePort !== null && message.headers[NATIVE_HEADER] !== undefined) {
      const ticket = admission === undefined ? {} : { [TICKET_HEADER]: admission.issue() };
      const owner = isTrusted ? { [OWNER_HEADER]: owners.issue(local) } : {};
      const headers = { [NATIVE_HEADER]: String(nativePort), ...ticket, ...owner };
      return answerRaw(socket, 421, 'connect to the native port', headers);
    }
    const isUnauthenticated = needsToken || (admission !== undefined && certificate === undefined && !isTrusted);
    const admitsLater = isUnauthenticated ? onAdmitted : undefined;
    const peer = { protocolVersion, certificate, local, needsToken, isClient: false };
    const open = linkOpener(options, socket, peer, admitsLater);
    upgrader.handleUpgrade(message, socket, head, (ws) => {
      if (!isUnauthenticated) onAdmitted();
      open(ws, onLink);
    });
  };
}

/** A function of its own: a connection must not keep the request that opened it in memory. */
function linkOpener(
  { limits, watch, onFault }: HttpListenerOptions,
  socket: Socket,
  peer: WsPeer,
  onAdmitted: (() => void) | undefined,
): (ws: WebSocket, onLink: NonNullable<ListenOptions['onLink']>) => void {
  return (ws, onLink) => {
    const wire = wsWire(ws, socket, peer);
    const link = new LinkEnd({ wire, limits, onFault, onEnd: (end) => watch.delete(end), onAdmitted });
    if (onAdmitted !== undefined) limitUnauthenticated(socket, link, limits.maxUnauthenticatedBytes);
    wireUp(ws, socket, link, limits, false);
    watch.add(link);
    link.accept(onLink);
  };
}
