/**
 * Reads logs by their position in all that was ever written, also if that part was rotated meanwhile (`stdout.1` …). A
 * log has no other identity for readers: after a rotation its file may be longer than before.
 */
import type { FileHandle } from 'node:fs/promises';
import { parseRotation, rotationNotes } from '../system/rotation-notes.js';
import { FileRefusal, type VirtualFiles } from './virtual-files.js';

const MAX_BYTES = 1 << 20;

export interface LogPart {
  /** The position of its first byte. */
  readonly position: number;
  /** Empty at the end of the log. */
  readonly data: Uint8Array;
}

async function rotatedBytes(files: VirtualFiles, path: string): Promise<number> {
  try {
    return parseRotation(Buffer.from((await files.read(rotationNotes(path), 0)).data).toString('latin1'));
  } catch (error) {
    if (error instanceof FileRefusal) return 0;
    throw error;
  }
}

interface Wanted {
  readonly position: number;
  readonly length: number;
}

async function readFrom(file: FileHandle, size: number, offset: number, length: number): Promise<Uint8Array> {
  const buffer = Buffer.allocUnsafe(Math.min(MAX_BYTES, length, size - offset));
  const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
  return buffer.subarray(0, bytesRead);
}

/** Reads the part from the newest old file that has the position, or else from the oldest one; null: there is none. */
async function readRotated(files: VirtualFiles, path: string, end: number, wanted: Wanted): Promise<LogPart | null> {
  const { position, length } = wanted;
  let found: { readonly file: FileHandle; readonly size: number; readonly start: number } | null = null;
  try {
    for (let number = 1, start = end; start > position; number++) {
      const file = await files.open(`${path}.${number}`).catch((error: unknown) => {
        if (error instanceof FileRefusal) return null;
        throw error;
      });
      if (file === null) break;
      await found?.file.close();
      const { size } = await file.stat();
      start -= size;
      found = { file, size, start };
    }
    if (found === null) return null;
    const { file, size, start } = found;
    const offset = Math.max(0, position - start);
    return { position: start + offset, data: await readFrom(file, size, offset, length) };
  } finally {
    await found?.file.close();
  }
}

async function readPart(files: VirtualFiles, path: string, start: number, wanted: Wanted): Promise<LogPart> {
  const { position, length } = wanted;
  const file = await files.open(path);
  try {
    const { size } = await file.stat();
    const end = start + size;
    if (position < 0) return { position: end, data: new Uint8Array() };
    const rotated = position < start ? await readRotated(files, path, start, wanted) : null;
    if (rotated !== null) return rotated;
    // Beyond the end: the task has truncated its output.
    const from = position < start || position > end ? start : position;
    return { position: from, data: await readFrom(file, size, from - start, length) };
  } finally {
    await file.close();
  }
}

/**
 * Reads at most 1 MiB from a position on, which counts from the first byte ever written; -1 is the end. If that part
 * was removed, the next one is read. Throws FileRefusal.
 */
export async function readLogPart(
  files: VirtualFiles,
  path: string,
  position: number,
  length = MAX_BYTES,
): Promise<LogPart> {
  for (;;) {
    const start = await rotatedBytes(files, path);
    const part = await readPart(files, path, start, { position, length });
    // A rotation changes the files and this number in one turn of the event loop.
    if ((await rotatedBytes(files, path)) === start) return part;
  }
}
