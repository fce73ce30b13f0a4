/** An LMDB registry has the variables of all jobs, so tasks on the master's machine must not read it. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { lmdbPlaces, openLmdbBackend } from '../../../src/platform/storage/lmdb-backend.js';

test('only its owner can enter a new registry, or one that a former release has left open', async (t) => {
  const workDir = mkdtempSync(join(tmpdir(), 'mete-access-'));
  t.after(() => rmSync(workDir, { recursive: true }));
  const places = lmdbPlaces(workDir);
  const modeAfterOpening = async () => {
    const backend = await openLmdbBackend(places);
    await backend.close();
    return statSync(places.directory).mode & 0o777;
  };

  assert.equal(await modeAfterOpening(), 0o700);
  chmodSync(places.directory, 0o755);
  assert.equal(await modeAfterOpening(), 0o700);
});
