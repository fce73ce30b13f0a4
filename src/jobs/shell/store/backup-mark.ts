/**
 * The time of the last complete backup. `mete registry backup` needs no master and must not write to the registry of a
 * running one, so it leaves the time in the file store, which every leader can read.
 */
import { existsSync, lchownSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FolderObjects } from '../../../platform/storage/objects/folder-objects.js';
import { type ObjectBackend, readWhole } from '../../../platform/storage/objects/object-backend.js';

const KEY = 'last-backup';

/** Throws the errors of the backend and of the file system. */
export async function markBackup(backend: ObjectBackend, nowMs: number): Promise<void> {
  const { location } = backend;
  const content = Buffer.from(`${new Date(nowMs).toISOString()}\n`);
  if (!(backend instanceof FolderObjects) || process.getuid?.() !== 0) return backend.put(KEY, content);

  // Only its owner can use what is created in a store, and the master usually does not run as root.
  const isNew = !existsSync(location);
  const { uid, gid } = statSync(isNew ? dirname(location) : location);
  try {
    await backend.put(KEY, content);
    lchownSync(join(location, KEY), uid, gid);
  } finally {
    if (isNew && existsSync(location)) lchownSync(location, uid, gid);
  }
}

/** 0 if there was none. Throws the errors of the backend. */
export async function lastBackupMs(backend: ObjectBackend): Promise<number> {
  const content = await readWhole(backend, KEY);
  return Date.parse(content?.toString().trim() ?? '') || 0;
}
