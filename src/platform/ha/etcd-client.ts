/**
 * The etcd client of a process. It has one connection, to one server, and keeps it while it works. If a call gets no
 * response, the next call connects to the next server; a server that is frozen, or cut off from the quorum, costs one
 * timeout. The address, the certificates and the auth token belong to the connection; each new one gets them anew.
 */
import type { Etcd3 } from 'etcd3';
import type { EnsembleUrl } from '../../base/ensemble-url.js';
import { sleep } from '../../base/wait.js';
import type { TlsIdentity, TlsMaterial } from '../tls/tls.js';
import { connectEtcd } from './etcd-connection.js';
import { etcdError, isStaleToken } from './etcd-errors.js';

const PAUSE_MS = 50;

interface Connection {
  readonly api: Etcd3;
  readonly material: TlsMaterial | undefined;
  readonly replaced: AbortController;
}

/** One or more requests on a connection. `replaced` is aborted when the client leaves it; streams must end then. */
export type EtcdCall<T> = (api: Etcd3, replaced: AbortSignal) => Promise<T>;

export class EtcdClient {
  private connection: Connection | null = null;
  private server: number;
  private isClosed = false;

  /** `tls`: the certificates for `etcds://`; null: the authorities of Node. */
  constructor(
    readonly url: EnsembleUrl,
    readonly callTimeoutMs: number,
    readonly tls: TlsIdentity | null = null,
  ) {
    // Agents spread over the servers.
    this.server = Math.floor(Math.random() * url.servers.length);
  }

  /** Makes a call once. Throws the errors of etcd3. */
  async call<T>(work: EtcdCall<T>): Promise<T> {
    const connection = this.connect();
    try {
      return await work(connection.api, connection.replaced.signal);
    } catch (error) {
      if (connection === this.connection && isUnreachable(error)) {
        if (!isStaleToken(error)) this.server = (this.server + 1) % this.url.servers.length;
        this.disconnect();
      }
      throw error;
    }
  }

  /** Retries an idempotent call. After `forMs`, and an attempt at each server, it throws the last error. */
  async retry<T>(forMs: number, work: EtcdCall<T>): Promise<T> {
    const endMs = performance.now() + forMs;
    for (let attempts = 1; ; attempts++) {
      try {
        return await this.call(work);
      } catch (error) {
        const isOver = performance.now() >= endMs && attempts >= this.url.servers.length;
        if (this.isClosed || isOver || !isUnreachable(error)) throw error;
        await sleep(PAUSE_MS);
      }
    }
  }

  /** The next call connects and authenticates again. */
  disconnect(): void {
    const { connection } = this;
    this.connection = null;
    connection?.replaced.abort();
    connection?.api.close();
  }

  close(): void {
    this.isClosed = true;
    this.disconnect();
  }

  private connect(): Connection {
    if (this.isClosed) throw new Error('the etcd client is closed');

    const material = this.url.isSecure === true ? this.tls?.material : undefined;
    if (this.connection?.material !== material) this.disconnect();

    this.connection ??= {
      api: connectEtcd(this.url, this.server, this.callTimeoutMs, this.tls),
      material,
      replaced: new AbortController(),
    };
    return this.connection;
  }
}

function isUnreachable(error: unknown): boolean {
  return etcdError('etcd', '', error).code === 'UNREACHABLE';
}
