/** The start of a line whose end has not arrived. A long one is kept in a temporary file, so that memory is bounded. */
import { randomUUID } from 'node:crypto';
import { appendFileSync, closeSync, openSync, readSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

export class UnfinishedLine {
  private file: number | null = null;
  private fileBytes = 0;
  /** The bytes after those of the file. */
  private parts: Uint8Array[] = [];
  private memoryBytes = 0;

  constructor(
    private readonly maxMemoryBytes: number,
    private readonly directory: string,
  ) {}

  get isEmpty(): boolean {
    return this.fileBytes + this.memoryBytes === 0;
  }

  /** Throws if the file cannot be written; no byte is lost then. */
  add(bytes: Uint8Array): void {
    if (bytes.length === 0) return;

    // A copy, since a view would keep its whole chunk in memory.
    this.parts.push(Buffer.from(bytes));
    this.memoryBytes += bytes.length;
    if (this.memoryBytes <= this.maxMemoryBytes) return;

    if (this.file === null) {
      const path = join(this.directory, `mete-line-${randomUUID()}`);
      this.file = openSync(path, 'ax+', 0o600);
      unlinkSync(path);
    }
    appendFileSync(this.file, Buffer.concat(this.parts));
    this.fileBytes += this.memoryBytes;
    this.parts = [];
    this.memoryBytes = 0;
  }

  /** The line in pieces of bounded size, followed by `end`. Call it once. */
  *take(end: Uint8Array): Generator<Uint8Array> {
    if (this.file !== null) {
      try {
        for (let at = 0; at < this.fileBytes;) {
          const piece = Buffer.allocUnsafe(Math.min(this.maxMemoryBytes, this.fileBytes - at));
          const length = readSync(this.file, piece, 0, piece.length, at);
          if (length === 0) throw new Error('The temporary file of a long line is truncated');
          at += length;
          yield piece.subarray(0, length);
        }
      } finally {
        closeSync(this.file);
      }
    }

    yield Buffer.concat([...this.parts, end]);
  }
}
