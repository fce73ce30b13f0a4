/** The cache of bytecode: what it returns, and which files and directories it rejects. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cacheDirectory, MAX_CACHE_FILES, readCache, writeCache } from '../../src/bin/code-cache.js';
import { temporaryFolder } from '../containers/images/fixtures.js';
import fc from '../property.js';

const DATA = Buffer.from('bytecode of a script');
const POSIX = { skip: process.platform === 'win32' && 'there is no cache on Windows' };
const AS_ROOT = { skip: process.getuid?.() !== 0 && 'only root can give files to other users' };

test('the cache is in XDG_CACHE_HOME or HOME, and can be turned off', POSIX, () => {
  assert.equal(cacheDirectory({ HOME: '/people/a', XDG_CACHE_HOME: '/caches' }), '/caches/mete');
  assert.equal(cacheDirectory({ HOME: '/people/a', XDG_CACHE_HOME: 'relative' }), '/people/a/.cache/mete');
  assert.equal(cacheDirectory({ HOME: '/people/a', METE_CODE_CACHE: 'off' }), null);
  assert.equal(cacheDirectory({}), null);
});

test('a cache is private to its user; a changed or truncated file is ignored', POSIX, async (t) => {
  const directory = join(temporaryFolder(t), '.cache/mete');
  const path = join(directory, 'run.v8');
  writeCache(directory, 'run', () => DATA);
  assert.deepEqual(readCache(directory, 'run'), DATA);
  assert.deepEqual([statSync(directory).mode & 0o777, statSync(path).mode & 0o777], [0o700, 0o600]);
  const whole = readFileSync(path);
  await fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.nat(7), (at, bit) => {
      writeFileSync(
        path,
        whole.map((byte, i) => (i === at ? byte ^ (1 << bit) : byte)),
      );
      assert.equal(readCache(directory, 'run'), undefined);
      writeFileSync(path, whole.subarray(0, at));
      assert.equal(readCache(directory, 'run'), undefined);
    }),
  );
});

test('files and directories that others may write, and links, are not used', POSIX, (t) => {
  const directory = join(temporaryFolder(t), 'mete');
  writeCache(directory, 'run', () => DATA);
  chmodSync(join(directory, 'run.v8'), 0o620);
  assert.equal(readCache(directory, 'run'), undefined);
  writeCache(directory, 'run', () => DATA);
  symlinkSync('run.v8', join(directory, 'link.v8'));
  assert.equal(readCache(directory, 'link'), undefined);
  chmodSync(directory, 0o777);
  assert.equal(readCache(directory, 'run'), undefined);
  writeCache(directory, 'other', () => DATA);
  assert.equal(existsSync(join(directory, 'other.v8')), false);
  chmodSync(directory, 0o700);
  renameSync(directory, `${directory}-moved`);
  symlinkSync(`${directory}-moved`, directory);
  assert.equal(readCache(directory, 'run'), undefined);
});

test('root neither reads the cache of another user nor writes in that home', AS_ROOT, (t) => {
  const home = join(temporaryFolder(t), 'home');
  mkdirSync(home);
  chownSync(home, 65534, 65534);
  writeCache(join(home, '.cache/mete'), 'run', () => DATA);
  assert.deepEqual(readdirSync(home), []);
  const directory = join(temporaryFolder(t), 'mete');
  writeCache(directory, 'run', () => DATA);
  chownSync(join(directory, 'run.v8'), 65534, 65534);
  assert.equal(readCache(directory, 'run'), undefined);
});

test('the number of files is bounded', POSIX, (t) => {
  const directory = join(temporaryFolder(t), 'mete');
  for (let i = 0; i < MAX_CACHE_FILES + 5; i++) writeCache(directory, `run-${i}`, () => DATA);
  assert.equal(readdirSync(directory).length, MAX_CACHE_FILES);
});
