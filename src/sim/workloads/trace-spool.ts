/**
 * Sorts the numeric rows of many tasks by submission time with limited memory: an external merge sort with a temporary
 * file. The result can be read several times. Rows with equal times keep their order.
 */
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { OrderedRows } from './model/trace-reader.js';

/** The first number of a row is its sort key. */
export interface Spool extends OrderedRows {
  readonly rows: number;
  /** Throws MeteError if the temporary file cannot be written. */
  add(row: readonly number[]): void;
  /** All rows; each is valid until the next one is read. */
  read(): Iterable<Float64Array>;
  close(): void;
}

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

export function createSpool(width: number, partRows = PART_ROWS): Spool {
  const memory = new Float64Array(partRows * width);
  const parts: Part[] = [];
  let file: TemporaryFile | null = null;
  let filled = 0;
  let rows = 0;
  const store = (): void => {
    const sorted = sortRows(memory, filled, width);
    try {
      file ??= openTemporary();
      parts.push({ fromByte: file.bytes, rows: filled });
      file.write(sorted);
    } catch (cause) {
      throw writeError(cause);
    }
    filled = 0;
  };
  return {
    get rows() {
      return rows;
    },
    add(row) {
      if (filled === partRows) store();
      memory.set(row, filled * width);
      filled++;
      rows++;
    },
    read() {
      if (file === null) return slices(sortRows(memory, filled, width), width);
      if (filled > 0) store();
      return mergeSorted(parts.map((part) => rowsOf(file!, part, width)));
    },
    close() {
      file?.close();
      file = null;
    },
  };
}

function writeError(cause: unknown): MeteError {
  const text = errorMessage(cause);
  const reason = `temporary data cannot be written there (${text})`;
  const hint = 'set TMPDIR to a directory with more free space, or set --limit';
  return new MeteError('INVALID_ARGUMENT', { field: 'TMPDIR', value: tmpdir(), reason, hint, cause });
}

interface TemporaryFile {
  readonly bytes: number;
  write(values: Float64Array): void;
  read(into: Float64Array, fromByte: number): void;
  close(): void;
}

function openTemporary(): TemporaryFile {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-'));
  const file = openSync(join(directory, 'tasks'), 'w+');
  const remove = (): void => {
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    // Unlinking the open file leaves nothing behind, however the process ends.
    remove();
  } catch {
    // Other systems remove it when it is closed.
  }
  let bytes = 0;
  return {
    get bytes() {
      return bytes;
    },
    write(values) {
      const data = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
      for (let done = 0; done < data.length; ) done += writeSync(file, data, done, data.length - done, bytes + done);
      bytes += data.length;
    },
    read(into, fromByte) {
      const data = new Uint8Array(into.buffer, into.byteOffset, into.byteLength);
      for (let done = 0; done < data.length; ) done += readSync(file, data, done, data.length - done, fromByte + done);
    },
    close() {
      closeSync(file);
      remove();
    },
  };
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
