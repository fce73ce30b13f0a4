/** Notes the time of a backup in the file store, from which the leader reports it. */
import { existsSync, lchownSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BACKUP_MARK } from '../../../jobs/shell/store/backup-mark.js';
import { FolderObjects } from '../../../platform/storage/objects/folder-objects.js';
import type { ObjectBackend } from '../../../platform/storage/objects/object-backend.js';

/** Throws the errors of the backend and of the file system. */
export async function markBackup(backend: ObjectBackend, nowMs: number): Promise<void> {
  const { location } = backend;
  const content = Buffer.from(`${new Date(nowMs).toISOString()}\n`);
  if (!(backend instanceof FolderObjects) || process.getuid?.() !== 0) return backend.put(BACKUP_MARK, content);

  // Only its owner can use what is created in a store, and the master usually does not run as root.
  const isNew = !existsSync(location);
  const { uid, gid } = statSync(isNew ? dirname(location) : location);
  try {
    await backend.put(BACKUP_MARK, content);
    lchownSync(join(location, BACKUP_MARK), uid, gid);
  } finally {
    if (isNew && existsSync(location)) lchownSync(location, uid, gid);
  }
}
