/**
 * TLS on the port of an HTTP server. The first byte of a connection shows whether it is TLS. After the handshake the
 * HTTP server gets the decrypted connection.
 *
 * A client whose certificate is rejected can complete the handshake: its requests then fail with the reason. If the
 * handshake failed instead, the client would see only a reset connection.
 */
import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type Server as TlsServer, type TLSSocket } from 'node:tls';
import { defined } from '../../base/defined.js';
import { timerMs } from '../../base/duration.js';
import type { ErrorFacts } from '../../base/error-facts.js';
import { startTimer } from '../../base/long-timer.js';
import type { PeerCertificate } from '../../base/peer-certificate.js';
import { isLocalConnection } from '../system/own-addresses.js';
import { peerOf } from '../tls/certificates.js';
import { certificateId } from '../tls/revocation.js';
import { noPurposeText } from '../tls/purposes.js';
import { causeOfAlert, doubtsAbout } from '../tls/rejected-identity.js';
import { explainTls } from '../tls/tls-errors.js';
import { contextOptions, peersOf, type TlsIdentity, type TlsMaterial } from '../tls/tls.js';
import type { Connections } from './connections.js';
import { answerRaw, remoteOf, splitTarget } from './exchange-text.js';
import type { ListenOptions } from './transport.js';

/** Type of the first record of a TLS connection (RFC 8446, 5.1). */
const HANDSHAKE = 0x16;

const NEEDS_TLS = 'This port uses TLS: write https://, or use a client with TLS';
const NO_CERTIFICATE: Refusal = {
  status: 403,
  text: 'This server requires a client certificate: use --tls-cert and --tls-key',
};

/** Node's clients send no TLS alert to a server whose certificate they reject. */
const SILENT = 'the client disconnected without a request: it may not trust the certificate of this server';

/** Browsers also open connections in advance, and keep them for longer. */
const SUDDEN_MS = 1000;

export interface Refusal {
  readonly status: number;
  readonly text: string;
  readonly facts?: ErrorFacts;
}

function certificateRefusal(cause: string, hint?: string, isRevoked?: true): Refusal {
  const text = `Certificate rejected: ${cause}${hint === undefined ? '' : `; ${hint}`}`;
  return { status: 403, text, facts: { kind: 'CERTIFICATE_REJECTED', cause, ...defined({ hint, isRevoked }) } };
}

/** What is known about the client of a connection. */
interface Peer {
  readonly certificate?: PeerCertificate | undefined;
  /** Why its requests are rejected. */
  readonly refusal: Refusal | null;
  /** It may use the local paths nevertheless. */
  readonly isLocal: boolean;
}

/** The name or address of this server that a client has used. */
function hostOf({ servername, localAddress }: Socket & Partial<Pick<TLSSocket, 'servername'>>): string | undefined {
  return servername || localAddress?.replace(/^::ffff:/, '');
}

function clientOf(socket: TLSSocket, tls: TlsIdentity): Peer {
  const { verify, requiresPurpose = false } = tls;
  const certificate = verify === 'none' ? undefined : socket.getPeerX509Certificate();
  if (certificate === undefined) {
    const refusal = verify === 'mutual' ? NO_CERTIFICATE : null;
    return { refusal, isLocal: isLocalConnection(socket) };
  }
  // A resumed TLS session may be older than the end of the certificate.
  const isExpired = Date.parse(certificate.validTo) < Date.now();
  const isRevoked = peersOf(tls)?.isRevoked(certificate) === true;
  if (socket.authorized && !isExpired && !isRevoked) {
    peersOf(tls)?.add(socket, certificate);
    const peer = peerOf(certificate);
    const isUnclear = requiresPurpose && peer !== undefined && peer.purposes === undefined;
    const refusal = isUnclear ? certificateRefusal(noPurposeText(peer.name)) : null;
    return { certificate: peer && { ...peer, id: certificateId(certificate) }, refusal, isLocal: false };
  }
  const ownCode = isRevoked ? 'CERT_REVOKED' : 'CERT_HAS_EXPIRED';
  const code = socket.authorized ? ownCode : String(socket.authorizationError);
  const { reason, hint } = explainTls({ code, message: code }, 'client') ?? { reason: code, hint: '' };
  // The audit log should say whose certificate is still in use.
  const name = code === 'CERT_REVOKED' || code === 'CERT_HAS_EXPIRED' ? peerOf(certificate)?.name : undefined;
  const named = name === undefined ? reason : `${reason} (CN=${name})`;
  return { refusal: certificateRefusal(named, hint, code === 'CERT_REVOKED' || undefined), isLocal: false };
}

export interface TlsPortOptions extends Pick<ListenOptions, 'localPaths' | 'isOwnToken' | 'onRefused'> {
  readonly tls: TlsIdentity;
  readonly sockets: Connections;
  readonly handshakeTimeoutMs: number;
}

type Accept = (socket: Socket) => void;

/** Whether a server in clear text received TLS. */
export function isTls(error: { readonly rawPacket?: Buffer }): boolean {
  return error.rawPacket?.[0] === HANDSHAKE;
}

export class TlsPort {
  private readonly peers = new WeakMap<Socket, Peer>();
  /** TCP connections during the handshake, by the address of the client. */
  private readonly handshaking = new Map<string, Socket>();
  private readonly secure: TlsServer;
  private material: TlsMaterial;
  private readonly accept: Accept;

