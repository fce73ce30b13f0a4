/** Passes the files of a volume on to the user of its next task. */
import {
  type BigIntStats,
  chownSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
} from 'node:fs';

/** Linux' O_PATH, which Node does not name: it opens any file without reading it. */
const WITHOUT_ACCESS = 0o10000000;
const DESCRIPTORS = '/proc/self/fd';

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** Unlike the device of a file, this also distinguishes a bind mount from its surroundings. */
function mountOf(descriptor: number): string | undefined {
  return /^mnt_id:.*/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[0];
}

/**
 * Returns a test for the files that exist only in this volume. Root can link or mount any file of the machine there,
 * and can make devices. So a file passes the test at its last name, if all its names were in the volume.
 */
function onlyInVolume(): (stats: BigIntStats) => boolean {
  const names = new Map<string, bigint>();
  return (stats) => {
    if (stats.isBlockDevice() || stats.isCharacterDevice()) return false;
    if (stats.isDirectory() || stats.nlink === 1n) return true;

    // A rename changes the ctime, so a name that moves during the walk does not count twice.
    const file = `${stats.dev} ${stats.ino} ${stats.ctimeNs}`;
    names.set(file, (names.get(file) ?? 0n) + 1n);
    return names.get(file) === stats.nlink;
  };
}

/**
 * Changes the owner of what `formerUid` owns below a directory. The files of other users stay theirs, so that a rollback
 * to root finds them as it left them. The tree may still change, so each file is opened through the descriptor of its
 * parent, and no link is followed. It does nothing on other systems than Linux.
 */
export function changeOwnerBelow(directory: string, formerUid: number, owner: Owner): void {
  if (!existsSync(DESCRIPTORS)) return;

  const isOfRoot = formerUid === 0;
  const isOnlyHere = onlyInVolume();
  const passes = (stats: BigIntStats): boolean => stats.uid === BigInt(formerUid) && (!isOfRoot || isOnlyHere(stats));
  const walk = (parent: number, mount: string | undefined): void => {
    const prefix = Buffer.from(`${DESCRIPTORS}/${parent}/`);
    for (const name of readdirSync(prefix, 'buffer')) {
      const descriptor = openSync(Buffer.concat([prefix, name]), WITHOUT_ACCESS | constants.O_NOFOLLOW);
      try {
        const stats = fstatSync(descriptor, { bigint: true });
        if (stats.isSymbolicLink() || (isOfRoot && mountOf(descriptor) !== mount)) continue;

        if (stats.isDirectory()) walk(descriptor, mount);
        if (passes(stats)) chownSync(`${DESCRIPTORS}/${descriptor}`, owner.uid, owner.gid);
      } finally {
        closeSync(descriptor);
      }
    }
  };

  const top = openSync(directory, WITHOUT_ACCESS);
  try {
    walk(top, mountOf(top));
  } finally {
    closeSync(top);
  }
}
