/** The lists of the suites that `npm test` leaves out. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LONG, MORE, runsIn, SERVERS } from '../../scripts/lib/test-suites.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';

test('the lists of suites name existing tests', () => {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' });
  const tests = paths.filter((path) => path.endsWith('.test.ts'));
  assert.deepEqual(
    [...MORE, ...SERVERS, ...LONG].filter((part) => !tests.some((path) => path.startsWith(part))),
    [],
  );
});

test('the main uses are in npm test, and a play with few seeds runs again with all', () => {
  const suitesOf = (name: string) =>
    ['quick', 'more', 'servers', 'long'].filter((suite) => runsIn(`test/${name}.test.ts`, suite));

  assert.deepEqual(suitesOf('e2e/measuring'), ['quick']);
  assert.deepEqual(suitesOf('allocator/engine/twins'), ['quick', 'more']);
  assert.deepEqual(suitesOf('clients/slurm/job-fields'), ['more']);
});