  /** Takes over the new connections of `server`. */
  constructor(
    server: Server,
    private readonly options: TlsPortOptions,
  ) {
    const { tls, handshakeTimeoutMs } = options;
    const handlers = server.listeners('connection') as Accept[];
    this.accept = (socket) => handlers.forEach((handler) => handler.call(server, socket));
    server.removeAllListeners('connection');
    // A connection whose upgrade was ignored comes again.
    server.on('connection', (socket: Socket) => {
      if (this.peers.has(socket)) this.accept(socket);
      else this.detectTls(socket);
    });
    this.material = tls.material;
    this.secure = createServer({
      ...contextOptions(this.material),
      // An agent that has not joined yet gets its authority later.
      requestCert: tls.verify !== 'none' && (this.material.ca.length > 0 || this.material.identity === null),
      rejectUnauthorized: false,
      handshakeTimeout: timerMs(handshakeTimeoutMs),
      ALPNProtocols: ['http/1.1'],
    });
    this.secure.on('secureConnection', (socket) => this.secured(socket));
    this.secure.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // The socket is closed then and has no address: `startTls` reports it.
      if (error.code === 'ECONNRESET') return void socket.destroy();
      this.handshaking.delete(remoteOf(socket));
      const reason = explainTls(error, 'client')?.reason ?? error.message;
      this.report(socket, causeOfAlert(error.code) === '' ? this.withDoubts(reason, hostOf(socket)) : reason);
      socket.destroy();
    });
  }

  /** Why a request is rejected; null if it is not. */
  refusalOf({ socket, url = '/' }: IncomingMessage): Refusal | null {
    const { refusal, isLocal: mayUseLocal } = this.peers.get(socket)!;
    if (refusal === null || (mayUseLocal && this.options.localPaths?.has(splitTarget(url).path) === true)) return null;
    this.report(socket, refusal.text);
    return refusal;
  }

  /** Whether a request lacks only a certificate, and has a token of this server in its place. */
  hasTokenInstead({ socket, headers: { authorization = '' } }: IncomingMessage): boolean {
    if (this.peers.get(socket)!.refusal !== NO_CERTIFICATE) return false;

    const token = /^Bearer (\S+)$/.exec(authorization)?.[1];
    return token !== undefined && this.options.isOwnToken?.(token) === true;
  }

  certificateOf(socket: Socket): PeerCertificate | undefined {
    return this.peers.get(socket)?.certificate;
  }

  private detectTls(socket: Socket): void {
    const { sockets, handshakeTimeoutMs } = this.options;
    sockets.add(socket, 'handshake');
    socket.on('error', () => undefined);
    const timer = startTimer(() => socket.destroy(), handshakeTimeoutMs).unref();
    socket.once('close', () => clearTimeout(timer));
    socket.once('readable', () => {
      clearTimeout(timer);
      const first = socket.read() as Buffer | null;
      if (first === null) return void socket.destroy();
      socket.unshift(first);
      if (first[0] === HANDSHAKE) this.startTls(socket);
      else this.clearText(socket);
    });
  }

  private startTls(socket: Socket): void {
    const { material } = this.options.tls;
    if (material !== this.material) {
      this.material = material;
      this.secure.setSecureContext(contextOptions(material));
    }
    const remote = remoteOf(socket);
    this.handshaking.set(remote, socket);
    // A client may leave during the handshake; afterwards HTTP allows half-closed connections.
    socket.allowHalfOpen = false;
    const host = hostOf(socket);
    socket.once('close', () => {
      if (this.handshaking.delete(remote)) this.options.onRefused?.(remote, this.withDoubts(SILENT, host));
    });
    this.secure.emit('connection', socket);
  }

  private secured(socket: TLSSocket): void {
    const { sockets, tls } = this.options;
    socket.allowHalfOpen = true;
    const remote = remoteOf(socket);
    const raw = this.handshaking.get(remote);
    this.handshaking.delete(remote);
    if (raw !== undefined) sockets.release(raw);
    const peer = clientOf(socket, tls);
    this.peers.set(socket, peer);
    const sinceMs = performance.now();
    const host = hostOf(socket);
    socket.once('close', () => {
      const isSudden = socket.bytesRead === 0 && performance.now() - sinceMs < SUDDEN_MS;
      if (isSudden) this.options.onRefused?.(remote, this.withDoubts(SILENT, host));
    });
    this.accept(socket);
  }

  private clearText(socket: Socket): void {
    const { tls, localPaths } = this.options;
    const local = localPaths !== undefined && isLocalConnection(socket);
    const refusal = tls.supportsDowngrade ? null : { status: 400, text: NEEDS_TLS };
    this.peers.set(socket, { refusal, isLocal: local });
    if (refusal === null || local) return this.accept(socket);
    this.report(socket, 'the client does not use TLS');
    answerRaw(socket, refusal.status, `${refusal.text}\n`);
  }

  private withDoubts(reason: string, host: string | undefined): string {
    const { identity } = this.material;
    return identity === null ? reason : `${reason}: ${doubtsAbout(identity, host)}`;
  }

  private report(socket: Socket, reason: string): void {
    this.options.onRefused?.(remoteOf(socket), reason);
  }
}
