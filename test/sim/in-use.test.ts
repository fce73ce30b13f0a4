/** The rounds of a cluster in use, which the benchmarks and the demo time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { CALLS } from '../../src/sim/in-use/calls.js';
import { playInUse, totalMs } from '../../src/sim/in-use/play.js';
import { TASK_KINDS } from '../../src/sim/in-use/workload.js';
import { ENGINES } from '../allocator/engines.js';

const SIZE = { agents: 60, frameworks: 20, seed: 7 };

/** What the allocator of 0.5.0 gives at that size. */
const RELEASED = {
  idle: { runningTasks: 0, digest: 2281306720 },
  equal: { runningTasks: 860, digest: 2586378320 },
  sizes: { runningTasks: 699, digest: 1684789881 },
  ports: { runningTasks: 684, digest: 2212056975 },
};

function runUntimed(step) {
  step();
  return 0;
}

const WAYS = ENGINES.flatMap((engine) => Object.keys(CALLS).map((calls) => ({ ...engine, calls })));

for (const { name, factory, calls } of WAYS) {
  test(`a cluster in use gets the offers of 0.5.0 from the ${name} engine, as ${calls}`, () => {
    for (const tasks of TASK_KINDS) {
      const allocator = new HierarchicalAllocator({ engine: factory });
      const { runningTasks, digest } = playInUse(allocator, { ...SIZE, tasks }, runUntimed, calls);
      allocator.close();

      assert.deepEqual({ runningTasks, digest }, RELEASED[tasks], tasks);
    }
  });
}

test('the mean round and the longest cycle leave out the warm-up', () => {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  const durationMsOf = (step) =>
    runUntimed(step) + (allocator.clockMs === 50_000 ? 31 : allocator.clockMs < 40_000 ? 99 : 1);
  const { meanRound, longestCycleMs } = playInUse(allocator, { ...SIZE, tasks: 'equal' }, durationMsOf);

  assert.deepEqual(meanRound, { cycleMs: 2, answersMs: 2, endsMs: 2 });
  assert.equal(totalMs(meanRound), 6);
  assert.equal(longestCycleMs, 31);
});
