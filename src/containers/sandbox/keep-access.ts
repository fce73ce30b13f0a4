/** An archive with the entry `./`, as from `tar -C app .`, would give the sandbox its own mode and owner. */
import { closeSync, fchmodSync, fchownSync, fstatSync, openSync } from 'node:fs';

/** Restores the mode and the owner of a directory after `work`, also if that fails. */
export async function keepingAccess(directory: string, work: () => Promise<unknown>): Promise<void> {
  // A descriptor, since a task may replace the path.
  const file = openSync(directory, 'r');
  const { mode, uid, gid } = fstatSync(file);

  try {
    await work();
  } finally {
    try {
      const now = fstatSync(file);
      if (now.uid !== uid || now.gid !== gid) fchownSync(file, uid, gid);
      if (now.mode !== mode) fchmodSync(file, mode);
    } finally {
      closeSync(file);
    }
  }
}
