/** Output files that the instances of a job share. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkOutputFiles } from '../../../src/jobs/core/output-files.js';
import { meteIn } from './run-mete.js';

const ARRAY = { name: 'sweep', command: 'x', count: 3, chdir: '/data', stdout: 'out.log' };

test('refuses a file that each instance would truncate', () => {
  const shared = [
    {},
    { stdout: 'out-%j.log' },
    { stdout: 'out-%%a.log' },
    { stdout: 'out-%N.log' },
    { stdout: 'out-%a.log', stderr: 'errors.log' },
    { stdout: '/data/out.log', chdir: undefined },
    { count: undefined, indices: '1-3' },
  ];
  for (const fields of shared) {
    assert.throws(() => checkOutputFiles({ ...ARRAY, ...fields }), /would erase/, JSON.stringify(fields));
  }
});

test('accepts files in which no output is lost, and a stated choice', () => {
  const accepted = [
    { count: 1 },
    { chdir: undefined },
    { stdout: 'out-%4a.log', stderr: '/dev/null' },
    { count: undefined, indices: '1-3', stdout: 'out-%j.log' },
    { gang: true, stdout: 'out-%N.log' },
    { gang: true, firstOnly: true },
    { restart: 'always' as const },
    { append: true },
    { append: false },
  ];
  for (const fields of accepted) {
    assert.doesNotThrow(() => checkOutputFiles({ ...ARRAY, ...fields }), JSON.stringify(fields));
  }
});

test('mete run and mete apply refuse such a file before they connect', async (t) => {
  const run = await meteIn({}, 'run', '--count', '3', '--chdir', '/data', '--stdout', 'out.log', '--', 'true');
  assert.match(run.err, /--stdout "out\.log": each instance .* with %a, or set --append/);

  const folder = mkdtempSync(join(tmpdir(), 'mete-output-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'job.json'), JSON.stringify(ARRAY));
  const apply = await meteIn({}, 'apply', '--convert', join(folder, 'job.json'));
  assert.match(apply.err, /stdout "out\.log": each instance of sweep/);
  assert.deepEqual([run.code, apply.code], [64, 64]);
});
