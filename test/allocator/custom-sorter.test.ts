/** Sorters of users in the allocator. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator, parseResources } from '../../src/library/allocator.js';
import fc from '../property.js';
import { seedCount } from '../seeds.js';

async function example(name: string) {
  const { default: key } = await import(new URL(`../../docs/examples/sorters/${name}`, import.meta.url).href);
  return { name, key };
}

const DRF = await example('drf.mjs');
const ASSET = await example('asset.mjs');
const GREEDY = { name: 'greedy', key: ({ cpus }) => -1e9 * cpus };
const ROLES = ['a', 'a/x', 'a/y', 'b', 'c'];

const steps = fc.array(
  fc.record({
    kind: fc.constantFrom('agent', 'agent', 'framework', 'weight', 'release', 'fork'),
    role: fc.constantFrom(...ROLES),
    n: fc.integer({ min: 1, max: 12 }),
  }),
  { minLength: 30, maxLength: 80 },
);

/** The offers of a run after each step. New names of resources make the allocator rebuild its engine. */
function play(options, list): string[] {
  let allocator = new HierarchicalAllocator({ ...options, fairSharingExcludedResourceNames: ['r0'] });
  const open = [];

  return list.flatMap(({ kind, role, n }, at) => {
    if (kind === 'agent')
      allocator.addAgent({ id: `s${at}`, total: parseResources(`cpus:${n / 10};mem:${900 - n};r${n % 6}:3`) });
    if (kind === 'framework') allocator.addFramework({ id: `f${at}`, roles: [role], capabilities: ['MULTI_ROLE'] });
    if (kind === 'weight') allocator.updateWeights([{ role, weight: n / 3 }]);
    if (kind === 'fork') allocator = allocator.fork();
    for (const offer of kind === 'release' ? open.splice(0, n) : []) {
      allocator.recoverResources(offer.frameworkId, offer.agentId, offer.role, offer.resources, null);
    }

    const { offers } = allocator.allocate(1000 * at);
    open.push(...offers);
    return offers.map(({ frameworkId, agentId }) => `${at} ${frameworkId} ${agentId}`);
  });
}

test('DRF as a key gives the offers of the built-in sorter', async () => {
  await fc.assert(
    fc.property(steps, fc.constantFrom('drf', 'hdrf', 'usage'), (list, roleSorter) => {
      const both = { roleSorter: roleSorter === 'drf' ? DRF : roleSorter, frameworkSorter: DRF };
      assert.deepEqual(play(both, list), play({ roleSorter }, list));
    }),
    { numRuns: seedCount(30) },
  );
});

test('any key gives the same offers with and without incremental sorting', async () => {
  await fc.assert(
    fc.property(steps, fc.constantFrom(ASSET, GREEDY), (list, sorter) => {
      const options = { roleSorter: sorter, frameworkSorter: sorter };
      assert.deepEqual(play(options, list), play({ ...options, incremental: false }, list));
    }),
    { numRuns: seedCount(20) },
  );
});

/** The example of Ghodsi et al.: on 30 units of two resources, tasks need (1, 3) or (1, 1). Returns the tasks of each. */
function paper(options, roles = ['a', 'b'], more = [{}, {}]) {
  const allocator = new HierarchicalAllocator(options);
  allocator.addAgent({ id: 's', total: parseResources('cpus:30;mem:3000') });
  for (const [at, role] of roles.entries()) {
    allocator.addFramework({ id: `f${at}`, roles: [role], capabilities: ['MULTI_ROLE'] });
    allocator.setDemand(`f${at}`, role, [{ resources: { cpus: 1, mem: [300, 100][at] }, count: 1000, ...more[at] }]);
  }

  // Without a duration, a framework launches one task on an offer, and returns the rest.
  const tasks = (): number[] => {
    const counts = [0, 0];
    for (let round = 0; round < 30; round++) {
      for (const [place, { frameworkId, role, resources }] of allocator.allocate(round).offers.entries()) {
        const at = Number(frameworkId[1]);
        const task = parseResources(place === 0 ? `cpus:1;mem:${[300, 100][at]}` : '');
        const used = more[at].durationMs === undefined ? task : resources;
        counts[at] += used.get('cpus') / 1000;
        allocator.recoverResources(frameworkId, 's', role, resources.minus(used), null);
      }
    }
    return counts;
  };
  return { allocator, tasks };
}

test('asset fairness divides as in the paper on DRF, among roles, frameworks and planned starts', () => {
  const planned = [{ durationMs: 1000 }, { durationMs: 1000 }];

  assert.deepEqual(paper({}).tasks(), [5, 15]);
  assert.deepEqual(paper({ roleSorter: ASSET }).tasks(), [6, 12]);
  assert.deepEqual(paper({ frameworkSorter: ASSET }).tasks(), [5, 15]);
  assert.deepEqual(paper({ frameworkSorter: ASSET }, ['a', 'a']).tasks(), [6, 12]);
  assert.deepEqual(paper({ roleSorter: DRF }, ['a', 'b'], planned).tasks(), [5, 15]);
  assert.deepEqual(paper({ roleSorter: ASSET }, ['a', 'b'], planned).tasks(), [6, 12]);
});

test('a priority comes before a key of any size', () => {
  const frameworkSorter = { name: 'large', key: ({ cpus }) => 1e12 * cpus };

  assert.deepEqual(paper({ frameworkSorter }, ['a', 'a'], [{}, { priority: 1 }]).tasks(), [0, 30]);
});

test('a failed key stops the allocator, or with onError yields to DRF', () => {
  const keys = [
    [({ gpus }) => gpus * 2, /sorter "mine": its key returned NaN for allocation {"cpus":0,"mem":0}, totals/],
    [() => '1', /returned "1"/],
    [() => assert.fail('no'), /failed with "no"/],
  ];

  for (const [key, message] of keys) {
    const { allocator, tasks } = paper({ roleSorter: { name: 'mine', key } });
    assert.throws(tasks, { code: 'INVALID_ARGUMENT', message });
    assert.throws(() => allocator.snapshot(), { message });

    const errors = [];
    assert.deepEqual(paper({ roleSorter: { name: 'mine', key, onError: (one) => errors.push(one) } }).tasks(), [5, 15]);
    assert.match(errors[0].message, message);
  }
});

test('a snapshot names the sorter, and is not restored with the default by mistake', () => {
  const { allocator } = paper({ roleSorter: ASSET });
  const snapshot = JSON.parse(JSON.stringify(allocator.snapshot()));

  assert.equal(allocator.engineName, 'typescript');
  assert.throws(() => HierarchicalAllocator.restore(snapshot), /taken with the sorter asset\.mjs/);
  assert.deepEqual(HierarchicalAllocator.restore(snapshot, { roleSorter: ASSET }).allocate(0), allocator.allocate(0));
});
