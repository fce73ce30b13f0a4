/** Reads of the elected leader: one at a time, and one more after changes during a read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaderRefresh } from '../../../src/platform/ha/leader-refresh.js';

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('changes during a read cause one more read; none follows after a stop', async () => {
  const finish: (() => void)[] = [];
  const refresh = new LeaderRefresh(() => new Promise((resolve) => finish.push(resolve)));
  for (let i = 0; i < 3; i++) refresh.trigger();
  assert.equal(finish.length, 1);
  finish[0]!();
  await settled();
  assert.equal(finish.length, 2, 'three changes, the last two during the first read');
  finish[1]!();
  await settled();
  assert.equal(finish.length, 2);
  refresh.trigger();
  refresh.trigger();
  refresh.stop();
  finish[2]!();
  await settled();
  assert.equal(finish.length, 3);
});
