/** Streams lines of trace files, compressed (gzip, tar) or not; only one chunk is in memory. */
import { createReadStream, type Stats, statSync } from 'node:fs';
import { basename } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { errorMessage, invalid, MeteError } from '../../base/errors.js';
import { createTextReader } from '../../base/text-decoder.js';
import { tarEntries } from '../../containers/archive/tar-entries.js';
import type { TraceFormat, TraceShape } from './model/trace-formats.js';
import {
  cellsOf,
  cellsOfObject,
  hasOpenQuote,
  publishedHeader,
  readHeader,
  type TraceHeader,
  type TraceLine,
} from './model/trace-line.js';
import { createStartFinder, type Notation, type TraceStart, widthOf } from './model/trace-start.js';

/** Maximum line length. */
const LINE_LIMIT = 1 << 20;

/** Maximum length of a quoted cell with line breaks; a longer one has no closing quote. */
const CELL_LIMIT = 1 << 16;

/** Read chunk size. */
const PIECE_BYTES = 1 << 18;

function readError(path: string, cause: unknown): MeteError {
  const reason = `it cannot be read (${errorMessage(cause)})`;
  const hint = 'give a trace file, or a workload listed by mete sim workload';
  return new MeteError('INVALID_ARGUMENT', { field: 'trace', value: path, reason, hint, cause });
}

/** Complete lines of a file, or of a file in an archive. */
interface Piece {
  /** One object per file; in archives the name follows that of the archive. */
  readonly file: { readonly name: string };
  readonly lines: readonly string[];
  /** Number of bytes read from the (compressed) file so far. */
  readonly readBytes: number;
}

type IsWanted = (name: string) => boolean;

/** A chunk of one file. */
interface TarPiece {
  /** One object per file, whatever its name. */
  readonly file: { readonly name: string };
  readonly bytes: Buffer;
}

/**
 * Of an archive, the wanted regular files (by name without directory), one after the other. Hidden files, which macOS
 * adds, are skipped. Throws Error if the data is not a tar archive.
 */
