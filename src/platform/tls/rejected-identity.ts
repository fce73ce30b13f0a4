/** Why peers reject the certificate of this process. Many disconnect without an alert, as Node's clients do. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { ARTICLES } from '../../base/peer-certificate.js';
import { type Certificate, peerOf } from './certificates.js';

/** The alerts of TLS about the certificate of their receiver (RFC 8446, 6.2). Empty: they state no cause. */
const ALERTS: Readonly<Record<string, string>> = {
  UNKNOWN_CA: ': it does not trust the authority that issued it',
  CERTIFICATE_EXPIRED: ': it has expired',
  CERTIFICATE_REVOKED: ': it is revoked',
  UNSUPPORTED_CERTIFICATE: ': it is not meant for this use',
  BAD_CERTIFICATE: '',
  CERTIFICATE_UNKNOWN: '',
};

/** The cause of a received alert by the code of its error; null if it is not about the certificate. */
export function causeOfAlert(code = ''): string | null {
  return ALERTS[/_ALERT_(\w+)$/.exec(code)?.[1] ?? ''] ?? null;
}

/** Why a certificate is not valid for a host; null if it is. */
export function otherNames(certificate: X509Certificate, host: string): string | null {
  if ((isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined) return null;
  return `it is for ${certificate.subjectAltName ?? 'no host'}, not for ${host}`;
}

/**
 * What a client may object to in a certificate. `host`: the name or address to which it has connected; absent: unknown.
 * If the certificate is valid here, the result is what else clients compare: purpose and authority.
 */
export function doubtsAbout({ cert }: Certificate, host?: string, nowMs = Date.now()): string {
  const certificate = new X509Certificate(cert);
  const { validFrom, validTo, issuer } = certificate;
  if (Date.parse(validTo) < nowMs) return `it has expired on ${validTo}`;
  if (Date.parse(validFrom) > nowMs) return `it is valid only from ${validFrom}`;
  const fault = host === undefined ? null : otherNames(certificate, host);
  if (fault !== null) return fault;
  const stated = (peerOf(certificate)?.purposes ?? []).map((purpose) => ARTICLES[purpose]).join(' and ');
  const purpose = stated === '' ? 'does not say what it is for' : `is for ${stated}`;
  return `it ${purpose}, and ${JSON.stringify(issuer.replaceAll('\n', ', '))} has issued it`;
}
