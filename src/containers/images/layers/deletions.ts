/**
 * Writes deletions in the form of overlayfs: a deleted file is a character device 0:0, a directory without its former
 * content has the attribute `trusted.overlay.opaque`. What the layer itself has at such a path stays.
 */
import { lstat } from 'node:fs/promises';
import { EMPTY_HEADER, type TarHeader } from '../../archive/tar-header.js';
import { bytesOf } from './image-files.js';
import { startTar } from './tar-program.js';

const OPAQUE = new Map([['trusted.overlay.opaque', 'y']]);

/** The entry that deletes a path; null if the layer has another file there, which hides the former one. */
async function entryFor(folder: string, path: string): Promise<TarHeader | null> {
  try {
    const found = await lstat(bytesOf(folder, path));
    if (!found.isDirectory()) return null;
    const { mode, uid, gid, mtimeMs } = found;
    const mtime = Math.floor(mtimeMs / 1000);
    const header = { ...EMPTY_HEADER, name: path, mode: mode & 0o7777, uid, gid, mtime };
    return { ...header, type: 'directory', attributes: OPAQUE };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return { ...EMPTY_HEADER, name: path, type: 'character', mode: 0 };
  }
}

/** Resolves with the directories that hide what older layers have in them. */
export async function writeDeletions(
  folder: string,
  { paths, opaque }: { readonly paths: readonly string[]; readonly opaque: readonly string[] },
): Promise<readonly string[]> {
  const all = new Set([...paths, ...opaque]);
  const hiding: string[] = [];
  if (all.size === 0) return hiding;
  const tar = startTar(folder);
  try {
    for (const path of all) {
      const entry = await entryFor(folder, path);
      if (entry === null) continue;
      await tar.write(entry);
      if (entry.type === 'directory') hiding.push(path);
    }
    await tar.end();
    return hiding;
  } finally {
    await tar.abort();
  }
}
