/** The authority that a master makes at its first start. It signs the certificates of the master and of all who join. */
import { createHmac, createPrivateKey, type KeyObject } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, invalid } from '../../base/errors.js';
import { replaceFile } from '../../base/replace-file.js';
import { readIfPresent } from '../system/files.js';
import { type Certificate, certifyKey, createAuthority, issueCertificate, type Subject } from './certificates.js';
import { IssuedTls } from './issued-tls.js';
import { digestOfAuthority } from './join-token.js';
import { ANYWHERE } from './purposes.js';

/** Every member would have to join again after its end, so it outlasts the machines. */
const AUTHORITY_DAYS = 50 * 365;
/** Browsers reject certificates of servers that last longer than about a year. */
const MASTER_DAYS = 365;

export function authorityPath(workDir: string): string {
  return join(workDir, 'authority.pem');
}

/** Stores the text of an authority, which has its private key. Throws the errors of the file system. */
export function storeAuthority(workDir: string, text: string): void {
  mkdirSync(workDir, { recursive: true });
  replaceFile(authorityPath(workDir), text, { survives: 'power-failure', mode: 0o600 });
}

/** Throws MeteError INVALID_ARGUMENT. */
function readAuthority(text: string, path: string): Certificate {
  const [cert = '', key = ''] = text.split(/(?<=-----END CERTIFICATE-----\n)/);
  try {
    digestOfAuthority(cert);
    createPrivateKey(key);
    return { cert, key };
  } catch (cause) {
    const hint = 'restore a backup; or delete the file, and let all machines and users join again';
    throw invalid('authority', path, `it is damaged: ${errorMessage(cause)}`, hint, cause);
  }
}

export class Authority {
  /** The identity with which the master listens. */
  readonly tls = new IssuedTls();
  /** The names and addresses in the certificate of the master. */
  hosts: readonly string[] = [];
  private readonly own: Certificate;
  private isStored: boolean;

  /** Without a work directory, it ends with the process. Throws MeteError INVALID_ARGUMENT. */
  constructor(
    private readonly workDir: string | undefined,
    private readonly hostsNow: () => readonly string[],
  ) {
    const text = workDir === undefined ? null : readIfPresent(authorityPath(workDir));
    this.isStored = text !== null;
    this.own =
      text === null
        ? createAuthority({ name: 'mete cluster', days: AUTHORITY_DAYS })
        : readAuthority(text, authorityPath(workDir!));
    this.renew();
  }

  /** In PEM. */
  get cert(): string {
    return this.own.cert;
  }

  /** A key for signing sessions and tokens, which lasts as long as the authority. */
  get sessionKey(): Uint8Array {
    return createHmac('sha256', this.own.key).update('sessions').digest();
  }

  /** Stores a new authority. REQUIRES: the master has locked its work directory. */
  store(): void {
    if (this.isStored || this.workDir === undefined) return;
    storeAuthority(this.workDir, this.own.cert + this.own.key);
    this.isStored = true;
  }

  /** Gives the master a new certificate, for the addresses that it has now. */
  renew(): void {
    this.hosts = [...new Set(this.hostsNow())];
    const subject = {
      name: 'master',
      hosts: [...this.hosts, ANYWHERE],
      purposes: ['master'],
      days: MASTER_DAYS,
    } as const;
    this.tls.use(issueCertificate(this.own, subject), this.own.cert);
  }

  certify(publicKey: KeyObject, subject: Subject): string {
    return certifyKey(this.own, publicKey, subject);
  }
}
