/**
 * An etcd client for a URL `etcd://…`. Every call has a deadline and is sent once. The etcd3 library would resend calls
 * whose response was lost, writes too, and then conflict with its own write. The caller decides which calls are
 * idempotent (`withRetries`). The next call tries a failed server again at once; the library would skip it for five
 * seconds.
 */
import type { Etcd3, IOptions } from 'etcd3';
import { rootCertificates } from 'node:tls';
import { type EnsembleUrl, printServer } from '../../base/ensemble-url.js';
import type { TlsIdentity } from '../tls/tls.js';
import { etcdError, isStaleToken } from './etcd-errors.js';
import { etcd } from './etcd-package.js';

type Policy = NonNullable<NonNullable<IOptions['faultHandling']>['global']>;

/** Sends each call once, without a circuit breaker. */
const ONCE = {
  execute: (call: (context: { readonly signal: AbortSignal }) => unknown) =>
    Promise.resolve().then(() => call({ signal: new AbortController().signal })),
} as unknown as Policy;

const PAUSE_MS = 50;

/** Short gRPC backoff. The timers of closed channels also keep the process alive for as long as their backoff. */
const RECONNECT = {
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.dns_min_time_between_resolutions_ms': 100,
};

/** `tls`: the certificates for `etcds://`; absent: the authorities of Node. */
export function openEtcd(
  { servers, credentials, isSecure = false }: EnsembleUrl,
  callTimeoutMs: number,
  tls: TlsIdentity | null = null,
): Etcd3 {
  const scheme = isSecure ? 'https' : 'http';
  return new etcd.Etcd3({
    hosts: servers.map((server) => `${scheme}://${printServer(server)}`),
    ...(isSecure ? { credentials: etcdCertificates(tls) } : {}),
    dialTimeout: callTimeoutMs,
    defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + callTimeoutMs }),
    grpcOptions: RECONNECT,
    faultHandling: { global: ONCE, host: () => ONCE },
    ...(credentials === null ? {} : { auth: { username: credentials.user, password: credentials.password } }),
  });
}

/** The library requires an authority. */
function etcdCertificates(tls: TlsIdentity | null): NonNullable<IOptions['credentials']> {
  const { ca = [], identity = null } = tls?.material ?? {};
  const own = identity === null ? {} : { privateKey: Buffer.from(identity.key), certChain: Buffer.from(identity.cert) };
  return { rootCertificate: Buffer.from((ca.length === 0 ? rootCertificates : ca).join('\n')), ...own };
}

/** The next call authenticates again. The library does this by itself for only one of the errors of expired tokens. */
export function forgetToken(client: Etcd3): void {
  const { pool } = client as unknown as { pool: { authenticator: { invalidateMetadata(): void } } };
  pool.authenticator.invalidateMetadata();
}

/**
 * Retries idempotent calls. Each attempt picks a server at random, so a failed server does no harm. After `forMs` it
 * throws the last error.
 */
export async function withRetries<T>(client: Etcd3, forMs: number, work: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + forMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (isStaleToken(error)) forgetToken(client);
      if (etcdError('etcd', '', error).code !== 'UNREACHABLE' || performance.now() >= endMs) throw error;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}
