/**
 * The time of the last complete backup. `mete registry backup` needs no master and must not write to the registry of a
 * running one, so it leaves the time in the file store, which every leader can read.
 */
import { type ObjectBackend, readWhole } from '../../../platform/storage/objects/object-backend.js';

export const BACKUP_MARK = 'last-backup';

/** 0 if there was none. Throws the errors of the backend. */
export async function lastBackupMs(backend: ObjectBackend): Promise<number> {
  const content = await readWhole(backend, BACKUP_MARK);
  return Date.parse(content?.toString().trim() ?? '') || 0;
}
