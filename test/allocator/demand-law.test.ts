/** Each stated task gets an offer from the library, and a finished request gets none (demand-play.ts). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { createRandom } from '../../src/base/random.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { seedCount } from '../seeds.js';
import { castOf, play, statedBy, textOf } from './demand-play.js';
import { ENGINES } from './engines.js';

const FILTERS = { refuseSeconds: 1 };

const resourcesOf = (size) => parseResources(textOf(size));

/** The ways to answer a row. */
const ANSWERS = {
  answerRows(allocator, { table, row }, resources, random) {
    if (resources.length > 0 || random.chance(0.3)) {
      allocator.answerRows(table, [row], { rows: resources.map(() => row), resources }, FILTERS);
    } else if (random.chance(0.5)) {
      allocator.recoverRows(table, [row], FILTERS);
    } else {
      allocator.recoverOffers([table.offer(row)], FILTERS);
    }
  },
  answerOffer(allocator, { table, row }, resources) {
    allocator.answerOffer(table.offer(row), resources, FILTERS);
  },
  recoverResources(allocator, { table, row }, resources) {
    const { frameworkId, agentId, role, resources: whole } = table.offer(row);
    const rest = resources.reduce((left, task) => left.minus(task), whole);
    if (!rest.isEmpty) allocator.recoverResources(frameworkId, agentId, role, rest, FILTERS);
  },
};

function playSeed(engine, call, seed, isPinned = false) {
  const random = createRandom(seed);
  const habits = { hasOneSize: call === 'recoverResources', isPinned };
  const cast = castOf(random, habits);
  let allocator = new HierarchicalAllocator({ engine });
  let nowMs = 0;
  cast.agents.forEach((size, at) => allocator.addAgent({ id: `${at}`, total: resourcesOf(size) }));
  statedBy(cast, String).forEach((demand, at) =>
    allocator.addFramework({ id: `${at}`, roles: ['r'], demand: { r: demand } }),
  );

  play(random, cast, habits, {
    idOf: String,
    step() {
      if (random.chance(0.05)) {
        const snapshot = JSON.parse(JSON.stringify(allocator.snapshot()));
        allocator.close();
        allocator = HierarchicalAllocator.restore(snapshot, { engine });
        assert.deepEqual(JSON.parse(JSON.stringify(allocator.snapshot())), snapshot);
      }

      const table = allocator.runRows((nowMs += 1000));
      return Array.from({ length: table.count }, (_, row) => {
        const [cpus, mem] = ['cpus', 'mem'].map((name) => table.resources(row).amount(name));
        return { table, row, framework: Number(table.frameworkId(row)), agent: Number(table.agentId(row)), cpus, mem };
      });
    },
    answer([offer], tasks) {
      const resources = tasks.map(resourcesOf);
      ANSWERS[call](allocator, offer, resources, random);
      return resources.map((task) => () => {
        allocator.recoverResources(`${offer.framework}`, `${offer.agent}`, 'r', task);
      });
    },
    restate(framework, demand, unanswered) {
      const offers = unanswered.map(({ table, row }) => table.offer(row));
      allocator.setDemand(`${framework}`, 'r', demand, offers);
    },
  });
  allocator.close();
}

for (const call of Object.keys(ANSWERS)) {
  test(`with ${call}, all stated tasks start in whatever order they are launched`, () => {
    for (let seed = 1; seed <= seedCount(200); seed++) {
      assert.doesNotThrow(() => playSeed(ENGINES[seed % ENGINES.length].factory, call, seed), `seed ${seed}`);
    }
  });
}

test('all stated tasks start if requests of equal size are for different agents', () => {
  for (let seed = 1; seed <= seedCount(200); seed++) {
    const { factory } = ENGINES[seed % ENGINES.length];
    assert.doesNotThrow(
      () => playSeed(factory, seed % 4 < 2 ? 'answerRows' : 'answerOffer', seed, true),
      `seed ${seed}`,
    );
  }
});

const LARGE = { cpus: 2, mem: 200 };
const SMALL = { cpus: 1, mem: 100 };

/** Returns an allocator whose only offer is cut for two large tasks. */
function offered() {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  const demand = [LARGE, SMALL].map((resources) => ({ resources, count: 5 }));
  allocator.addAgent({ id: 'a', total: parseResources('cpus:4;mem:400') });
  allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: demand } });
  const table = allocator.runRows(0);
  const wanted = () =>
    allocator
      .framework('f')
      .demand.get('r')
      .map((request) => request.wanted);
  const launch = (...sizes) => {
    allocator.answerRows(table, null, { rows: sizes.map(() => 0), resources: sizes.map(resourcesOf) });
  };
  assert.deepEqual(wanted(), [3, 5]);
  return { allocator, wanted, launch, offer: table.offer(0) };
}

test('launches of stated sizes replace the tasks that their offer was cut for', () => {
  const { wanted, launch } = offered();
  launch(SMALL, SMALL, SMALL);
  assert.deepEqual(wanted(), [5, 2]);
});

