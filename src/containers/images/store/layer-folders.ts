/** The unpacked layers of a store. Each appears as a whole, and is shared by all images that have it. */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import { hidesOlderLayers, NOTES } from '../layers/image-files.js';
import { unpackLayer, type UnpackOptions } from '../layers/unpack-layer.js';
import { markUnsynced } from './durability.js';
import { ifPresent, layerIdOf, removeFolder, temporaryPath, touch } from './store-files.js';

/** The folder that a container mounts. */
export function layerPath(root: string, diffId: string): string {
  return join(root, 'layers', layerIdOf(diffId), 'fs');
}

/** The layers whose files can show. REQUIRES: they are in the store, and listed from the oldest to the newest. */
export function visibleLayers(root: string, diffIds: readonly string[]): string[] {
  const first = diffIds.findLastIndex((diffId) => hidesOlderLayers(layerPath(root, diffId)));
  return diffIds.slice(Math.max(0, first));
}

/** Marks a layer as used. False if it is not in the store. */
export async function useLayer(root: string, diffId: string): Promise<boolean> {
  const mark = join(dirname(layerPath(root, diffId)), 'used');
  const found = await ifPresent(readFile(mark, 'utf8'));
  if (found === null) return false;
  if (found === diffId) return touch(mark);
  const hint = 'remove the images with that layer';
  const reason = `layer ${found} uses the same directory`;
  throw new MeteError('ALREADY_EXISTS', { field: 'layer', value: diffId, reason, hint });
}

export interface UnpackIntoOptions extends Omit<UnpackOptions, 'folder'> {
  readonly root: string;
}

/** Unpacks a layer and adds it to the store. */
export async function addLayer({ root, ...options }: UnpackIntoOptions): Promise<void> {
  const { diffId } = options;
  const fresh = temporaryPath(root);
  const folder = join(fresh, 'fs');
  try {
    await mkdir(folder, { recursive: true });
    const notes = await unpackLayer({ ...options, folder });
    if (Object.values(notes).flat().length > 0) await writeFile(join(fresh, NOTES), JSON.stringify(notes));
    await writeFile(join(fresh, 'used'), diffId);
    await markUnsynced(fresh);
    await publish(root, fresh, diffId);
  } finally {
    await rm(fresh, { recursive: true, force: true });
  }
}

async function publish(root: string, fresh: string, diffId: string): Promise<void> {
  const target = dirname(layerPath(root, diffId));
  try {
    await rename(fresh, target);
  } catch (error) {
    if (!['ENOTEMPTY', 'EEXIST'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    // Another process was faster.
    if (await useLayer(root, diffId)) return;
    await removeFolder(root, target);
    await rename(fresh, target);
  }
}