async function* contentsOf(path: string, bytes: AsyncIterable<Buffer>, isWanted: IsWanted): AsyncGenerator<TarPiece> {
  if (!/\.(tar|tar\.gz|tgz)$/i.test(path)) {
    const file = { name: '' };
    for await (const piece of bytes) yield { file, bytes: piece };
    return;
  }
  let isEmpty = true;
  for await (const { header, content } of tarEntries(bytes)) {
    const file = { name: header.name.replace(/^.*\//, '') };
    if (header.type !== 'file' || file.name.startsWith('.') || !isWanted(file.name)) continue;
    for await (const piece of content()) {
      isEmpty = false;
      yield { file, bytes: piece };
    }
  }
  if (isEmpty) throw new Error('no file name in the archive matches this format');
}

/** The first bytes of compressed files in hexadecimal, and the commands for those that are not read here. */
const GZIP = '1f8b';
const UNPACKERS = { fd377a585a00: 'unxz', '425a683.3141': 'bunzip2', '28b52ffd': 'unzstd', '504b0304': 'unzip' };
const MAGIC_BYTES = 6;

/** Compression is also recognized by the content, since the name of a pipe does not tell it. Throws MeteError. */
async function* unpacked(path: string, stream: Readable): AsyncGenerator<Buffer> {
  const chunks = stream[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer>;
  let first = Buffer.alloc(0);
  while (first.length < MAGIC_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  const magic = first.toString('hex', 0, MAGIC_BYTES);
  for (const [start, command] of Object.entries(UNPACKERS)) {
    if (!new RegExp(`^${start}`).test(magic)) continue;
    throw invalid('trace', path, 'it is compressed, but not with gzip', `unpack it with ${command}`);
  }
  async function* all(): AsyncGenerator<Buffer> {
    if (first.length > 0) yield first;
    yield* chunks;
  }
  if (!magic.startsWith(GZIP) && !/\.(gz|tgz)$/i.test(path)) yield* all();
  else yield* pipeline(Readable.from(all()), createGunzip({ chunkSize: PIECE_BYTES }), () => undefined);
}

async function* piecesOf(path: string, isWanted: IsWanted): AsyncGenerator<Piece> {
  const stream = createReadStream(path, { highWaterMark: PIECE_BYTES });
  let rest = '';
  let inside: TarPiece['file'] | null = null;
  let file = { name: basename(path) };
  let decoder = createTextReader({ field: 'trace', value: file.name });
  const last = (): Piece => ({ file, lines: (rest + decoder.end()).split('\n'), readBytes: stream.bytesRead });
  try {
    for await (const piece of contentsOf(path, unpacked(path, stream), isWanted)) {
      if (piece.file !== inside) {
        if (inside !== null) yield last();
        rest = '';
        inside = piece.file;
        file = { name: `${basename(path)}${inside.name === '' ? '' : `/${inside.name}`}` };
        decoder = createTextReader({ field: 'trace', value: file.name });
      }
      const lines = (rest + decoder.write(piece.bytes)).split('\n');
      rest = lines.pop()!;
      if (rest.length > LINE_LIMIT) throw new Error(`a line is longer than ${LINE_LIMIT} characters`);
      yield { file, lines, readBytes: stream.bytesRead };
    }
    yield last();
  } catch (cause) {
    throw cause instanceof MeteError ? cause : readError(path, cause);
  } finally {
    stream.destroy();
  }
}

function statOf(path: string): Stats {
  try {
    return statSync(path);
  } catch (cause) {
    throw readError(path, cause);
  }
}

/** Size in bytes; 0 if it is unknown. Throws MeteError. */
export function fileSize(path: string): number {
  return statOf(path).size;
}

/** Spreadsheets write empty rows as separators only. */
const isEmpty = (text: string): boolean => /^[\s,;"]*$/.test(text);

/** Number of lines considered, because titles may precede the rows. */
const LINES_FOR_SHAPE = 20;

/** The shape of the first lines. Throws MeteError. */
export async function detectShape(path: string): Promise<TraceShape> {
  const stats = statOf(path);
  // What is read from a pipe here would be missing from the trace.
  if (!stats.isFile() && !stats.isDirectory()) {
    throw invalid('trace', path, 'it can be read only once, so its format cannot be detected', 'set --format');
  }
  for await (const { file, lines } of piecesOf(path, () => true)) {
    const filled = lines.filter((own) => !isEmpty(own));
    if (filled.length === 0) continue;
    const width = Math.max(...filled.slice(0, LINES_FOR_SHAPE).map(widthOf));
    return { name: file.name, width, row: filled.find((own) => !own.startsWith(';')) ?? '' };
  }
  return { name: basename(path), width: 0, row: '' };
}

export interface ReadOptions extends Notation {
  /** Counts a line or file that is left out. */
  readonly note: (what: string) => void;
  readonly onRead?: (readBytes: number) => void;
}

/**
 * Passes every non-empty line to `take` until that returns false, and reports the bytes read to `onRead`. Lines may be
 * JSON objects. Throws MeteError.
 */
export async function readTrace(
  path: string,
  format: TraceFormat,
  take: (line: TraceLine) => boolean,
  options: ReadOptions,
): Promise<void> {
  const { note, onRead } = options;
  const isWanted = (name: string): boolean => {
    const matches = format.files.test(name.toLowerCase());
    if (!matches) note('other files of the archive ignored');
    return matches;
  };
  let rows: RowReader | null = null;
  let last: Piece['file'] | null = null;
  for await (const { file, lines, readBytes } of piecesOf(path, isWanted)) {
    if (file !== last) {
      rows?.end();
      last = file;
      rows = createRowReader(file.name, format, options);
    }
    for (const text of lines) {
      const row = rows!.read(text);
      if (row !== null && !take(row)) return;
    }
    onRead?.(readBytes);
  }
  rows?.end();
}

interface RowReader {
  /** The row that ends with this line; null if there is none. Throws MeteError. */
  read(line: string): TraceLine | null;
  /** Throws MeteError if the file has lines but no rows. */
  end(): void;
}

/** Maximum number of cached headers of JSON lines. */
const MAX_HEADERS = 100;

/** Reads lines that are JSON objects. If users choose the names, each set of them is a header. Throws MeteError. */
function createObjectReader(
  file: string,
  format: TraceFormat,
  { dates }: Notation,
): (text: string, number: number) => TraceLine {
  const numbers = { decimal: null, assumed: '.', dates } as const;
  const published = publishedHeader(file, format.columns, { ...numbers });
  const headers = new Map<string, TraceHeader>();
  return (text, number) => {
    const fields = cellsOfObject(`${file}:${number}`, text);
    if (format.aliases === undefined) {
      return { head: published, number, cells: format.columns.map(([name]) => fields.get(name) ?? '') };
    }

    const names = [...fields.keys()];
    const key = names.join();
    if (headers.size > MAX_HEADERS) headers.clear();
    // An object may omit a field without a value, so nothing is required here.
    const optional = format.columns.map(([name]) => name);
    if (!headers.has(key)) headers.set(key, readHeader(file, names, { ...format, optional }, published.numbers));
    return { head: headers.get(key)!, number, cells: [...fields.values()] };
  };
}

function createRowReader(file: string, format: TraceFormat, options: ReadOptions): RowReader {
  const finder = createStartFinder(file, format, options);
  const readObject = createObjectReader(file, format, options);
  let start: TraceStart | null = null;
  let lines = 0;
  // A row whose last cell continues on the next line, and the line it began on.
  let open = '';
  let number = 0;
  return {
    read(line) {
      const text = open + line;
      lines++;
      if (open === '') number = lines;
      if (isEmpty(text) || (format.comment !== undefined && text.trimStart().startsWith(format.comment))) return null;
      if (text.startsWith('{')) {
        const row = readObject(text, number);
        start ??= { head: row.head, separator: ',', isHeader: false, titles: 0 };
        return row;
      }
      if (start === null && JSON_ARRAY.test(text)) throw arrayError(file, number, text);
      open = format.separator !== '|' && hasOpenQuote(text) ? `${text}\n` : '';
      if (open.length > CELL_LIMIT) throw unclosedQuoteError(file, number);
      if (open !== '') return null;
      if (start === null) {
        start = finder.parseLine(text);
        for (let i = 0; i < (start?.titles ?? 0); i++) options.note('title lines ignored');
        if (start === null || start.isHeader) return null;
      }
      return { head: start.head, number, cells: cellsOf(text, start.separator) };
    },
    end() {
      if (open !== '') throw unclosedQuoteError(file, number);
      if (start === null) finder.end();
    },
  };
}

/** How a file with a JSON array begins. */
const JSON_ARRAY = /^\s*\[\s*(\{|$)/;

function arrayError(file: string, line: number, value: string): MeteError {
  return invalid(`${file}:${line}`, value, 'it is a JSON array', "write one object on each line, as jq -c '.[]' does");
}

function unclosedQuoteError(file: string, line: number): MeteError {
  const reason = 'a quoted cell is not closed';
  return invalid(`${file}:${line}`, '"', reason, 'close the quote');
}
