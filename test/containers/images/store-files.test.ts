/** The directories of an image store. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { prepareFolders } from '../../../src/containers/images/store/store-files.js';

test('only its owner enters a store, but all users enter the work directory that is created for it', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-store-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const before = process.umask(0o077);
  t.after(() => process.umask(before));
  await prepareFolders(join(directory, 'agent', 'images'));
  const modeOf = (path: string): number => statSync(join(directory, path)).mode & 0o777;
  assert.equal(modeOf('agent'), 0o755);
  assert.equal(modeOf('agent/images'), 0o700);
});
