/**
 * Makes X.509 certificates (RFC 5280) and revocation lists for a cluster. Keys are on the curve P-256, signatures are
 * ECDSA with SHA-256: all clients of TLS 1.2 know them, and a handshake costs the server little.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import { addressBytes } from '../../base/host-port.js';
import type { PeerCertificate, Purpose } from '../../base/peer-certificate.js';
import { bits, implicit, integer, octets, oid, pem, sequence, set, tagged, text, time, TRUE } from './der.js';
import { dnsNamesIn, namesOfPurposes, purposesIn } from './purposes.js';

/** In PEM. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface Subject {
  /** Common name: the principal of clients that present the certificate. */
  readonly name: string;
  /** Host names and IP addresses at which a server may present it. */
  readonly hosts?: readonly string[];
  /** Absent: the certificate states no purpose. */
  readonly purposes?: readonly Purpose[] | undefined;
  readonly days: number;
}

const DAY_MS = 24 * 3600 * 1000;
/** Certificates are valid from one hour before their issue, for machines whose clocks differ. */
const SKEW_MS = 3600 * 1000;

const ECDSA_SHA256 = sequence(oid('1.2.840.10045.4.3.2'));
const VERSION_2 = integer(Buffer.from([1]));
const VERSION_3 = tagged(0, integer(Buffer.from([2])));

/** Bits of the key usage, from the left (RFC 5280, 4.2.1.3). */
const SIGNS_CONNECTIONS = bits(Buffer.from([0x80]), 7);
const SIGNS_CERTIFICATES = bits(Buffer.from([0x06]), 1);

function nameOf(name: string): Buffer {
  return sequence(set(sequence(oid('2.5.4.3'), text(name))));
}

function extension(id: string, value: Uint8Array, isCritical = false): Buffer {
  return sequence(oid(id), ...(isCritical ? [TRUE] : []), octets(value));
}

function keyIdOf(publicKey: KeyObject): Buffer {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest()
    .subarray(0, 20);
}

function alternativeNames(hosts: readonly string[]): Buffer {
  const names = hosts.map((host) => (isIP(host) ? implicit(7, addressBytes(host)) : implicit(2, Buffer.from(host))));
  return extension('2.5.29.17', sequence(...names));
}

function signed(content: Buffer, key: KeyObject): Buffer {
  return sequence(content, ECDSA_SHA256, bits(sign('sha256', content, key)));
}

interface Issuer {
  readonly name: string;
  readonly key: KeyObject;
}

const newKeyPair = () => generateKeyPairSync('ec', { namedCurve: 'prime256v1' });

const printKey = (privateKey: KeyObject): string => privateKey.export({ type: 'pkcs8', format: 'pem' });

/** A private key in PEM. */
export function newKey(): string {
  return printKey(newKeyPair().privateKey);
}

function make(subject: Subject, issuer: Issuer | null, extensions: readonly Buffer[], nowMs: number): Certificate {
  const { publicKey, privateKey } = newKeyPair();
  const signer = issuer ?? { name: subject.name, key: privateKey };
  return { cert: certify(publicKey, subject, signer, extensions, nowMs), key: printKey(privateKey) };
}

function certify(
  publicKey: KeyObject,
  subject: Subject,
  { name, key }: Issuer,
  extensions: readonly Buffer[],
  nowMs: number,
): string {
  const content = sequence(
    VERSION_3,
    integer(Buffer.concat([Buffer.from([0x40]), randomBytes(15)])),
    ECDSA_SHA256,
    nameOf(name),
    sequence(time(new Date(nowMs - SKEW_MS)), time(new Date(nowMs + subject.days * DAY_MS))),
    nameOf(subject.name),
    publicKey.export({ type: 'spki', format: 'der' }),
    tagged(
      3,
      sequence(
        ...extensions,
        extension('2.5.29.14', octets(keyIdOf(publicKey))),
        extension('2.5.29.35', sequence(implicit(0, keyIdOf(createPublicKey(key))))),
      ),
    ),
  );
  return pem('CERTIFICATE', signed(content, key));
}

/** A certificate authority for one cluster. */
export function createAuthority(subject: Subject, nowMs = Date.now()): Certificate {
  const constraints = extension('2.5.29.19', sequence(TRUE, integer(Buffer.from([0]))), true);
  return make(subject, null, [constraints, extension('2.5.29.15', SIGNS_CERTIFICATES, true)], nowMs);
}

