/** The authorities and revocations of a directory, and the files by which machines, users and etcd trust them. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readJsonFile, readTextFile } from '../../../platform/settings/text-file.js';
import { type Certificate, revocationList, revocationListInDer } from '../../../platform/tls/certificates.js';
import { FILES } from './configuration.js';
import { membersIn } from './etcd.js';
import { revocationsIn } from './issued.js';
import { writeFile } from './write-file.js';

export const AUTHORITY_KEY = 'ca.key';
const ROTATION = 'rotation.json';

/** What `mete certs rotate` has done. While it runs, both authorities are trusted. */
export interface Rotation {
  readonly running?: { readonly stage: 'trust' | 'issue'; readonly former: Certificate; readonly next: Certificate };
  /** The certificates of replaced authorities. */
  readonly retired: readonly string[];
}

export function rotationIn(dir: string): Rotation {
  const path = join(dir, ROTATION);
  return existsSync(path) ? (readJsonFile(path, '--dir') as Rotation) : { retired: [] };
}

export function writeRotation(dir: string, rotation: Rotation): void {
  writeFile(join(dir, ROTATION), `${JSON.stringify(rotation, null, 2)}\n`, true);
}

/** `cert` is all of `ca.crt`, whose first certificate is the one that issues. Throws MeteError. */
export function readAuthority(dir: string): Certificate {
  const hint = 'run mete certs init first, or set --dir';
  return {
    cert: readTextFile(join(dir, FILES.ca), '--dir', hint),
    key: readTextFile(join(dir, AUTHORITY_KEY), '--dir', hint),
  };
}

export function firstCertificate(pem: string): string {
  return new X509Certificate(pem).toString();
}

/** The authority that issues comes first. */
function trustedIn(dir: string): [Certificate, ...Certificate[]] {
  const { running } = rotationIn(dir);
  if (running === undefined) return [readAuthority(dir)];

  const { stage, former, next } = running;
  return stage === 'trust' ? [former, next] : [next, former];
}

/** etcd cannot read a `ca.crt` with revocation lists. It compares only serial numbers, so one list is enough. */
export function writeEtcdTrust(dir: string, member: string): void {
  const trusted = trustedIn(dir);
  writeFile(join(dir, member, FILES.etcdAuthority), trusted.map(({ cert }) => firstCertificate(cert)).join(''));
  writeFile(join(dir, member, FILES.etcdRevocations), revocationListInDer(trusted[0], revocationsIn(dir)));
}

/** The authorities that an operator has appended to `ca.crt`, each with the lists that follow it. */
function foreignIn(text: string, own: readonly string[]): string[] {
  const known = new Set(own.map(firstCertificate));
  const entries = text.match(/-----BEGIN CERTIFICATE-----[^]*?(?=-----BEGIN CERTIFICATE-----|$)/g) ?? [];
  return entries.filter((entry) => !known.has(firstCertificate(entry)));
}

/** Writes each `ca.crt` in the directory, and the files of etcd. */
export function writeTrust(dir: string): void {
  const trusted = trustedIn(dir);
  const { retired } = rotationIn(dir);
  const revoked = revocationsIn(dir);
  // If there is any list, OpenSSL requires one of each authority.
  const listOf = (authority: Certificate): string => (revoked.length === 0 ? '' : revocationList(authority, revoked));

  const text = [
    ...trusted.map((authority) => firstCertificate(authority.cert) + listOf(authority)),
    // A job keeps the issuer and serial number of the certificate that submitted it, so only a list in the name of the
    // replaced authority stops it. No connection uses that list, and masters do not check its signature.
    ...retired.map((cert) => listOf({ cert, key: trusted[0].key })),
    ...foreignIn(readAuthority(dir).cert, [...trusted.map(({ cert }) => cert), ...retired]),
  ].join('');

  const places = readdirSync(dir).filter((name) => existsSync(join(dir, name, FILES.ca)));
  for (const place of ['.', ...places]) writeFile(join(dir, place, FILES.ca), text);
  for (const { name } of membersIn(dir)) if (existsSync(join(dir, name))) writeEtcdTrust(dir, name);
}
