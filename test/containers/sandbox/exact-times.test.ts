/** Sent files keep the order of their times, whichever tar unpacks them. */
import assert from 'node:assert/strict';
import { execSync, spawnSync } from 'node:child_process';
import { lstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { type DatedEntry, withTimes } from '../../../src/containers/sandbox/content-times.js';
import { ensureTimes } from '../../../src/containers/sandbox/exact-times.js';
import { partsOf } from '../../../src/framework/task/shell/content-parts.js';
import { readTree } from '../../../src/framework/task/shell/local-tree.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

const NEWEST_MS = 1_700_000_000_500;

for (const tar of ['tar', 'busybox tar']) {
  const skip = spawnSync('which', [tar.split(' ')[0]!]).status !== 0 && 'BusyBox is not installed';

  test(`entries have their exact times after ${tar}`, { skip }, async (t) => {
    const [base, cwd] = [temporaryFolder(t), temporaryFolder(t)];
    execSync(`mkdir a; touch a/ü a/${'n'.repeat(150)} z; ln -s z link`, { cwd: base });
    const tree = [...readTree([{ field: 'files', path: '.', base }])];
    const archive = Buffer.concat([...partsOf(tree)]);
    const pieces = Array.from({ length: archive.length / 64 }, (_, i) => archive.subarray(64 * i, 64 * i + 64));
    const ages = [3, 1, 4, 0, 2];

    const entries: DatedEntry[] = [];
    const input = await buffer(withTimes(pieces, ages, NEWEST_MS, (entry) => entries.push(entry)));
    execSync(`${tar} -x -p -o -f -`, { cwd, input });
    await ensureTimes(cwd, entries);

    const found = tree.map(({ name }) => NEWEST_MS - Math.round(lstatSync(join(cwd, name)).mtimeMs));
    assert.deepEqual(found, ages);
  });
}

test('no name and no link dates a file outside of the sandbox', async (t) => {
  const cwd = temporaryFolder(t);
  execSync('mkdir sandbox; touch -d @5 other; ln -s .. sandbox/up; ln -s ../other sandbox/link', { cwd });

  for (const name of ['../other', 'up/other', 'link', join(cwd, 'other')]) {
    await ensureTimes(join(cwd, 'sandbox'), [{ name, timeUs: 1000 * NEWEST_MS }]);
  }
  assert.equal(statSync(join(cwd, 'other')).mtimeMs, 5000);
});
