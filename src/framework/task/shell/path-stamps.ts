/** Says whether files and folders have changed: from the kernel's events, or else by one stat(2) for each. */
import { createHash } from 'node:crypto';
import { closeSync, constants, lstatSync, openSync, statfsSync, type Stats, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { MIB } from '../../../base/size.js';
import { readAt, tickMsOf } from '../../../platform/system/files.js';
import { ChangeWatch, WATCHABLE } from './change-watch.js';

/** The types of tmpfs and ramfs, where a write through mmap(2) changes no time. */
const IN_MEMORY = [0x01021994, 0x858458f6];
const MAY_BE_MISSING = { throwIfNoEntry: false, bigint: false } as const;

type Changes = 'none' | 'folders' | 'files';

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
  /** The types of file systems, by device. */
  private readonly types = new Map<number, number>();
  /** Undefined until a check has found no change: files that change before each check are not worth a watch. */
  private watch: ChangeWatch | null | undefined;
  private readonly unwatched: Stamp[] = [];
  /** Whether the last check found no change, and the watch was open before it. */
  private isClean = false;

  /** Call it before the path is read. Links are followed. */
  add(name: string): void {
    if (this.stamps.has(name)) return;

    const path = pathOf(name);
    const found = statOf(path);
    const checksum = found !== undefined && this.hidesChanges(path, found) ? checksumOf(path, found) : undefined;
    this.stamps.set(name, { path, found, checksum });
  }

  /** `folders`: entries may have appeared or vanished, but the known files are unchanged. */
  changes(): Changes {
    const isQuiet = this.watch?.drain() === false && this.isClean;
    const changes = this.changesOf(isQuiet ? this.unwatched : this.stamps.values());

    if (this.watch !== undefined) this.isClean = changes === 'none';
    else if (changes === 'none') this.watch = this.openWatch();
    return changes;
  }

  /** REQUIRES: the file was added. */
  hasChanged(name: string): boolean {
    return !this.isUnchanged(this.stamps.get(name)!);
  }

  /** The ctime that a path had when it was added. */
  changedMs(name: string): number {
    return this.stamps.get(name)?.found?.ctimeMs ?? 0;
  }

  close(): void {
    this.watch?.close();
    this.watch = null;
  }

  /** A link, or a path whose folder has no stamp, can lead to another inode without an event. It is not watched. */
  private openWatch(): ChangeWatch | null {
    const watched: string[] = [];
    for (const [name, stamp] of this.stamps) {
      const own = this.stamps.has(dirname(name)) ? orElse(() => lstatSync(stamp.path), null) : null;
      if (own?.isSymbolicLink() === false && WATCHABLE.includes(this.typeOf(stamp.path, own))) watched.push(name);
      else this.unwatched.push(stamp);
    }
    return watched.length === 0 ? null : ChangeWatch.open(watched);
  }

  private changesOf(stamps: Iterable<Stamp>): Changes {
    let changes: Changes = 'none';
    for (const stamp of stamps) {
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
    const { ctimeMs } = found;
    if (Math.abs(Date.now() - ctimeMs) <= tickMsOf(ctimeMs)) return true;
    return found.isFile() && IN_MEMORY.includes(this.typeOf(path, found));
  }

  private typeOf(path: string | Buffer, { dev }: Stats): number {
    const type = this.types.get(dev) ?? orElse(() => statfsSync(path).type, 0);
    this.types.set(dev, type);
    return type;
  }
}
