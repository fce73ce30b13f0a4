/**
 * Garbage collection: removes images that no container holds, the one that was unused longest first, until enough of
 * the disk is free. Then it removes layers that no image needs, and old downloads.
 */
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { diskSpace } from '../../../platform/system/disk-space.js';
import { ifPresent, isAbandoned, lastUse, temporaryPath } from './store-files.js';
import { type ImageRecord, neededLayers, readHolds, readRecords, recordPath } from './records.js';

export interface CollectOptions {
  readonly root: string;
  /** Full names of images to keep. */
  readonly excluded: ReadonlySet<string>;
  /** Removes images until this share of the disk is free; 1: all that are unused. */
  readonly headroom: number;
  /** Images and layers that were used within this time stay: a container may be about to start. */
  readonly minAgeMs: number;
  readonly nowMs: number;
}

const DOWNLOAD_MS = 24 * 3600 * 1000;

/** Removes layers that neither images nor containers need. */
async function removeLayers({ root, minAgeMs, nowMs }: CollectOptions): Promise<void> {
  const folder = join(root, 'layers');
  const before = neededLayers(await readRecords(root), await readHolds(root));
  const moved = new Map<string, string>();
  for (const id of await readdir(folder)) {
    const path = join(folder, id);
    if (before.has(id) || nowMs - (await lastUse(join(path, 'used'))) < minAgeMs) continue;
    const away = temporaryPath(root);
    if ((await ifPresent(rename(path, away).then(() => true))) !== null) moved.set(id, away);
  }
  if (moved.size === 0) return;
  // Other processes may have started to use some of them meanwhile.
  const after = neededLayers(await readRecords(root), await readHolds(root));
  for (const [id, away] of moved) {
    if (
      after.has(id) &&
      (await rename(away, join(folder, id)).then(
        () => true,
        () => false,
      ))
    )
      continue;
    await rm(away, { recursive: true, force: true });
  }
}

async function removeDownloads({ root, nowMs }: CollectOptions): Promise<void> {
  const folder = join(root, 'downloads');
  for (const name of await readdir(folder)) {
    const path = join(folder, name);
    const isOwned = name.includes('.') && !(await isAbandoned(path));
    if (!isOwned && nowMs - (await lastUse(path)) > DOWNLOAD_MS) await rm(path, { force: true });
  }
}

/** Resolves with the images that were removed. */
export async function collectImages(options: CollectOptions): Promise<readonly ImageRecord[]> {
  const { root, excluded, headroom, minAgeMs, nowMs } = options;
  await removeDownloads(options);
  await removeLayers(options);
  const removed: ImageRecord[] = [];
  const held = new Set((await readHolds(root)).map(({ digest }) => digest));
  for (const record of [...(await readRecords(root))].reverse()) {
    if (headroom < 1 && 1 - diskSpace(root).usedShare >= headroom) break;
    if (excluded.has(record.name) || held.has(record.digest) || nowMs - record.usedMs < minAgeMs) continue;
    await rm(recordPath(root, record.name), { force: true });
    if (headroom < 1) await removeLayers(options);
    removed.push(record);
  }
  if (headroom === 1 && removed.length > 0) await removeLayers(options);
  return removed;
}
