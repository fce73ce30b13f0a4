/**
 * A token for joining a cluster: `METE1.<digest of the authority>.<secret>`. The digest lets its holder recognize the
 * master before it sends the secret, and the secret admits the holder.
 */
import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { invalid } from '../../base/errors.js';

/** Of the digest and of the secret. */
const BYTES = 16;
const FORM = /^METE1\.([\w-]{22})\.([\w-]{22})$/;

export interface JoinToken {
  readonly authority: string;
  readonly secret: string;
}

export function shortDigest(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest().subarray(0, BYTES).toString('base64url');
}

export function digestOfAuthority(certificate: string | Uint8Array): string {
  return shortDigest(new X509Certificate(certificate).raw);
}

export function newJoinToken(authority: string): JoinToken {
  return { authority: digestOfAuthority(authority), secret: randomBytes(BYTES).toString('base64url') };
}

export function printJoinToken({ authority, secret }: JoinToken): string {
  return `METE1.${authority}.${secret}`;
}

/** Throws MeteError INVALID_ARGUMENT, which does not repeat the text. */
export function readJoinToken(text: string, source: string): JoinToken {
  const [, authority, secret] = FORM.exec(text.trim()) ?? [];
  if (authority !== undefined && secret !== undefined) return { authority, secret };
  throw invalid(source, undefined, 'it is not a whole token', 'copy all 51 characters from METE1. on');
}
