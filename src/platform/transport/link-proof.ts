/**
 * The HMAC proofs of the authentication: computed by both sides from the secret, both nonces and the principal. If the
 * server has only a hash of the secret, the proof of the client contains its key, encrypted with that HMAC.
 * Comparison takes constant time.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { digestOf, type PasswordHash } from '../tls/password-hash.js';

export const NONCE_BYTES = 32;

export interface Exchanged {
  /** Nonce of the side that opened the connection. */
  readonly clientNonce: Uint8Array;
  readonly serverNonce: Uint8Array;
  readonly principal: string;
}

export function newNonce(): Uint8Array {
  return new Uint8Array(randomBytes(NONCE_BYTES));
}

/** The proof of one side. */
export function proofOf(side: 'client' | 'server', secret: string | Uint8Array, exchanged: Exchanged): Uint8Array {
  const mac = createHmac('sha256', secret).update(`mete ${side}`);
  mac.update(exchanged.clientNonce).update(exchanged.serverNonce).update(exchanged.principal);
  return new Uint8Array(mac.digest());
}

function masked(key: Uint8Array, digest: Uint8Array, exchanged: Exchanged): Uint8Array {
  const mask = proofOf('client', digest, exchanged);
  return mask.map((byte, i) => byte ^ key[i]!);
}

/** The proof of a client whose server has a hash of the secret. */
export function proofOfKey(clientKey: Uint8Array, exchanged: Exchanged): Uint8Array {
  return masked(clientKey, digestOf(clientKey), exchanged);
}

export function isProofOfKey(given: Uint8Array, { clientDigest }: PasswordHash, exchanged: Exchanged): boolean {
  if (given.length !== clientDigest.length) return false;
  return isProof(digestOf(masked(given, clientDigest, exchanged)), clientDigest);
}

/** The proof of a client for a ticket of the server. */
export function admissionProof(secret: string, ticket: string, principal: string): Uint8Array {
  return new Uint8Array(createHmac('sha256', secret).update(`mete admission ${ticket} ${principal}`).digest());
}

export function isProof(given: Uint8Array, wanted: Uint8Array): boolean {
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}
