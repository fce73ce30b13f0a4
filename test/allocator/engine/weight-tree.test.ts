/** The tree of weights, from which the random sorter draws. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WeightTree } from '../../../src/allocator/engine/weight-tree.js';
import { uniform } from '../../../src/base/mix32.js';

/** The specified draws: sums and subtractions from left to right. */
function drawn(weights: readonly number[], positions: readonly number[]): number[] {
  const rest = weights.map((weight, item) => ({ weight, item }));
  return positions.map((position) => {
    let left = position * rest.reduce((sum, { weight }) => sum + weight, 0);
    const found = rest.findIndex(({ weight }) => (left -= weight) < 0);
    return rest.splice(found < 0 ? rest.length - 1 : found, 1)[0]!.item;
  });
}

const SHAPES: Readonly<Record<string, (i: number, salt: number) => number>> = {
  equal: () => 1,
  'equal, with rounding errors': () => 0.1,
  random: (i, salt) => uniform(salt, i),
  'of very different sizes': (i, salt) => 10 ** (24 * uniform(salt, i) - 12),
  'partly zero': (i, salt) => (i % 3 === 0 ? 0 : uniform(salt, i)),
  'close to the smallest number': (i) => i * Number.MIN_VALUE,
};

for (const [shape, weightOf] of Object.entries(SHAPES)) {
  test(`draws items as specified if their weights are ${shape}`, () => {
    for (const count of [1, 2, 16, 17, 100, 300]) {
      const weights = Array.from({ length: count }, (_, i) => weightOf(i, count));
      const tree = new WeightTree(weights);
      for (let salt = 0; salt < 6; salt++) {
        // Every other time positions are those where one item ends and the next one begins.
        const position = (i: number): number => (salt % 2 === 0 ? uniform(salt, i) : i / count);
        const positions = Array.from({ length: salt < 3 ? count : Math.ceil(count / 20) }, (_, i) => position(i));
        const items = positions.map((at) => tree.draw(at));
        assert.deepEqual(items, drawn(weights, positions));
        if (items.length === count) assert.equal(tree.draw(0), -1);
        tree.reset();
      }
    }
  });
}
