/** Jobs that fill the heap of their thread, or only produce garbage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestPool, testMemoryLimit } from './test-pool.js';

const { start } = await startTestPool();

testMemoryLimit(start, 'map');
testMemoryLimit(start, 'objects');

test('garbage does not count as memory usage', async () => {
  const report = await start({ kind: 'garbage', rounds: 200_000 }, { memoryMb: 32 }).ended;
  assert.equal(report.state, 'TASK_FINISHED', report.message);
});
