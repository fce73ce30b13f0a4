/** Guarantees that cannot be met: a run does no work for what has not changed, and has the results of a full one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { ENGINES } from './engines.js';
import { Cluster, lot, type Options, quantities, quota, res } from './fixtures.js';

const AGENTS = 200;
const ROLES = 100;
const AGENT = 'cpus:2;mem:2048;ports:[1-100]';
const TASK = quantities({ cpus: 2, mem: 32 });

const IN_RACK = {
  groups: [{ attribute_constraints: [{ selector: { attribute_name: 'rack' }, predicate: { exists: {} } }] }],
};
const RACK = { attributes: [{ name: 'rack', type: 'TEXT', text: 'r1' }] } as const;

/** Each role has a guarantee, and waits for the rack, which has a tenth of the agents. */
function waitingForRack(engine: EngineFactory, guaranteedCpus: number, hasDemand: boolean): Cluster {
  const cluster = new Cluster(engine, { firstOffers: Infinity });
  for (let i = 0; i < AGENTS; i++) cluster.agent(`s${i}`, AGENT, i % 10 === 0 ? RACK : {});
  for (let i = 0; i < ROLES; i++) {
    const role = `r${i}`;
    const demand = hasDemand ? { demand: { [role]: [{ resources: TASK, count: 1000 }] } } : {};
    cluster.allocator.updateQuota(role, quota({ cpus: guaranteedCpus }));
    cluster.framework(`f${i}`, role, { offerConstraints: { role_constraints: { [role]: IN_RACK } }, ...demand });
  }
  return cluster;
}

/** The checks of clients for each task that ends, and whose resources are offered again. */
function checksPerTask(cluster: Cluster, role = /^/): number {
  const { allocator } = cluster;
  const tasks = 20;
  for (let i = 0; i < 3; i++) cluster.after(1000);

  const before = allocator.counters().clientChecks;
  for (let i = 0; i < tasks; i++) {
    const at = cluster.out.findIndex((offer) => role.test(offer.role));
    const { frameworkId, agentId, role: offered, resources } = cluster.out.splice(at, 1)[0]!;
    allocator.recoverResources(frameworkId, agentId, offered, resources, null);
    assert.notDeepEqual(cluster.after(1000), []);
  }
  return (allocator.counters().clientChecks - before) / tasks;
}

/** A full run checks each role on each free agent, in both stages. */
const FEW = 5 * (AGENTS + ROLES);

for (const { name, factory } of ENGINES) {
  test(`when a task of a role with quota ends, other roles are not tried on the free agents (${name})`, () => {
    for (const hasDemand of [true, false]) {
      for (const cpus of [2, 4]) {
        const checks = checksPerTask(waitingForRack(factory, cpus, hasDemand));
        assert.ok(checks < FEW, `${checks} checks with guarantees of ${cpus} cpus`);
      }
    }
  });

  test(`when a task that uses the surplus ends, the withheld agents are not tried for each role (${name})`, () => {
    const cluster = waitingForRack(factory, 2, true);
    cluster.framework('borrower', 'other', { demand: { other: [{ resources: TASK, count: 1000 }] } });
    const checks = checksPerTask(cluster, /^other$/);
    assert.ok(checks < FEW, `${checks} checks`);
  });
}

const NAMES = ['a', 'b', 'c', 'a/x', 'd'];
const MOUNTS = [40, 15].map((mb) =>
  lot('disk', mb, { disk: { source: { type: 'MOUNT', mount: { root: `/${mb}` } } } }),
);

function randomDemand(random: Random): object[] {
  return Array.from({ length: random.whole(1, 2) }, () => ({
    resources: quantities({
      cpus: random.whole(1, 3),
      ...(random.chance(0.6) ? { mem: random.whole(1, 3) * 64 } : {}),
    }),
    count: random.whole(1, 5),
    ...(random.chance(0.3) ? { constraints: IN_RACK } : {}),
  }));
}

function randomCluster(engine: EngineFactory, random: Random, options: Options): Cluster {
  const cluster = new Cluster(engine, {
    firstOffers: random.pick([1, 2, Infinity, Infinity]),
    offersPerRun: random.pick([2, 1000, 1000, 1000]),
    ...options,
  });
  for (let i = random.whole(3, 10); i > 0; i--) {
    const more = random.pick(['', '', ';ports:[1-9]', ';cpus(a):1']);
    const plain = res(`cpus:${random.whole(1, 4)};mem:${random.whole(1, 4) * 64}${more}`);
    const total = random.chance(0.15) ? plain.plus(MOUNTS[0]!).plus(MOUNTS[1]!) : plain;
    cluster.agent(`s${i}`, total, random.chance(0.3) ? RACK : {});
  }

  for (const role of ['a', 'b', 'c']) {
    const cpus = random.whole(0, 8);
    const others = random.pick([{}, {}, { mem: random.whole(1, 8) * 64 }, { disk: random.whole(10, 60) }]);
    const limits = random.chance(0.3) ? { cpus: cpus + random.whole(0, 3) } : {};
    cluster.allocator.updateQuota(role, quota({ cpus, ...others }, limits));
  }

  for (const role of NAMES) {
    cluster.framework(role.replace('/', '-'), role, {
      ...(random.chance(0.4) ? { offerConstraints: { role_constraints: { [role]: IN_RACK } } } : {}),
      ...(random.chance(0.3)
        ? { offerFilters: { [role]: { minAllocatable: [quantities({ cpus: 2, mem: 64 })] } } }
        : {}),
      ...(random.chance(0.7) ? { demand: { [role]: randomDemand(random) } } : {}),
    });
  }
  return cluster;
}

/** The offers of each run. Most steps open no agent for all clients, so that skipping decides the result. */
function play(engine: EngineFactory, seed: number, incremental: boolean): { runs: string[][]; work: object } {
  const random = createRandom(seed);
  const cluster = randomCluster(engine, random, { incremental });
  const { allocator } = cluster;
  const runs: string[][] = [];
  for (let step = 0; step < 60; step++) {
    const role = random.pick(NAMES);
    const id = role.replace('/', '-');
    if (random.chance(0.7) && cluster.out.length > 0) {
      const [offer] = cluster.out.splice(random.whole(0, cluster.out.length - 1), 1);
      const filters = random.chance(0.5) ? { refuseSeconds: random.pick([2, 1000]) } : null;
      allocator.recoverResources(offer!.frameworkId, offer!.agentId, offer!.role, offer!.resources, filters);
    }
    if (random.chance(0.2)) allocator.setDemand(id, role, randomDemand(random));
    if (random.chance(0.05)) allocator.suppressOffers(id);
    else if (random.chance(0.1)) allocator.reviveOffers(id);

    // This triggers a run for one agent only.
    if (random.chance(0.3)) allocator.updateUnavailability(`s${random.whole(1, 3)}`, null);
    runs.push(cluster.after(random.pick([0, 1000])));
  }

  const work = allocator.counters();
  allocator.close();
  return { runs, work };
}

test('with quota, incremental runs have the offers of full ones, and both engines do the same work', async () => {
  const property = fc.property(fc.noShrink(fc.nat()), (seed) => {
    const full = play(ENGINES[0]!.factory, seed, false);
    const [first, ...others] = ENGINES.map(({ factory }) => play(factory, seed, true));
    assert.deepEqual(first!.runs, full.runs);
    for (const other of others) assert.deepEqual(other, first);
  });
  await fc.assert(property, { numRuns: 100 });
});
