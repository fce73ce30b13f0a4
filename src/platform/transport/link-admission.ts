/**
 * Admits clients to the native port of a listener that requires authentication. uWebSockets.js collects a frame of any
 * permitted size, from anyone, before it reports it. So the HTTP port gives a client a ticket, and the native port
 * accepts it once, with a proof that the client knows the secret of its principal. The usual authentication follows.
 * Other clients use the HTTP port.
 */
import { randomBytes } from 'node:crypto';
import { type FailureLimit, hostOf } from '../../base/failure-limit.js';
import type { Credentials } from '../tls/password-hash.js';
import { admissionProof, isProof } from './link-proof.js';
import type { LinkAdmission } from './transport.js';

/** A client connects at once. */
const VALID_MS = 10_000;

/** Beyond this number the oldest is dropped; its client connects to the HTTP port. */
const MAX_TICKETS = 100_000;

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
  /** When they expire, in the order of their issue. */
  const tickets = new Map<string, number>();
  return {
    issue() {
      const nowMs = now();
      for (const [ticket, untilMs] of tickets) {
        if (untilMs > nowMs && tickets.size < MAX_TICKETS) break;
        tickets.delete(ticket);
      }
      const ticket = randomBytes(18).toString('base64url');
      tickets.set(ticket, nowMs + VALID_MS);
      return ticket;
    },
    admits(remote, ticket, text) {
      const untilMs = tickets.get(ticket) ?? 0;
      if (!tickets.delete(ticket) || untilMs <= now()) return false;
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
