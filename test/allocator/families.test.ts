/** The rules that sort agents into families, by example, by their laws, and against their slow twin. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Families, orderOfFamilies, ratioOf, Tier } from '../../src/allocator/agents/families.js';
import { familiesOf, isRareAndLarge, nearestFamilies } from '../oracle/families.js';
import fc from '../property.js';

const GB = 1024;

function size(cpus, mem, hasGpus = false) {
  return { cpus: 1000 * cpus, mem: 1000 * mem, hasGpus };
}

function nearestFirst(ratios, ofTask) {
  return orderOfFamilies(
    ratios.map((ratio) => ({ tier: Tier.USUAL, ratio })),
    ofTask,
  );
}

function familiesIn(...groups) {
  return new Families(groups.map(([count, agent]) => ({ size: agent, count })));
}

/** Models, ladders of close ratios, and agents without cpus or memory. */
const SIZE = fc
  .tuple(
    fc.constantFrom(0, 4, 8, 8, 12, 16, 64),
    fc.oneof(fc.constantFrom(0, 16, 32, 64, 96, 1024), fc.integer({ min: 30, max: 60 })),
    fc.constantFrom(0, 0, 1, 7),
    fc.constantFrom(false, false, false, true),
  )
  .map(([cpus, gb, missing, hasGpus]) => size(cpus, Math.max(0, gb * GB - missing), hasGpus));
const GROUPS = fc.array(fc.tuple(fc.constantFrom(1, 1, 2, 3, 19, 38, 90), SIZE), { maxLength: 25, size: 'max' });
const RUNS = { numRuns: 300 };

test('agents with the same ratio are one family, whatever their size', () => {
  const agents = [size(8, 32 * GB), size(64, 128 * GB), size(32, 128 * GB), size(16, 256 * GB)];
  const families = familiesIn(...agents.map((agent) => [10, agent]));

  assert.deepEqual(families.ratios, [2 * GB, 4 * GB, 16 * GB]);
  assert.deepEqual(
    agents.map((agent) => families.familyOf(agent)),
    [1, 0, 1, 2],
  );
});

test('machines of one model are one family, wherever their ratio lies and whatever is beside them', async () => {
  const models = fc.uniqueArray(fc.integer({ min: 32, max: 96 }), { minLength: 1, maxLength: 40, size: 'max' });
  const check = (gbs) => {
    const groups = gbs.map((gb) => [-9, -1, 0, 4].map((more) => [1, size(16, gb * GB + more)]));
    const families = familiesIn(...groups.flat());

    for (const model of groups) assert.equal(new Set(model.map(([, agent]) => families.familyOf(agent))).size, 1);
  };
  await fc.assert(fc.property(models, check), RUNS);
});

test('ratios in small steps do not chain into one family', () => {
  const ladder = Array.from({ length: 225 }, (_, step) => [1, size(16, (32 + step) * GB)]);
  const { length } = familiesIn(...ladder).ratios;

  assert.ok(length >= 9 && length <= 22, `${length} families`);
});

test('a task tries the family with the nearest ratio first, by factor and not by difference', () => {
  assert.deepEqual(nearestFirst([2, 4, 16], 9), [2, 1, 0]);
  assert.deepEqual(nearestFirst([2, 4, 16], 5), [1, 0, 2]);
  assert.deepEqual(nearestFirst([2, 4, 16], 8), [1, 2, 0]);
  assert.deepEqual(nearestFirst([2, 4, 16], ratioOf(size(1, 0))), [0, 1, 2]);
  assert.deepEqual(nearestFirst([2, 4, 16], ratioOf(size(0, 1))), [2, 1, 0]);
  assert.deepEqual(nearestFirst([], 1), []);
});

test('a large agent is rare if it is the only one, one of a handful, or of less than a twentieth', () => {
  const [usual, large] = [size(16, 64 * GB), size(16, 1024 * GB)];
  const isRare = (others, count) => familiesIn([others, usual], [count, large]).tierOf(large) === Tier.RARE_AND_LARGE;

  assert.deepEqual([isRare(1, 1), isRare(2, 2), isRare(96, 4), isRare(95, 5)], [true, false, true, false]);
  assert.deepEqual([isRare(9, 2), isRare(8, 2), isRare(30, 4), isRare(30, 5)], [true, false, true, false]);
  assert.equal(isRare(0, 1), false);
  assert.equal(familiesIn([1, usual], [99, large]).tierOf(usual), Tier.USUAL);
});

test('an agent that is a little larger, or has GPUs, is not rare and large', () => {
  const [larger, withGpus] = [size(24, 96 * GB), size(128, 1024 * GB, true)];
  const families = familiesIn([50, size(16, 64 * GB)], [1, larger], [1, withGpus]);

  assert.equal(families.tierOf(larger), Tier.USUAL);
  assert.equal(families.tierOf(withGpus), Tier.WITH_GPUS);
});

test('ratios in a family differ by at most a quarter, and the order of the agents does not matter', async () => {
  const check = (groups) => {
    const families = familiesIn(...groups);
    assert.deepEqual(familiesIn(...groups.toReversed()), families);

    for (const [, a] of groups) {
      const relatives = groups.filter(([, b]) => families.familyOf(a) === families.familyOf(b));
      for (const [, b] of relatives) assert.ok(ratioOf(a) <= 1.25 * ratioOf(b));
    }
  };
  await fc.assert(fc.property(GROUPS, check), RUNS);
});

test('families, their order for a task and the rare agents are those of the slow twin', async () => {
  const check = (groups, task) => {
    const families = familiesIn(...groups);
    const agents = groups.flatMap(([count, agent]) => Array(count).fill(agent));
    const expected = familiesOf(agents);

    assert.deepEqual(
      nearestFirst(families.ratios, ratioOf(task)).map((family) => families.ratios[family]),
      nearestFamilies(expected, task).map(({ ratio }) => ratio),
    );
    for (const [, agent] of groups) {
      assert.ok(expected[families.familyOf(agent)].agents.includes(agent));
      assert.equal(families.tierOf(agent) === Tier.RARE_AND_LARGE, isRareAndLarge(agent, agents));
    }
  };
  await fc.assert(fc.property(GROUPS, SIZE, check), RUNS);
});
