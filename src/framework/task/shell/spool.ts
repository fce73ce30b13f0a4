/** Keeps bytes in a temporary file or, where TMPDIR is read-only or full, in memory. */
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage, invalid } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import { readAt } from '../../../platform/system/files.js';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';

const MAX_MEMORY_BYTES = 1024 * MIB;
/** Pieces up to this size, such as the headers of an archive, are not worth two system calls. */
const SMALL_BYTES = 512;

/** A file without a name, so that even a killed process leaves nothing behind. */
function openUnnamed(): number {
  const directory = makeTemporaryDirectory('mete-files-');
  try {
    return openSync(join(directory, 'parts'), 'wx+');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function inMemory(bytes: Uint8Array): () => Uint8Array {
  return () => bytes;
}

export class Spool {
  private file: number | undefined;
  private fileBytes = 0;
  private memoryBytes = 0;
  /** Why the file takes no more bytes. */
  private failure: unknown;

  /** Returns a function that reads the bytes until `close`. Throws MeteError INVALID_ARGUMENT. */
  add(bytes: Uint8Array): () => Uint8Array {
    if (bytes.length <= SMALL_BYTES) return inMemory(bytes);

    try {
      if (this.failure === undefined) return this.append(bytes);
    } catch (error) {
      this.failure = error;
    }

    this.memoryBytes += bytes.length;
    if (this.memoryBytes <= MAX_MEMORY_BYTES) return inMemory(bytes);

    const reason = `the files cannot be packed there (${errorMessage(this.failure)})`;
    throw invalid('TMPDIR', tmpdir(), reason, 'set TMPDIR to a directory with room for them', this.failure);
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file);
    this.file = undefined;
  }

  private append(bytes: Uint8Array): () => Uint8Array {
    const at = this.fileBytes;
    const { length } = bytes;

    this.file ??= openUnnamed();
    writeFileSync(this.file, bytes);
    this.fileBytes += length;
    return () => readAt(this.file!, at, length);
  }
}
