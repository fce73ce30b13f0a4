/** Says at once whether any of many inodes has changed. `fs.watch` cannot: its events wait for the event loop. */
import { close, readFileSync, readSync } from 'node:fs';
import { orElse } from '../../../base/or-else.js';
import { nativeFiles, packPaths } from '../../../containers/folders/native-files.js';

/** The types of ext4, XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs. Others, such as NFS, may change without an event. */
export const WATCHABLE: readonly number[] = [
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x01021994, 0x794c7630,
];

const AT_FDCWD = -100;
const events = Buffer.alloc(8192);

/** The part of the user's quotas of inotify that this process may take. The program and editors need the rest. */
const INOTIFY_SHARE = 1 / 10;
/** The numbers of watches of the open instances. */
const inotifyWatches = new Map<ChangeWatch, number>();

/** A user namespace may have a lower limit than the machine. */
function inotifyShareOf(kind: 'watches' | 'instances'): number {
  const files = [`/proc/sys/fs/inotify/max_user_${kind}`, `/proc/sys/user/max_inotify_${kind}`];
  const limits = files.flatMap((file) => orElse(() => [Number(readFileSync(file, 'utf8'))], []));
  return limits.length === 0 ? 0 : Math.min(...limits) * INOTIFY_SHARE;
}

export class ChangeWatch {
  private constructor(private readonly descriptor: number) {}

  /** Links are not followed. Null if not all paths can be watched. */
  static open(paths: readonly string[]): ChangeWatch | null {
    return ChangeWatch.withFanotify(paths) ?? ChangeWatch.withInotify(paths);
  }

  /** Containers and old kernels allow only this. It comes second, because it takes from the user's quotas. */
  private static withInotify(paths: readonly string[]): ChangeWatch | null {
    const watches = [...inotifyWatches.values()].reduce((sum, count) => sum + count, paths.length);
    if (watches > inotifyShareOf('watches') || inotifyWatches.size + 1 > inotifyShareOf('instances')) return null;

    const descriptor = nativeFiles().openInotify?.(packPaths(paths), paths.length) ?? -1;
    if (descriptor < 0) return null;

    const watch = new ChangeWatch(descriptor);
    inotifyWatches.set(watch, paths.length);
    return watch;
  }

  private static withFanotify(paths: readonly string[]): ChangeWatch | null {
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
      try {
        readSync(this.descriptor, events);
      } catch (error) {
        return reads > 0 || (error as NodeJS.ErrnoException).code !== 'EAGAIN';
      }
    }
  }

  close(): void {
    inotifyWatches.delete(this);
    // The kernel takes milliseconds to free a watch.
    close(this.descriptor, () => undefined);
  }
}
