/**
 * The TLS identity of a process: its certificate with the key, and the authorities that it trusts. One identity serves
 * all connections, as in Mesos. Files are read again when they change, so certificates are renewed without a restart:
 * each new connection checks the files, at most once a second. Masters and agents watch them instead.
 */
import { X509Certificate } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { checkServerIdentity, createSecureContext, type PeerCertificate as ServerCertificate } from 'node:tls';
import { invalid } from '../../base/errors.js';
import { type Purpose, purposeRefusal } from '../../base/peer-certificate.js';
import { type Certificate, peerOf } from './certificates.js';
import { blocksOf, checkChain, checkValidity, readIdentity, readPem, warnIfOpen } from './identity-files.js';
import { isValidAnywhere, purposeFault } from './purposes.js';
import { otherNames } from './rejected-identity.js';
import { certificateId, revokedIdsIn } from './revocation.js';
import { TrustedPeers } from './trusted-peers.js';

/**
 * Which certificates are verified. `server`: clients verify servers, and servers verify clients that present one.
 * `mutual`: servers also reject clients without one.
 */
export const TLS_VERIFY = ['none', 'server', 'mutual'] as const;
export type TlsVerify = (typeof TLS_VERIFY)[number];

/** Paths of PEM files. */
export interface TlsFiles {
  /** Certificate, followed by those of intermediate authorities. Servers need it. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /**
   * Trusted authorities: a file, a directory of files, or PEM text. It may contain revocation lists. Absent: those of
   * Node, for clients only.
   */
  readonly ca?: string | undefined;
  /** Default `server`. */
  readonly verify?: TlsVerify | undefined;
  /** Servers also accept clear text, while a cluster changes to TLS. */
  readonly supportsDowngrade?: boolean | undefined;
  /** Curves for the key exchange, preferred first: `X25519:P-256`. Absent: the configuration of OpenSSL. */
  readonly curves?: string | undefined;
  /** Reject certificates that do not state their purpose. */
  readonly requiresPurpose?: boolean | undefined;
}

/** Node's SecureContext, declared here because the types of the library refer to no module. */
export interface SecureContext {
  context: unknown;
}

/** What the files contain at a time. */
export interface TlsMaterial {
  readonly identity: Certificate | null;
  readonly ca: readonly string[];
  readonly crl: readonly string[];
  readonly curves?: string | undefined;
  /** For outgoing connections. */
  readonly client: SecureContext;
}

/** TLS 1.0 and 1.1 are obsolete (RFC 8996). */
export const MIN_VERSION = 'TLSv1.2';

/** Suites of TLS 1.2 with forward secrecy and authenticated encryption, as RFC 9325 recommends: none with CBC. */
const CIPHERS_OF_1_2 = ['ECDSA', 'RSA']
  .flatMap((kind) =>
    ['AES128-GCM-SHA256', 'AES256-GCM-SHA384', 'CHACHA20-POLY1305'].map((cipher) => `ECDHE-${kind}-${cipher}`),
  )
  .join(':');

/** Options of all connections. */
export const COMMON_OPTIONS = {
  minVersion: MIN_VERSION,
  ciphers: `TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:${CIPHERS_OF_1_2}`,
} as const;

/** The names of revocation lists in a directory. Skipping one for its format would admit revoked certificates. */
const REVOCATIONS = /(?:crl[^/]*|\.r\d+)$/i;

const CHECK_MS = 1000;
const DAY_MS = 24 * 3600 * 1000;
/** Executors get the authorities as text, since their user may not have access to the file. */
export function isText(ca: string): boolean {
  return ca.startsWith('-----BEGIN ');
}

function filesIn(path: string): string[] {
  if (isText(path)) return [];
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  if (!isDirectory) return [path];
  // Links are followed, as Kubernetes and /etc/ssl/certs have them; subdirectories and dangling links are skipped.
  const entries = readdirSync(path).map((name) => join(path, name));
  return entries.filter((entry) => statSync(entry, { throwIfNoEntry: false })?.isFile() === true);
}

