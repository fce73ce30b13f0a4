/**
 * Writes that change no time of a file, as those through mmap(2) on tmpfs. Unless a test shows that a file system has
 * none, only the bytes of a file say whether a task has changed it.
 */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, rmSync, writeSync } from 'node:fs';
import type { FileCalls } from '../../allocator/native/load-addon.js';
import { MIB } from '../../base/size.js';
import { sleep } from '../../base/wait.js';
import { readAt, tickMsOf } from '../../platform/system/files.js';
import { pauseIfDue, withOpen } from './user-trees.js';

/** Whether a mapped write sets the ctime of a new file at `path`. Throws the errors of the file system. */
export async function timesShowWrites(path: string, { writeMapped }: Partial<FileCalls>): Promise<boolean> {
  if (writeMapped === undefined) return false;

  const file = openSync(path, 'wx+');
  try {
    writeSync(file, 'x');
    const { ctimeMs } = fstatSync(file);
    await sleep(tickMsOf(ctimeMs));
    return writeMapped(file) === 0 && fstatSync(file).ctimeMs !== ctimeMs;
  } finally {
    closeSync(file);
    rmSync(path, { force: true });
  }
}

/** Rejects if the path is a link, or cannot be read. */
export function checksumOf(path: string): Promise<string> {
  return withOpen(path, 0, async (_opened, file) => {
    const { size } = fstatSync(file);
    const hash = createHash('sha256');

    for (let at = 0; at < size; at += MIB) {
      await pauseIfDue();
      hash.update(readAt(file, at, Math.min(MIB, size - at)));
    }
    return hash.digest('base64');
  });
}
