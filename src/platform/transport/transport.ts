/**
 * The transport interface: it listens on a port for WebSocket connections (path `/link`) and HTTP requests, and opens
 * connections. The drivers (uws, ws, memory) behave the same; one conformance suite tests them.
 *
 * A connection is ordered and never loses a frame silently: if a frame is 'dropped', the connection closes. Handlers
 * are never called inside `send` or `close`, always in a later tick, and never after `closed`. Do not change a frame
 * after `send`: it may still be buffered. A listener in a worker thread must be closed before the thread is terminated.
 */
import type { Socket } from 'node:net';
import { invalid } from '../../base/errors.js';
import type { ExchangeHandler } from '../../base/exchange.js';
import { hostPort } from '../../base/host-port.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import type { LocalPeer } from '../../base/local-peer.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { MIB } from '../../base/size.js';
import { LIMITS } from '../../protocol/schema/schema.js';
import type { TlsIdentity } from '../tls/tls.js';

/** WebSocket path. */
export const LINK_PATH = '/link';

/** A client that supports a native port sends this header with its upgrade; the response has the port in it. */
export const NATIVE_HEADER = 'mete-native-port';

/** Where connections must authenticate, the response also has a ticket: the native port accepts it with a proof. */
export const TICKET_HEADER = 'mete-native-ticket';
export const PROOF_HEADER = 'mete-native-proof';

/** The native port cannot look up sockets. A client whose owner the HTTP port trusts gets a ticket, and repeats it. */
export const OWNER_HEADER = 'mete-native-owner';

/** Both sides of an upgrade announce their protocol version in this header (src/protocol/versions.ts). */
export const VERSION_HEADER = 'mete-protocol';

/** Limits for peers. Times in milliseconds, sizes in bytes. */
export interface TransportLimits {
  /** Maximum size of a frame; longer ones close the connection. */
  readonly maxFrameBytes: number;
  /** Maximum size of the send buffer of a connection or a streamed response, before it is closed. */
  readonly maxBufferedBytes: number;
  /** Idle timeout: a connection without received data is closed. Pings are sent after half of it. */
  readonly idleTimeoutMs: number;
  /**
   * Timeout of the WebSocket handshake, of request headers, and of `connect`. A request body may pause for as long, or
   * arrive more slowly than 1 KiB/s, unless it is a stream. (Native ports of uws: always ten seconds.)
   */
  readonly handshakeTimeoutMs: number;
  /** Timeout for the first frame of an accepted connection, and for its authentication where that is required. */
  readonly firstFrameTimeoutMs: number;
  /** Maximum number of WebSocket connections of a listener. */
  readonly maxLinks: number;
  /** Maximum number of HTTP connections, including idle ones; further clients get 503. */
  readonly maxConnections: number;
  /**
   * Maximum number of connections whose clients have neither authenticated nor used what needs no authentication; the
   * one that has been idle for longest is closed for a new one.
   */
  readonly maxUnauthenticated: number;
  /** Maximum number of these connections that have sent a long request, or a part of one. */
  readonly maxLongUnauthenticated: number;
  /** Maximum number of bytes that a WebSocket client may send before it is authenticated, where that is required. */
  readonly maxUnauthenticatedBytes: number;
  /** Maximum size of a request body that is not a stream. */
  readonly maxBodyBytes: number;
  /** Maximum size of request line and headers. */
  readonly maxHeadBytes: number;
}

export const DEFAULT_LIMITS: TransportLimits = {
  maxFrameBytes: LIMITS.frameBytes,
  maxBufferedBytes: 256 * MIB,
  idleTimeoutMs: 60_000,
  handshakeTimeoutMs: 10_000,
  firstFrameTimeoutMs: 30_000,
  maxLinks: 100_000,
  maxConnections: 20_000,
  maxUnauthenticated: 4096,
  maxLongUnauthenticated: 64,
  maxUnauthenticatedBytes: 4 * 1024,
  maxBodyBytes: 1024 * MIB,
  maxHeadBytes: 16 * 1024,
};

/** Admits clients to the native port that have proved to the HTTP port who they are. */
export interface LinkAdmission {
  /** A ticket for a client that asks for the native port. */
  issue(): string;
  /** Checks the ticket, and the proof of the client that belongs to it. */
  admits(remote: string, ticket: string, proof: string): boolean;
}

export interface ListenOptions {
  /** Host name or address, IPv4 or IPv6 (without brackets). */
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** Called for an accepted connection; returns its handlers. Absent: connections are rejected. */
  readonly onLink?: (link: Link) => LinkHandlers;
  /**
   * WebSocket connections must authenticate: the limits of unauthenticated clients apply until `Link.admit`. Clients
   * with a verified certificate are authenticated.
   */
  readonly admission?: LinkAdmission | undefined;
  /**
   * If present, clients on this machine are looked up by their sockets. It says which of them need not authenticate for
   * `admission`.
   */
  readonly trustsOwner?: ((peer: LocalPeer) => boolean) | undefined;
  /** Which requests other machines may send in clear text; absent: all. */
  readonly allowsClearText?: ((path: string) => boolean) | undefined;
  /** Absent: every request gets 404. */
  readonly onExchange?: ExchangeHandler;
  /**
   * Called for an HTTP upgrade to another protocol than WebSocket. It returns a function to accept the upgrade: this
   * gets the socket, and must close it. Not with the memory transport.
   */
  readonly onUpgrade?: (path: string) => ((socket: Socket) => void) | undefined;
  readonly limits?: Partial<TransportLimits>;
  /** The HTTP port has accepted a connection, or completed its TLS handshake. */
  readonly onConnection?: () => void;
  /** The limit of HTTP connections was reached, for the first time since it was not. */
  readonly onFull?: () => void;
  /** A handler threw an error. Its connection is closed, its HTTP request gets 500; nothing else is affected. */
  readonly onFault?: (error: unknown) => void;
  /** Encrypts all connections, with the certificate of this identity. Absent: clear text. */
  readonly tls?: TlsIdentity;
  /**
   * With TLS: paths that clients on this machine may use in clear text and without a certificate. They are for
   * executors, whose libraries often know neither.
   */
  readonly localPaths?: ReadonlySet<string>;
  /**
   * With mutual TLS: whether this server has issued a token. A WebSocket client may present such a token in place of a
   * certificate; see `Link.needsToken`.
   */
  readonly isOwnToken?: (token: string) => boolean;
  /** A TLS handshake failed or a certificate was rejected. */
  readonly onRefused?: (remote: string, reason: string) => void;
  /** A peer was refused because its protocol version is too old. */
  readonly onOutdated?: (version: number) => void;
}

