/** Says at once whether any of many inodes has changed. `fs.watch` cannot: its events wait for the event loop. */
import { close } from 'node:fs';
import { nativeFiles, packPaths } from '../../../containers/folders/native-files.js';

/** The types of ext4, XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs. Others, such as NFS, may change without an event. */
export const WATCHABLE: readonly number[] = [
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x01021994, 0x794c7630,
];

const AT_FDCWD = -100;
const events = new Float64Array(256);

export class ChangeWatch {
  private constructor(private readonly descriptor: number) {}

  /** Links are not followed. Null if fanotify(7) is not available for all paths. */
  static open(paths: readonly string[]): ChangeWatch | null {
    const { openWatch, watchFiles } = nativeFiles();
    const descriptor = openWatch?.() ?? -1;
    if (descriptor < 0) return null;

    const watch = new ChangeWatch(descriptor);
    if (watchFiles!(descriptor, AT_FDCWD, packPaths(paths), new Float64Array(paths.length)) === 0) return watch;

    watch.close();
    return null;
  }

  /** Returns whether there were events since the last call, or some were lost. */
  drain(): boolean {
    for (let reads = 0; ; reads++) {
      const count = nativeFiles().readWatch!(this.descriptor, events);
      if (count <= 0) return count < 0 || reads > 0;
    }
  }

  close(): void {
    // The kernel takes milliseconds to free a watch.
    close(this.descriptor, () => undefined);
  }
}
