/** Batches of short calls, with tasks in a model. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { CallBatches } from '../../src/library/call-batches.js';
import { mapCalls } from '../../src/library/map-calls.js';
import { BATCH_MS, remoteFunction } from '../../src/library/remote-function.js';

/** Returns the arguments that each task got. An item that is a number takes so many milliseconds. */
async function tasksFor(items: readonly unknown[]): Promise<(readonly unknown[])[]> {
  const tasks: (readonly unknown[])[] = [];
  const batches = new CallBatches(async (given) => {
    tasks.push(given);
    await turn();
    const batch = { results: [] as { value: unknown }[], ms: 0 };
    for (const value of given) {
      if (batch.ms >= BATCH_MS) break;
      batch.results.push({ value });
      batch.ms += typeof value === 'number' ? value : 0;
    }
    return batch;
  });
  const results: unknown[] = [];
  const limits = { ordered: true, most: () => 4 * batches.size, signal: undefined };
  for await (const result of mapCalls(items, (item) => batches.run(item), limits)) results.push(result);
  assert.deepEqual(results, items.map((value) => ({ value })));
  return tasks;
}

const many = <T>(length: number, value: T): T[] => Array<T>(length).fill(value);

test('short calls share tasks; long and large ones do not', async () => {
  assert.ok((await tasksFor(Array.from({ length: 3000 }, (_, i) => i / 1e6))).length < 100);
  assert.equal((await tasksFor(many(50, 30))).length, 50);
  assert.equal((await tasksFor(many(50, 'x'.repeat(20_000)))).length, 50);
});

test('long or large calls after short ones get tasks of their own', async () => {
  const slow = await tasksFor([...many(1000, 0), ...many(300, 1000)]);
  assert.ok(slow.filter((given) => given.length === 1 && given[0] === 1000).length > 290);
  const large = 'x'.repeat(20_000);
  const tasks = await tasksFor([...many(1000, 0), ...many(50, large)]);
  assert.ok(tasks.every((given) => given.filter((item) => item === large).length <= 1));
});

test('a batch ends at its first error', async () => {
  const seen: unknown[] = [];
  const { run } = remoteFunction((item) => {
    seen.push(item);
    throw new Error('no');
  });
  const { results } = await run(['a', 'b'], { progress: () => undefined, cancelled: false });
  assert.deepEqual([results.length, seen], [1, ['a']]);
});
