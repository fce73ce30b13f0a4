/** The certificates that the authority of a directory has issued and revoked. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import type { Purpose } from '../../../base/peer-certificate.js';
import { readJsonFile } from '../../../platform/settings/text-file.js';
import { peerOf, type Revocation } from '../../../platform/tls/certificates.js';
import { isNameOfPurpose } from '../../../platform/tls/purposes.js';
import { FILES } from './configuration.js';
import { writeFile } from './write-file.js';

/**
 * Lists every issued certificate, because one stays valid after it is renewed or its directory is removed. Earlier
 * releases listed only renewed ones, hence the name of the file.
 */
const ISSUED = 'renewed.json';

const REVOKED = 'revoked.json';

/** Every machine can use its certificate for itself. */
export const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

/** The hosts of an existing certificate. */
export function hostsIn(certificate: X509Certificate): string[] {
  const names = certificate.subjectAltName?.split(', ') ?? [];
  const hosts = names.map((entry) => entry.replace(/^(DNS|IP Address):/, '')).filter((host) => !isNameOfPurpose(host));
  return hosts.map((host) => (isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host));
}

/** The certificates of a directory, by name. */
export function certificatesIn(dir: string): Map<string, X509Certificate> {
  const names = readdirSync(dir).filter((name) => existsSync(join(dir, name, FILES.cert)));
  return new Map(names.map((name) => [name, new X509Certificate(readFileSync(join(dir, name, FILES.cert)))]));
}

/** The purpose that a certificate states; null: none, as those of earlier versions. */
export function purposeIn(certificate: X509Certificate): Purpose | null {
  return peerOf(certificate)?.purposes?.[0] ?? null;
}

/** The hosts by which other machines reach the holder of a certificate. */
export function remoteHosts(hosts: readonly string[]): string[] {
  return hosts.filter((host) => !LOOPBACK.includes(host));
}

export type Issued = readonly [name: string, serialNumber: string, purpose?: Purpose | null];

/** The listed certificates, and those in the directory that an earlier release has not listed. */
export function issuedIn(dir: string, known: ReadonlyMap<string, X509Certificate>): Issued[] {
  const path = join(dir, ISSUED);
  const listed = existsSync(path) ? (readJsonFile(path, '--dir') as Issued[]) : [];
  const keys = new Set(listed.map(([name, serialNumber]) => `${name}/${serialNumber}`));
  const unlisted = [...known].filter(([name, { serialNumber }]) => !keys.has(`${name}/${serialNumber}`));
  return [...listed, ...unlisted.map(([name, found]): Issued => [name, found.serialNumber, purposeIn(found)])];
}

export function writeIssued(dir: string, issued: readonly Issued[]): void {
  writeFile(join(dir, ISSUED), `${JSON.stringify(issued)}\n`);
}

export function revocationsIn(dir: string): Revocation[] {
  const path = join(dir, REVOKED);
  return existsSync(path) ? (readJsonFile(path, '--dir') as Revocation[]) : [];
}

export function writeRevocations(dir: string, revoked: readonly Revocation[]): void {
  writeFile(join(dir, REVOKED), `${JSON.stringify(revoked, null, 2)}\n`);
}
