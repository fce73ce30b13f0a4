/** Passes the files of a volume on to the user of its next task. */
import { chownSync, closeSync, constants, existsSync, fstatSync, openSync, readdirSync } from 'node:fs';

/** Linux' O_PATH, which Node does not name: it opens any file without reading it. */
const WITHOUT_ACCESS = 0o10000000;
const DESCRIPTORS = '/proc/self/fd';

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Changes the owner of what `formerUid` owns below a directory. That user may still change the tree, so each file is
 * opened through the descriptor of its parent, and no link is followed. It does nothing on other systems than Linux.
 */
export function changeOwnerBelow(directory: string, formerUid: number, owner: Owner): void {
  if (!existsSync(DESCRIPTORS)) return;

  for (const name of readdirSync(directory, 'buffer')) {
    const descriptor = openSync(
      Buffer.concat([Buffer.from(`${directory}/`), name]),
      WITHOUT_ACCESS | constants.O_NOFOLLOW,
    );
    try {
      const stats = fstatSync(descriptor);
      const path = `${DESCRIPTORS}/${descriptor}`;
      if (stats.isDirectory()) changeOwnerBelow(path, formerUid, owner);
      if (stats.uid === formerUid && !stats.isSymbolicLink()) chownSync(path, owner.uid, owner.gid);
    } finally {
      closeSync(descriptor);
    }
  }
}
