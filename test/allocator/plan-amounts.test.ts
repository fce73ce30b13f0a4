/** Free amounts that take over those of the time line before, and their index, in clusters of many blocks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FreeAmounts } from '../../src/allocator/planner/search/free-amounts.js';
import { addUse, type Load } from '../../src/allocator/planner/search/load.js';
import type { PlannedWork } from '../../src/allocator/planner/search/plan-model.js';
import { PlanSpace } from '../../src/allocator/planner/search/plan-space.js';
import { TimeLine } from '../../src/allocator/planner/search/time-line.js';
import { createRandom, type Random } from '../../src/base/random.js';

const KINDS = 2;
const STEP_MS = 2 ** 14;
const QUOTAS = [{ guarantees: Float64Array.of(50, 0), limits: Float64Array.of(Infinity, Infinity) }];

/** Most agents are full, so that the search skips blocks and groups. */
function anyLoad(random: Random, nowMs: number): Load {
  const load = random.chance(0.01) ? [random.whole(0, 4), random.whole(0, 4)] : [0, 0];
  for (let uses = random.chance(0.1) ? random.whole(1, 3) : 0; uses > 0; uses--) {
    const endMs = nowMs + Math.ceil(STEP_MS * 10 ** (3 * random.unit() - 1));
    addUse(load, [random.whole(0, 3), random.whole(0, 3)], endMs, random.pick([0, undefined]));
  }
  return load;
}

function amountsOf(free: FreeAmounts, rows: number): number[] {
  const all: number[] = [];
  for (let step = 0; step < free.line.count; step++) {
    for (let k = 0; k < KINDS; k++) {
      all.push(free.sums.allowed(0, k, step), free.sums.allowed(undefined, k, step));
      for (let row = 0; row < rows; row++) all.push(free.least(row, k, step, step));
    }
  }
  return all;
}

/** The agent and time of the earliest start of a task, without the index. */
function firstFit(free: FreeAmounts, work: PlannedWork): number[] {
  for (const [step, startMs] of free.line.startsMs.entries()) {
    const last = free.line.lastStep(startMs, work.lengthMs);
    if (free.sums.tasksIn(work, step, last, 1) === 0) continue;
    for (let agent = 0; agent < free.agents; agent++) {
      if (free.tasksIn(work.need, agent, step, last, 1) === 1) return [agent, startMs];
    }
  }
  return [];
}

test('amounts that are taken over equal new ones, and the search finds the first fit in them', () => {
  const random = createRandom(1);
  let nowMs = 2 ** 30 + 1;
  const agents = Array.from({ length: 540 }, () => anyLoad(random, nowMs));
  const pools = [anyLoad(random, nowMs)];
  let former: FreeAmounts | null = null;
  let found = 0;
  for (let round = 0; round < 60; round++) {
    nowMs += STEP_MS * random.pick([0, 1, 1, 1, 2, 37]);
    const at = random.pick([random.whole(0, agents.length), agents.length]);
    agents.splice(at, random.pick([0, 0, 1, 20]), ...Array.from({ length: random.pick([0, 1, 9]) }, () => [4, 4]));
    const line = new TimeLine(nowMs, { fineness: 2, horizonMs: 2 ** 24 });
    const cluster = { kinds: KINDS, agents: agents.length, quotas: QUOTAS };
    const free: FreeAmounts = new FreeAmounts(line, { ...cluster, loads: [...agents, ...pools] }, former);
    const fresh = new FreeAmounts(line, { ...cluster, loads: [...agents, ...pools] });
    assert.deepEqual(amountsOf(free, agents.length + 1), amountsOf(fresh, agents.length + 1), `round ${round}`);

    const space = new PlanSpace(free);
    const planned = Array.from({ length: 20 }, () => {
      const agent = random.whole(0, agents.length - 1);
      space.setLoad(agent, (agents[agent] = anyLoad(random, nowMs)));
      const need = Float64Array.of(random.whole(1, 5), random.whole(round < 30 ? 1 : 0, 5));
      const work = { need, lengthMs: random.whole(1, 50) * STEP_MS, isGang: false, excluded: null, places: null };
      const expected = firstFit(free, work);
      const slots = space.place(work, 1, false);
      assert.deepEqual(
        slots.flatMap((slot) => [slot.agent, slot.startMs]),
        expected,
        `round ${round}`,
      );
      found += slots.length;
      return { work, slots };
    });
    for (const { work, slots } of planned) space.release(work, slots);
    former = free;
  }
  assert.ok(found > 600, `${found} starts`);
});