test('with several sizes, the rest of an offer is refused without a report, and nothing changes', () => {
  const { allocator, wanted, offer } = offered();
  const before = allocator.snapshot();
  const refusal = {
    code: 'INVALID_ARGUMENT',
    message: /demand of f in role r has tasks of several sizes.*answerOffer/s,
  };
  for (const resources of [resourcesOf(SMALL), resourcesOf(LARGE), parseResources('')]) {
    assert.throws(() => allocator.recoverResources('f', 'a', 'r', resources, FILTERS), refusal);
    assert.throws(() => allocator.recoverOffers([{ ...offer, resources }]), refusal);
  }
  assert.deepEqual(allocator.snapshot(), before);

  allocator.recoverResources('f', 'a', 'r', offer.resources, FILTERS);
  assert.deepEqual(wanted(), [5, 5]);
});

test('with several sizes, a task may end although its offer was never answered', () => {
  const { allocator, wanted } = offered();
  allocator.recoverResources('f', 'a', 'r', resourcesOf(LARGE));
  assert.deepEqual(wanted(), [3, 5]);
});

test('an offer from before the demand may be declined after the tasks of a newer one have ended', () => {
  const { allocator, offer } = offered();
  const demand = [LARGE, SMALL].map((resources) => ({ resources, count: 5 }));
  allocator.updateAgent('a', { total: parseResources('cpus:10;mem:1000') });
  allocator.setDemand('f', 'r', demand);
  allocator.recoverResources('f', 'a', 'r', allocator.run(1).offers[0].resources);

  allocator.recoverResources('f', 'a', 'r', offer.resources, FILTERS);
  assert.deepEqual([...allocator.agent('a').held], []);
});

test('an offer from before the demand may be declined, although it is a part of a newer one', () => {
  const { allocator, offer } = offered();
  const demand = [LARGE, SMALL].map((resources) => ({ resources, count: 5 }));
  allocator.updateAgent('a', { total: parseResources('cpus:10;mem:1000') });
  allocator.setDemand('f', 'r', demand);
  assert.equal(allocator.run(1).offers[0].resources.amount('cpus'), 6);

  allocator.recoverOffers([offer]);
  assert.ok(allocator.agent('a').available.equals(offer.resources));
});

test('answerOffer refuses tasks that do not fit, and an offer that is not held', () => {
  const { allocator, wanted, offer } = offered();
  const tasks = [SMALL, LARGE, LARGE].map(resourcesOf);
  const before = allocator.snapshot();
  assert.throws(() => allocator.answerOffer(offer, tasks), { code: 'NOT_HELD', field: 'task 2' });
  assert.throws(() => allocator.answerOffer(offer, [SMALL as never]), { code: 'INVALID_ARGUMENT', field: 'tasks[0]' });
  assert.deepEqual(allocator.snapshot(), before);

  allocator.answerOffer(offer, tasks.slice(0, 2));
  assert.throws(() => allocator.answerOffer(offer, []), { code: 'NOT_HELD', field: 'offer' });
  assert.deepEqual(wanted(), [4, 4]);
  assert.ok(allocator.agent('a').available.equals(resourcesOf(SMALL)));
});

test('after a launch of another size, the tasks that fit into the rest are wanted again', () => {
  const { wanted, launch } = offered();
  launch(SMALL, { cpus: 0.5, mem: 50 });
  assert.deepEqual(wanted(), [4, 5]);
});

test('launches do not count against a later demand that does not know their offer', () => {
  const { allocator, wanted, launch } = offered();
  allocator.setDemand('f', 'r', [{ resources: SMALL, count: 1 }]);
  launch(SMALL, SMALL, SMALL, SMALL);
  assert.deepEqual(wanted(), [1]);
});

test('offers that were used up are forgotten, although no call has answered them', () => {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  const size = resourcesOf(SMALL);
  allocator.addAgent({ id: 'a', total: size });
  allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: [{ resources: SMALL, count: 1000 }] } });
  for (let round = 0; round < 1000; round++) {
    assert.equal(allocator.allocate(round).offers.length, 1);
    allocator.recoverResources('f', 'a', 'r', size);
  }
  assert.ok(allocator.snapshot().frameworks[0].offered.r.offers.length < 64);
});

test('with recoverResources, launches of one size do not move a task to a request for another agent', () => {
  const allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  const demand = [{ count: 2 }, { count: 5, agentId: 'a' }, { count: 2, agentId: 'b' }];
  allocator.addAgent({ id: 'a', total: parseResources('cpus:64;mem:6400') });
  allocator.addAgent({ id: 'b', total: parseResources('cpus:4;mem:400') });
  allocator.addFramework({ id: 'f', roles: ['r'], demand: { r: demand.map((one) => ({ ...one, resources: SMALL })) } });
  const offersAt = (nowMs) =>
    allocator.run(nowMs).offers.map((one) => `${one.agentId} ${one.resources.amount('cpus')}`);
  assert.deepEqual(offersAt(0).sort(), ['a 7', 'b 2']);
  assert.deepEqual(offersAt(500), []);

  // The framework has used b for the first request, so it needs only five tasks on a.
  allocator.recoverResources('f', 'a', 'r', parseResources('cpus:2;mem:200'), { refuseSeconds: 60 });
  assert.deepEqual(offersAt(1000), ['b 2']);
});
