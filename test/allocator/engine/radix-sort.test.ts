/** The radix sort of the TypeScript engine against the sort of arrays. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RadixSort } from '../../../src/allocator/engine/radix-sort.js';
import fc from '../../property.js';

const EXTREMES = [0, Number.MIN_VALUE, 0.1, 0.1 + 2 ** -56, 1, Number.MAX_VALUE, Infinity];

const SHARES = fc.oneof(
  fc.constantFrom(...EXTREMES),
  fc.double({ min: 0, noNaN: true }),
  fc.nat(1000).map((steps) => 0.5 + steps * 2 ** -53),
);

test('sorts by share and then by the ties, with few or many distinct shares, however close or far apart', async () => {
  const sorter = new RadixSort();
  const distinct = fc.array(SHARES, { minLength: 1, maxLength: 300, size: 'max' });
  const fewOrMany = fc.oneof(distinct, fc.array(SHARES, { minLength: 1, maxLength: 3 }));

  const property = fc.property(fewOrMany, fc.integer({ min: 200, max: 900 }), (values, length) => {
    const shares = Float64Array.from({ length }, (_, node) => values[(node * 7919) % values.length]!);
    const before = (a: number, b: number): boolean => (shares[a] === shares[b] ? a > b : shares[a]! < shares[b]!);
    const nodes = Array.from({ length }, (_, node) => node);
    const order = Int32Array.from([...nodes, -1]);

    sorter.sort(order, length, shares, before);
    assert.deepEqual([...order], [...nodes.sort((a, b) => (before(a, b) ? -1 : 1)), -1]);
  });
  await fc.assert(property);
});
