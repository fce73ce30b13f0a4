/** A cluster with TLS, on which frameworks and executors must authenticate, and settings of Java frameworks for it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { revocationList } from '../../../src/platform/tls/certificates.js';
import type { ClusterOptions } from '../../e2e/cluster.js';
import { TestAuthority, transitionFlags } from '../../platform/tls/certs.js';

const CREDENTIAL = { principal: 'framework', secret: 'secret' } as const;

export interface Secure {
  readonly options: Required<Pick<ClusterOptions, 'masterFlags' | 'agentFlags'>>;
  /** Variables of a framework that authenticates with a certificate. */
  readonly certificate: Readonly<Record<string, string>>;
  /** The same with a password. */
  readonly password: Readonly<Record<string, string>>;
}

/** Writes all files to the directory. Master and agents also accept clear text, which the test itself uses. */
export function makeSecure(directory: string): Secure {
  const authority = new TestAuthority(directory);
  const flags = transitionFlags(authority.issue('cluster'));
  const credentials = join(directory, 'credentials.json');
  writeFileSync(credentials, JSON.stringify({ credentials: [CREDENTIAL] }), { mode: 0o600 });
  const tokens = join(directory, 'executors.key');
  writeFileSync(tokens, 'the key of the tokens of executors', { mode: 0o600 });
  const { ca, cert, key } = authority.issue('java', { hosts: [] });
  // As mete certs writes it when another certificate has been revoked.
  const trusted = join(directory, 'trusted.crt');
  const revoked = revocationList(authority.authority, [{ serialNumber: '0a', atMs: Date.now() }]);
  writeFileSync(trusted, readFileSync(ca, 'utf8') + revoked);
  const tls = { LIBPROCESS_SSL_ENABLED: '1', LIBPROCESS_SSL_CA_FILE: trusted };
  const operators = ['--operators', `cluster,java,${CREDENTIAL.principal}`];
  return {
    options: {
      masterFlags: [...flags, '--authenticate-http-frameworks', '--credentials', credentials, ...operators],
      agentFlags: [...flags, '--authenticate-http-executors', '--jwt-secret-key', tokens],
    },
    certificate: { ...tls, LIBPROCESS_SSL_CERT_FILE: cert, LIBPROCESS_SSL_KEY_FILE: key },
    password: {
      ...tls,
      MESOS_EXAMPLE_PRINCIPAL: CREDENTIAL.principal,
      MESOS_EXAMPLE_SECRET: CREDENTIAL.secret,
    },
  };
}
