/** The names in a fetched tree, such as `/src/a.js`; '' is its root. All copies of the tree share them. */
import { lstatSync } from 'node:fs';
import { pathOf } from '../../base/file-names.js';
import { packPaths } from './native-files.js';
import { checksumOf } from './unseen-writes.js';
import { inFolder, partsIn, pauseIfDue } from './user-trees.js';

/** So many entries take the addon a few milliseconds. */
const BATCH_ENTRIES = 1000;
const BLOCK_BYTES = 4096;

/** Consecutive entries, with their relative paths for the addon. */
export interface Batch {
  readonly from: number;
  readonly to: number;
  readonly paths: Buffer;
}

export class TreeLayout {
  /** Each folder is followed by all that is in it. */
  readonly names: string[] = [];
  readonly indices = new Map<string, number>();
  /** By folder, the last parts of the names in it. */
  readonly folders = new Map<string, Set<string>>();
  /** By file; none if the times of files show all writes. */
  readonly checksums = new Map<string, string>();
  /** The disk space of a copy. */
  bytes = 0;
  private all: readonly Batch[] | undefined;

  private constructor(private readonly hasChecksums: boolean) {}

  /** `others`: entries of the root that were not fetched. */
  static async read(root: string, others: readonly string[], hasChecksums = false): Promise<TreeLayout> {
    const layout = new TreeLayout(hasChecksums);
    await layout.add(root, '', others);
    return layout;
  }

  /** An entry and all that is below it. */
  batchesOf(name: string): readonly Batch[] {
    if (name === '' && this.all !== undefined) return this.all;

    const first = this.indices.get(name)!;
    let end = first + 1;
    while (this.names[end]?.startsWith(`${name}/`) === true) end++;

    const batches: Batch[] = [];
    for (let at = first; at < end; at += BATCH_ENTRIES) batches.push(this.batch(at, Math.min(end, at + BATCH_ENTRIES)));
    if (name === '') this.all = batches;
    return batches;
  }

  batch(from: number, to = from + 1): Batch {
    return { from, to, paths: packPaths(this.names.slice(from, to).map((name) => name.slice(1) || '.')) };
  }

  private async add(path: string, name: string, others: readonly string[] = []): Promise<void> {
    await pauseIfDue();
    const found = lstatSync(pathOf(path));
    this.indices.set(name, this.names.length);
    this.names.push(name);
    this.bytes += Math.max(found.size, BLOCK_BYTES);
    if (this.hasChecksums && found.isFile()) this.checksums.set(name, await checksumOf(path));
    if (!found.isDirectory()) return;

    await inFolder(path, '', async (opened) => {
      const parts = new Set(partsIn(opened).filter((part) => !others.includes(part)));
      this.folders.set(name, parts);
      for (const part of parts) await this.add(`${opened}/${part}`, `${name}/${part}`);
    });
  }
}
