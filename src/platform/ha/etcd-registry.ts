/**
 * The registry in etcd, below `PATH/registry/`: one key for each cell (log-registry.ts). The token of the head is the
 * revision of its last change.
 *
 * etcd keeps the history of all changes until it is compacted. Unless etcd compacts by itself
 * (`--auto-compaction-retention`), the history of a registry would fill the database. So the writer of the registry
 * compacts revisions older than some minutes, as the API servers of Kubernetes do.
 */
import type { Etcd3 } from 'etcd3';
import { MeteError } from '../../base/errors.js';
import { forgetToken } from './etcd-client.js';
import { etcdError, isStaleToken } from './etcd-errors.js';
import { type CellStore, LogRegistry, type LogRegistryOptions } from './log-registry.js';

export interface EtcdRegistryOptions extends LogRegistryOptions {
  /** The registry closes the client when it is closed. */
  readonly ownsClient?: boolean;
  /** Minimum age of compacted history. */
  readonly historyMs?: number;
}

const HISTORY_MS = 5 * 60_000;

export function createEtcdRegistry(client: Etcd3, options: EtcdRegistryOptions): LogRegistry {
  const root = `${options.path}/registry/`;
  const location = `etcd at ${options.location ?? options.path}`;
  const head = `${root}head`;
  const request = <T>(work: () => Promise<T>): Promise<T> => callOnce(client, location, work);
  const read = async (key: string) => (await request(() => client.get(key).exec())).kvs[0] ?? null;
  const store: CellStore = {
    location,
    async readHead() {
      const found = await read(head);
      return found === null ? null : { data: found.value, token: Number(found.mod_revision) };
    },
    async exchange(token, data, cells) {
      const isSame = token === null ? client.if(head, 'Create', '==', 0) : client.if(head, 'Mod', '==', token);
      const puts = [[head, data] as const, ...cells.map(([name, cell]) => [root + name, cell] as const)];
      const writes = puts.map(([key, value]) => client.put(key).value(Buffer.from(value)));
      const { succeeded, header } = await request(() => isSame.then(...writes).commit());
      if (succeeded) return Number(header.revision);
      const reason = 'another master has written to it';
      const hint = 'restart this master: it has lost leadership';
      throw new MeteError('REGISTRY_CONFLICT', { field: 'registry', value: location, reason, hint });
    },
    read: async (name) => (await read(root + name))?.value ?? null,
    write: (name, data) => request(async () => void (await client.put(root + name).value(Buffer.from(data)))),
    async list() {
      const keys = await request(() => client.getAll().prefix(root).keys());
      return keys.map((key) => key.slice(root.length)).filter((name) => name !== 'head');
    },
    async remove(names) {
      await Promise.all(
        names.map((name) =>
          request(() =>
            client
              .delete()
              .key(root + name)
              .exec(),
          ),
        ),
      );
    },
    compactHistory: createHistoryCompactor(client, head, options.historyMs ?? HISTORY_MS),
    close: () => Promise.resolve(options.ownsClient === true ? client.close() : undefined),
  };
  return new LogRegistry(store, options);
}

/** Compacts up to the latest revision that is older than `historyMs`. */
function createHistoryCompactor(client: Etcd3, key: string, historyMs: number): () => Promise<void> {
  const seen: { readonly revision: number; readonly atMs: number }[] = [];
  return async () => {
    const nowMs = performance.now();
    const { header } = await client.get(key).exec();
    seen.push({ revision: Number(header.revision), atMs: nowMs });
    const old = seen.filter(({ atMs }) => nowMs - atMs >= historyMs);
    const last = old.at(-1);
    if (last === undefined) return;
    seen.splice(0, old.length);
    await client.kv.compact({ revision: last.revision });
  };
}

/** Sends a call once, without retries. */
async function callOnce<T>(client: Etcd3, location: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (isStaleToken(cause)) forgetToken(client);
    const error = etcdError('registry', location, cause);
    if (error.code === 'UNREACHABLE' || error.code === 'LIMIT_EXCEEDED') throw error;
    const { reason, hint } = error;
    throw new MeteError('REGISTRY_UNAVAILABLE', { field: 'registry', value: location, reason, hint, cause });
  }
}