/** A file that is cut off, as by an interrupted copy, may still have the authority, but not its revocation list. */
function readWholePem(file: string, isListed: boolean): string {
  const text = readPem(file, '--tls-ca', isListed);
  const count = (pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  if (count(/^-----BEGIN /gm) <= count(/-----END [^-\n]+-----/g)) return text;
  throw invalid('--tls-ca', file, 'it is cut off: a BEGIN line has no END line', 'copy the file again');
}

function readAuthorities(path: string | undefined): Pick<TlsMaterial, 'ca' | 'crl'> {
  if (path === undefined) return { ca: [], crl: [] };
  const files = filesIn(path).filter((file) => !file.endsWith('.key'));
  const texts = isText(path)
    ? [path]
    : files.map((file) => readWholePem(file, file !== path && !REVOCATIONS.test(file)));
  const ca = texts.flatMap((text) => blocksOf(text, 'CERTIFICATE'));
  if (ca.length === 0) {
    throw invalid('--tls-ca', path, 'it contains no certificate', 'use the ca.crt of the cluster');
  }
  return { ca, crl: texts.flatMap((text) => blocksOf(text, 'X509 CRL')) };
}

/** Throws MeteError INVALID_ARGUMENT. */
function checkCurves(curves: string | undefined): void {
  if (curves === undefined) return;
  try {
    createSecureContext({ ecdhCurve: curves });
  } catch (cause) {
    throw invalid('--tls-curves', curves, 'OpenSSL does not know these curves', 'write X25519:P-256', cause);
  }
}

type Warn = (text: string) => void;

/** Checks daily whether the certificate of a running service has expired or soon will, until the result is called. */
export function watchExpiry(tls: TlsIdentity | null, warn: Warn): () => void {
  if (tls === null) return () => undefined;
  const timer = setInterval(() => checkValidity(tls.material.identity, warn), DAY_MS).unref();
  return () => clearInterval(timer);
}

/** The part of an identity that transports use. */
export interface TlsIdentity {
  readonly verify: TlsVerify;
  readonly supportsDowngrade: boolean;
  /** The same object is returned until the files change. */
  readonly material: TlsMaterial;
  /** Absent: the identity exists in memory only. */
  readonly files?: TlsFiles;
  /** Clients accept every name in a server's certificate. */
  readonly acceptsAnyName?: boolean;
  /** Peers whose certificates do not state their purpose are rejected. */
  readonly requiresPurpose?: boolean;
  /** The ids of revoked certificates, also those that `material` no longer lists. */
  readonly revoked?: ReadonlySet<string>;
  readonly hasReloadFailed?: boolean;
  /** Its open connections; absent if it never changes. The types of the library cannot refer to those of Node. */
  readonly peers?: object;
}

export function peersOf(tls: TlsIdentity | null | undefined): TrustedPeers | null {
  return tls?.peers instanceof TrustedPeers ? tls.peers : null;
}

/** The options of node:tls for outgoing connections. `server`: what its certificate must be for; null: anything. */
export function clientOptions(
  { verify, material, acceptsAnyName, requiresPurpose = false, revoked }: TlsIdentity,
  server: Purpose | null = null,
): {
  readonly secureContext: SecureContext;
  readonly rejectUnauthorized: boolean;
  readonly checkServerIdentity: (host: string, certificate: ServerCertificate) => Error | undefined;
} {
  return {
    secureContext: material.client,
    rejectUnauthorized: verify !== 'none',
    checkServerIdentity(host, certificate) {
      if (revoked?.size && revoked.has(certificateId(certificate))) {
        return Object.assign(new Error('certificate revoked'), { code: 'CERT_REVOKED' });
      }
      const isAnywhere = acceptsAnyName === true || (server === 'master' && isValidAnywhere(certificate));
      const fault = isAnywhere ? undefined : checkServerIdentity(host, certificate);
      return fault ?? (server === null ? undefined : purposeFault(certificate, server, requiresPurpose));
    },
  };
}

/** The same trust with another certificate of its own. */
export function withCertificate(tls: TlsIdentity, identity: Certificate): TlsIdentity {
  const { ca, crl, curves } = tls.material;
  const client = createSecureContext(contextOptions({ identity, ca, crl, curves }));
  const { verify, requiresPurpose = false } = tls;
  return { verify, requiresPurpose, supportsDowngrade: false, material: { identity, ca, crl, curves, client } };
}

/** An identity that is not stored: its clients get the certificate by another way. */
export function identityInMemory(identity: Certificate): TlsIdentity {
  const material = { identity, ca: [], crl: [], client: createSecureContext() };
  return { verify: 'none', supportsDowngrade: false, material };
}

/** The identity of a client that trusts only this authority, given in PEM. */
export function trusting(authority: string, identity: Certificate | null = null): TlsIdentity {
  const content = { identity, ca: [authority], crl: [] };
  const material = { ...content, client: createSecureContext(contextOptions(content)) };
  return { verify: 'server', supportsDowngrade: false, material };
}

/** Whether clients can authenticate with certificates. */
export function usesCertificates(tls: TlsIdentity | null): boolean {
  return tls !== null && tls.verify !== 'none' && tls.material.ca.length > 0;
}

/** Warns if clients will reject the certificate, because it lacks the advertised address (`host:port`). */
export function warnOfOtherNames(tls: TlsIdentity | null, address: string, warn: Warn): void {
  const host = address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  if (tls?.material.identity == null || tls.verify === 'none') return;
  const fault = otherNames(new X509Certificate(tls.material.identity.cert), host);
  if (fault !== null) warn(`clients reject the certificate of --tls-cert: ${fault}; issue it with that name`);
}

/** Warns if the certificate of a master or agent does not say that it is for one. */
export function warnOfPurpose(tls: TlsIdentity | null, wanted: Purpose, warn: Warn): void {
  if (tls?.material.identity == null || tls.verify === 'none') return;
  const peer = peerOf(new X509Certificate(tls.material.identity.cert)) ?? { name: '' };
  const renew = `renew it: mete certs issue ${peer.name || 'NAME'} --renew --for ${wanted}`;
  const refusal = purposeRefusal(peer, wanted);
  if (refusal !== null) return warn(`others reject ${refusal} (--tls-cert); ${renew}`);
  if (peer.purposes !== undefined) return;
  warn(`the certificate of --tls-cert does not say what it is for, so its key is good for everything; ${renew}`);
}

/** The extended key usages of a server that is also a client (RFC 5280, 4.2.1.12). */
const USAGES = { '1.3.6.1.5.5.7.3.1': 'server authentication', '1.3.6.1.5.5.7.3.2': 'client authentication' };

/** The uses of a master or agent for which peers would reject a certificate. */
function missingUses({ cert }: Certificate, purpose: Purpose): string[] {
  const certificate = new X509Certificate(cert);
  // Without the extension, all usages are allowed.
  const usages = (certificate.keyUsage as readonly string[] | undefined) ?? Object.keys(USAGES);
  const missing = Object.entries(USAGES).flatMap(([id, name]) => (usages.includes(id) ? [] : [name]));
  const isForOthers = purposeRefusal(peerOf(certificate) ?? { name: '' }, purpose) !== null;
  return isForOthers ? [`the purpose ${purpose}`, ...missing] : missing;
}

export class Tls implements TlsIdentity {
  readonly verify: TlsVerify;
  readonly supportsDowngrade: boolean;
  readonly requiresPurpose: boolean;
  readonly peers = new TrustedPeers();
  /** Whether the files were invalid at the last reload. */
  hasReloadFailed = false;
  private known: TlsMaterial;
  private stamp: string;
  private checkedMs = performance.now();
  private isWatched = false;

  /** `purpose`: what a server is. Throws MeteError INVALID_ARGUMENT. */
  constructor(
    readonly files: TlsFiles,
    private readonly warn: Warn = () => undefined,
    private readonly purpose?: Purpose,
  ) {
    this.verify = files.verify ?? 'server';
    this.supportsDowngrade = files.supportsDowngrade ?? false;
    this.requiresPurpose = files.requiresPurpose ?? false;
    if (this.verify === 'mutual' && files.ca === undefined && files.cert !== undefined) {
      throw invalid('--tls-verify', 'mutual', 'it needs the authority that signs certificates', 'set --tls-ca');
    }
    checkCurves(files.curves);
    this.stamp = this.stampNow();
    this.known = this.read();
    this.peers.revoke(this.known.crl.flatMap(revokedIdsIn));
  }

  get revoked(): ReadonlySet<string> {
    return this.peers.revoked;
  }

  get material(): TlsMaterial {
    if (!this.isWatched && performance.now() - this.checkedMs >= CHECK_MS) this.reloadIfChanged();
    return this.known;
  }

  /** From now on the caller watches the returned paths, so that no connection waits for their disk. */
  handOverWatch(): string[] {
    this.isWatched = true;
    const { cert, key, ca } = this.files;
    return [cert, key, ca].filter((path) => path !== undefined).filter((path) => !isText(path));
  }

  reloadIfChanged(): void {
    this.checkedMs = performance.now();
    if (this.stampNow() === this.stamp) return;

    try {
      this.reload();
    } catch (error) {
      this.warn(`certificates not reloaded: ${(error as Error).message}`);
    }
  }

  /** Reads the files again, and closes the connections that they reject. Throws MeteError, and then changes nothing. */
  reload(): void {
    this.stamp = this.stampNow();
    this.hasReloadFailed = true;
    const former = this.known;
    const next = this.read();
    this.checkUses(former.identity, next.identity);
    const revoked = next.crl.flatMap(revokedIdsIn);
    this.hasReloadFailed = false;
    if (JSON.stringify(contextOptions(next)) === JSON.stringify(contextOptions(former))) return;

    this.known = next;
    this.peers.revoke(revoked);
    if (former.ca.some((authority) => !next.ca.includes(authority))) this.peers.keepIssuedBy(next.ca);
    if (former.crl.length > 0 && next.crl.length === 0) {
      this.warn('--tls-ca has lost its revocation list; the known revocations still apply; copy the latest ca.crt');
    }
  }

  /** A new certificate must be good for all that the former one was. Throws MeteError INVALID_ARGUMENT. */
  private checkUses(former: Certificate | null, next: Certificate | null): void {
    const { purpose, verify, files } = this;
    if (purpose === undefined || verify === 'none' || former === null || next === null) return;

    const known = missingUses(former, purpose);
    const lost = missingUses(next, purpose).filter((use) => !known.includes(use));
    if (lost.length === 0) return;

    const hint = `issue it with mete certs issue NAME --renew --for ${purpose}; to use it anyway, restart the process`;
    throw invalid('--tls-cert', files.cert, `the new certificate lacks ${lost.join(' and ')}`, hint);
  }

  private read(): TlsMaterial {
    const identity = readIdentity(this.files);
    const { ca, crl } = readAuthorities(this.files.ca);
    checkValidity(identity, this.warn);
    checkChain(identity, ca, this.warn);
    if (this.files.key !== undefined) warnIfOpen(this.files.key, '--tls-key', this.warn);
    const content = { identity, ca, crl, curves: this.files.curves };
    return { ...content, client: createSecureContext(contextOptions(content)) };
  }

  /** Differs when a file has changed, or cannot be examined for another reason than before. */
  private stampNow(): string {
    try {
      const { cert, key, ca } = this.files;
      const paths = [cert, key, ...(ca === undefined ? [] : filesIn(ca))].filter((path) => path !== undefined);
      return paths
        .map((path) => {
          const { mtimeMs = 0, ino = 0, size = 0 } = statSync(path, { throwIfNoEntry: false }) ?? {};
          return `${path} ${mtimeMs} ${ino} ${size}`;
        })
        .join('\n');
    } catch (error) {
      return (error as Error).message;
    }
  }
}

/** The options of node:tls for these certificates. */
export function contextOptions({ identity, ca, crl, curves }: Omit<TlsMaterial, 'client'>): {
  readonly minVersion: typeof MIN_VERSION;
  readonly ciphers: string;
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string[];
  readonly crl?: string[];
  readonly ecdhCurve?: string;
} {
  return {
    ...COMMON_OPTIONS,
    ...identity,
    ...(ca.length === 0 ? {} : { ca: [...ca] }),
    ...(crl.length === 0 ? {} : { crl: [...crl] }),
    ...(curves === undefined ? {} : { ecdhCurve: curves }),
  };
}
