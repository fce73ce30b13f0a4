/**
 * Admits clients to the native port of a listener that requires authentication. uWebSockets.js collects a frame of any
 * permitted size, from anyone, before it reports it. So the HTTP port gives a client a ticket, and the native port
 * accepts it once, with a proof that the client knows the secret of its principal. The usual authentication follows.
 * Other clients use the HTTP port.
 */
import { type FailureLimit, hostOf } from '../../base/failure-limit.js';
import { Tickets } from '../../base/tickets.js';
import type { Credentials } from '../tls/password-hash.js';
import { admissionProof, isProof } from './link-proof.js';
import type { LinkAdmission } from './transport.js';

export interface LinkAdmissionOptions {
  /** Principals with a hashed secret are not admitted: to check a proof takes the secret. */
  readonly credentials: Credentials;
  readonly failures?: FailureLimit | undefined;
  /** Absent: the system's clock. */
  readonly now?: () => number;
}

/** The value of the header with a proof. */
export function printProof(principal: string, proof: Uint8Array): string {
  return [Buffer.from(principal), proof].map((part) => Buffer.from(part).toString('base64url')).join('.');
}

export function createLinkAdmission(options: LinkAdmissionOptions): LinkAdmission {
  const { credentials, failures, now = () => performance.now() } = options;
  const tickets = new Tickets<true>(now);
  return {
    issue: () => tickets.issue(true),
    admits(remote, ticket, text) {
      if (tickets.redeem(ticket) === undefined) return false;
      const [principal = '', proof = ''] = text.split('.').map((part) => Buffer.from(part, 'base64url'));
      const name = principal.toString();
      const address = hostOf(remote);
      if ((failures?.waitMs(now(), address, name) ?? 0) > 0) return false;
      const secret = credentials.get(name);
      if (secret !== undefined && typeof secret !== 'string') return false;
      const isRight = isProof(Buffer.from(proof), admissionProof(secret ?? '', ticket, name)) && secret !== undefined;
      if (!isRight) failures?.failed(now(), address, name);
      return isRight;
    },
  };
}
