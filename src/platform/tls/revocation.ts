/**
 * Looks up certificates in revocation lists (RFC 5280, 5.1). OpenSSL does so for new connections; this is for work that
 * outlasts the connection that submitted it.
 */
import { createHash, type X509Certificate } from 'node:crypto';
import { type DerValue, readValues } from './der.js';

const INTEGER = 0x02;
const SEQUENCE = 0x30;

/** The fields of the signed part of a certificate or revocation list. */
function signedFields(bytes: Uint8Array): DerValue[] {
  const [whole] = readValues(bytes);
  const [signed] = readValues(whole?.content);
  return readValues(signed?.content);
}

function idOf(issuer: DerValue, serialNumber: DerValue): string {
  const authority = createHash('sha256').update(issuer.content).digest('hex').slice(0, 16);
  return `${authority}:${Buffer.from(serialNumber.content).toString('hex')}`;
}

/** Identifies a certificate as revocation lists do: by issuer and serial number. */
export function certificateId({ raw }: Pick<X509Certificate, 'raw'>): string {
  const fields = signedFields(raw);
  const serialNumber = fields.find(({ tag }) => tag === INTEGER);
  const [, issuer] = fields.filter(({ tag }) => tag === SEQUENCE);
  return serialNumber === undefined || issuer === undefined ? '' : idOf(issuer, serialNumber);
}

/** The results of `certificateId` for the certificates in a revocation list in PEM. */
export function revokedIdsIn(pem: string): string[] {
  const fields = signedFields(Buffer.from(pem.replace(/-----[^-]+-----/g, ''), 'base64'));
  const [, issuer, entries] = fields.filter(({ tag }) => tag === SEQUENCE);
  if (issuer === undefined) return [];
  const serialNumbers = readValues(entries?.content).flatMap(({ content }) => readValues(content).slice(0, 1));
  return serialNumbers.map((serialNumber) => idOf(issuer, serialNumber));
}
