/**
 * TLS sessions of outbound connections, by address. A client that reconnects resumes its session: neither end checks
 * certificates again, which is most of the work of a handshake. New certificates start new sessions.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { connect, type SecureContext, type TLSSocket } from 'node:tls';
import { startTimer } from '../../base/long-timer.js';
import type { Purpose } from '../../base/peer-certificate.js';
import { clientOptions, peersOf, type TlsIdentity } from '../tls/tls.js';

const MAX_SESSIONS = 100;

interface Session {
  readonly ticket: Buffer;
  /** That of the server, which a resumed connection does not have. */
  readonly certificate: X509Certificate | undefined;
}

const known = new WeakMap<SecureContext, Map<string, Session>>();

interface ServerAddress {
  readonly host: string;
  readonly port: number;
  readonly localAddress?: string;
  /** What the certificate of the server must be for; absent: anything. */
  readonly server?: Purpose | undefined;
  /** Timeout of the TCP connection; absent: that of the system. */
  readonly connectTimeoutMs?: number;
}

/** Node's types lack this method. */
type ResumableSocket = TLSSocket & { setSession(session: Buffer): void };

/** Opens a connection with TLS. */
export function connectWithSession(tls: TlsIdentity, options: ServerAddress): TLSSocket {
  const { server, connectTimeoutMs, ...place } = options;
  const { host, port } = place;
  const trust = clientOptions(tls, server);
  const sessions = known.get(trust.secureContext) ?? new Map<string, Session>();
  known.set(trust.secureContext, sessions);
  const address = `${host} ${port} ${server ?? ''}`;
  const peers = peersOf(tls);
  const former = sessions.get(address);
  const session =
    former?.certificate !== undefined && peers?.isRevoked(former.certificate) === true ? undefined : former;
  const servername = isIP(host) === 0 ? host : '';
  const socket = connect({ ...place, ...trust, servername });
  if (connectTimeoutMs !== undefined) {
    const timer = startTimer(() => socket.destroy(new Error('the connection timed out')), connectTimeoutMs);
    for (const event of ['connect', 'close'] as const) socket.once(event, () => clearTimeout(timer));
  }
  let certificate = session?.certificate;
  socket.once('secureConnect', () => {
    if (peers === null || tls.verify === 'none') return;
    if (!socket.isSessionReused()) certificate = new X509Certificate(socket.getPeerCertificate().raw);
    if (certificate !== undefined) peers.add(socket, certificate);
  });
  if (session === undefined) {
    // Node emits sessions only of servers whose certificate was accepted.
    socket.on('session', (fresh) => {
      if (sessions.size >= MAX_SESSIONS) sessions.clear();
      sessions.set(address, { ticket: fresh, certificate });
    });
  } else {
    (socket as ResumableSocket).setSession(session.ticket); // as an option of `connect`, Node would decode it twice
    socket.once('secureConnect', () => {
      if (!socket.isSessionReused()) sessions.delete(address);
    });
  }
  return socket;
}
