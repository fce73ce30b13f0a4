/**
 * Reads lines of text for modules over files. A line belongs to the range in which it starts, so each line is read once
 * however the files are split.
 */
import { type ByteRange, notText, WHOLE_FILE } from './byte-work.js';
import type { RunContext } from './definition.js';

const NEWLINE = 10;
const RETURN = 13;
/** Size of the first read beyond the end of a range, to complete its last line. It doubles with each further read. */
const BEYOND_BYTES = 4096;

const REUSE = { reuse: true } as const;

type Reader = Pick<RunContext<unknown>, 'read'>;

/**
 * The lines of an input that start in a range, without line ends (\n or \r\n). Throws MeteError (INVALID_ARGUMENT) for
 * archives.
 */
export function* linesOf(context: Reader, range: ByteRange): Generator<string> {
  const { input, from, to, encoding, archive } = range;
  if (archive !== undefined) throw notText(archive);
  if (encoding !== undefined) {
    yield* utf16LinesOf(context, range, encoding);
    return;
  }
  const decoder = new TextDecoder();
  /** The start of a line that continues in the next chunk. */
  let parts: Uint8Array[] = [];
  const lineEndingWith = (last: Uint8Array): string => {
    const line = parts.length === 0 ? last : join([...parts, last]);
    parts = [];
    return decoder.decode(line.at(-1) === RETURN ? line.subarray(0, -1) : line);
  };
  // A chunk is only valid until the next one is read.
  const carry = (start: Uint8Array): void => {
    if (start.length > 0) parts.push(start.slice());
  };
  let skipping = from > 0;
  for (const chunk of context.read(input, Math.max(0, from - 1), to, REUSE)) {
    let at = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, at)) {
      if (!skipping) yield lineEndingWith(chunk.subarray(at, end));
      skipping = false;
      at = end + 1;
    }
    if (!skipping) carry(chunk.subarray(at));
  }
  if (parts.length === 0) return;
  for (let at = to, bytes = BEYOND_BYTES, isOver = false; !isOver; at += bytes, bytes *= 2) {
    isOver = true;
    for (const chunk of context.read(input, at, at + bytes, REUSE)) {
      const end = chunk.indexOf(NEWLINE);
      carry(end < 0 ? chunk : chunk.subarray(0, end));
      isOver = end >= 0;
      if (isOver) break;
    }
  }
  yield lineEndingWith(new Uint8Array(0));
}

/** The lines of a file in UTF-16 with a byte order mark. Each code unit of the decoded text has two bytes. */
function* utf16LinesOf(context: Reader, { input, from, to }: ByteRange, encoding: string): Generator<string> {
  const decoder = new TextDecoder(encoding, { ignoreBOM: true });
  /** The first byte of `line`. The code unit before the range shows whether a line starts with the range. */
  let at = Math.max(0, from + (from % 2) - 2);
  let line = '';
  let skipping = from > 0;
  const text = (): string => line.slice(at === 0 ? 1 : 0, line.endsWith('\r') ? -1 : undefined);
  for (const chunk of context.read(input, at, WHOLE_FILE, REUSE)) {
    const [first = '', ...others] = decoder.decode(chunk, { stream: true }).split('\n');
    line += first;
    for (const next of others) {
      if (!skipping) yield text();
      skipping = false;
      at += 2 * (line.length + 1);
      if (at >= to) return;
      line = next;
    }
    if (skipping && at + 2 * line.length >= to) return;
  }
  line += decoder.decode();
  if (!skipping && line !== '') yield text();
}

function join(parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}
