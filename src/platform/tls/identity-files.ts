/** Reads the certificate of a process and its key, and explains what is wrong with them. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { invalid } from '../../base/errors.js';
import { hasFileModes } from '../system/system.js';
import { decodeText } from '../../base/text-decoder.js';
import type { Certificate } from './certificates.js';

type Warn = (text: string) => void;

interface Paths {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

const HINT = 'mete certs issue makes both files';

/** First bytes of a file in DER: a sequence with a long length. */
function isDer(bytes: Uint8Array): boolean {
  return bytes[0] === 0x30 && bytes[1]! >= 0x80;
}

/** `isListed`: a file of a directory; those in other formats contain nothing. */
export function readPem(path: string, flag: string, isListed = false): string {
  const bytes = readBytes(path, flag);
  if (isDer(bytes) && !isListed) {
    const program = flag === '--tls-key' ? 'pkey' : 'x509';
    const hint = `convert it: openssl ${program} -inform DER -in ${path} -out NEW.pem`;
    throw invalid(flag, path, 'it is in DER, not in PEM', hint);
  }
  // This rejects UTF-16. Otherwise comments may be in any code page, and the rest is ASCII.
  if (bytes.includes(0) && !isListed) return decodeText(bytes, { field: flag, value: path });
  return bytes.toString('utf8').replace(/\r\n?/g, '\n');
}

function readBytes(path: string, flag: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const hint = code === 'EACCES' ? 'let the user of this process read it' : 'give the path of a readable PEM file';
    throw invalid(flag, path, message, hint, cause);
  }
}

export function blocksOf(text: string, label: string): string[] {
  return text.match(new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----`, 'g')) ?? [];
}

/** Permission bits for others. */
const OTHERS = 0o007;

/** Warns if other users can read a file with a secret. */
export function warnIfOpen(path: string, source: string, warn: Warn): void {
  const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  const isOpen = hasFileModes() && (mode & OTHERS) !== 0;
  if (isOpen) warn(`${path} (${source}) is accessible to others: run chmod o-rwx ${path}`);
}

/** Null without files. Throws MeteError INVALID_ARGUMENT. */
export function readIdentity({ cert: certPath, key: keyPath }: Paths): Certificate | null {
  if (certPath === undefined && keyPath === undefined) return null;
  if (certPath === undefined) throw invalid('--tls-key', keyPath, 'it has no certificate', 'set --tls-cert, too');
  if (keyPath === undefined) throw invalid('--tls-cert', certPath, 'it has no key', 'set --tls-key, too');
  const cert = readPem(certPath, '--tls-cert');
  const key = readPem(keyPath, '--tls-key');
  const chain = certificatesIn(cert, certPath);
  const privateKey = keyIn(key, keyPath);
  const place = chain.findIndex((certificate) => certificate.checkPrivateKey(privateKey));
  if (place === 0) return { cert, key };
  if (place < 0) throw invalid('--tls-key', keyPath, 'it does not belong to the certificate of --tls-cert', HINT);
  const reason = `its certificates are in the wrong order: that of the key is number ${place + 1}`;
  throw invalid('--tls-cert', certPath, reason, 'put it first, followed by those of intermediate authorities');
}

function certificatesIn(text: string, path: string): X509Certificate[] {
  try {
    const chain = blocksOf(text, 'CERTIFICATE').map((block) => new X509Certificate(block));
    if (chain.length > 0) return chain;
  } catch (cause) {
    throw invalid('--tls-cert', path, 'it is not a certificate in PEM', HINT, cause);
  }
  throw invalid('--tls-cert', path, 'it is not a certificate in PEM', HINT);
}

function keyIn(text: string, path: string): KeyObject {
  try {
    return createPrivateKey(text);
  } catch (cause) {
    const isEncrypted = /^-----BEGIN ENCRYPTED PRIVATE KEY-----|^Proc-Type: .*ENCRYPTED/m.test(text);
    if (!isEncrypted) throw invalid('--tls-key', path, 'it is not a private key in PEM', HINT, cause);
    const hint = `decrypt it: (umask 077; openssl pkey -in ${path} -out NEW.key)`;
    throw invalid('--tls-key', path, 'the key is encrypted with a password', hint, cause);
  }
}

const DAY_MS = 24 * 3600 * 1000;
/** Warn this long before a certificate expires. */
const SOON_MS = 14 * DAY_MS;

/** Warns if the certificate has expired, soon will, or is not valid yet. */
export function checkValidity(identity: Certificate | null, warn: Warn): void {
  if (identity === null) return;
  const { validFrom, validTo } = new X509Certificate(identity.cert);
  if (Date.parse(validFrom) > Date.now()) {
    return warn(`the certificate of --tls-cert is valid only from ${validFrom}; check the clock of this machine`);
  }
  const leftMs = Date.parse(validTo) - Date.now();
  if (leftMs > SOON_MS) return;
  const verb = leftMs < 0 ? 'expired' : 'expires';
  warn(`the certificate of --tls-cert ${verb} on ${validTo}; renew it (mete certs issue)`);
}

function issuerText({ issuer }: X509Certificate): string {
  return JSON.stringify(issuer.replaceAll('\n', ', '));
}

/**
 * Warns if certificates cannot be verified with these authorities. OpenSSL follows a chain up to a self-signed root,
 * which must be among them; intermediate authorities may be there or in the certificate's file.
 */
export function checkChain(identity: Certificate | null, authorities: readonly string[], warn: Warn): void {
  const trusted = authorities.map((pem) => new X509Certificate(pem));
  const roots = new Set(trusted.filter((one) => one.subject === one.issuer).map((root) => root.fingerprint256));
  const lacksRoot = (last: X509Certificate): void =>
    warn(`connections fail: --tls-ca has an intermediate authority without its root; add ${issuerText(last)}`);
  if (trusted[0] === undefined) return;
  if (roots.size === 0) return lacksRoot(trusted[0]);
  if (identity === null) return;
  const known = [
    ...trusted,
    ...blocksOf(identity.cert, 'CERTIFICATE')
      .slice(1)
      .map((pem) => new X509Certificate(pem)),
  ];
  let last = new X509Certificate(identity.cert);
  for (let length = 0; length <= known.length; length++) {
    if (roots.has(last.fingerprint256)) return;
    const issuer = known.find((candidate) => last.checkIssued(candidate));
    if (issuer === undefined || issuer.fingerprint256 === last.fingerprint256) break;
    last = issuer;
  }
  if (trusted.includes(last)) return lacksRoot(last);
  warn(
    `others reject the certificate of --tls-cert: the certificate of its authority ${issuerText(last)} is neither in ` +
      '--tls-ca nor in --tls-cert; append that of an intermediate authority to --tls-cert',
  );
}
