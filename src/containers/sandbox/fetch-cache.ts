/**
 * An LRU cache of downloads with a size limit. Concurrent requests for a file share one download. Files in use are not
 * evicted. Failed downloads are not cached.
 */
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

export interface FetchCache {
  /** Total size of the cached files. */
  readonly bytes: number;
  /** Calls `take` with the path of the cached file of this key. `load` downloads it first on a cache miss. */
  use(key: string, load: (path: string) => Promise<number>, take: (path: string) => Promise<void>): Promise<void>;
}

interface Entry {
  readonly path: string;
  readonly loaded: Promise<number>;
  bytes: number;
  users: number;
}

/** Creates a cache in `directory`. File names are salted, so other users cannot guess them from keys. */
export function createFetchCache(directory: string, maxBytes: number): FetchCache {
  /** In LRU order. */
  const entries = new Map<string, Entry>();
  const salt = String(process.hrtime.bigint());

  let totalBytes = 0;

  const drop = (key: string, entry: Entry): void => {
    totalBytes -= entry.bytes;
    if (entries.get(key) === entry) entries.delete(key);
    rmSync(entry.path, { force: true });
  };

  const trim = (): void => {
    for (const [key, entry] of entries) {
      if (totalBytes <= maxBytes) return;
      if (entry.users === 0) drop(key, entry);
    }
  };

  const known = (key: string): Entry | undefined => {
    const entry = entries.get(key);
    if (entry === undefined) return undefined;
    entries.delete(key);
    entries.set(key, entry);
    return entry;
  };

  const make = (key: string, load: (path: string) => Promise<number>): Entry => {
    const path = join(directory, createHash('sha256').update(`${salt} ${key}`).digest('hex'));
    const entry: Entry = { path, loaded: load(path), bytes: 0, users: 0 };
    entries.set(key, entry);
    entry.loaded.then(
      (bytes) => {
        entry.bytes = bytes;
        totalBytes += bytes;
      },
      () => drop(key, entry),
    );
    return entry;
  };

  const use: FetchCache['use'] = async (key, load, take) => {
    const shared = known(key);
    const entry = shared ?? make(key, load);
    entry.users++;
    try {
      const isLoaded = await entry.loaded.then(
        () => true,
        (error: unknown) => {
          if (shared === undefined) throw error;
          return false;
        },
      );
      // The shared download may have failed for a reason of its own requester: retry.
      if (!isLoaded) return await use(key, load, take);
      await take(entry.path);
    } finally {
      entry.users--;
      trim();
    }
  };
  return {
    use,
    get bytes() {
      return totalBytes;
    },
  };
}
