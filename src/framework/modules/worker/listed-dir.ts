/** What `opendir` gives for a folder that has real files and copies. */
import type { Dir, Dirent } from 'node:fs';

/** Replaces what an open folder reads. */
export function withEntries(opened: Dir, entries: Dirent[]): Dir {
  const readSync = (): Dirent | null => entries.shift() ?? null;

  const read = (done?: (error: null, entry: Dirent | null) => void): Promise<Dirent | null> | void =>
    done === undefined ? Promise.resolve(readSync()) : process.nextTick(done, null, readSync());

  async function* all(): AsyncGenerator<Dirent> {
    try {
      for (let entry = readSync(); entry !== null; entry = readSync()) yield entry;
    } finally {
      await opened.close();
    }
  }
  return Object.assign(opened, { readSync, read, entries: all, [Symbol.asyncIterator]: all });
}
