/** What a client sends of a folder: its entries, their archive as the system's tar reads it, and its parts. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createCipheriv } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { partsOf } from '../../../../src/framework/task/shell/content-parts.js';
import { readTree } from '../../../../src/framework/task/shell/local-tree.js';
import { missingPackages } from '../../../../src/framework/task/shell/node-packages.js';
import { contentIdOf } from '../../../../src/clients/cli/jobs/files/store-client.js';
import { MAX_OBJECT_BYTES } from '../../../../src/protocol/file-store.js';
import { temporaryFolder } from '../../../jobs/shell/store/stores.js';

const NOBODY = 65_534;

function write(folder: string, files: Record<string, string | Uint8Array>): void {
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
    fs.writeFileSync(join(folder, name), content);
  }
}

function treeOf(base: string, ...paths: string[]) {
  return [...readTree(paths.map((path) => ({ field: '--file', path, base })))];
}

function namesOf(base: string, ...paths: string[]): string[] {
  return treeOf(base, ...paths).map(({ name, target }) => (target === undefined ? name : `${name} -> ${target}`));
}

/** The same bytes in each run. */
function noise(bytes: number): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(bytes));
}

test('the name . puts the contents of a folder at the top of the sandbox', (t) => {
  const base = temporaryFolder(t);
  write(base, { 'app/server.js': '' });
  assert.deepEqual(
    [...readTree([{ field: 'files', path: 'app', name: '.', base }])].map(({ name }) => name),
    ['server.js'],
  );
});

test('tar restores modes, empty folders, links, and long or odd names', (t) => {
  const [from, to] = [temporaryFolder(t), temporaryFolder(t)];
  const long = `${'é'.repeat(70)}/${'n'.repeat(200)}`;
  const large = noise(5_000_001);
  write(from, { key: 'k', 'bin/run': 'r', [long]: 'long', '-a b\n': '', large });
  fs.chmodSync(join(from, 'key'), 0o600);
  fs.chmodSync(join(from, 'bin/run'), 0o775);
  fs.mkdirSync(join(from, 'empty'), 0o700);
  fs.symlinkSync(long, join(from, 'link'));

  execFileSync('tar', ['-x', '-p', '-f', '-'], { cwd: to, input: Buffer.concat([...partsOf(treeOf(from, '.'))]) });
  const modes = ['key', 'bin/run', 'empty'].map((name) => fs.statSync(join(to, name)).mode & 0o777);
  assert.deepEqual(modes, [0o600, 0o775, 0o700]);
  assert.deepEqual(namesOf(to, '.'), namesOf(from, '.'));
  assert.equal(fs.readFileSync(join(to, 'link'), 'utf8'), 'long');
  assert.ok(fs.readFileSync(join(to, 'large')).equals(large));
});

test('links within the folder stay links, and links that leave it are followed', (t) => {
  const folder = temporaryFolder(t);
  write(folder, { 'app/lib/a': '', 'shared/pkg/cli': '', outside: '' });
  const links = {
    'app/absolute': join(folder, 'app/lib/a'),
    'app/around': '../app/lib',
    'app/dangling': 'later',
    'app/lib/up': '..',
    'app/modules': '../shared',
    'app/out': '../outside',
    'shared/bin': 'pkg/cli',
    'shared/back': '../app/lib',
  };
  for (const [name, target] of Object.entries(links)) fs.symlinkSync(target, join(folder, name));

  const expected = ['absolute -> lib/a', 'around -> lib', 'dangling -> later', 'lib', 'lib/a', 'lib/up -> ..'];
  const followed = ['modules', 'modules/back -> ../lib', 'modules/bin -> pkg/cli', 'modules/pkg', 'modules/pkg/cli'];
  assert.deepEqual(namesOf(join(folder, 'app'), '.'), [...expected, ...followed, 'out']);
  // The script of a command may be behind a link that is sent already.
  assert.deepEqual(namesOf(join(folder, 'app'), './modules/bin', 'around/a', '.'), [...expected, ...followed, 'out']);
});

