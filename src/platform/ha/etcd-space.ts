/** The space in etcd: its quota, and the repair of a database that has reached it. */
import { printServer } from '../../base/ensemble-url.js';
import { timeoutSignal } from '../../base/long-timer.js';
import { sendRequest } from '../tls/fetch.js';
import { Tls } from '../tls/tls.js';
import type { EtcdClient } from './etcd-client.js';
import { connectEtcd } from './etcd-connection.js';
import { isCompacted } from './etcd-errors.js';

const DEFRAGMENT_TIMEOUT_MS = 120_000;

/** The smallest `--quota-backend-bytes` of the servers. Only their metrics have it. Throws if none reports it. */
export async function readQuotaBytes({ url, tls, callTimeoutMs }: EtcdClient): Promise<number> {
  const identity = url.isSecure === true ? (tls ?? new Tls({})) : null;
  const scheme = identity === null ? 'http' : 'https';
  const read = async (server: string): Promise<number> => {
    const signal = timeoutSignal(callTimeoutMs);
    const text = await (await sendRequest(identity, `${scheme}://${server}/metrics`, { signal })).text();
    const bytes = Number(/^etcd_server_quota_backend_bytes (\S+)$/m.exec(text)?.[1]);
    if (bytes > 0) return bytes;

    throw new Error(`${scheme}://${server}/metrics has no etcd_server_quota_backend_bytes`);
  };

  const all = await Promise.allSettled(url.servers.map((server) => read(printServer(server))));
  const quotas = all.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  if (quotas.length === 0) throw (all[0] as PromiseRejectedResult).reason;

  return Math.min(...quotas);
}

/** The revision at which each client has last reclaimed space. */
const reclaimedAt = new WeakMap<EtcdClient, string>();

/**
 * Compacts the history of a full etcd, defragments its servers one after the other, and disarms its alarm. That blocks
 * each server for a while, so it is repeated only after something was written or deleted. With authentication, etcd
 * lets only its root do this. `key`: any key that the client may read. Throws the first failure, after trying all
 * servers.
 */
export async function reclaimSpace(client: EtcdClient, key: string): Promise<void> {
  const { url, tls, callTimeoutMs } = client;
  const { revision } = (await client.retry(callTimeoutMs, (api) => api.get(key).exec())).header;
  if (reclaimedAt.get(client) === revision) return;
  reclaimedAt.set(client, revision);

  const failures: unknown[] = [];
  for (const index of url.servers.keys()) {
    const api = connectEtcd(url, index, DEFRAGMENT_TIMEOUT_MS, tls);
    try {
      await api.maintenance.status({ deadline: Date.now() + callTimeoutMs });
      await api.kv.compact({ revision, physical: true }).catch((error: unknown) => {
        if (!isCompacted(error)) failures.push(error);
      });
      await api.maintenance.defragment();
    } catch (error) {
      // The other servers may have space now. If they have not, the next write raises the alarm again.
      failures.push(error);
    } finally {
      api.close();
    }
  }

  await client.retry(callTimeoutMs, async ({ maintenance }) => {
    const { alarms } = await maintenance.alarm({ action: 'Get' });
    for (const { memberID, alarm } of alarms) {
      if (String(alarm) === 'Nospace') await maintenance.alarm({ action: 'Deactivate', memberID, alarm });
    }
  });
  if (failures.length > 0) throw failures[0];
}
