/** The system calls for copies of folders that Node lacks (native/binding/file_changes.h). All are optional. */
import { renameSync } from 'node:fs';
import { type FileCalls, loadAddon } from '../../allocator/native/load-addon.js';
import { pathOf } from '../../base/file-names.js';

let calls: Partial<FileCalls> | undefined;

export function nativeFiles(): Partial<FileCalls> {
  if (calls !== undefined) return calls;

  const loaded = loadAddon();
  return (calls = 'addon' in loaded ? loaded.addon : {});
}

/** Paths as the addon takes them. */
export function packPaths(paths: readonly string[]): Buffer {
  return Buffer.from(pathOf(`${paths.join('\0')}\0`));
}

/** Swaps two folders; in one step if the file system can. `own` is in a folder of the agent. */
export function exchange(own: string, other: string): void {
  if (nativeFiles().exchangeFiles?.(packPaths([own, other])) === 0) return;

  const aside = `${own}.aside`;
  renameSync(other, aside);
  try {
    renameSync(own, other);
  } catch (error) {
    renameSync(aside, other);
    throw error;
  }
  renameSync(aside, own);
}
