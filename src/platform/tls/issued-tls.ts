/** The TLS identity of a master or agent whose certificate comes from the cluster's own authority, and is renewed. */
import { createSecureContext } from 'node:tls';
import type { Certificate } from './certificates.js';
import { contextOptions, type TlsIdentity, type TlsMaterial } from './tls.js';
import { TrustedPeers } from './trusted-peers.js';

function materialOf(identity: Certificate | null, ca: readonly string[]): TlsMaterial {
  const content = { identity, ca, crl: [] };
  return { ...content, client: createSecureContext(contextOptions(content)) };
}

export class IssuedTls implements TlsIdentity {
  readonly verify = 'server';
  /** Clients on this machine use clear text. The listener refuses that from other machines (`allowsClearText`). */
  readonly supportsDowngrade = true;
  readonly peers = new TrustedPeers();
  readonly revoked = this.peers.revoked;
  material = materialOf(null, []);

  /** The authority follows in the chain, because those who join know only its digest. */
  use({ cert, key }: Certificate, ca: string): void {
    const isOtherAuthority = !this.material.ca.includes(ca);
    this.material = materialOf({ cert: cert + ca, key }, [ca]);
    if (isOtherAuthority) this.peers.keepIssuedBy([ca]);
  }
}
