/** Ended tasks beyond a limit lose the fetched files that they have not changed. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MIB } from '../../../src/base/size.js';
import { ContentCopies, hasLargeContent } from '../../../src/containers/sandbox/content-copies.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

const FETCHED = ['pages/changed', 'pages/moved', 'pages/same one', 'renamed/same'];

function filesIn(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.includes('/')).sort();
}

test('the oldest ended task loses its unchanged files, and keeps its results', async (t) => {
  const copies = new ContentCopies(2 * MIB);
  const fetch = async (bytes: number): Promise<string> => {
    const directory = temporaryFolder(t);
    for (const name of ['pages', 'renamed']) mkdirSync(join(directory, name));
    for (const name of FETCHED) writeFileSync(join(directory, name), 'input');
    await copies.add(bytes, { directory, user: null, signal: t.signal });
    return directory;
  };
  const [small, running, oldest, ...later] = await Promise.all([1000, MIB, MIB, MIB, MIB].map(fetch));
  assert.deepEqual([hasLargeContent(small!), hasLargeContent(running!)], [false, true]);

  appendFileSync(join(oldest!, 'pages/changed'), '!');
  writeFileSync(join(oldest!, 'pages/new'), 'result');
  renameSync(join(oldest!, 'pages/moved'), join(oldest!, 'pages/done'));
  renameSync(join(oldest!, 'renamed'), join(oldest!, 'results'));
  for (const directory of [small!, oldest!, ...later]) await copies.end(directory);

  assert.deepEqual(filesIn(oldest!), ['pages/changed', 'pages/done', 'pages/new', 'results/same']);
  for (const directory of [small!, running!, ...later]) assert.deepEqual(filesIn(directory), FETCHED);
});

test('a small file counts as the block that it takes on the disk', async (t) => {
  const copies = new ContentCopies(MIB);
  const directories = [temporaryFolder(t), temporaryFolder(t)];
  for (const directory of directories) {
    mkdirSync(join(directory, 'pages'));
    for (let i = 0; i < 200; i++) writeFileSync(join(directory, `pages/${i}`), 'input');
    await copies.add(MIB / 4, { directory, user: null, signal: t.signal });
    await copies.end(directory);
  }

  assert.deepEqual(directories.map((directory) => filesIn(directory).length), [0, 200]);
});
