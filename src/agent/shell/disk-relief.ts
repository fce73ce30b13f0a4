/** Chooses the sandboxes whose removal ends a shortage of bytes or inodes. */
import { lstat, readdir } from 'node:fs/promises';
import type { DiskAmount } from './disk-watch.js';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512;
/** Files that are examined at a time. */
const BATCH = 64;
const SLASH = Buffer.from('/');

/**
 * What removing a tree frees. Links are not followed, and mounts do not count. A file with several hard links counts
 * only if all of them are in the tree.
 */
export async function measureTree(...roots: string[]): Promise<DiskAmount> {
  const size = { bytes: 0, inodes: 0 };
  const linksByInode = new Map<number, number>();
  // Names need not be UTF-8.
  const waiting = roots.map((root) => Buffer.from(root));
  let device: number | undefined;

  const visit = async (path: Buffer): Promise<void> => {
    const stats = await lstat(path);
    device ??= stats.dev;
    if (stats.dev !== device) return;

    if (stats.isDirectory()) {
      for (const name of await readdir(path, 'buffer')) waiting.push(Buffer.concat([path, SLASH, name]));
    } else if (stats.nlink > 1) {
      const links = (linksByInode.get(stats.ino) ?? 0) + 1;
      linksByInode.set(stats.ino, links);
      if (links < stats.nlink) return;
    }
    size.bytes += stats.blocks * BLOCK_BYTES;
    size.inodes++;
  };

  // A file that cannot be examined cannot be removed either.
  while (waiting.length > 0) await Promise.allSettled(waiting.splice(-BATCH).map(visit));
  return size;
}

/**
 * The oldest sandboxes that together cover the shortage, without those that the others make needless. None if all of
 * them would not suffice: users would lose their output, and the agent would still get no tasks.
 */
export async function chooseForRelief(
  oldestFirst: readonly string[],
  shortage: DiskAmount,
  sizeOf: (sandbox: string) => Promise<DiskAmount>,
): Promise<string[]> {
  const surplus = { bytes: -shortage.bytes, inodes: -shortage.inodes };
  const isCovered = (): boolean => surplus.bytes >= 0 && surplus.inodes >= 0;
  const chosen = new Map<string, DiskAmount>();

  for (const sandbox of oldestFirst) {
    if (isCovered()) break;
    const size = await sizeOf(sandbox);
    chosen.set(sandbox, size);
    surplus.bytes += size.bytes;
    surplus.inodes += size.inodes;
  }
  if (!isCovered()) return [];

  for (const [sandbox, { bytes, inodes }] of [...chosen].reverse()) {
    if (bytes > surplus.bytes || inodes > surplus.inodes) continue;
    chosen.delete(sandbox);
    surplus.bytes -= bytes;
    surplus.inodes -= inodes;
  }
  return [...chosen.keys()];
}
