/** The times of `mete demo`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fastestRun } from '../../../src/clients/cli/allocator/demo-warm-run.js';

test('the demo reports neither a cold run nor a disturbed one', () => {
  const times = [120, 40, 9, 3, 4, 3, 5, 4, 3, 300];
  const fastest = fastestRun(() => times.shift()!, Number);

  assert.equal(fastest, 3);
  assert.deepEqual(times, []);
});
