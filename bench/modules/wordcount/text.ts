/** The input text, and the result that all contenders must agree on: the digest of lines `word<TAB>count`. */
import { createHash } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readNovel } from '../../../src/platform/system/novel.js';

export interface Workspace {
  /** The novel repeated, each copy with a newline at the end. */
  readonly text: string;
  /** Output file for the counts. */
  readonly out: string;
  clear(): void;
}

export function createWorkspace(copies: number): Workspace {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-'));
  const text = join(folder, 'text.txt');
  const novel = Buffer.concat([readNovel(), Buffer.from('\n')]);
  const file = openSync(text, 'w');
  for (let copy = 0; copy < copies; copy++) writeSync(file, novel);
  closeSync(file);
  return { text, out: join(folder, 'counts.txt'), clear: () => rmSync(folder, { recursive: true }) };
}

/** The digest of a program's output with lines `count word`, in any order. */
export function digestOfCounts(path: string): string {
  const counts = readFileSync(path, 'latin1')
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [, count = '', word = ''] = /^ *(\d+) (.*)$/.exec(line) ?? [];
      return { word, count: Number(count) };
    });
  counts.sort((a, b) => (a.count !== b.count ? b.count - a.count : a.word < b.word ? -1 : 1));
  return digest(counts.map(({ word, count }) => `${word}\t${count}\n`).join(''));
}

/** The digest of counts in their final format. */
export function digestOfLines(path: string): string {
  return digest(readFileSync(path, 'latin1'));
}

function digest(lines: string): string {
  const hash = createHash('sha256').update(lines, 'latin1').digest('hex').slice(0, 16);
  return `${lines.split('\n').length - 1} words, ${hash}`;
}
