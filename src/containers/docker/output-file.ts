/**
 * A file in a sandbox with output of a container. It may be rotated at any time, so its size does not say how much of
 * the output was written. A hidden file beside it does, so that the next process continues at the right place.
 */
import { closeSync, fstatSync, readSync, write, writeSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { orElse } from '../../base/or-else.js';
import { openNotes } from '../sandbox/sandbox.js';

const writeAsync = promisify(write);

/** Bytes written, size of the file after that, and the time of the output. */
const POSITION = /^(\d{1,15}) (\d{1,15}) (\d{1,15})\n/;
const MAX_POSITION_BYTES = 64;

/** The task can replace the file by a directory or a link. */
function openPosition(path: string): number | null {
  return orElse(() => openNotes(join(dirname(path), `.${basename(path)}-position`)), null);
}

function readPosition(file: number | null): readonly number[] | null {
  if (file === null) return null;
  const bytes = Buffer.alloc(MAX_POSITION_BYTES);
  const text = bytes.toString('latin1', 0, readSync(file, bytes, 0, bytes.length, 0));
  return POSITION.exec(text)?.slice(1).map(Number) ?? null;
}

export class OutputFile {
  /** Number of bytes of output that were written, whether the file still has them or not. */
  writtenBytes: number;
  /** The time of the last output, in milliseconds since 1970. */
  lastOutputMs: number;
  private readonly position: number | null;

  /** `file` is the open file at `path`, `startBytes` its size before the first output of the container. */
  constructor(
    private readonly file: number,
    path: string,
    startBytes: number,
  ) {
    this.position = openPosition(path);
    const { size, mtimeMs } = fstatSync(file);
    const [written, sizeThen = 0, lastMs] = readPosition(this.position) ?? [];
    // A process that was killed may have written more than it noted.
    const unnoted = size < sizeThen ? size : size - sizeThen;
    this.writtenBytes = written === undefined ? Math.max(0, size - startBytes) : written + unnoted;
    this.lastOutputMs = unnoted > 0 || lastMs === undefined ? Math.floor(mtimeMs) : lastMs;
  }

  /** Appends output of this time. Rejects if the disk is full. */
  async append(data: Buffer, atMs: number): Promise<void> {
    for (let rest = data; rest.length > 0;) {
      const { bytesWritten } = await writeAsync(this.file, rest);
      this.writtenBytes += bytesWritten;
      rest = rest.subarray(bytesWritten);
    }
    this.lastOutputMs = atMs;
    this.notePosition();
  }

  close(): void {
    closeSync(this.file);
    if (this.position !== null) closeSync(this.position);
  }

  private notePosition(): void {
    if (this.position === null) return;
    try {
      const { size } = fstatSync(this.file);
      writeSync(this.position, `${this.writtenBytes} ${size} ${this.lastOutputMs}\n`, 0);
    } catch {
      // The disk is full.
    }
  }
}
