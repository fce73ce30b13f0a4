/**
 * Finds the entries of a copy that a task has changed. A change sets the ctime of an inode, which a task cannot set
 * back, so a scan finds it; unseen-writes.ts has the exception. Where the kernel reports changes of inodes (fanotify),
 * no scan is needed. Watching only the folders would miss a write through a hard link.
 */
import { close, fstatSync, lstatSync } from 'node:fs';
import type { FileCalls } from '../../allocator/native/load-addon.js';
import { pathOf } from '../../base/file-names.js';
import { orElse } from '../../base/or-else.js';
import { sleep } from '../../base/wait.js';
import { tickMsOf } from '../../platform/system/files.js';
import type { Batch, TreeLayout } from './tree-layout.js';
import { checksumOf } from './unseen-writes.js';
import { inFolder, pauseIfDue } from './user-trees.js';

/** A watch keeps replaced inodes in the kernel's memory, so it is renewed after so many. */
const MAX_REPLACED = 10_000;
/** The stamp of an entry has the number of its inode, its ctime, mtime, size and mode. */
export const STAMP_LENGTH = 5;

const events = new Float64Array(256);

interface Watch {
  readonly descriptor: number;
  /** By entry, what the kernel calls its present inode. */
  readonly keys: Float64Array;
  readonly indices: Map<number, number>;
}

export class TreeChanges {
  private readonly stamps: Float64Array;
  private readonly changed = new Set<string>();
  private watch: Watch | null = null;
  private canWatch = true;
  private hasMissedEvents = false;

  constructor(
    private readonly layout: TreeLayout,
    private readonly calls: Partial<FileCalls>,
  ) {
    this.stamps = new Float64Array(STAMP_LENGTH * layout.names.length);
  }

  inodeOf(name: string): number {
    return this.stamps[STAMP_LENGTH * this.layout.indices.get(name)!]!;
  }

  /** Takes a copy as unchanged. `trees` are new since the last call, and `folders` have new attributes. */
  async reset(root: string, trees: readonly string[], folders: readonly string[], watches: boolean): Promise<void> {
    const { layout } = this;
    // The folders need a new watch, too: one that a task has removed and made again may have the same inode number.
    const batches = [
      ...trees.flatMap((name) => layout.batchesOf(name)),
      ...folders.map((name) => layout.batch(layout.indices.get(name)!)),
    ];

    await inFolder(root, '', async (opened, descriptor) => {
      for (const batch of batches) {
        await pauseIfDue();
        this.stamps.set(this.stampsOf(opened, descriptor, batch), STAMP_LENGTH * batch.from);
      }
      if (watches && this.canWatch) await this.addToWatch(descriptor, batches);

      // A change in the tick in which a file was written would leave its ctime as it is.
      if (this.watch !== null || trees.length === 0) return;
      await sleep(tickMsOf(fstatSync(descriptor).ctimeMs));
    });

    this.readEvents();
    this.changed.clear();
    this.hasMissedEvents = false;
  }

  /** The changed entries. Those below a folder that was moved may be missing. */
  async find(root: string): Promise<ReadonlySet<string>> {
    this.readEvents();
    if (this.watch !== null && !this.hasMissedEvents) return this.changed;

    await inFolder(root, '', async (opened, descriptor) => {
      for (const batch of this.layout.batchesOf('')) {
        await pauseIfDue();
        const now = this.stampsOf(opened, descriptor, batch);
        for (let i = 0; i < now.length; i++) {
          if (now[i] === this.stamps[STAMP_LENGTH * batch.from + i]) continue;
          this.changed.add(this.layout.names[batch.from + Math.floor(i / STAMP_LENGTH)]!);
        }
      }
    });
    if (this.layout.checksums.size > 0) await this.compareBytes(root, '');
    return this.changed;
  }

  close(): void {
    // The kernel takes milliseconds to free a watch.
    if (this.watch !== null) close(this.watch.descriptor, () => undefined);
    this.watch = null;
  }

  /** Adds the files at or below an entry whose bytes differ. An entry that cannot be read counts as changed. */
  private async compareBytes(path: string, name: string): Promise<void> {
    const { layout, changed } = this;
    const parts = layout.folders.get(name);
    const checksum = layout.checksums.get(name);

    try {
      if (parts !== undefined) {
        await inFolder(path, '', async (opened) => {
          for (const part of parts) await this.compareBytes(`${opened}/${part}`, `${name}/${part}`);
        });
      } else if (checksum !== undefined && !changed.has(name) && (await checksumOf(path)) !== checksum) {
        changed.add(name);
      }
    } catch (error) {
      // A folder that is still in its place may hide changed files.
      if (parts !== undefined && !changed.has(name)) throw error;
      changed.add(name);
    }
  }

  private stampsOf(root: string, descriptor: number, { from, to, paths }: Batch): Float64Array {
    const stamps = new Float64Array(STAMP_LENGTH * (to - from)).fill(NaN);
    if (this.calls.stampFiles?.(descriptor, paths, stamps) === 0) return stamps;

    for (const [i, name] of this.layout.names.slice(from, to).entries()) {
      const found = orElse(() => lstatSync(pathOf(`${root}/.${name}`)), null);
      if (found === null) continue;
      stamps.set([found.ino, found.ctimeMs, found.mtimeMs, found.size, found.mode], STAMP_LENGTH * i);
    }
    return stamps;
  }

  private async addToWatch(root: number, batches: readonly Batch[]): Promise<void> {
    const { length } = this.layout.names;
    if (this.watch !== null && this.watch.indices.size > length + MAX_REPLACED) this.close();

    const wanted = this.watch === null ? this.layout.batchesOf('') : batches;
    const descriptor = this.watch?.descriptor ?? this.calls.openWatch?.() ?? -1;
    this.canWatch = descriptor >= 0;
    if (!this.canWatch) return;

    this.watch ??= { descriptor, keys: new Float64Array(length), indices: new Map() };
    const { keys, indices } = this.watch;
    for (const { from, to, paths } of wanted) {
      await pauseIfDue();
      this.canWatch = this.calls.watchFiles!(descriptor, root, paths, keys.subarray(from, to)) === 0;

      for (let index = from; index < to; index++) {
        // An event could not say which of two hard links it is about.
        this.canWatch &&= (indices.get(keys[index]!) ?? index) === index;
        indices.set(keys[index]!, index);
      }
      if (!this.canWatch) return this.close();
    }
  }

  private readEvents(): void {
    if (this.watch === null) return;

    const { descriptor, keys, indices } = this.watch;
    for (;;) {
      const count = this.calls.readWatch!(descriptor, events);
      this.hasMissedEvents ||= count < 0;
      if (count <= 0) return;

      for (const key of events.subarray(0, count)) {
        const index = indices.get(key);
        if (index !== undefined && keys[index] === key) this.changed.add(this.layout.names[index]!);
      }
    }
  }
}
