/** The lookup of single jobs in the archive. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { JobArchive } from '../../../src/jobs/shell/archive.js';
import { findPastJobs } from '../../../src/jobs/shell/past-jobs.js';

function archiveIn(directory) {
  return new JobArchive({ directory, maxBytes: 2 ** 20, taskAgeMs: 1e9, maxAgeMs: 1e9 }, Date.now, () => undefined);
}

function ended(number, name, state = 'SUCCEEDED', more = { jobName: name, isDeleted: false }) {
  const facts = { first: number, last: number, name: `shown ${name}`, principal: `user${number % 2}`, ended: 1 };
  return [
    { ...facts, ...more },
    { number, name, state, instances: [] },
  ];
}

async function written(t, jobs) {
  const directory = mkdtempSync(join(tmpdir(), 'mete-archive-'));
  t.after(() => rmSync(directory, { recursive: true }));

  const archive = archiveIn(directory);
  archive.add(jobs);
  await archive.close();
  return { directory, archive };
}

async function latest(archive, keys, more = {}) {
  const found = await archive.findLatest({ by: 'id', keys, accepts: () => true, ...more });
  return keys.map((key) => found.get(key)?.facts);
}

test('the archive finds the latest job of a name, number or display name, also for the next leader', async (t) => {
  const jobs = Array.from({ length: 600 }, (_, i) => ended(i + 1, `job${(i + 1) % 251}`));
  const { directory, archive } = await written(t, jobs);
  assert.ok(readdirSync(directory).length > 3);

  for (const one of [archive, archiveIn(directory)]) {
    const numbers = async (...args) => (await latest(one, ...args)).map((facts) => facts?.first);
    assert.deepEqual(await numbers(['job1', 'job200', '1', 'none', 'shown job1']), [503, 451, 1, undefined, undefined]);
    assert.deepEqual(await numbers(['shown job1'], { by: 'display-name' }), [503]);
    assert.deepEqual(await numbers(['job1'], { accepts: ({ principal }) => principal === 'user0' }), [252]);
  }
});

test('the search for an unknown name reads no file', async (t) => {
  const { directory, archive } = await written(t, [ended(1, 'known')]);
  const path = join(directory, readdirSync(directory)[0]);
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll('known', 'other'));
  assert.deepEqual(await latest(archive, ['other']), [undefined]);
});

test('of the jobs that 0.2.0 has archived, the stopped ones count as deleted', async (t) => {
  const { directory } = await written(t, [ended(1, 'done', 'SUCCEEDED', {}), ended(2, 'web', 'STOPPED', {})]);
  const found = await latest(archiveIn(directory), ['done', 'web']);
  assert.deepEqual(
    found.map(({ isDeleted }) => isDeleted),
    [false, true],
  );
});

test('a replaced job is found only by its number, also if a restore has lost its successor', async (t) => {
  const { archive } = await written(t, [ended(1, 'build', 'SUCCEEDED', { jobName: 'build', isReplaced: true })]);
  const jobs = { archive, archiveRemoved: () => undefined, find: () => undefined };

  const found = await findPastJobs(jobs, { by: 'id', keys: ['build', '1'], accepts: () => true });
  assert.deepEqual([[...found.keys()], found.get('1').name], [['1'], '1']);
});
