/** Detects changes of files by their inodes. Every change sets the ctime of an inode, which a task cannot set back. */
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, type Stats } from 'node:fs';
import { nameOf, pathOf } from '../../base/file-names.js';
import { gather } from '../../platform/http/time-slices.js';

export interface TreeState {
  readonly entries: number;
  /** Covers all inodes, except the ctimes of the top entries: a move changes those. */
  readonly digest: string;
  readonly topCtimes: readonly number[];
}

function* inodesAt(directory: string, name: string): Generator<readonly [name: string, inode: Stats]> {
  const path = pathOf(`${directory}/${name}`);
  const inode = lstatSync(path);
  yield [name, inode];

  if (!inode.isDirectory()) return;
  for (const part of readdirSync(path, 'buffer').map(nameOf).sort()) yield* inodesAt(directory, `${name}/${part}`);
}

/**
 * The state of these entries of a directory, with all that is below them. Null if they are more than `maxEntries` or
 * cannot be read, or if the file system has only whole seconds, and so hides quick changes.
 */
export async function stateOfTree(
  directory: string,
  names: readonly string[],
  maxEntries = Infinity,
): Promise<TreeState | null> {
  const hash = createHash('sha256');
  const topCtimes: number[] = [];
  let entries = 0;

  function* walk(): Generator<void> {
    for (const top of names) {
      for (const [name, { ino, mode, size, mtimeMs, ctimeMs }] of inodesAt(directory, top)) {
        if (++entries > maxEntries) return;
        if (name === top) topCtimes.push(ctimeMs);
        hash.update(`${name}\0${ino} ${mode} ${size} ${mtimeMs} ${name === top ? '' : ctimeMs}\0`);
        yield;
      }
    }
  }

  const isRead = await gather(walk()).then(
    () => entries <= maxEntries,
    () => false,
  );
  if (!isRead || topCtimes.every((ms) => ms % 1000 === 0)) return null;
  return { entries, digest: hash.digest('hex'), topCtimes };
}
