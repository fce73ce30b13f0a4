/**
 * A connection to one etcd server. Every call has a deadline and is sent once. The etcd3 library would resend calls
 * whose response was lost, writes too, and then conflict with its own write.
 */
import type { Etcd3, IOptions } from 'etcd3';
import { rootCertificates } from 'node:tls';
import { timerMs } from '../../base/duration.js';
import { type EnsembleUrl, printServer } from '../../base/ensemble-url.js';
import type { TlsIdentity } from '../tls/tls.js';
import { abortConnectsOnClose } from './etcd-connects.js';
import { etcd } from './etcd-package.js';

type Policy = NonNullable<NonNullable<IOptions['faultHandling']>['global']>;

/** Sends each call once, without a circuit breaker. */
const ONCE = {
  execute: (call: (context: { readonly signal: AbortSignal }) => unknown) =>
    Promise.resolve().then(() => call({ signal: new AbortController().signal })),
} as unknown as Policy;

/** Short gRPC backoff. The timers of closed channels also keep the process alive for as long as their backoff. */
const CHANNEL_OPTIONS = {
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.dns_min_time_between_resolutions_ms': 100,
  // The list of a large registry's cells exceeds the default of 4 MB.
  'grpc.max_receive_message_length': -1,
};

let connections = 0;

/** Connects to the server with this index. `tls`: the certificates for `etcds://`; absent: the authorities of Node. */
export function connectEtcd(
  { servers, credentials, isSecure = false }: EnsembleUrl,
  index: number,
  callTimeoutMs: number,
  tls: TlsIdentity | null = null,
): Etcd3 {
  const scheme = isSecure ? 'https' : 'http';
  const grpcOptions = {
    ...CHANNEL_OPTIONS,
    // gRPC would also use https_proxy and http_proxy, which are set for images and webhooks.
    'grpc.enable_http_proxy': process.env['grpc_proxy'] ? 1 : 0,
    // gRPC shares a socket between channels with equal options. That of a replaced connection may be silent.
    'mete.connection': ++connections,
  };

  const api = new etcd.Etcd3({
    hosts: `${scheme}://${printServer(servers[index]!)}`,
    ...(isSecure ? { credentials: etcdCertificates(tls) } : {}),
    dialTimeout: timerMs(callTimeoutMs),
    defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + callTimeoutMs }),
    grpcOptions,
    faultHandling: { global: ONCE, host: () => ONCE },
    ...(credentials === null ? {} : { auth: { username: credentials.user, password: credentials.password } }),
  });
  logInOnSameSocket(api);
  abortConnectsOnClose(api);
  return api;
}

interface AuthService {
  authenticate(user: object, options: unknown, done: (error: Error | null, response: { token: string }) => void): void;
}

/** Private parts of etcd3, whose version is pinned. */
interface Pool {
  readonly hosts: readonly [{ getServiceClient(name: 'Auth'): AuthService }];
  readonly authenticator: {
    getCredentialsFromHost(address: string, name: string, password: string, options: unknown): Promise<string>;
  };
}

/**
 * The library logs in on a channel without our options, and never closes it. All logins would share one socket, also
 * after that has become silent, and would use the HTTP proxy.
 */
function logInOnSameSocket(api: Etcd3): void {
  const { hosts, authenticator } = (api as unknown as { readonly pool: Pool }).pool;
  authenticator.getCredentialsFromHost = (_address, name, password, options) =>
    new Promise((resolve, reject) => {
      hosts[0].getServiceClient('Auth').authenticate({ name, password }, options, (error, response) => {
        if (error === null) resolve(response.token);
        else reject(etcd.castGrpcError(error));
      });
    });
}

/** The library requires an authority. */
function etcdCertificates(tls: TlsIdentity | null): NonNullable<IOptions['credentials']> {
  const { ca = [], identity = null } = tls?.material ?? {};
  const own = identity === null ? {} : { privateKey: Buffer.from(identity.key), certChain: Buffer.from(identity.cert) };
  return { rootCertificate: Buffer.from((ca.length === 0 ? rootCertificates : ca).join('\n')), ...own };
}