const SERVER_AUTHENTICATION = oid('1.3.6.1.5.5.7.3.1');
const CLIENT_AUTHENTICATION = oid('1.3.6.1.5.5.7.3.2');

/** Masters and agents are servers and clients. */
function extensionsOf({ hosts = [], purposes = [] }: Subject): Buffer[] {
  const isServer = purposes.length === 0 || purposes.some((purpose) => purpose !== 'user');
  const names = [...hosts, ...namesOfPurposes(purposes)];
  return [
    extension('2.5.29.19', sequence(), true),
    extension('2.5.29.15', SIGNS_CONNECTIONS, true),
    extension('2.5.29.37', sequence(...(isServer ? [SERVER_AUTHENTICATION] : []), CLIENT_AUTHENTICATION)),
    ...(names.length === 0 ? [] : [alternativeNames(names)]),
  ];
}

/** The common name of a certificate's subject. */
export function commonName({ subject }: Pick<X509Certificate, 'subject'>): string {
  // OpenSSL escapes control characters in names, but not U+2028, which is a line end for `$` and `.`.
  return unescaped(/(?:^|\n)CN=([^\n]*)/.exec(subject)?.[1] ?? '');
}

/** A name that OpenSSL has escaped (RFC 2253, 2.4): `Doe\, John`, `\0A`. */
function unescaped(name: string): string {
  return name.replace(/\\(?:([\dA-F]{2})|([^]))/g, (_all, code: string | undefined, character: string) => {
    return code === undefined ? character : String.fromCharCode(parseInt(code, 16));
  });
}

/** What a verified certificate says about its owner; undefined if it has no common name. */
export function peerOf(certificate: Pick<X509Certificate, 'subject' | 'subjectAltName'>): PeerCertificate | undefined {
  const name = commonName(certificate);
  return name === '' ? undefined : { name, ...purposesIn(dnsNamesIn(certificate.subjectAltName)) };
}

function issuerOf({ cert, key }: Certificate): Issuer {
  return { name: commonName(new X509Certificate(cert)), key: createPrivateKey(key) };
}

/** A certificate signed by an authority of `createAuthority`. */
export function issueCertificate(authority: Certificate, subject: Subject, nowMs = Date.now()): Certificate {
  return make(subject, issuerOf(authority), extensionsOf(subject), nowMs);
}

/** The same for a key that its owner keeps. */
export function certifyKey(authority: Certificate, publicKey: KeyObject, subject: Subject, nowMs = Date.now()): string {
  return certify(publicKey, subject, issuerOf(authority), extensionsOf(subject), nowMs);
}

/** A certificate signed with its own key. Clients must know it. */
export function selfSignedCertificate(subject: Subject, nowMs = Date.now()): Certificate {
  return make(subject, null, extensionsOf(subject), nowMs);
}

export interface Revocation {
  /** In hexadecimal. */
  readonly serialNumber: string;
  readonly atMs: number;
}

/** A list of revoked certificates. It expires with the authority: servers with an expired list reject all clients. */
export function revocationList(authority: Certificate, revoked: readonly Revocation[], nowMs = Date.now()): string {
  return pem('X509 CRL', revocationListInDer(authority, revoked, nowMs));
}

export function revocationListInDer(
  authority: Certificate,
  revoked: readonly Revocation[],
  nowMs = Date.now(),
): Buffer {
  const { name, key } = issuerOf(authority);
  const end = new Date(new X509Certificate(authority.cert).validTo);
  const entries = revoked.map(({ serialNumber, atMs }) =>
    sequence(integer(Buffer.from(serialNumber, 'hex')), time(new Date(atMs))),
  );
  const content = sequence(
    ...[VERSION_2, ECDSA_SHA256, nameOf(name), time(new Date(nowMs - SKEW_MS)), time(end)],
    ...(entries.length === 0 ? [] : [sequence(...entries)]),
    tagged(
      0,
      sequence(
        extension('2.5.29.35', sequence(implicit(0, keyIdOf(createPublicKey(key))))),
        extension('2.5.29.20', integer(Buffer.from(nowMs.toString(16).padStart(12, '0'), 'hex'))),
      ),
    ),
  );
  return signed(content, key);
}
