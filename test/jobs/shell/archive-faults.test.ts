/** The archive of jobs, and the registry that waits for it, on a disk that fails. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { JobArchive } from '../../../src/jobs/shell/archive.js';
import { filterIn } from '../../../src/jobs/shell/job-filter.js';

const ALL = filterIn('', null);

function jobOf(number) {
  const facts = { first: number, last: number, name: 'a', user: 'u', principal: null, role: '*', created: 1, ended: 2 };
  return [facts, { instances: [] }];
}

function open(t) {
  const parent = mkdtempSync(join(tmpdir(), 'mete-archive-'));
  t.after(() => rmSync(parent, { recursive: true }));

  const directory = join(parent, 'history');
  const archive = new JobArchive({ directory, maxBytes: 1e6, taskAgeMs: 1e9, maxAgeMs: 1e9 }, Date.now, () => {});
  const stored = () => {
    const texts = readdirSync(directory).map((name) => readFileSync(join(directory, name), 'utf8'));
    return [...texts.join('').matchAll(/"first":(\d+)/g)].map(([, number]) => Number(number));
  };
  return { directory, archive, stored };
}

test('the registry waits for the records, in its order; a query finds each once meanwhile', async (t) => {
  const { archive, stored } = open(t);
  const numbers = Array.from({ length: 500 }, (_, i) => i + 1);
  const released = [];
  for (const number of numbers) {
    archive.add([jobOf(number)]);
    archive.afterWrites(() => released.push(number));
  }
  assert.deepEqual(released, []);
  assert.equal((await archive.find(ALL)).length, numbers.length);

  await archive.close();
  assert.deepEqual(released, numbers);
  assert.deepEqual(stored(), numbers);
});

test('while the disk fails the registry goes ahead, and the records are written later', async (t) => {
  const { directory, archive, stored } = open(t);
  writeFileSync(directory, '');
  for (const number of [1, 2]) {
    archive.add([jobOf(number)]);
    await new Promise((resolve) => archive.afterWrites(resolve));
    await assert.rejects(archive.find(ALL), { code: 'UNAVAILABLE', field: '--history-dir' });
  }

  rmSync(directory);
  await archive.close();
  assert.deepEqual(stored(), [1, 2]);
});
