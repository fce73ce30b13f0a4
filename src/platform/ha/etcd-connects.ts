/**
 * gRPC neither limits nor cancels an attempt to connect. The socket to a dead machine would keep the process alive until
 * the kernel gives up, after minutes, and that to a frozen server for ever. The interfaces here are private parts of
 * etcd3 and grpc-js; the package has its own copy of both.
 */
import { isIP } from 'node:net';
import type { Etcd3 } from 'etcd3';

interface SecureConnector {
  /** For `tls.connect`; absent in clear text. */
  readonly connectionOptions?: { servername?: string };
}

interface Connector {
  /** Passes `address` to `net.connect`, and resolves after the handshakes of TLS and HTTP/2. */
  connect(address: object, secure: SecureConnector, ...rest: unknown[]): Promise<unknown>;
}

interface SubchannelPool {
  getOrCreateSubchannel(...args: unknown[]): { readonly connector: Connector };
  unrefUnusedSubchannels(): void;
}

interface Service {
  getChannel(): { readonly internalChannel: { subchannelPool: SubchannelPool } };
}

interface Host {
  getServiceClient(name: string): Service;
  close(): void;
}

/** Closing the client then destroys its sockets that are not ready. Calls on established ones can still finish. */
export function abortConnectsOnClose(api: Etcd3): void {
  const [host] = (api as unknown as { readonly pool: { readonly hosts: readonly [Host] } }).pool.hosts;
  const attempts = new Set<AbortController>();
  const hooked = new WeakSet<Service | Connector>();
  let isClosed = false;

  function hookConnector(connector: Connector): void {
    if (hooked.has(connector)) return;
    hooked.add(connector);

    const connect = connector.connect.bind(connector);
    connector.connect = (address, secure, ...rest) => {
      if (isClosed) return Promise.reject(new Error('the etcd client is closed'));

      // Node rejects an address as the name of a server, which gRPC sets. It then checks the certificate against `host`.
      const { connectionOptions: tls = {} } = secure;
      if (isIP(tls.servername ?? '') !== 0) delete tls.servername;

      const attempt = new AbortController();
      attempts.add(attempt);
      return connect({ ...address, signal: attempt.signal }, secure, ...rest).finally(() => attempts.delete(attempt));
    };
  }

  /** All channels of the process share their pool, so this one gets a wrapper. */
  function hookService(service: Service): void {
    if (hooked.has(service)) return;
    hooked.add(service);

    const channel = service.getChannel().internalChannel;
    const pool = channel.subchannelPool;
    channel.subchannelPool = {
      unrefUnusedSubchannels: () => pool.unrefUnusedSubchannels(),
      getOrCreateSubchannel(...args) {
        const subchannel = pool.getOrCreateSubchannel(...args);
        hookConnector(subchannel.connector);
        return subchannel;
      },
    };
  }

  const getServiceClient = host.getServiceClient.bind(host);
  host.getServiceClient = (name) => {
    const service = getServiceClient(name);
    hookService(service);
    return service;
  };

  const close = host.close.bind(host);
  host.close = () => {
    close();
    isClosed = true;
    for (const attempt of attempts) attempt.abort();
  };
}
