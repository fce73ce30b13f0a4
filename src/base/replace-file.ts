/** Atomic writes: readers find the old content of a file or the new one, never a part. */
import { closeSync, fchmodSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

export interface ReplaceOptions {
  /**
   * What the new content survives once the call has returned. After a power failure, a file that was written for
   * `process-crash` may be old, empty or missing. `power-failure` flushes the file and its directory.
   */
  readonly survives: 'process-crash' | 'power-failure';
  /** The exact permissions; absent: the default of the process. */
  readonly mode?: number | undefined;
}

/** Flushes a file, or the names in a directory, to disk. */
export function flushPath(path: string): void {
  const file = openSync(path, 'r');
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** `content` may be a function that writes to a descriptor. Throws file system errors; the file is then unchanged. */
export function replaceFile(
  path: string,
  content: string | Uint8Array | ((file: number) => void),
  { survives, mode }: ReplaceOptions,
): void {
  const fresh = `${path}.${process.pid}.partial`;
  // A crashed process with the same id may have left it.
  rmSync(fresh, { force: true });
  const file = openSync(fresh, 'wx', mode);
  try {
    try {
      if (mode !== undefined) fchmodSync(file, mode);
      if (typeof content === 'function') content(file);
      else writeFileSync(file, content);
      if (survives === 'power-failure') fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(fresh, path);
  } catch (error) {
    rmSync(fresh, { force: true });
    throw error;
  }
  // Windows cannot flush a directory.
  if (survives === 'power-failure' && process.platform !== 'win32') flushPath(dirname(path));
}
