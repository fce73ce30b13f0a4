/** Certificates in a temporary directory, made as `mete certs` makes them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Certificate,
  createAuthority,
  issueCertificate,
  type Subject,
} from '../../../src/platform/tls/certificates.js';
import { Tls, type TlsVerify } from '../../../src/platform/tls/tls.js';

export const LOOPBACK = ['127.0.0.1', '::1', 'localhost'];

/** Paths. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

export class TestAuthority {
  readonly authority: Certificate;
  readonly ca: string;

  constructor(
    readonly directory: string,
    name = 'ca',
  ) {
    this.authority = createAuthority({ name: `test ${name}`, days: 2 });
    this.ca = join(directory, `${name}.crt`);
    writeFileSync(this.ca, this.authority.cert);
  }

  /** Writes a certificate and its key; returns their paths. */
  issue(name: string, more: Partial<Subject> = {}, nowMs = Date.now()): CertificateFiles {
    const made = issueCertificate(this.authority, { name, hosts: LOOPBACK, days: 1, ...more }, nowMs);
    const files = { cert: join(this.directory, `${name}.crt`), key: join(this.directory, `${name}.key`), ca: this.ca };
    writeFileSync(files.cert, made.cert);
    writeFileSync(files.key, made.key, { mode: 0o600 });
    return files;
  }

  tls(name: string, verify: TlsVerify = 'server', more: Partial<Subject> = {}): Tls {
    return new Tls({ ...this.issue(name, more), verify });
  }
}

/** Flags of masters and agents that use TLS and accept clear text, too. */
export function transitionFlags({ cert, key, ca }: CertificateFiles): string[] {
  return ['--tls-cert', cert, '--tls-key', key, '--tls-ca', ca, '--tls-support-downgrade'];
}

/** The caller removes the directory, which is that of the authority. */
export function temporaryAuthority(): TestAuthority {
  return new TestAuthority(mkdtempSync(join(tmpdir(), 'mete-certs-')));
}

/** An authority whose files are removed after the test. */
export function testAuthority(t: { after(done: () => void): void }): TestAuthority {
  const authority = temporaryAuthority();
  t.after(() => rmSync(authority.directory, { recursive: true, force: true }));
  return authority;
}
