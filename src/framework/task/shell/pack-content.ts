/** Packs entries as a content (docs/internals/file-store.md), whether the store or this process then serves it. */
import { invalid } from '../../../base/errors.js';
import { printRoundBytes } from '../../../base/size.js';
import { timesOf } from '../../../containers/sandbox/content-times.js';
import { digestOf } from '../../../platform/storage/objects/object-backend.js';
import {
  bytesOfParts,
  type ContentTimes,
  MAX_OBJECT_BYTES,
  type Part,
  printManifest,
} from '../../../protocol/file-store.js';
import { partsOf } from './content-parts.js';
import type { TreeEntry } from './tree-entry.js';

const PARTS_PER_BATCH = 8;

/** How a job names a content. */
export interface ContentId {
  readonly digest: string;
  /** Of its archive. */
  readonly bytes: number;
  /** The digest that it would have if its files had no times; absent if they have none. */
  readonly unordered?: string;
}

export interface HashedPart {
  readonly digest: string;
  readonly content: Buffer;
}

export interface PackedContent {
  readonly id: ContentId;
  readonly manifest: HashedPart;
  readonly parts: readonly Part[];
  readonly times: ContentTimes;
  /** The entries that were not skipped. */
  readonly sent: readonly TreeEntry[];
}

export function describePart({ digest, content }: HashedPart): Part {
  return [digest, content.length];
}

async function* batchesOf(entries: readonly TreeEntry[], sent: Set<TreeEntry>): AsyncGenerator<HashedPart[]> {
  let batch: Promise<HashedPart>[] = [];
  for (const content of partsOf(entries, sent)) {
    batch.push(digestOf(content).then((digest) => ({ digest, content })));
    if (batch.length < PARTS_PER_BATCH) continue;

    yield await Promise.all(batch);
    batch = [];
  }
  if (batch.length > 0) yield await Promise.all(batch);
}

async function manifestOf(parts: readonly Part[], times?: ContentTimes): Promise<HashedPart> {
  const content = Buffer.from(printManifest(parts, times));
  if (content.length <= MAX_OBJECT_BYTES) return { digest: await digestOf(content), content };

  const size = printRoundBytes(bytesOfParts(parts));
  throw invalid('files', size, 'they are too large for one job', 'keep large data on a shared file system');
}

/**
 * Gives the parts to `take`, a few at a time. `all`: the entries of all contents of the job, among which times keep
 * their order. Throws MeteError INVALID_ARGUMENT, and the errors of `take`.
 */
export async function packContent(
  entries: readonly TreeEntry[],
  all: readonly TreeEntry[],
  take?: (batch: readonly HashedPart[]) => void | Promise<void>,
): Promise<PackedContent> {
  const parts: Part[] = [];
  const packed = new Set<TreeEntry>();
  for await (const batch of batchesOf(entries, packed)) {
    await take?.(batch);
    parts.push(...batch.map(describePart));
  }

  const sent = [...packed];
  const times = timesOf(sent, all);
  const manifest = await manifestOf(parts, times);
  const { digest } = manifest;
  const { digest: unordered } = await manifestOf(parts);
  const id = { digest, bytes: bytesOfParts(parts), ...(unordered === digest ? {} : { unordered }) };
  return { id, manifest, parts, times, sent };
}
