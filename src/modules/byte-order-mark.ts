/**
 * Handles byte order marks at the start of text files: the one of UTF-8 is skipped. Those of UTF-16 are errors: such
 * files are converted before, unless they are compressed.
 */
import { invalid } from '../base/errors.js';
import type { RunContext } from './definition.js';

type Read = RunContext<unknown>['read'];

const MARK = [0xef, 0xbb, 0xbf] as const;
const SPACE = 0x20;

/** Wraps `read` so that a UTF-8 byte order mark reads as spaces. Reading a file with a UTF-16 mark throws MeteError. */
export function skipByteOrderMark(read: Read): Read {
  return (input, from, to) => (from < MARK.length ? startOf(read, input, from, to) : read(input, from, to));
}

function* startOf(read: Read, input: number, from: number, to: number): Generator<Uint8Array> {
  let isMarked: boolean | null = null;
  let at = from;
  for (const chunk of read(input, from, to)) {
    const markBytes = MARK.length - at;
    at += chunk.length;
    if (markBytes <= 0) {
      yield chunk;
      continue;
    }
    // The next read may overwrite the chunk.
    const own = chunk.slice();
    isMarked ??= hasMark(from === 0 && own.length >= MARK.length ? own : headOf(read, input), input);
    yield isMarked ? own.fill(SPACE, 0, markBytes) : own;
  }
}

function headOf(read: Read, input: number): Uint8Array {
  const head: number[] = [];
  for (const chunk of read(input, 0, MARK.length)) head.push(...chunk);
  return Uint8Array.from(head);
}

function hasMark(head: Uint8Array, input: number): boolean {
  const [first, second] = head;
  if ((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)) {
    const hint = 'decompress it, or convert it: iconv -f UTF-16 -t UTF-8 OLD > NEW';
    const reason = 'compressed UTF-16 is not supported';
    throw invalid('input', input, reason, hint);
  }
  return MARK.every((byte, i) => head[i] === byte);
}
