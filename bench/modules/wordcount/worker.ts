/** Contender `worker` of wordcount: the code of tasks in one thread, which reads the file as executors do. */
import { closeSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { wordCounts } from '../../../src/modules/word-order.js';
import { WordScanner } from '../../../src/modules/word-scanner.js';
import { WordTable } from '../../../src/modules/word-table.js';
import { countRange } from '../../../src/modules/wordcount.js';
import type { Workspace } from './text.js';

const CHUNK_BYTES = 1024 * 1024;

/** Counts the words that start in one of several equal parts of a file. */
export function countPart(text: string, part: number, parts: number): WordTable {
  const file = openSync(text, 'r');
  const buffer = new Uint8Array(CHUNK_BYTES);
  const read = function* (_input: number, from: number, to: number): Iterable<Uint8Array> {
    for (let at = from; at < to;) {
      const length = readSync(file, buffer, 0, Math.min(CHUNK_BYTES, to - at), at);
      if (length === 0) return;
      at += length;
      yield buffer.subarray(0, length);
    }
  };

  const { size } = fstatSync(file);
  const startOf = (number: number): number => Math.floor((size * number) / parts);
  const table = new WordTable();
  countRange(new WordScanner(table), read, { input: 0, from: startOf(part), to: startOf(part + 1) });
  closeSync(file);
  return table;
}

export function writeCounts(table: WordTable, path: string): void {
  const written = openSync(path, 'w');
  for (const block of wordCounts(table).lines()) writeSync(written, block);
  closeSync(written);
}

export function countByWorker({ text, out }: Workspace): void {
  writeCounts(countPart(text, 0, 1), out);
}
