/** Objects as files in a folder, which several masters may share. Only its owner can read them. */
import { randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import { errorMessage, isMissing, MeteError } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import { diskSpace } from '../../system/disk-space.js';
import { DiskTimeout, FileThread } from '../../system/file-thread.js';
import type { ListedObject, ObjectBackend } from './object-backend.js';

/** The registry may be on the same disk, and a master exits if it cannot write that. */
const RESERVE_BYTES = 512 * MIB;
const RESERVE_SHARE_OF_SMALL_DISKS = 0.1;

const PIECE_BYTES = 256 * 1024;

/** Also for sizes and lists: they must not report an object whose removal has timed out, and may still happen. */
const disk = new FileThread();

/** Downloads do not wait for the flushes of uploads. */
const reader = new FileThread();

function unlessMissing<T>(work: Promise<T>): Promise<T | null> {
  return work.catch((error: unknown) => {
    if (isMissing(error)) return null;
    throw error;
  });
}

/** Creates a folder with its parents, and makes their names durable. */
async function makeFolder(path: string): Promise<void> {
  const first = await disk.call('makeDirectory', path);
  if (first === undefined) return;

  for (let made = path; made.length >= first.length; made = dirname(made))
    await disk.call('flushDirectory', dirname(made));
}

async function writeDurably(path: string, content: Uint8Array): Promise<void> {
  const partial = `${path}.${randomUUID()}.partial`;
  try {
    await disk.call('writeAndFlush', partial, 0, content);
    await disk.call('rename', partial, path);
  } catch (error) {
    await disk.call('remove', partial);
    throw error;
  }

  await disk.call('flushDirectory', dirname(path));
}

export class FolderObjects implements ObjectBackend {
  /** `location`: an absolute path; the first write creates it. `isTemporary`: `close` removes it. */
  constructor(
    readonly location: string,
    private readonly isTemporary = false,
  ) {}

  put(key: string, content: Uint8Array): Promise<void> {
    const path = join(this.location, key);
    return this.explaining(async () => {
      await makeFolder(dirname(path));

      const { totalBytes, freeBytes } = diskSpace(this.location, await disk.call('space', this.location));
      const reserveBytes = Math.min(RESERVE_BYTES, totalBytes * RESERVE_SHARE_OF_SMALL_DISKS);
      // Some network file systems report no size.
      if (totalBytes > 0 && freeBytes - content.length < reserveBytes) throw this.full();

      await writeDurably(path, content);
    });
  }

  async read(key: string): Promise<AsyncIterable<Uint8Array> | null> {
    const path = join(this.location, key);
    const first = await this.explaining(() => unlessMissing(reader.call('readPart', path, 0, PIECE_BYTES)));
    return first === null ? null : this.piecesOf(path, first);
  }

  sizeOf(key: string): Promise<number | null> {
    return this.explaining(
      async () => (await unlessMissing(disk.call('stat', join(this.location, key))))?.size ?? null,
    );
  }

  remove(key: string): Promise<void> {
    return this.explaining(() => disk.call('remove', join(this.location, key)));
  }

  list(): Promise<ListedObject[]> {
    return this.explaining(async () => {
      const objects: ListedObject[] = [];
      for (const folder of (await unlessMissing(disk.call('list', this.location))) ?? []) {
        const facts = await unlessMissing(disk.call('stat', join(this.location, folder)));
        // The store may be the root of a file system.
        if (facts?.isDirectory !== true || folder === 'lost+found') continue;

        for (const name of await disk.call('list', join(this.location, folder))) {
          const found = await unlessMissing(disk.call('stat', join(this.location, folder, name)));
          if (found !== null) objects.push({ key: `${folder}/${name}`, bytes: found.size, modifiedMs: found.mtimeMs });
        }
      }
      return objects;
    });
  }

  async close(): Promise<void> {
    if (this.isTemporary) await disk.call('remove', this.location, true);
  }

  private async *piecesOf(path: string, first: Uint8Array): AsyncGenerator<Uint8Array> {
    let piece = first;
    for (let at = PIECE_BYTES; piece.length === PIECE_BYTES; at += PIECE_BYTES) {
      yield piece;
      piece = await this.explaining(() => reader.call('readPart', path, at, PIECE_BYTES));
    }
    if (piece.length > 0) yield piece;
  }

  private full(cause?: unknown): MeteError {
    const hint = 'free disk space there, or delete jobs that have ended (mete delete)';
    return new MeteError('NOT_AVAILABLE', {
      field: '--store',
      value: this.location,
      reason: 'its disk is full',
      hint,
      cause,
    });
  }

  private async explaining<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      if (cause instanceof MeteError) throw cause;
      if (['ENOSPC', 'EDQUOT'].includes((cause as NodeJS.ErrnoException).code ?? '')) throw this.full(cause);

      const reason = errorMessage(cause);
      const hint =
        cause instanceof DiskTimeout ? 'check its file server' : 'check that the master may write to this folder';
      throw new MeteError('UNAVAILABLE', { field: '--store', value: this.location, reason, hint, cause });
    }
  }
}
