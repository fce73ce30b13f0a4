/**
 * Opens an LMDB file exclusively. LMDB holds a kernel lock on its lock file while the database is open, in all versions
 * of mete and between containers. The first process resizes the lock file for its number of readers; later processes do
 * not. So this function requests more readers than fit, and checks whether the file has grown.
 *
 * Never remove the lock file: a process that has it open would not notice the next one. LMDB itself resets a lock file
 * that was left behind.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { open, RootDatabase, RootDatabaseOptionsWithPath } from 'lmdb';

/** Size of a reader's entry in the lock file, and the default number of readers. */
const READER_BYTES = 64;
const READERS = 126;

/** Throws the error of `inUse` if another process has the file open. */
export function openExclusively<V, K extends Parameters<RootDatabase['get']>[0]>(
  lmdb: { readonly open: typeof open },
  options: RootDatabaseOptionsWithPath & { readonly path: string },
  inUse: () => Error,
): RootDatabase<V, K> {
  const lockFile = options.noSubdir === false ? join(options.path, 'lock.mdb') : `${options.path}-lock`;
  const before = sizeOf(lockFile);
  const maxReaders = Math.max(READERS, Math.floor(before / READER_BYTES) + 2);
  const database = lmdb.open<V, K>({ ...options, maxReaders });
  if (sizeOf(lockFile) > before) return database;
  void database.close();
  throw inUse();
}

/** Uses the path: closing a descriptor of the lock file would release the lock of this process. */
function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}
