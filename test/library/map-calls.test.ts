/** Calls for the items of a sequence, without a cluster. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { mapCalls } from '../../src/library/calls/map-calls.js';

const limits = { ordered: true, most: () => 5, signal: undefined };

test('results have the order of the items, or of their arrival', async () => {
  const call = async (ms: number): Promise<number> => delay(ms, ms);
  const all = async (isOrdered: boolean): Promise<number[]> => {
    const results: number[] = [];
    for await (const result of mapCalls([90, 1, 45], call, { ...limits, ordered: isOrdered })) results.push(result);
    return results;
  };
  assert.deepEqual(await all(true), [90, 1, 45]);
  assert.deepEqual(await all(false), [1, 45, 90]);
});

test('many items are read only as their results are used', async () => {
  let read = 0;
  let used = 0;
  function* items(): Generator<number> {
    for (; read < 100_000; read++) yield read;
  }
  for await (const result of mapCalls(items(), (item) => Promise.resolve(item), limits)) {
    assert.equal(result, used++);
    assert.ok(read - used <= 5);
  }
  assert.equal(used, 100_000);
});

test('an error, a break and the signal cancel the other calls', async () => {
  let aborted = 0;
  const call = (item: number, signal: AbortSignal): Promise<number> =>
    new Promise((done, failed) => {
      if (item === 0) setImmediate(done, item);
      if (item === 3) setImmediate(failed, new Error('third'));
      signal.addEventListener('abort', () => {
        aborted++;
        failed(signal.reason as Error);
      });
    });
  for await (const result of mapCalls([0, 1, 2], call, limits)) {
    assert.equal(result, 0);
    break;
  }
  assert.equal(aborted, 3);
  await assert.rejects(mapCalls([3, 1], call, limits).next(), /third/);
  const stop = new AbortController();
  const waiting = mapCalls([1, 2], call, { ...limits, signal: stop.signal }).next();
  setImmediate(() => stop.abort(new Error('enough')));
  await assert.rejects(waiting, /enough/);
  await assert.rejects(mapCalls(5 as never, call, limits).next(), /items 5: it is not iterable/);
});

test('results are yielded while the source waits for its next item', async () => {
  const source = new PassThrough({ objectMode: true });
  source.write(1);
  const seen: number[] = [];
  for await (const result of mapCalls(source, (item: number) => Promise.resolve(item), limits)) {
    seen.push(result);
    if (result === 3) break;
    source.write(result + 1);
  }
  assert.deepEqual(seen, [1, 2, 3]);
});

test('no item starts after a call has failed, although an earlier one still runs', async () => {
  const started: number[] = [];
  const call = (item: number): Promise<number> => {
    started.push(item);
    return item === 1 ? Promise.reject(new Error('second')) : delay(1, item);
  };
  const results = mapCalls([0, 1, 2, 3], call, limits);
  assert.equal((await results.next()).value, 0);
  await assert.rejects(results.next(), /second/);
  assert.deepEqual(started, [0, 1]);
});

test('an error of the source follows the results before it', async () => {
  function* items(): Generator<number> {
    yield 1;
    throw new Error('unreadable');
  }
  const results = mapCalls(items(), (item) => delay(1, item), limits);
  assert.equal((await results.next()).value, 1);
  await assert.rejects(results.next(), /unreadable/);
});
