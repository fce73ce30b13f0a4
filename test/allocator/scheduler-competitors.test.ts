/** Jobs and a framework share by one DRF, also if all their tasks end together, so that their shares are equal. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { Resources } from '../../src/resources/resources.js';
import { ENGINES } from './engines.js';
import { quantities } from './fixtures.js';

const NO_LISTS = { keptOn: [], endedOn: [], avoided: [], failedOn: [], excluded: [], runningOn: [] };
const FIELDS = {
  ...NO_LISTS,
  user: 'ann',
  sinceMs: 0,
  running: 0,
  maxPerAgent: null,
  isService: false,
  isLimited: false,
};

/** The cpus that an endless array and a greedy framework get in each of 20 runs. All tasks end before the next one. */
function play(engine, { agents, cpus, role, durationMs }) {
  const allocator = new HierarchicalAllocator({ engine });
  allocator.addFramework({ id: 'jobs', roles: ['a'], demand: { a: [] } });
  allocator.addFramework({ id: 'greedy', roles: [role] });
  for (let n = 0; n < agents; n++) {
    allocator.addAgent({ id: `s${n}`, total: Resources.fromScalars({ cpus: 4, mem: 4096 }) });
  }

  const request = { id: 'array', count: 10_000, resources: quantities({ cpus, mem: 64 }), durationMs };
  const runs = Array.from({ length: 20 }, (_, run) => {
    allocator.queue.put({ frameworkId: 'jobs', role: 'a' }, request, FIELDS, []);

    const got = { jobs: 0, greedy: 0 };
    for (const offer of allocator.allocate(11_000 * (run + 1)).offers) {
      got[offer.frameworkId] += offer.resources.amount('cpus');
      if (offer.frameworkId === 'jobs') allocator.queue.taskEnded(offer, 'array.0', offer.agentId);
      allocator.recoverResources(offer.frameworkId, offer.agentId, offer.role, offer.resources);
    }
    return got;
  });

  allocator.close();
  return runs;
}

/** The number of shares that the scheduler reads from the engine for one job on an agent with a million cpus. */
function sharesRead(factory, { frameworks, roleOf, cpus }) {
  let readNode;
  const engine = (options) => {
    const made = factory(options);
    readNode = mock.method(made, 'readNode');
    return made;
  };
  const allocator = new HierarchicalAllocator({ engine });
  allocator.addFramework({ id: 'jobs', roles: ['a'], demand: { a: [] } });
  for (let n = 0; n < frameworks; n++) allocator.addFramework({ id: `f${n}`, roles: [roleOf(n)] });
  allocator.addAgent({ id: 's', total: Resources.fromScalars({ cpus: 1e6, mem: 1e9 }) });

  const request = { id: 'job', count: 1, resources: quantities({ cpus, mem: 64 }) };
  allocator.queue.put({ frameworkId: 'jobs', role: 'a' }, request, FIELDS, []);
  allocator.allocate(1000);
  allocator.close();
  return readNode.mock.callCount();
}

for (const { name, factory } of ENGINES) {
  test(`a small and a large job read as many shares beside 2,000 frameworks as beside 20 (${name})`, () => {
    for (const roleOf of [() => 'a', () => 'b', (n) => `r${n}`]) {
      for (const cpus of [1, 200_000]) {
        const [few, many] = [20, 2000].map((frameworks) => sharesRead(factory, { frameworks, roleOf, cpus }));
        assert.ok(few > 0);
        assert.equal(many, few, `${cpus} cpus beside role ${roleOf(0)}`);
      }
    }
  });

  test(`small jobs leave a framework its half of an idle cluster (${name})`, () => {
    for (const role of ['a', 'b']) {
      const runs = play(factory, { agents: 10, cpus: 1, role });
      assert.deepEqual(runs, Array(20).fill({ jobs: 20, greedy: 20 }), `framework in role ${role}`);
    }
  });

  test(`jobs that fill the cluster take turns with a framework (${name})`, () => {
    for (const durationMs of [undefined, 11_000]) {
      const runs = play(factory, { agents: 1, cpus: 4, role: 'b', durationMs });
      assert.deepEqual(
        runs.map(({ jobs }) => jobs),
        runs.map((_, run) => 4 * (run % 2)),
      );
    }
  });
}
