/** Which ignored files a computed `require` sends. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { matchesOf } from '../../src/framework/modules/shell/named-files.js';
import { temporaryFolder } from '../jobs/shell/store/stores.js';

const FILES = ['gen/a.js', 'gen/deep/b.cjs', 'gen/private.js', 'gen/db.local.js', 'gen/keys.json'];
const SCRIPTS = ['./gen/a.js', './gen/deep/b.cjs'];

/** Returns the path of a module in a new project. */
function moduleBeside(t: TestContext, ignoreFile: string, patterns: string): string {
  const root = temporaryFolder(t);
  mkdirSync(join(root, 'gen/deep'), { recursive: true });
  for (const file of FILES) writeFileSync(join(root, file), '');

  writeFileSync(join(root, ignoreFile), `private*\r\n${patterns}\r\n*.local.js`);
  return join(root, 'worker.js');
}

for (const [ignoreFile, patterns] of [
  ['.meteignore', 'gen'],
  ['.meteignore', 'gen/*\n!gen/.keep'],
  ['.meteignore', '/gen/**'],
  ['.meteignore', '*.js\n*.cjs\n*.json'],
  ['gen/.meteignore', '*'],
] as const) {
  test(`with ${JSON.stringify(patterns)} in ${ignoreFile}, scripts match unless a pattern singles them out`, (t) => {
    assert.deepEqual(matchesOf(moduleBeside(t, ignoreFile, patterns), ['./gen/', '']), SCRIPTS);
  });
}

for (const [pattern, request, script] of [
  ['deep/', ['./', '/deep/b.cjs'], './gen/deep/b.cjs'],
  ['*.local.js', ['./gen/', '.local.js'], './gen/db.local.js'],
] as const) {
  test(`the pattern ${pattern} does not apply to ${request.join('NAME')}, which spells it out`, (t) => {
    assert.deepEqual(matchesOf(moduleBeside(t, '.meteignore', pattern), request), [script]);
  });
}

for (const [ignoreFile, pattern, matches] of [
  ['gen/.meteignore', 'deep/', ['./gen/deep/b.cjs']],
  ['.meteignore', 'gen/deep/', ['./gen/deep/b.cjs']],
  ['gen/.meteignore', 'deep/*', ['./gen/deep/b.cjs']],
  ['gen/.meteignore', '*.cjs', ['./gen/deep/b.cjs']],
  ['.meteignore', 'gen/', []],
] as const) {
  test(`./NAME/deep/b.cjs has ${matches.length} matches with ${pattern} in ${ignoreFile}`, (t) => {
    assert.deepEqual(matchesOf(moduleBeside(t, ignoreFile, pattern), ['./', '/deep/b.cjs']), matches);
  });
}

test('an ignored subfolder that the request does not name stays at home', (t) => {
  assert.deepEqual(matchesOf(moduleBeside(t, '.meteignore', 'gen/*\ndeep/'), ['./gen/', '']), ['./gen/a.js']);
});

test('a request that ends in a fixed name without an extension overrides no pattern', (t) => {
  const module = moduleBeside(t, '.meteignore', 'deep/');
  assert.deepEqual(matchesOf(module, ['./', '/a']), ['./gen/a.js']);
  assert.deepEqual(matchesOf(module, ['./', '/private']), []);
  assert.deepEqual(matchesOf(module, ['./', '/deep/b']), []);
});

test('data matches unless it is ignored', (t) => {
  assert.deepEqual(matchesOf(moduleBeside(t, '.meteignore', ''), ['./gen/', '']), [...SCRIPTS, './gen/keys.json']);
});

test('a request that could mean any file overrides no pattern', (t) => {
  assert.deepEqual(matchesOf(moduleBeside(t, '.meteignore', '*'), ['./', '']), []);
});
