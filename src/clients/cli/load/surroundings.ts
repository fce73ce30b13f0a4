/** The certificates, flags and environment of the processes that a load test starts. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createAuthority, issueCertificate } from '../../../platform/tls/certificates.js';
import type { TlsFiles } from '../../../platform/tls/tls.js';
import type { CommandContext } from '../context.js';

/**
 * Each pause of a generator counts as latency. A small young generation keeps scavenges short. They use no helper
 * threads, which would wait for the core of the master. A heap that may grow fourfold makes full collections rare.
 */
export const GENERATOR_FLAGS = ['--max-semi-space-size=8', '--no-parallel-scavenge', '--heap-growing-percent=300'];

/** The name in the certificate that all processes of a test share. */
export const LOAD_PRINCIPAL = 'load';

/** Makes certificates for the master, agents and frameworks of a test. */
export function certificatesIn(directory: string, curves?: string): TlsFiles {
  const authority = createAuthority({ name: 'mete load', days: 1 });
  const { cert, key } = issueCertificate(authority, { name: LOAD_PRINCIPAL, hosts: ['127.0.0.1'], days: 1 });
  const files = { ca: join(directory, 'ca.crt'), cert: join(directory, 'tls.crt'), key: join(directory, 'tls.key') };
  writeFileSync(files.ca, authority.cert);
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key, { mode: 0o600 });
  return { ...files, curves };
}

/** Removes settings from the environment: masters of a test are configured by flags only. */
export function withoutSettings(environment: CommandContext['environment']): Record<string, string | undefined> {
  const others = Object.entries(environment).filter(([name]) => !/^(METE_(?!ADDON)|MESOS_)/.test(name));
  return Object.fromEntries(others);
}
