/** The paths that calls have removed. The caller's versions of them, and of all below them, no longer count. */
import { createHash, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { upFrom } from './project-places.js';

/** Bounds the memory for calls that each remove a file of their own. Forgetting one can only fail a call. */
const MAX_OF_THREAD = 10_000;

export class RemovedPaths {
  private readonly ofThread = new Set<string>();

  /** All threads of an executor share `folder`. It exists once it has a tombstone. */
  constructor(private readonly folder: string) {}

  add(path: string): void {
    this.ofThread.add(path);
    if (this.ofThread.size > MAX_OF_THREAD) this.ofThread.delete(this.ofThread.values().next().value!);
  }

  /** Adds a path for all threads. Only paths of the caller get a tombstone, which bounds their number. */
  addTombstone(path: string): void {
    fs.mkdirSync(this.folder, { recursive: true });
    fs.writeFileSync(this.tombstoneOf(path), '');
  }

  has(path: string): boolean {
    const hasTombstones = fs.existsSync(this.folder);
    if (!hasTombstones && this.ofThread.size === 0) return false;

    const isRemoved = (one: string): boolean =>
      this.ofThread.has(one) || (hasTombstones && fs.existsSync(this.tombstoneOf(one)));
    return [...upFrom(path)].some(isRemoved);
  }

  /** Creates what a removal gets in place of a path. An empty file at that path could be read by another thread. */
  createStandIn(kind: 'file' | 'folder' | 'full folder'): string {
    const path = join(this.folder, kind === 'full folder' ? 'full' : randomUUID());
    if (kind === 'file') fs.writeFileSync(path, '');
    else fs.mkdirSync(kind === 'folder' ? path : join(path, 'entry'), { recursive: true });
    return path;
  }

  private tombstoneOf(path: string): string {
    return join(this.folder, createHash('sha256').update(path).digest('hex'));
  }
}
