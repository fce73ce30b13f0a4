/** Says whether files and folders have changed, at the cost of one stat(2) for each. */
import { createHash } from 'node:crypto';
import { closeSync, constants, openSync, statfsSync, type Stats, statSync } from 'node:fs';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { MIB } from '../../../base/size.js';
import { readAt, tickMsOf } from '../../../platform/system/files.js';

/** The types of tmpfs and ramfs, where a write through mmap(2) changes no time. */
const IN_MEMORY = [0x01021994, 0x858458f6];
const MAY_BE_MISSING = { throwIfNoEntry: false };

interface Stamp {
  readonly path: string | Buffer;
  /** Undefined: it is missing, or out of reach. */
  readonly found: Stats | undefined;
  /** Present while a change might leave its times as they are. Empty for a folder. */
  checksum: string | undefined;
}

function statOf(path: string | Buffer): Stats | undefined {
  try {
    return statSync(path, MAY_BE_MISSING);
  } catch {
    return undefined;
  }
}

function isSame(a: Stats | undefined, b: Stats | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return (
    a.ctimeMs === b.ctimeMs && a.mtimeMs === b.mtimeMs && a.size === b.size && a.ino === b.ino && a.mode === b.mode
  );
}

/** Empty if it is no file, or cannot be read. */
function checksumOf(path: string | Buffer, found: Stats): string {
  const file = found.isFile() ? orElse(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), null) : null;
  if (file === null) return '';

  try {
    const hash = createHash('sha256');
    for (let at = 0; at < found.size; at += MIB) hash.update(readAt(file, at, Math.min(MIB, found.size - at)));
    return hash.digest('base64');
  } finally {
    closeSync(file);
  }
}

export class PathStamps {
  private readonly stamps = new Map<string, Stamp>();
  /** By device. */
  private readonly inMemory = new Map<number, boolean>();

  /** Call it before the path is read. Links are followed. */
  add(name: string): void {
    if (this.stamps.has(name)) return;

    const path = pathOf(name);
    const found = statOf(path);
    const checksum = found !== undefined && this.hidesChanges(path, found) ? checksumOf(path, found) : undefined;
    this.stamps.set(name, { path, found, checksum });
  }

  /** `folders`: entries may have appeared or vanished, but the known files are unchanged. */
  changes(): 'none' | 'folders' | 'files' {
    let changes: 'none' | 'folders' = 'none';
    for (const stamp of this.stamps.values()) {
      if (this.isUnchanged(stamp)) continue;
      if (stamp.found?.isFile() === true) return 'files';
      changes = 'folders';
    }
    return changes;
  }

  private isUnchanged(stamp: Stamp): boolean {
    const { path, found, checksum } = stamp;
    if (!isSame(found, statOf(path))) return false;
    if (found === undefined || checksum === undefined) return true;

    const stillHides = this.hidesChanges(path, found);
    if (found.isDirectory() || checksumOf(path, found) !== checksum) return false;
    if (!stillHides) stamp.checksum = undefined;
    return true;
  }

  private hidesChanges(path: string | Buffer, found: Stats): boolean {
    const { ctimeMs, dev } = found;
    if (Math.abs(Date.now() - ctimeMs) <= tickMsOf(ctimeMs)) return true;
    if (!found.isFile()) return false;

    if (!this.inMemory.has(dev)) this.inMemory.set(dev, IN_MEMORY.includes(orElse(() => statfsSync(path).type, 0)));
    return this.inMemory.get(dev)!;
  }
}
