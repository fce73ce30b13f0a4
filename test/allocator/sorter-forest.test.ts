/** The order of a node with thousands of children, of which mostly the first ones change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeState } from '../../src/allocator/engine/opcodes.js';
import { SorterForest } from '../../src/allocator/engine/sorter-forest.js';
import { createRandom } from '../../src/base/random.js';

const CHILDREN = 1500;

test('moving single children of a long order gives the order of a full sort', () => {
  const random = createRandom(1);
  const forests = [true, false].map((incremental) => new SorterForest(1, incremental, false));
  const [moved, sorted] = forests as [SorterForest, SorterForest];
  const orderOf = (forest: SorterForest): number[] => [...forest.children(0).subarray(0, forest.childCount(0))];
  for (const forest of forests) {
    forest.addNode(0, -1, 0, NodeState.INTERNAL, 1);
    forest.totals[0] = 1e6;
    for (let node = 1; node <= CHILDREN; node++) forest.addNode(node, 0, node, NodeState.ACTIVE, 1);
  }
  for (let change = 1; change <= 6000; change++) {
    const isFirst = random.chance(0.7);
    const node = isFirst ? moved.children(0)[0]! : random.whole(1, CHILDREN);
    const state = random.chance(0.03) ? NodeState.INACTIVE : NodeState.ACTIVE;
    const amount = Float64Array.of(isFirst ? random.pick([1, 100, 100]) : random.whole(-1, 1));
    for (const forest of forests) {
      forest.setState(node, state);
      forest.adjust(node, amount, 0, 1);
    }
    moved.children(0);
    if (change % 500 === 0) assert.deepEqual(orderOf(moved), orderOf(sorted), `after ${change} changes`);
  }
  assert.equal(moved.sorts, 1);
  assert.ok(moved.childCount(0) > 1024);
});
