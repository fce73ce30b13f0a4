/** `GET /files/archive`: a folder as one tar stream. It has what the other endpoints of files show, and no more. */
import { constants } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { posix } from 'node:path';
import { pathOf, unquoteName } from '../../base/file-names.js';
import {
  EMPTY_HEADER,
  formatTarHeader,
  TAR_BLOCK,
  type TarHeader,
  tarPadding,
} from '../../containers/archive/tar-header.js';
import { FileRefusal, type VirtualFiles } from '../../platform/http/virtual-files.js';
import { type SkipCause, SKIPPED_ATTRIBUTE } from '../../protocol/agent-responses.js';
import type { FileInfo } from '../../protocol/messages/operator-shapes.js';

const { S_IFDIR, S_IFLNK, S_IFMT, S_IFREG } = constants;
const PIECE_BYTES = 256 * 1024;

interface Folder {
  readonly id: string;
  readonly parts: AsyncIterable<readonly FileInfo[]>;
}

async function openFolder(files: VirtualFiles, path: string): Promise<Folder> {
  return { id: await files.identify(path), parts: await files.listParts(path) };
}

function unlessRefused(error: unknown): null {
  if (error instanceof FileRefusal) return null;
  throw error;
}

/** To other readers of tar, it is a broken link. */
function skipped(header: TarHeader, cause: SkipCause): Buffer {
  const attributes = new Map([[SKIPPED_ATTRIBUTE, cause]]);
  return formatTarHeader({ ...header, type: 'symlink', linkName: '.mete-skipped', attributes });
}

async function readPiece(file: FileHandle, at: number, end: number): Promise<Buffer> {
  const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, end - at));
  const { bytesRead } = await file.read(piece, 0, piece.length, at);
  return piece.subarray(0, bytesRead);
}

/**
 * A running task may change the file. It is sent as long as it is when its first piece is read. If it is truncated
 * later, zeros complete its entry, and a second entry replaces it.
 */
async function* packFile(file: FileHandle, header: TarHeader): AsyncGenerator<Uint8Array> {
  try {
    const found = await file.stat();
    const first = await readPiece(file, 0, found.size);
    const size = first.length < PIECE_BYTES ? first.length : found.size;
    yield Buffer.concat([formatTarHeader({ ...header, size }, found.mtimeMs / 1000), first]);

    let isTruncated = false;
    for (let at = first.length; at < size;) {
      const read = await readPiece(file, at, size);
      isTruncated ||= read.length === 0;

      const piece = isTruncated ? Buffer.alloc(Math.min(PIECE_BYTES, size - at)) : read;
      at += piece.length;
      yield piece;
    }
    yield Buffer.alloc(tarPadding(size));
    if (isTruncated) yield skipped(header, 'unreadable');
  } finally {
    await file.close();
  }
}

/** `around`: the ids of the folder and of those above it. A listing shows a link as its target. */
async function* packFolder(
  files: VirtualFiles,
  { parts }: Folder,
  prefix: string,
  around: readonly string[],
): AsyncGenerator<Uint8Array> {
  for await (const part of parts) {
    for (const { path, mode = 0, mtimeMs = 0 } of part) {
      const name = prefix + Buffer.from(pathOf(unquoteName(posix.basename(path)))).toString('latin1');
      const header = { ...EMPTY_HEADER, name, mode: mode & 0o777, mtime: Math.floor(mtimeMs / 1000) };
      const kind = mode & S_IFMT;

      if (kind === S_IFREG) {
        const file = await files.open(path).catch(unlessRefused);
        yield* file === null ? [skipped(header, 'unreadable')] : packFile(file, header);
      } else if (kind === S_IFDIR) {
        const folder = await openFolder(files, path).catch(unlessRefused);
        if (folder === null || around.includes(folder.id)) {
          yield skipped(header, folder === null ? 'unreadable' : 'loop');
          continue;
        }
        yield formatTarHeader({ ...header, type: 'directory' }, mtimeMs / 1000);
        try {
          yield* packFolder(files, folder, `${name}/`, [...around, folder.id]);
        } catch (error) {
          // The folder has vanished between two parts of its listing.
          yield unlessRefused(error) ?? skipped(header, 'unreadable');
        }
      } else {
        yield skipped(header, kind === S_IFLNK ? 'link' : 'special');
      }
    }
  }
}

/** The names are relative to the folder. Throws FileRefusal. */
export async function archiveOf(files: VirtualFiles, path: string): Promise<AsyncIterable<Uint8Array>> {
  if ((await files.read(path, 0, 0).catch(unlessRefused)) !== null)
    throw new FileRefusal(400, 'Cannot archive a file.\n');

  const folder = await openFolder(files, path);
  return (async function* () {
    try {
      yield* packFolder(files, folder, '', [folder.id]);
    } catch (error) {
      yield unlessRefused(error) ?? skipped({ ...EMPTY_HEADER, name: '.' }, 'unreadable');
    }
    yield Buffer.alloc(2 * TAR_BLOCK);
  })();
}
