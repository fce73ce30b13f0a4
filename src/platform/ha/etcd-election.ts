/**
 * Leader election by etcd. Each master writes its MasterInfo under a lease below the path of the URL; the oldest key is
 * the leader. The lease is the session: it lives as long as it is kept alive. Its time to live is in whole seconds;
 * most servers grant two or more.
 *
 * Detectors watch the keys, and poll them as well. If no server responds for the session timeout, they report no
 * leader.
 */
import type { Etcd3, IKeyValue, ILeaseKeepAliveResponse } from 'etcd3';
import { createBackoff } from '../../base/backoff.js';
import { printServer } from '../../base/ensemble-url.js';
import { errorMessage } from '../../base/errors.js';
import { startInterval } from '../../base/long-timer.js';
import { sleep } from '../../base/wait.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import { MASTER_ENTRY, parseMasterEntry, printMasterEntry } from '../../protocol/stored/master-znode.js';
import { LeaderNotifier, type Candidacy, type Election, type ElectionOptions } from './election.js';
import { EtcdClient } from './etcd-client.js';
import { etcdError } from './etcd-errors.js';
import { reclaimSpace } from './etcd-space.js';
import { watchPrefix } from './etcd-watch.js';
import { LeaderRefresh } from './leader-refresh.js';
import { etcd } from './etcd-package.js';

/** Exponential backoff between attempts to join the election. */
const INITIAL_BACKOFF_MS = 200;
const MAX_BACKOFF_MS = 2_000;

export class EtcdElection implements Election {
  readonly client: EtcdClient;
  private readonly notifier = new LeaderNotifier();
  private readonly prefix: string;
  private readonly callTimeoutMs: number;
  private isClosed = false;
  private unwatch = (): void => undefined;
  private ticker: NodeJS.Timeout | undefined;
  /** Last successful read of the leader. */
  private lastReadMs = performance.now();
  private readonly refresh = new LeaderRefresh(() => this.detectLeader());
  private withdraw: (() => Promise<void>) | null = null;

  constructor(private readonly options: ElectionOptions) {
    this.callTimeoutMs = Math.max(300, options.sessionTimeoutMs / 3);
    this.client = new EtcdClient(options.url, this.callTimeoutMs, options.tls);
    this.prefix = `${options.url.path}/${MASTER_ENTRY}`;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.refresh.stop();
    clearInterval(this.ticker);
    this.unwatch();
    await this.withdraw?.().catch(() => undefined);
    this.client.close();
  }

  // ——— Detector ———

  watch(listener: (leader: MasterInfo | null) => void): () => void {
    const unwatch = this.notifier.watch(listener);
    if (this.ticker === undefined) {
      this.ticker = startInterval(this.refresh.trigger, Math.max(200, this.options.sessionTimeoutMs / 5));
      this.unwatch = watchPrefix(this.client, this.prefix, this.refresh.trigger);
      this.refresh.trigger();
    }
    return unwatch;
  }

  async candidates(): Promise<MasterInfo[]> {
    const { kvs } = await this.client.retry(this.callTimeoutMs, (api) => api.getAll().prefix(this.prefix).exec());
    return kvs.map(({ key, value }) => parseMasterEntry({ name: key.toString(), form: 'json' }, value));
  }

  async checkServers(): Promise<Map<string, boolean>> {
    const { url, tls } = this.options;
    const checks = url.servers.map(async (server) => {
      const client = new EtcdClient({ ...url, servers: [server] }, this.callTimeoutMs, tls);
      const response = await client.call((api) => api.get(this.prefix).exec()).catch(() => null);
      client.close();
      return [printServer(server), response !== null] as const;
    });
    return new Map(await Promise.all(checks));
  }

  private async detectLeader(): Promise<void> {
    try {
      await this.readLeader();
    } catch (error) {
      if (this.isClosed) return;
      this.options.log('warn', 'cannot read the leader from etcd', { error: (error as Error).message });
      if (performance.now() - this.lastReadMs >= this.options.sessionTimeoutMs) this.notifier.notify(null);
    }
  }

  private async readFirstEntry(): Promise<IKeyValue | undefined> {
    const read = (api: Etcd3) => api.getAll().prefix(this.prefix).sort('Create', 'Ascend').limit(1).exec();
    return (await this.client.retry(this.callTimeoutMs, read)).kvs[0];
  }

  private async readLeader(): Promise<void> {
    const first = await this.readFirstEntry();
    if (this.isClosed) return;
    this.lastReadMs = performance.now();
    if (first === undefined) return this.notifier.notify(null);
    const name = first.key.toString();
    this.notifier.notify(parseMasterEntry({ name, form: 'json' }, first.value), name);
  }

