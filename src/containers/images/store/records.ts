/** What a store knows of its images, and which containers hold them. */
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { ImageConfig, PreparedImage } from '../images.js';
import { hashOf, lastUse, layerIdOf, readJson, writeJson } from './store-files.js';
import { layerPath } from './layer-folders.js';

export interface ImageRecord {
  /** The full name. */
  readonly name: string;
  readonly digest: string;
  /** What the registry calls the digest of its name: that of the image, or of an index with it. */
  readonly rootDigest?: string;
  readonly foreignPlatform?: string;
  readonly config: ImageConfig;
  /** From the oldest to the newest. */
  readonly diffIds: readonly string[];
  /** Size of the layers as stored in the registry or file. */
  readonly bytes: number;
  /** Milliseconds since 1970. */
  readonly pulledMs: number;
  /** Digests of the logins that may use it (logins.ts); absent: it is public. */
  readonly logins?: readonly string[];
}

interface Hold {
  readonly containerId: string;
  readonly digest: string;
  readonly layerIds: readonly string[];
}

export const recordPath = (root: string, name: string): string => join(root, 'images', `${hashOf(name)}.json`);

export async function readRecord(root: string, name: string): Promise<ImageRecord | null> {
  const record = await readJson<ImageRecord>(recordPath(root, name));
  return record?.name === name ? record : null;
}

export function writeRecord(root: string, record: ImageRecord): Promise<void> {
  return writeJson(root, recordPath(root, record.name), record);
}

async function readAll<T>(folder: string): Promise<T[]> {
  const items = await Promise.all((await readdir(folder)).map((name) => readJson<T>(join(folder, name))));
  return items.flatMap((item) => (item === null ? [] : [item as T]));
}

/** All images, the one that was used last first. */
export async function readRecords(root: string): Promise<readonly (ImageRecord & { readonly usedMs: number })[]> {
  const records = await readAll<ImageRecord>(join(root, 'images'));
  const used = await Promise.all(
    records.map(async (record) => ({ ...record, usedMs: await lastUse(recordPath(root, record.name)) })),
  );
  return used.sort((a, b) => b.usedMs - a.usedMs);
}

export function preparedImage(root: string, { digest, diffIds, config, foreignPlatform }: ImageRecord): PreparedImage {
  // overlayfs ignores nothing: a layer that occurs twice is an error.
  const newestFirst = [...new Set([...diffIds].reverse())];
  const image = { digest, config, layers: newestFirst.map((diffId) => layerPath(root, diffId)) };
  return foreignPlatform === undefined ? image : { ...image, foreignPlatform };
}

const holdName = (containerId: string, digest: string): string => `${hashOf(containerId)}.${hashOf(digest)}`;

export async function addHold(root: string, containerId: string, { digest, layers }: PreparedImage): Promise<void> {
  const layerIds = layers.map((path) => basename(dirname(path)));
  const hold: Hold = { containerId, digest, layerIds };
  await writeJson(root, join(root, 'holds', holdName(containerId, digest)), hold);
}

export async function removeHolds(root: string, containerId: string): Promise<void> {
  const folder = join(root, 'holds');
  const own = (await readdir(folder)).filter((name) => name.startsWith(`${hashOf(containerId)}.`));
  await Promise.all(own.map((name) => rm(join(folder, name), { force: true })));
}

export function readHolds(root: string): Promise<readonly Hold[]> {
  return readAll<Hold>(join(root, 'holds'));
}

/** Ids of the layers that images or containers need. */
export function neededLayers(records: readonly ImageRecord[], holds: readonly Hold[]): ReadonlySet<string> {
  const ofImages = records.flatMap(({ diffIds }) => diffIds.map(layerIdOf));
  return new Set([...ofImages, ...holds.flatMap(({ layerIds }) => layerIds)]);
}
