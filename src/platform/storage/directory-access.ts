/**
 * Restricts a directory to some users without giving it to them, so that they cannot change its mode. That takes a
 * POSIX ACL, which Node cannot set: the native addon does. Without it, or on a file system without ACLs, the directory
 * is restricted to the group of the users.
 */
import { closeSync, constants, fchmodSync, fchownSync, openSync } from 'node:fs';
import { type AddonLoad, loadAddon } from '../../allocator/native/load-addon.js';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** Sets the ACL of an open directory. Returns false if that is not supported. */
export type SetAcl = (descriptor: number, uids: Float64Array) => boolean;

let loaded: AddonLoad | undefined;

const setAclByAddon: SetAcl = (descriptor, uids) => {
  loaded ??= loadAddon();
  return 'addon' in loaded && loaded.addon.admitUsers?.(descriptor, uids) === 0;
};

/** Lets only `users` and the user of this process, who owns the directory, enter it. */
export function restrictDirectory(path: string, users: readonly Owner[], setAcl: SetAcl = setAclByAddon): void {
  const others = users.filter(({ uid }) => uid !== process.getuid?.());
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY);

  try {
    const [first] = others;
    if (first === undefined) return fchmodSync(descriptor, 0o700);

    const uids = Float64Array.from(new Set(others.map(({ uid }) => uid))).sort();
    const hasAcl = setAcl(descriptor, uids);

    // With an ACL the group has no access. It is set all the same for code that explains errors by modes.
    fchownSync(descriptor, -1, first.gid);
    if (hasAcl) return;

    // A mode cannot name several groups, and their tasks must still reach their files.
    fchmodSync(descriptor, others.every(({ gid }) => gid === first.gid) ? 0o750 : 0o755);
  } finally {
    closeSync(descriptor);
  }
}
