/**
 * Leader election by etcd. Each master writes its MasterInfo under a lease below the path of the URL; the oldest key is
 * the leader. The lease is the session: it lives as long as it is kept alive. Its time to live is in whole seconds;
 * most servers grant two or more.
 *
 * Detectors watch the keys, and poll them as well. If no server responds for the session timeout, they report no
 * leader.
 */
import type { Etcd3, Lease } from 'etcd3';
import { createBackoff } from '../../base/backoff.js';
import { sleep } from '../../base/wait.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import { MASTER_ENTRY, parseMasterEntry, printMasterEntry } from '../../protocol/stored/master-znode.js';
import { LeaderNotifier, type Candidacy, type Election, type ElectionOptions } from './election.js';
import { withRetries, openEtcd } from './etcd-client.js';
import { etcdError } from './etcd-errors.js';
import { watchPrefix } from './etcd-watch.js';
import { LeaderRefresh } from './leader-refresh.js';
import { etcd } from './etcd-package.js';

/** Exponential backoff between attempts to join the election. */
const INITIAL_BACKOFF_MS = 200;
const MAX_BACKOFF_MS = 2_000;

export class EtcdElection implements Election {
  readonly client: Etcd3;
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
    this.client = openEtcd(options.url, this.callTimeoutMs, options.tls);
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
      this.ticker = setInterval(this.refresh.trigger, Math.max(200, this.options.sessionTimeoutMs / 5));
      this.unwatch = watchPrefix(this.client, this.prefix, this.refresh.trigger);
      this.refresh.trigger();
    }
    return unwatch;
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

  private async readLeader(): Promise<void> {
    const read = () => this.client.getAll().prefix(this.prefix).sort('Create', 'Ascend').limit(1).exec();
    const { kvs } = await withRetries(this.client, this.callTimeoutMs, read);
    if (this.isClosed) return;
    this.lastReadMs = performance.now();
    const first = kvs[0];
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
      const lease = this.client.lease(seconds, { autoKeepAlive: false });
      // The calls that fail report a lost lease.
      lease.on('lost', () => undefined);
      let id: string | null = null;
      try {
        id = await lease.grant();
        const key = `${this.prefix}${BigInt(id).toString(16)}`;
        // Writing the same key under the same lease is idempotent.
        await withRetries(this.client, this.callTimeoutMs, () => lease.put(key).value(printMasterEntry(info)).exec());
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
        await sleep(backoff.next());
      }
    }
  }
}

/** Revokes a lease, which removes its keys. */
async function revoke(client: Etcd3, id: string, forMs: number): Promise<void> {
  try {
    await withRetries(client, forMs, () => client.leaseClient.leaseRevoke({ ID: id }));
  } catch (error) {
    if (!(error instanceof etcd.EtcdLeaseInvalidError)) throw error;
  }
}

function createCandidacy(client: Etcd3, lease: Lease, key: string, beganMs: number, timeoutMs: number): Candidacy {
  let confirmedMs = beganMs;
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;
  let settle!: (why: string) => void;
  const lost = new Promise<string>((resolve) => (settle = resolve));
  const end = (why: string): void => {
    isOver = true;
    clearTimeout(timer);
    settle(why);
  };
  const confirm = async (): Promise<void> => {
    const sentMs = performance.now();
    try {
      await withRetries(client, timeoutMs / 3, () => lease.keepaliveOnce({ deadline: Date.now() + timeoutMs / 3 }));
      if ((await withRetries(client, timeoutMs / 3, () => client.get(key).exec())).kvs.length === 0) {
        end(`its key ${key} was removed`);
      }
      confirmedMs = sentMs;
    } catch (error) {
      if (lease.revoked()) end(`lease lost: ${(error as Error).message}`);
    }
    if (isOver) return;
    const silentMs = performance.now() - confirmedMs;
    if (silentMs >= timeoutMs) end(`lease expired: no keep-alive succeeded for ${Math.round(silentMs)} ms`);
    else timer = setTimeout(() => void confirm(), timeoutMs / 6);
  };
  void confirm();
  return {
    lost,
    isCertain: () => !isOver && performance.now() - confirmedMs < timeoutMs,
    async withdraw() {
      end('candidacy withdrawn');
      lease.release();
      await revoke(client, await lease.grant(), timeoutMs / 3);
    },
  };
}
