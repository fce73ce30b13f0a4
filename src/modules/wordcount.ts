/**
 * Word count. Words are separated by ASCII white space and belong to the range in which they start: a task skips a word
 * that began before its range and reads beyond its end to complete the last word. So each word is counted once however
 * the files are split. A word also ends at the end of its file.
 */
import { type BytePiece, type ByteRange, byteWork, rangesOf } from './byte-work.js';
import { defineModule, type RunContext } from './definition.js';
import { skipByteOrderMark } from './byte-order-mark.js';
import { lowerCase } from './word-case.js';
import { wordCounts } from './word-order.js';
import { addWords, PartWriter, TABLE_WORDS, type WordPart } from './word-part.js';
import { isSpace, WordScanner } from './word-scanner.js';
import { WordTable } from './word-table.js';

/** Maximum size of a piece. If all its words are distinct, the part is a little larger. */
const MAX_PIECE_BYTES = 32 * 1024 * 1024;
/** Size of the first read beyond the end of a range, to complete its last word. It doubles with each further read. */
const BEYOND_BYTES = 4096;

type Read = RunContext<unknown>['read'];

const OPTIONS = {
  top: { type: 'integer', default: 20, min: 0, about: 'words to show; 0: all' },
  ignoreCase: { type: 'flag', default: false, about: 'ignore case' },
} as const;

/** Counts the words of an input that start in a range. */
export function countRange(scanner: WordScanner, bytes: Read, { input, from, to }: ByteRange): void {
  const read = skipByteOrderMark(bytes);
  // Words that start before the range belong to another piece: skip to the first white space.
  let skipping = from > 0;
  for (const chunk of read(input, Math.max(0, from - 1), to)) {
    let at = 0;
    while (skipping && at < chunk.length) skipping = !isSpace(chunk[at++]!);
    scanner.take(chunk, at);
  }
  for (let next = to, size = BEYOND_BYTES; !skipping && scanner.inWord; next += size, size *= 2) {
    if (!finishWord(scanner, read(input, next, next + size))) break;
  }
  scanner.finish();
}

/** Completes the last word with what follows it. Returns false at the end of the input. */
function finishWord(scanner: WordScanner, following: Iterable<Uint8Array>): boolean {
  let seen = false;
  for (const chunk of following) {
    seen ||= chunk.length > 0;
    let end = 0;
    while (end < chunk.length && !isSpace(chunk[end]!)) end++;
    scanner.take(chunk, 0, end);
    if (end === chunk.length) continue;
    scanner.finish();
    return true;
  }
  return seen;
}

function run(piece: BytePiece, context: RunContext<{ readonly ignoreCase: boolean }>): WordPart {
  const { ignoreCase } = context.options;
  const writer = new PartWriter();
  let table = new WordTable();
  const scanner = new WordScanner(table);
  const put = (): void => writer.add(ignoreCase ? lowerCase(table) : table);
  let done = 0;
  const read = function* (input: number, from: number, to: number): Iterable<Uint8Array> {
    for (const chunk of context.read(input, from, to, { reuse: true })) {
      if (context.cancelled) return;
      yield chunk;
      done += chunk.length;
      context.progress(done);
      // A large table is serialized and replaced, which bounds the memory of a task.
      if (table.words < TABLE_WORDS) continue;
      put();
      table = new WordTable();
      scanner.countInto(table);
    }
  };
  for (const range of rangesOf(piece)) countRange(scanner, read, range);
  put();
  return writer.part();
}

const wordcount = defineModule({
  name: 'wordcount',
  about: 'counts how often each word occurs in files',
  needs: { cpus: 1, memMb: 128 },
  takesInput: true,
  options: OPTIONS,
  split: (inputs) => byteWork(inputs, { utf8: true, maxUnits: MAX_PIECE_BYTES, unitsPerSecond: 250e6 }),
  run,
  start: () => new WordTable(),
  merge: (sum, part: WordPart) => {
    addWords(sum, part);
    return sum;
  },
  finish: (sum) => wordCounts(sum ?? new WordTable()),
  format: (counts, { options }) => counts.lines(options.top),
  file: (counts) => counts.lines(),
});

export default wordcount;
