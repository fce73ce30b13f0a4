/** The lists of the suites that `npm test` leaves out. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LONG, SERVERS } from '../../scripts/lib/test-suites.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';

test('the lists of suites name existing tests', () => {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' });
  const tests = paths.filter((path) => path.endsWith('.test.ts'));
  assert.deepEqual(
    [...SERVERS, ...LONG].filter((part) => !tests.some((path) => path.startsWith(part))),
    [],
  );
});