  // ——— Contender ———

  async contend(info: MasterInfo): Promise<Candidacy> {
    const seconds = Math.max(1, Math.ceil(this.options.sessionTimeoutMs / 1000));
    const backoff = createBackoff(INITIAL_BACKOFF_MS, MAX_BACKOFF_MS);
    for (;;) {
      const beganMs = performance.now();
      let id: string | null = null;
      try {
        const lease = (await this.client.call((api) => api.leaseClient.leaseGrant({ TTL: seconds }))).ID;
        id = lease;
        const key = `${this.prefix}${BigInt(lease).toString(16)}`;
        // Writing the same key under the same lease is idempotent.
        await this.client.retry(this.callTimeoutMs, (api) =>
          api.put(key).value(printMasterEntry(info)).lease(lease).exec(),
        );
        this.options.log('info', 'joined the leader election', { key });
        const candidacy = createCandidacy(this.client, lease, key, beganMs, seconds * 1000);
        this.withdraw = () => candidacy.withdraw();
        return candidacy;
      } catch (cause) {
        const error = etcdError('election', this.prefix, cause);
        if (this.isClosed || error.code === 'FORBIDDEN') throw error;
        this.options.log('warn', 'cannot join the leader election, retrying', { error: error.message });
        // The write may have succeeded although its response was lost. Revoke its lease before the next attempt, so
        // that there is only one entry.
        if (id !== null) await revoke(this.client, id, Infinity).catch(() => undefined);
        if (error.code === 'LIMIT_EXCEEDED') await this.reclaimWithoutLeader();
        await sleep(backoff.next());
      }
    }
  }

  /** A full etcd grants no lease. If there is a leader, it reclaims the space. */
  private async reclaimWithoutLeader(): Promise<void> {
    try {
      if ((await this.readFirstEntry()) === undefined) await reclaimSpace(this.client, this.prefix);
    } catch (error) {
      this.options.log('warn', 'failed to free space in etcd', { error: errorMessage(error) });
    }
  }
}

/** Revokes a lease, which removes its keys. */
async function revoke(client: EtcdClient, id: string, forMs: number): Promise<void> {
  try {
    await client.retry(forMs, (api) => api.leaseClient.leaseRevoke({ ID: id }));
  } catch (error) {
    if (!(error instanceof etcd.EtcdLeaseInvalidError)) throw error;
  }
}

/** Renews a lease. Returns false if it has expired. */
async function keepAlive(api: Etcd3, lease: string, timeoutMs: number): Promise<boolean> {
  const stream = await api.leaseClient.leaseKeepAlive({ deadline: Date.now() + timeoutMs });
  const response = await new Promise<ILeaseKeepAliveResponse>((resolve, reject) => {
    stream.on('data', resolve);
    stream.on('error', (error) => reject(etcd.castGrpcError(error)));
    stream.on('end', () => reject(new etcd.GRPCUnavailableError('the keep-alive stream ended')));
    stream.write({ ID: lease });
  });
  stream.end();
  return Number(response.TTL) > 0;
}

/** Confirmations start at a fixed interval, so one that waits for a silent server does not delay the next. */
function createCandidacy(
  client: EtcdClient,
  lease: string,
  key: string,
  beganMs: number,
  timeoutMs: number,
): Candidacy {
  let confirmedMs = beganMs;
  let isOver = false;
  let settle!: (why: string) => void;
  const lost = new Promise<string>((resolve) => (settle = resolve));
  const end = (why: string): void => {
    isOver = true;
    clearInterval(timer);
    settle(why);
  };

  const confirm = async (api: Etcd3): Promise<void> => {
    if (isOver) return;
    const sentMs = performance.now();
    if (!(await keepAlive(api, lease, client.callTimeoutMs))) return end('lease lost: it has expired or was revoked');
    // Unlike the keep-alive, a read passes through a quorum.
    if ((await api.get(key).exec()).kvs.length === 0) return end(`its key ${key} was removed`);
    confirmedMs = Math.max(confirmedMs, sentMs);
  };
  const tick = (): void => {
    const silentMs = performance.now() - confirmedMs;
    if (silentMs >= timeoutMs) end(`lease expired: no keep-alive succeeded for ${Math.round(silentMs)} ms`);
    else client.retry(timeoutMs / 6, confirm).catch(() => undefined);
  };
  const timer = startInterval(tick, timeoutMs / 6);
  client.retry(timeoutMs / 6, confirm).catch(() => undefined);

  return {
    lost,
    isCertain: () => !isOver && performance.now() - confirmedMs < timeoutMs,
    async withdraw() {
      end('candidacy withdrawn');
      await revoke(client, lease, timeoutMs / 3);
    },
  };
}