export interface Listener {
  readonly host: string;
  readonly port: number;
  /** Number of open connections. */
  readonly linkCount: number;
  /**
   * Stops listening, closes all connections with a reason, and resolves when everything is closed. Later calls wait for
   * the first.
   */
  close(reason?: string): Promise<void>;
}

export interface ConnectOptions {
  /** `ws://host:port`, with or without the path `/link`; see `linkUrl`. */
  readonly url: string;
  /** Encrypts the connection and authenticates both ends. Absent: clear text. */
  readonly tls?: TlsIdentity;
  /** With TLS: what the certificate of the server must be for. Absent: anything. */
  readonly server?: Purpose;
  /** With TLS: presented in place of a certificate (`ListenOptions.isOwnToken`). */
  readonly token?: string;
  /**
   * In clear text: whether a server on this machine must run as this user or as root. Default: as for commands
   * (socket-owners.ts).
   */
  readonly checksListener?: boolean | ((uid: number) => boolean);
  readonly handlers: LinkHandlers;
  /** The proof for a ticket of the server (`LinkAdmission`); absent: the connection uses the HTTP port. */
  readonly proofFor?: (ticket: string) => string;
  readonly limits?: Partial<TransportLimits>;
  /** Local address to connect from; default: chosen by the system. */
  readonly localAddress?: string | undefined;
  /** As in `ListenOptions`. */
  readonly onFault?: (error: unknown) => void;
}

export interface Transport {
  readonly name: 'uws' | 'ws' | 'memory';
  /** Throws MeteError: ADDRESS_IN_USE, ADDRESS_UNUSABLE, INVALID_ARGUMENT. */
  listen(options: ListenOptions): Promise<Listener>;
  /** Throws MeteError: UNREACHABLE (connection refused, rejected, or timed out), INVALID_ARGUMENT. */
  connect(options: ConnectOptions): Promise<Link>;
}

/** The part of a transport that clients use. */
export type Connector = Pick<Transport, 'connect'>;

/** Result of loading a driver. */
export type TransportLoad = { readonly transport: Transport } | { readonly reasons: readonly string[] };

/** Merges limits with the defaults. Throws MeteError (INVALID_ARGUMENT) for invalid values. */
export function limitsWith(given: Partial<TransportLimits> = {}): TransportLimits {
  const limits = { ...DEFAULT_LIMITS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (Number.isSafeInteger(value) && value > 0) continue;
    const hint = 'omit it for the default, or use a positive integer';
    throw invalid(`limits.${name}`, value, 'not a positive integer', hint);
  }
  if (limits.maxBufferedBytes < limits.maxFrameBytes) {
    const hint = `use at least ${limits.maxFrameBytes}`;
    throw invalid('limits.maxBufferedBytes', limits.maxBufferedBytes, 'less than limits.maxFrameBytes', hint);
  }
  return limits;
}

/** Throws MeteError (INVALID_ARGUMENT) for an invalid host or port. */
export function checkAddress(host: string, port: number): void {
  const isHost = host !== '' && !/[\s/\[\]]/.test(host);
  if (isHost && Number.isInteger(port) && port >= 0 && port <= 65_535) return;
  const reason = isHost ? 'not a port number' : 'not a host name or address';
  const hint = isHost ? 'use an integer from 0 (any free port) to 65535' : 'use a name or an address without brackets';
  throw invalid(isHost ? 'port' : 'host', isHost ? port : host, reason, hint);
}

export { hostPort };

/** The WebSocket URL of a listener. */
export function linkUrl(host: string, port: number): string {
  return `ws://${hostPort(host, port)}${LINK_PATH}`;
}

/** Makes a `close` that runs once; later calls wait for the first. */
export function closeOnce(close: (reason: string) => Promise<void>): Listener['close'] {
  let closing: Promise<void> | null = null;
  return (reason = 'the server is shutting down') => (closing ??= close(reason));
}

/** A transport that uses TLS for everything it listens on and connects to. Its connections go to masters. */
export function withTls(transport: Transport, tls: TlsIdentity | null): Transport {
  if (tls === null) return transport;
  return {
    name: transport.name,
    listen: (options) => transport.listen({ tls, ...options }),
    connect: connectWithTls(transport, tls),
  };
}

/** The same for processes that only open connections. */
export function connectWithTls({ connect }: Connector, tls: TlsIdentity | null): Connector['connect'] {
  return tls === null ? connect : (options) => connect({ tls, server: 'master', ...options });
}
