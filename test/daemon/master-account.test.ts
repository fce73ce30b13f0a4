/** Which accounts an agent accepts as the master on its own machine. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { MasterAccount } from '../../src/daemon/master-account.js';

function workDirOf(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-account-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

test('an agent obeys the service account of its first connection, and no other after a restart', (t) => {
  const workDir = workDirOf(t);
  const first = new MasterAccount(workDir);
  assert.deepEqual([1000, 65_534, 998].map(first.accepts), [false, false, true]);
  first.keep();

  assert.deepEqual([998, 33].map(new MasterAccount(workDir).accepts), [true, false]);
});

test('an agent whose master ran as root or as its own user obeys no service account later', (t) => {
  const workDir = workDirOf(t);
  new MasterAccount(workDir).keep();

  assert.equal(new MasterAccount(workDir).accepts(33), false);
});
