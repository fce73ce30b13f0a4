/** Objects as files in a folder, which several masters may share. Only its owner can read them. */
import { randomUUID } from 'node:crypto';
import { mkdir, open, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorMessage, isMissing, MeteError } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import { flushData, flushDirectory } from '../flush-file.js';
import type { ListedObject, ObjectBackend } from './object-backend.js';

/** The registry may be on the same disk, and a master exits if it cannot write that. */
const RESERVE_BYTES = 512 * MIB;
const RESERVE_SHARE_OF_SMALL_DISKS = 0.1;

const PIECE_BYTES = 256 * 1024;

function unlessMissing<T>(work: Promise<T>): Promise<T | null> {
  return work.catch((error: unknown) => {
    if (isMissing(error)) return null;
    throw error;
  });
}

/** Creates a folder with its parents, and makes their names durable. */
async function makeFolder(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first === undefined) return;

  for (let made = path; made.length >= first.length; made = dirname(made)) await flushDirectory(dirname(made));
}

async function writeDurably(path: string, content: Uint8Array): Promise<void> {
  const partial = `${path}.${randomUUID()}.partial`;
  try {
    const file = await open(partial, 'wx', 0o600);
    try {
      await file.writeFile(content);
      await flushData(file);
    } finally {
      await file.close();
    }
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }

  await flushDirectory(dirname(path));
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

      const { bavail, blocks, bsize } = await statfs(this.location);
      const reserveBytes = Math.min(RESERVE_BYTES, blocks * bsize * RESERVE_SHARE_OF_SMALL_DISKS);
      // Some network file systems report no size.
      if (blocks > 0 && bavail * bsize - content.length < reserveBytes) throw this.full();

      await writeDurably(path, content);
    });
  }

  read(key: string): Promise<AsyncIterable<Uint8Array> | null> {
    return this.explaining(async () => {
      const file = await unlessMissing(open(join(this.location, key), 'r'));
      return file?.createReadStream({ highWaterMark: PIECE_BYTES }) ?? null;
    });
  }

  sizeOf(key: string): Promise<number | null> {
    return this.explaining(async () => (await unlessMissing(stat(join(this.location, key))))?.size ?? null);
  }

  remove(key: string): Promise<void> {
    return this.explaining(() => rm(join(this.location, key), { force: true }));
  }

  list(): Promise<ListedObject[]> {
    return this.explaining(async () => {
      const entries = (await unlessMissing(readdir(this.location, { withFileTypes: true }))) ?? [];
      // The folder may be the root of a file system.
      const folders = entries.filter((entry) => entry.isDirectory() && entry.name !== 'lost+found');

      const objects: ListedObject[] = [];
      for (const { name: folder } of folders) {
        for (const name of await readdir(join(this.location, folder))) {
          const found = await unlessMissing(stat(join(this.location, folder, name)));
          if (found !== null) objects.push({ key: `${folder}/${name}`, bytes: found.size, modifiedMs: found.mtimeMs });
        }
      }
      return objects;
    });
  }

  async close(): Promise<void> {
    if (this.isTemporary) await rm(this.location, { recursive: true, force: true });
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
      const hint = 'check that the master may write to this folder';
      throw new MeteError('UNAVAILABLE', { field: '--store', value: this.location, reason, hint, cause });
    }
  }
}
