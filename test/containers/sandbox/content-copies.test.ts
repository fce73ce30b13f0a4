/** Ended tasks beyond a limit lose the fetched files that they have not changed; unchanged copies move on. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { MIB } from '../../../src/base/size.js';
import { ContentCopies } from '../../../src/containers/sandbox/content-copies.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

const FETCHED = ['pages/changed', 'pages/moved', 'pages/same one', 'renamed/same'];

function filesIn(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.includes('/')).sort();
}

/** Stands for the fetch of a content of this size. */
function write(directory: string, names: readonly string[], bytes: number): Promise<number> {
  for (const name of names) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), 'input');
  }
  return Promise.resolve(bytes);
}

test('the oldest ended task loses its unchanged files, and keeps its results', async (t) => {
  const copies = new ContentCopies(2 * MIB);
  const fetch = async (bytes: number): Promise<string> => {
    const directory = temporaryFolder(t);
    writeFileSync(join(directory, 'stdout'), '');
    await copies.fill(null, { directory, user: null, signal: t.signal }, () => write(directory, FETCHED, bytes));
    return directory;
  };
  const [small, running, oldest, ...later] = await Promise.all([1000, MIB, MIB, MIB, MIB].map(fetch));
  assert.deepEqual(
    [small!, running!].map((one) => readdirSync(one).includes('.mete-fetched')),
    [false, true],
  );

  appendFileSync(join(oldest!, 'pages/changed'), '!');
  writeFileSync(join(oldest!, 'pages/new'), 'result');
  renameSync(join(oldest!, 'pages/moved'), join(oldest!, 'pages/done'));
  renameSync(join(oldest!, 'renamed'), join(oldest!, 'results'));
  for (const directory of [small!, oldest!, ...later]) await copies.end(directory);

  assert.deepEqual(filesIn(oldest!), ['pages/changed', 'pages/done', 'pages/new', 'results/same']);
  const marked = [small!, running!, oldest!, ...later].filter((one) => readdirSync(one).includes('.mete-removed'));
  assert.deepEqual(marked, [oldest]);
  assert.equal(readFileSync(join(oldest!, 'stdout'), 'utf8'), '');
  for (const directory of [small!, running!, ...later]) assert.deepEqual(filesIn(directory), FETCHED);
});

test('a small file counts as the block that it takes on the disk', async (t) => {
  const copies = new ContentCopies(MIB);
  const directories = [temporaryFolder(t), temporaryFolder(t)];
  for (const directory of directories) {
    const names = Array.from({ length: 200 }, (_, i) => `pages/${i}`);
    await copies.fill(null, { directory, user: null, signal: t.signal }, () => write(directory, names, MIB / 4));
    await copies.end(directory);
  }

  assert.deepEqual(
    directories.map((directory) => filesIn(directory).length),
    [0, 200],
  );
});

/** Runs tasks one after the other; each result says whether its files had to be fetched. */
function tasksOf(t: TestContext, maxBytes: number) {
  const copies = new ContentCopies(maxBytes);
  return async (key: string, script = '') => {
    const directory = temporaryFolder(t);
    let isFetched = false;
    await copies.fill(key, { directory, user: null, signal: t.signal }, () => {
      isFetched = true;
      return write(directory, [...FETCHED, 'top'], MIB);
    });

    assert.deepEqual(filesIn(directory), FETCHED);
    for (const name of [...FETCHED, 'top']) assert.equal(readFileSync(join(directory, name), 'utf8'), 'input');
    execFileSync('sh', ['-ec', script], { cwd: directory });
    await copies.end(directory);
    return { directory, isFetched };
  };
}

test('an unchanged copy moves on to a task with the same key, and the results of its task stay', async (t) => {
  const run = tasksOf(t, 100 * MIB);
  const tasks = [];
  for (let i = 0; i < 20; i++) tasks.push(await run('same', 'cat pages/* > result'));

  assert.equal(tasks.filter(({ isFetched }) => isFetched).length, 8);
  assert.deepEqual(readdirSync(tasks[0]!.directory).sort(), ['.mete-fetched', '.mete-removed', 'result']);
  for (const { directory } of tasks.slice(-8)) assert.deepEqual(filesIn(directory), FETCHED);
  assert.equal((await run('other')).isFetched, true);
});

test('a copy that a range has lent and taken back moves on; what an index has kept is removed', async (t) => {
  const lend = 'mkdir -p tasks/0; mv pages top tasks/0';
  const run = tasksOf(t, 2 * MIB);
  await run('same', `${lend}; mv tasks/0/* .; : > .mete-returned`);
  const keep = 'echo result > tasks/0/pages/changed; mv tasks/0/top .; printf tasks/0 > .mete-returned';
  const { directory } = await run('same', `${lend}; ${keep}`);

  assert.equal((await run('same')).isFetched, false);
  assert.equal((await run('same')).isFetched, true);
  assert.deepEqual(readdirSync(join(directory, 'tasks/0/pages')), ['changed']);
  assert.equal(readdirSync(directory).includes('top'), false);
});

test('no change of a copy reaches a later task', async (t) => {
  const hidden = (name: string) => `cp -p ${name} old; printf INPUT > ${name}; touch -r old ${name}; touch .mete-*`;
  const changes = [
    hidden('pages/changed'),
    hidden('top'),
    'touch pages/new',
    'rm pages/moved',
    'rm top',
    'rm -r "$PWD"',
  ];
  changes.push('chmod 700 pages', 'chmod 600 pages/moved', 'ln pages/moved link', 'mv pages a; ln -s a pages');

  for (const change of ['', ...changes]) {
    const run = tasksOf(t, 2 * MIB);
    await run('same', change);
    await run('same');
    assert.equal((await run('same')).isFetched, change !== '', change);
  }
});
