/** The revoked certificates that a process knows of, and its open connections, which end when their peer is revoked. */
import { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { certificateId } from './revocation.js';

export class TrustedPeers {
  /** Results of `certificateId`. A revocation is never undone. */
  readonly revoked = new Set<string>();
  private readonly sockets = new Map<Duplex, X509Certificate>();

  isRevoked(certificate: X509Certificate): boolean {
    return this.revoked.size > 0 && this.revoked.has(certificateId(certificate));
  }

  /** Watches a connection whose peer has this verified certificate. */
  add(socket: Duplex, certificate: X509Certificate): void {
    this.sockets.set(socket, certificate);
    socket.once('close', () => this.sockets.delete(socket));
  }

  revoke(ids: Iterable<string>): void {
    const before = this.revoked.size;
    for (const id of ids) this.revoked.add(id);
    if (this.revoked.size > before) this.close((certificate) => this.isRevoked(certificate));
  }

  /**
   * After an authority was removed, only connections stay whose certificate one of these has signed. Peers with an
   * intermediate authority of their own reconnect.
   */
  keepIssuedBy(authorities: readonly string[]): void {
    const issuers = authorities.map((pem) => new X509Certificate(pem));
    this.close((one) => !issuers.some((issuer) => one.checkIssued(issuer) && one.verify(issuer.publicKey)));
  }

  private close(isRejected: (certificate: X509Certificate) => boolean): void {
    for (const [socket, certificate] of this.sockets) if (isRejected(certificate)) socket.destroy();
  }
}
