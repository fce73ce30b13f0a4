/** The bounded list of ended tasks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { History } from '../../src/master/core/history.js';
import fc from '../property.js';

test('a history has its latest items, without the removed ones', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'add', 'remove'), fc.nat(20).map(String));
  await fc.assert(
    fc.property(fc.nat(5), fc.array(step, { maxLength: 80, size: 'max' }), (capacity, steps) => {
      const history = new History<{ id: string }>(capacity);
      let ids: string[] = [];
      for (const [verb, id] of steps) {
        if (verb === 'add') history.add({ id });
        else history.remove(id);
        ids = verb === 'add' ? [...ids, id].slice(ids.length < capacity ? 0 : 1) : ids.filter((other) => other !== id);
        assert.deepEqual(
          history.toArray().map((item) => item.id),
          ids,
        );
      }
    }),
  );
});
