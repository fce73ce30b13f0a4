/** The files that `.meteignore` leaves out, compared with what Git leaves out by the same files. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { readTree } from '../../../../src/framework/task/shell/local-tree.js';
import { temporaryFolder } from '../../../jobs/shell/store/stores.js';
import fc from '../../../property.js';

const FOLDERS = ['.', 'a', 'b', 'a/a', 'a/b', 'b/a', 'a/b/a'];
const FILES = ['.exrc', 'x.log', 'c d'];
const skip = spawnSync('git', ['--version']).status !== 0 && 'Git is not installed';

const part = fc.constantFrom('a', 'b', '*', '**', '?', '[ab]', '*.log', '.e*', ...FILES);
const pattern = fc
  .tuple(
    fc.constantFrom('', '', '/', '!', '!/'),
    fc.array(part, { minLength: 1, maxLength: 3 }),
    fc.constantFrom('', '', '/', ' '),
  )
  .map(([start, parts, end]) => start + parts.join('/') + end);
const folder = fc.constantFrom(...FOLDERS);
const ignoreFiles = fc.tuple(...FOLDERS.map(() => fc.array(pattern, { maxLength: 4 })));

function sentFrom(base: string, path: string): string[] {
  const entries = [...readTree([{ field: '--file', path, base }])];
  return entries.flatMap((entry) => (entry.kind === 'file' ? [entry.path] : [])).sort();
}

test('a named folder has the files that Git finds in it, from any working directory', { skip }, async (t) => {
  const root = join(temporaryFolder(t), 'project');
  for (const name of FOLDERS) {
    fs.mkdirSync(join(root, name));
    for (const file of FILES) fs.writeFileSync(join(root, name, file), '');
  }
  fs.writeFileSync(join(root, '../.meteignore'), '*');
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: root, env: { PATH: process.env['PATH'] } }).toString();
  git('init', '-q');

  const agrees = fc.property(ignoreFiles, folder, folder, (files, named, working) => {
    for (const [i, name] of FOLDERS.entries()) fs.writeFileSync(join(root, name, '.meteignore'), files[i]!.join('\n'));

    // Patterns of the command line precede those of files, so these include the named folder.
    const included = [];
    for (let name = named; name !== '.'; name = dirname(name)) included.push(`--exclude=!/${name}/`);
    const listed = git('ls-files', '-z', '--others', '--exclude-per-directory=.meteignore', ...included, named);
    const expected = listed
      .split('\0')
      .slice(0, -1)
      .map((name) => join(root, name));

    const base = join(root, working);
    assert.deepEqual(sentFrom(base, relative(working, named) || '.'), expected.sort());
    assert.deepEqual(sentFrom(base, '.exrc'), [join(base, '.exrc')]);
  });
  await fc.assert(agrees, { numRuns: 150 });
});

test('the rules hold without Git, behind a link, and in a submodule', (t) => {
  const [root, elsewhere] = [temporaryFolder(t), temporaryFolder(t)];
  const app = join(root, 'app');
  fs.mkdirSync(app);
  for (const name of ['.meteignore', 'app/.env', 'app/a']) fs.writeFileSync(join(root, name), '/app/.env');
  fs.symlinkSync(app, join(elsewhere, 'link'));

  assert.deepEqual(sentFrom(app, '.'), [join(app, 'a')]);
  for (const path of ['link', '.']) assert.deepEqual(sentFrom(elsewhere, path), [join(elsewhere, 'link/a')]);

  fs.writeFileSync(join(app, '.git'), '');
  assert.deepEqual(sentFrom(root, 'app'), [join(app, 'a')]);
  fs.mkdirSync(join(root, '.git'));
  assert.deepEqual(sentFrom(app, '.'), [join(app, 'a')]);
});
