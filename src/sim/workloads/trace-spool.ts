/**
 * Sorts the numeric rows of many tasks by submission time with limited memory: an external merge sort with a temporary
 * file. The result can be read several times. Rows with equal times keep their order.
 */
import { closeSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '../../platform/system/temporary-directory.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { OrderedRows } from './model/trace-reader.js';

/** Number of rows sorted in memory. */
const PART_ROWS = 250_000;
/** Number of rows per part that are in memory during the merge. */
const READ_ROWS = 4096;

type Rows = Generator<Float64Array, undefined>;

/** A sorted part in the file: its offset and number of rows. */
interface Part {
  readonly fromByte: number;
  readonly rows: number;
}

/** The first number of a row is its sort key. */
export class Spool implements OrderedRows {
  private readonly memory: Float64Array;
  private readonly parts: Part[] = [];
  private file: TemporaryFile | null = null;
  private filled = 0;

  constructor(
    private readonly width: number,
    private readonly partRows = PART_ROWS,
  ) {
    this.memory = new Float64Array(partRows * width);
  }

  /** Throws MeteError if the temporary file cannot be written. */
  add(row: readonly number[]): void {
    if (this.filled === this.partRows) this.store();
    this.memory.set(row, this.filled * this.width);
    this.filled++;
  }

  /** All rows; each is valid until the next one is read. */
  read(): Iterable<Float64Array> {
    const { file, width } = this;
    if (file === null) return slices(sortRows(this.memory, this.filled, width), width);
    if (this.filled > 0) this.store();
    return mergeSorted(this.parts.map((part) => rowsOf(file, part, width)));
  }

  close(): void {
    this.file?.close();
    this.file = null;
  }

  private store(): void {
    const sorted = sortRows(this.memory, this.filled, this.width);
    try {
      this.file ??= new TemporaryFile();
      this.parts.push({ fromByte: this.file.bytes, rows: this.filled });
      this.file.write(sorted);
    } catch (cause) {
      throw writeError(cause);
    }
    this.filled = 0;
  }
}

function writeError(cause: unknown): MeteError {
  const text = errorMessage(cause);
  const reason = `temporary data cannot be written there (${text})`;
  const hint = 'set TMPDIR to a directory with more free space, or set --limit';
  return new MeteError('INVALID_ARGUMENT', { field: 'TMPDIR', value: tmpdir(), reason, hint, cause });
}

class TemporaryFile {
  bytes = 0;
  private readonly directory = makeTemporaryDirectory('mete-trace-');
  private readonly file = openSync(join(this.directory, 'tasks'), 'w+');

  constructor() {
    try {
      // Unlinking the open file leaves nothing behind, however the process ends.
      rmSync(this.directory, { recursive: true, force: true });
    } catch {
      // Other systems remove it when it is closed.
    }
  }

  write(values: Float64Array): void {
    const { file, bytes } = this;
    const data = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
    for (let done = 0; done < data.length;) done += writeSync(file, data, done, data.length - done, bytes + done);
    this.bytes += data.length;
  }

  read(into: Float64Array, fromByte: number): void {
    const { file } = this;
    const data = new Uint8Array(into.buffer, into.byteOffset, into.byteLength);
    for (let done = 0; done < data.length;) done += readSync(file, data, done, data.length - done, fromByte + done);
  }

  close(): void {
    closeSync(this.file);
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Sorts the first `count` rows; returns the same memory if they are sorted. */
function sortRows(values: Float64Array, count: number, width: number): Float64Array {
  let isSorted = true;
  for (let i = 1; i < count && isSorted; i++) isSorted = values[i * width]! >= values[(i - 1) * width]!;
  if (isSorted) return values.subarray(0, count * width);
  const order = new Uint32Array(count).map((_, i) => i);
  order.sort((a, b) => values[a * width]! - values[b * width]! || a - b);
  const sorted = new Float64Array(count * width);
  order.forEach((from, to) => {
    sorted.set(values.subarray(from * width, (from + 1) * width), to * width);
  });
  return sorted;
}

function* slices(values: Float64Array, width: number): Rows {
  for (let at = 0; at < values.length; at += width) yield values.subarray(at, at + width);
  return undefined;
}

function* rowsOf(file: TemporaryFile, { fromByte, rows }: Part, width: number): Rows {
  const rowBytes = width * Float64Array.BYTES_PER_ELEMENT;
  for (let row = 0; row < rows; row += READ_ROWS) {
    const values = new Float64Array(Math.min(READ_ROWS, rows - row) * width);
    file.read(values, fromByte + row * rowBytes);
    yield* slices(values, width);
  }
  return undefined;
}

/** Merges sorted parts; for equal keys the earlier part comes first. */
function* mergeSorted(parts: readonly Rows[]): Rows {
  const heads = parts.map((part) => part.next().value);
  for (;;) {
    let first: Float64Array | undefined;
    for (const head of heads) if (head !== undefined && (first === undefined || head[0]! < first[0]!)) first = head;
    if (first === undefined) return undefined;
    yield first;
    const part = heads.indexOf(first);
    heads[part] = parts[part]!.next().value;
  }
}
