/**
 * The registry in etcd, below `PATH/registry/`: one key for each cell (log-registry.ts). The token of the head is the
 * revision of its last change.
 *
 * etcd keeps the history of all changes until it is compacted. Unless etcd compacts by itself
 * (`--auto-compaction-retention`), the history of a registry would fill the database. So the writer of the registry
 * compacts revisions older than some minutes, as the API servers of Kubernetes do. With authentication, etcd 3.6
 * permits that only to its root.
 */
import { MeteError } from '../../base/errors.js';
import type { EtcdCall, EtcdClient } from './etcd-client.js';
import { etcdError, isCompacted } from './etcd-errors.js';
import { readQuotaBytes, reclaimSpace } from './etcd-space.js';
import { type CellStore, LogRegistry, type LogRegistryOptions } from './log-registry.js';

export interface EtcdRegistryOptions extends LogRegistryOptions {
  /** The registry closes the client when it is closed. */
  readonly ownsClient?: boolean;
  /** Minimum age of compacted history. */
  readonly historyMs?: number;
}

const HISTORY_MS = 5 * 60_000;
/** The database also holds the log, a second snapshot while it is written, and the history of both. */
const SHARE_OF_QUOTA = 1 / 5;

export function createEtcdRegistry(client: EtcdClient, options: EtcdRegistryOptions): LogRegistry {
  const root = `${options.path}/registry/`;
  const location = `etcd at ${options.location ?? options.path}`;
  const head = `${root}head`;
  const request = <T>(work: EtcdCall<T>): Promise<T> => callOnce(client, location, work);
  const read = async (key: string) => (await request((api) => api.get(key).exec())).kvs[0] ?? null;
  const store: CellStore = {
    location,
    async readHead() {
      const found = await read(head);
      return found === null ? null : { data: found.value, token: Number(found.mod_revision) };
    },
    async exchange(token, data, cells) {
      const puts = [[head, data] as const, ...cells.map(([name, cell]) => [root + name, cell] as const)];
      const { succeeded, header } = await request((api) => {
        const isSame = token === null ? api.if(head, 'Create', '==', 0) : api.if(head, 'Mod', '==', token);
        return isSame.then(...puts.map(([key, value]) => api.put(key).value(Buffer.from(value)))).commit();
      });
      if (succeeded) return Number(header.revision);
      const reason = 'another master has written to it';
      const hint = 'restart this master: it has lost leadership';
      throw new MeteError('REGISTRY_CONFLICT', { field: 'registry', value: location, reason, hint });
    },
    read: async (name) => (await read(root + name))?.value ?? null,
    write: (name, data) => request(async (api) => void (await api.put(root + name).value(Buffer.from(data)))),
    async list() {
      const keys = await request((api) => api.getAll().prefix(root).keys());
      return keys.map((key) => key.slice(root.length)).filter((name) => name !== 'head');
    },
    async remove(names) {
      const keys = names.map((name) => root + name);
      await Promise.all(keys.map((key) => request((api) => api.delete().key(key).exec())));
    },
    capacityBytes: async () => Math.floor((await readQuotaBytes(client)) * SHARE_OF_QUOTA),
    reclaim: () => reclaimSpace(client, head),
    compactHistory: createHistoryCompactor(client, location, head, options.historyMs ?? HISTORY_MS),
    close: () => Promise.resolve(options.ownsClient === true ? client.close() : undefined),
  };
  return new LogRegistry(store, options);
}

/** Compacts up to the latest revision that is older than `historyMs`. */
function createHistoryCompactor(
  client: EtcdClient,
  location: string,
  key: string,
  historyMs: number,
): () => Promise<void> {
  const seen: { readonly revision: number; readonly atMs: number }[] = [];
  return async () => {
    const nowMs = performance.now();
    const { header } = await client.call((api) => api.get(key).exec());
    seen.push({ revision: Number(header.revision), atMs: nowMs });
    const old = seen.filter(({ atMs }) => nowMs - atMs >= historyMs);
    const last = old.at(-1);
    if (last === undefined) return;
    seen.splice(0, old.length);

    try {
      // The read fails if etcd has compacted the revision by itself.
      await client.call((api) => api.get(key).revision(last.revision).exec());
      await client.call((api) => api.kv.compact({ revision: last.revision }));
    } catch (cause) {
      if (isCompacted(cause)) return;
      if (etcdError('registry', location, cause).code !== 'FORBIDDEN') throw cause;

      const reason = 'only the user root may compact its history, which grows until etcd is full';
      const hint = 'start etcd with --auto-compaction-retention=1m';
      throw new MeteError('FORBIDDEN', { field: 'registry', value: location, reason, hint, cause });
    }
  };
}

/** Sends a call once, without retries. */
async function callOnce<T>(client: EtcdClient, location: string, work: EtcdCall<T>): Promise<T> {
  try {
    return await client.call(work);
  } catch (cause) {
    const error = etcdError('registry', location, cause);
    if (error.code === 'UNREACHABLE' || error.code === 'LIMIT_EXCEEDED') throw error;
    const { reason, hint } = error;
    throw new MeteError('REGISTRY_UNAVAILABLE', { field: 'registry', value: location, reason, hint, cause });
  }
}