test('what has no data is skipped and named, unless it is ignored; a named path is an error', (t) => {
  const base = temporaryFolder(t);
  write(base, { 'app/a': '', '.env': '', '.meteignore': '.env\nquiet' });
  const links = { 'app/python': '../gone', 'app/config': '../.env', 'app/round': '../loop', loop: 'loop' };
  for (const [name, target] of Object.entries(links)) fs.symlinkSync(target, join(base, name));
  execFileSync('mkfifo', ['app/pipe', 'app/quiet'], { cwd: base });

  const warnings: string[] = [];
  const tree = [
    ...readTree([{ field: 'files', path: 'app', name: '.', base }], { warn: (text) => warnings.push(text) }),
  ];
  assert.equal(tree.map(({ name }) => name).join(), 'a');
  assert.deepEqual(warnings, [
    `skipped config: it is a link to ${fs.realpathSync(base)}/.env, which is ignored`,
    'skipped pipe: it is not a regular file',
    'skipped python: it is a link to ../gone, which does not exist',
    'skipped round: its links form a loop',
  ]);
  assert.throws(() => treeOf(base, 'app/python'), /app\/python.*a link to \.\.\/gone, which does not exist/);
});

test('a file or folder that cannot be sent is an error, unless it is ignored', (t) => {
  const base = temporaryFolder(t);
  write(base, { 'app/a': '', 'app/closed/b': '', 'logs/.stdin': '' });
  fs.chmodSync(base, 0o755);
  fs.chmodSync(join(base, 'app/closed'), 0);
  const namesWith = (ignored: string): string[] => {
    write(base, { '.meteignore': ignored });
    const isRoot = process.geteuid?.() === 0;
    if (isRoot) process.seteuid!(NOBODY);
    try {
      return namesOf(base, 'app');
    } finally {
      if (isRoot) process.seteuid!(0);
    }
  };

  assert.throws(() => namesWith(''), /app\/closed": it cannot be read: EACCES.*\.meteignore/);
  assert.deepEqual(namesWith('closed/'), ['app', 'app/a']);
  assert.throws(() => treeOf(join(base, 'logs'), '.'), /the sandbox has another file called \.stdin/);
  fs.chmodSync(join(base, 'app/closed'), 0o755);
});

test('files that change after the listing are sent as they are then, and a vanished one is skipped', async (t) => {
  const base = temporaryFolder(t);
  write(base, { gone: '1', longer: '1', shorter: '123' });
  fs.utimesSync(join(base, 'gone'), 5, 5);
  const warnings: string[] = [];
  const listed = [...readTree([{ field: 'files', path: '.', base }], { warn: (text) => warnings.push(text) })];
  const named = treeOf(base, 'gone');

  fs.rmSync(join(base, 'gone'));
  write(base, { longer: 'abc', shorter: 'd' });
  assert.equal(execFileSync('tar', ['-xOf', '-'], { input: Buffer.concat([...partsOf(listed)]) }).toString(), 'abcd');
  assert.deepEqual(warnings, ['skipped gone: it has vanished']);
  assert.deepEqual(await contentIdOf(listed), await contentIdOf(listed.slice(1)));
  assert.throws(() => [...partsOf(named)], { reason: /ENOENT/ });
});

test('an app of a pnpm workspace runs, with each package once; hoisted packages are named', (t) => {
  const [root, to] = [temporaryFolder(t), temporaryFolder(t)];
  const [outer, inner] = ['node_modules/.pnpm/@s+outer@1/node_modules', 'node_modules/.pnpm/inner@1/node_modules'];
  write(root, {
    [`${outer}/@s/outer/index.js`]: 'module.exports = require("inner")',
    [`${inner}/inner/index.js`]: 'module.exports = {}',
    [`${inner}/inner/cli.sh`]: 'echo ran',
    'app/node_modules/.bin/inner': `basedir=$(dirname "$0"); exec sh "$basedir/../../../${inner}/inner/cli.sh"`,
    'node_modules/hoisted/index.js': '',
    'lib/index.js': 'module.exports = require("inner")',
    'lib/.env': '',
    '.meteignore': '/lib/.env',
    'app/index.js': 'console.log(require("@s/outer") === require("lib"))',
    'app/package.json': JSON.stringify({ dependencies: { '@s/outer': '1', lib: '1', hoisted: '1', absent: '1' } }),
  });
  const links = {
    [`${outer}/inner`]: `${inner}/inner`,
    [`${inner}/@s/outer`]: `${outer}/@s/outer`,
    'lib/node_modules/inner': `${inner}/inner`,
    'app/node_modules/@s/outer': `${outer}/@s/outer`,
    'app/node_modules/lib': 'lib',
  };
  for (const [name, target] of Object.entries(links)) {
    fs.mkdirSync(dirname(join(root, name)), { recursive: true });
    fs.symlinkSync(join(root, target), join(root, name));
  }

  const tree = treeOf(join(root, 'app'), '.');
  assert.match(missingPackages(tree)!, /workspace \(hoisted\)/);
  assert.equal(missingPackages(treeOf(root, '.')), null);
  execFileSync('tar', ['-xf', '-'], { cwd: to, input: Buffer.concat([...partsOf(tree)]) });
  assert.equal(execFileSync(process.execPath, ['index.js'], { cwd: to }).toString(), 'true\n');
  assert.equal(execFileSync('sh', ['node_modules/.bin/inner'], { cwd: to }).toString(), 'ran\n');
  assert.match(missingPackages(treeOf(root, 'app'))!, /workspace \(hoisted\)/);
  assert.ok(!fs.existsSync(join(to, 'node_modules/lib/.env')));
});

test('.git and what .meteignore names are left out, unless the user names it; .gitignore is not read', (t) => {
  const folder = temporaryFolder(t);
  write(folder, { '.git/HEAD': '', '.gitignore': 'modules', 'modules/a': '', '.meteignore': '*.log\n/dist/\n' });
  write(folder, { 'a.log': '', 'dist/b': '', 'src/c.log': '', 'src/kept.log': '', 'src/.meteignore': '!kept.log' });

  const inSource = ['src', 'src/.meteignore', 'src/kept.log'];
  assert.deepEqual(namesOf(folder, '.'), ['.gitignore', '.meteignore', 'modules', 'modules/a', ...inSource]);
  assert.deepEqual(namesOf(folder, 'src'), inSource);
  assert.deepEqual(namesOf(folder, 'dist', 'a.log'), ['dist', 'dist/b', 'a.log']);
});

test('names that collide are errors of the flag', (t) => {
  const folder = temporaryFolder(t);
  write(folder, { 'a/x': '', 'b/x': '', 'c/.stdin': '' });

  assert.throws(() => treeOf(join(folder, 'a'), 'x', '../b/x'), { field: '--file', reason: /another file called x/ });
  assert.throws(() => treeOf(join(folder, 'c'), '.stdin'), { reason: /another file called \.stdin/ });
});

test('the digest that jobs compare depends on names, modes and bytes, not on the place or time', async (t) => {
  const [one, other] = [temporaryFolder(t), temporaryFolder(t)];
  for (const folder of [one, other]) write(folder, { a: '1' });
  fs.utimesSync(join(other, 'a'), 5, 5);
  const id = await contentIdOf(treeOf(one, '.'));
  assert.equal((await contentIdOf(treeOf(other, '.'))).unordered, id.unordered);

  fs.chmodSync(join(other, 'a'), 0o700);
  assert.notEqual((await contentIdOf(treeOf(other, '.'))).unordered, id.unordered);
});

test('an insertion changes only the parts near it, in a large file and among repetitive ones', (t) => {
  const folder = temporaryFolder(t);
  const large = noise(40 * 2 ** 20);
  write(folder, { large });
  for (let i = 0; i < 4000; i++) write(folder, { [`small/${i}`]: 'x'.repeat(5000) });
  const before = [...partsOf(treeOf(folder, '.'))];
  assert.ok(before.every(({ length }) => length <= MAX_OBJECT_BYTES));

  write(folder, { large: Buffer.concat([Buffer.from('a line\n'), large]), 'small/0': 'x'.repeat(6000) });
  const changed = [...partsOf(treeOf(folder, '.'))].filter((part) => !before.some((old) => old.equals(part)));
  assert.ok(changed.length > 0 && changed.length <= 4, `${changed.length} of ${before.length} parts`);
});
