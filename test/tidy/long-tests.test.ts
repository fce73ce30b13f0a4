/** The list of long tests, which `npm test` leaves out. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LONG } from '../../scripts/lib/long-tests.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';

test('the list of long tests names existing ones', () => {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' });
  const tests = paths.filter((path) => path.endsWith('.test.ts'));
  assert.deepEqual(
    LONG.filter((part) => !tests.some((path) => path.startsWith(part))),
    [],
  );
});
