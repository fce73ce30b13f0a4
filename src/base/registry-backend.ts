/**
 * The interface of registry storage: small entries by key, and one version for all of them. A write names the version
 * that it is based on and is atomic, so of two concurrent writers only one succeeds and the other gets a conflict.
 * Backends do not interpret the entries.
 *
 * They reject with MeteError: REGISTRY_CONFLICT (there is another writer; the caller must stop writing),
 * REGISTRY_UNAVAILABLE (unreachable, or the disk is full: the write may not have taken effect), REGISTRY_CORRUPT (the
 * stored data is corrupted), REGISTRY_TOO_NEW (a later version of mete wrote it), REGISTRY_IN_USE (another process has
 * locked it).
 */

/** A consistent snapshot of a registry. */
export interface RegistryImage {
  /** 1 after the first write, incremented by each write. */
  readonly version: number;
  /** Unordered, with unique keys. */
  readonly entries: readonly RegistryEntry[];
}

export type RegistryEntry = readonly [key: string, value: Uint8Array];

/** The new value of a key; null removes it. */
export type RegistryWrite = readonly [key: string, value: Uint8Array | null];

export function applyWrites(entries: Map<string, Uint8Array>, writes: readonly RegistryWrite[]): void {
  for (const [key, value] of writes) {
    if (value === null) entries.delete(key);
    else entries.set(key, value);
  }
}

/** Keys are not empty, have no control characters, and at most 480 bytes in UTF-8. */
export interface RegistryBackend {
  /** Name for error messages: `lmdb at /var/lib/mete/registry`. */
  readonly location: string;
  /** The entries end with the process. */
  readonly isInMemory?: boolean;
  /** Reads the state after the latest write; null if nothing was ever written. */
  load(): Promise<RegistryImage | null>;
  /**
   * Writes `writes` (unique keys) atomically if the version is still `expectedVersion` (0: nothing was ever written).
   * Resolves with the new version when it is durable. Commits must not overlap.
   */
  commit(expectedVersion: number, writes: readonly RegistryWrite[]): Promise<number>;
  /** The last error of a call that is being retried; null: none. */
  retryError?(): { readonly reason: string; readonly hint: string } | null;
  /** Whether a call waits for space in the storage. */
  isFull?(): boolean;
  /** The size of the jobs for which its disk still has room. */
  roomBytes?(): number;
  /** The size of a registry for which the storage has room; null: unknown. */
  capacityBytes?(): Promise<number | null>;
  /** Waits for pending calls, then closes the storage. */
  close(): Promise<void>;
}
