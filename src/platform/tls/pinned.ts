/**
 * URLs that contain the certificate of their server, in the fragment, which is never sent. Jobs serve code and inputs
 * to agents with a certificate made for the job. Tasks receive the certificate in these URLs, through the master. So
 * the machine of a client needs no certificate of the cluster.
 */
import { X509Certificate } from 'node:crypto';
import { pem } from './der.js';
import { type TlsIdentity, trusting } from './tls.js';

const MARK = '#cert=';

/** The fragment for a certificate in PEM. */
export function pinOf(certificate: string): string {
  return `${MARK}${new X509Certificate(certificate).raw.toString('base64url')}`;
}

/** Options of node:https for a URL; empty for those without a certificate. */
export function pinOptions(url: string): { readonly ca?: string; readonly checkServerIdentity?: () => undefined } {
  const at = url.indexOf(MARK);
  if (at < 0) return {};
  const ca = pem('CERTIFICATE', Buffer.from(url.slice(at + MARK.length), 'base64url'));
  return { ca, checkServerIdentity: () => undefined };
}

/** The identity of a client of the URL; null for a URL without a certificate. */
export function pinnedIdentity(url: string): TlsIdentity | null {
  const { ca } = pinOptions(url);
  return ca === undefined ? null : { ...trusting(ca), acceptsAnyName: true };
}
