/** The registry in memory. It lives as long as the given store, which a restarted master can get again. */
import { applyWrites, type RegistryBackend } from '../../base/registry-backend.js';
import { conflict } from '../../protocol/stored/registry-conflict.js';

/** The stored state. */
export interface MemoryStore {
  version: number;
  readonly entries: Map<string, Uint8Array>;
}

export function emptyStore(): MemoryStore {
  return { version: 0, entries: new Map() };
}

export function createMemoryBackend(store: MemoryStore = emptyStore()): RegistryBackend {
  return {
    location: 'memory',
    isInMemory: true,
    load: () => Promise.resolve(store.version === 0 ? null : { version: store.version, entries: [...store.entries] }),
    commit(expectedVersion, writes) {
      if (store.version !== expectedVersion) return Promise.reject(conflict('memory', expectedVersion, store.version));
      applyWrites(store.entries, writes);
      return Promise.resolve(++store.version);
    },
    close: () => Promise.resolve(),
  };
}
