/** The binary heap returns items in order after any operations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { Heap } from '../../src/base/heap.js';

const numbers = fc.array(fc.integer({ min: 0, max: 50 }), { maxLength: 60 });

test('items come out in order, also after a reset', async () => {
  await fc.assert(
    fc.property(numbers, numbers, (kept, pushed) => {
      const heap = new Heap<number>((a, b) => a < b);
      heap.push(7);
      heap.reset(kept);
      for (const item of pushed) heap.push(item);
      const wanted = [...kept, ...pushed].sort((a, b) => a - b);
      assert.equal(heap.size, wanted.length);
      assert.deepEqual(
        [...heap.values()].sort((a, b) => a - b),
        wanted,
      );
      const taken = wanted.map(() => {
        const first = heap.first();
        assert.equal(heap.pop(), first);
        return first;
      });
      assert.deepEqual(taken, wanted);
      assert.equal(heap.pop(), undefined);
    }),
  );
});

test('pushes between pops keep the order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(fc.integer({ min: 0, max: 50 })), { maxLength: 100 }), (steps) => {
      const heap = new Heap<number>((a, b) => a < b);
      const model: number[] = [];
      for (const step of steps) {
        if (step === null) assert.equal(heap.pop(), model.shift());
        else {
          heap.push(step);
          model.push(step);
          model.sort((a, b) => a - b);
        }
      }
    }),
  );
});
