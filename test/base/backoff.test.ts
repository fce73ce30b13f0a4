/** Exponential backoff: delays double up to the limit, and start again after a success. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createBackoff } from '../../src/base/backoff.js';

test('the delay doubles up to the limit, and starts again after a reset', () => {
  const backoff = createBackoff(100, 700);
  assert.deepEqual(
    [1, 2, 3, 4, 5].map(() => backoff.next()),
    [100, 200, 400, 700, 700],
  );
  backoff.reset();
  assert.deepEqual(
    [1, 2].map(() => backoff.next()),
    [100, 200],
  );
});
