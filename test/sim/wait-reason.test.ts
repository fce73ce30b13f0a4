/** The reason that a load test gets from its master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readWaitReason } from '../../src/sim/load/wait-reason.js';

test('a load test does not wait for an explanation that never comes', async (t) => {
  // A real request would keep the process alive.
  const timer = setInterval(() => undefined, 1000);
  t.after(() => clearInterval(timer));
  const request = (path: string) =>
    path.endsWith('slow') ? new Promise(() => undefined) : Promise.resolve([{ reasons: [], summary: 'no room' }]);

  assert.equal(await readWaitReason(request, [{ role: 'slow' }, { role: 'quick' }]), 'no room');
});
