/** The error for an LMDB that does not load. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireInPackage } from '../../../src/base/package-folder.js';
import { LMDB_RELEASE, lmdbLoadError } from '../../../src/platform/storage/lmdb-package.js';

const TOO_OLD = "/lib64/libc.so.6: version `GLIBC_2.33' not found (required by /opt/mete/node.napi.glibc.node)";

function messageFor(copy: string, installed: string): string {
  try {
    requireInPackage(copy, installed);
  } catch (error) {
    return (lmdbLoadError(error) as Error).message;
  }
  return assert.fail('it loads');
}

test('on an old system, the error names the needed glibc and a way out, in the package and in a clone', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-lmdb-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [absent, tooNew] = [join(folder, 'absent.cjs'), join(folder, 'too-new.cjs')];
  writeFileSync(tooNew, `throw new Error(${JSON.stringify(TOO_OLD)});`);

  const expected = /needs glibc 2\.34 .* lacks GLIBC_2\.33; compile it: .*npm rebuild lmdb.*npm install lmdb@/;
  assert.match(messageFor(tooNew, absent), expected);
  assert.match(messageFor(absent, tooNew), expected);
  assert.match(messageFor(absent, absent), /it does not load: Cannot find module .* beside mete$/);
});

test('the error is about the version of lmdb in use', () => {
  assert.equal(JSON.parse(readFileSync('package.json', 'utf8')).devDependencies.lmdb, LMDB_RELEASE.version);
});
