/** The order of clients in `mete why` and its forecasts is the order of offers, on both engines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { createRandom } from '../../src/base/random.js';
import { ShareTree } from '../../src/master/core/share-tree.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { World } from '../master/harness.js';
import { ENGINES, type NamedEngine } from './engines.js';

const ROLES = ['a', 'a/x', 'a/y', 'b', 'c/z'];

interface Client {
  readonly frameworkId: string;
  readonly role: string;
  readonly cpus: number;
  readonly mem: number;
}

interface Cluster {
  readonly allocator: HierarchicalAllocator;
  readonly weights: readonly { readonly role: string; readonly weight: number }[];
  readonly clients: readonly Client[];
}

/** Longer than the interval of allocations. */
const CYCLE_MS = 10_000;

const SORTERS = ['drf', 'usage', 'hdrf'] as const;

/** Frameworks that hold random resources on full agents, and an agent that is free. */
function randomCluster({ factory }: NamedEngine, seed: number, roleSorter: (typeof SORTERS)[number] = 'drf'): Cluster {
  const random = createRandom(seed);
  const allocator = new HierarchicalAllocator({ engine: factory, seed, roleSorter });
  const weights = ROLES.map((role) => ({ role, weight: random.whole(1, 3) }));
  allocator.updateWeights(weights);
  const clients = Array.from({ length: random.whole(2, 7) }, (_, n): Client => {
    return { frameworkId: `f${n}`, role: random.pick(ROLES), cpus: random.whole(1, 4), mem: random.whole(1, 4) };
  });
  for (const { frameworkId, role } of clients) allocator.addFramework({ id: frameworkId, roles: [role] });
  if (roleSorter === 'usage') {
    allocator.recoverRoleUsages(
      0,
      ROLES.map((role) => {
        const usage = random.whole(0, 100) / 100;
        return { role, usage, ownUsage: usage };
      }),
    );
  }
  for (const { frameworkId, role, cpus, mem } of clients) {
    const resources = parseResources(`cpus:${cpus};mem:${mem}`);
    allocator.addAgent({ id: `of-${frameworkId}`, total: resources, used: [{ frameworkId, role, resources }] });
  }
  allocator.addAgent({ id: 'free', total: parseResources('cpus:1;mem:1') });
  return { allocator, weights, clients };
}

/** The framework that gets the free agent, which is free again afterwards. */
function nextOffered({ allocator }: Cluster, atMs = 0): string {
  const { offers } = allocator.run(atMs);
  assert.deepEqual(
    offers.map(({ agentId }) => agentId),
    ['free'],
  );
  const [{ frameworkId, agentId, role, resources }] = offers as [(typeof offers)[number]];
  allocator.recoverResources(frameworkId, agentId, role, resources);
  return frameworkId;
}

for (const engine of ENGINES) {
  for (const sorter of SORTERS) {
    test(`the client that precedes all others gets the next offer (${engine.name}, ${sorter})`, () => {
      for (let seed = 1; seed <= 100; seed++) {
        const cluster = randomCluster(engine, seed, sorter);
        const { allocator, clients } = cluster;
        // Clients with equal shares take turns: the number of their offers counts.
        const before = seed % 4;
        for (let n = 0; n < before; n++) nextOffered(cluster, n * CYCLE_MS);
        const orders = clients.map(({ frameworkId, role }) => allocator.precedence(frameworkId, role));
        const next = nextOffered(cluster, before * CYCLE_MS);
        const { role: nextRole } = clients.find(({ frameworkId }) => frameworkId === next)!;
        clients.forEach(({ frameworkId, role }, n) => {
          const { roles, frameworks } = orders[n]!;
          const what = `seed ${seed}: ${next} gets the offer before ${frameworkId}`;
          if (frameworkId === next) assert.deepEqual([roles, frameworks], [[], []], what);
          else if (role === nextRole) assert.equal(frameworks[0]?.frameworkId, next, what);
          // The order of roles depends on the exhausted resources, so it is not told.
          else if (sorter === 'hdrf') assert.deepEqual(roles, [], what);
          else
            assert.ok(
              roles.some((one) => one.role === nextRole),
              what,
            );
        });
      }
    });
  }

  test(`forecasts put no client before the one that gets the next offer (${engine.name})`, () => {
    for (let seed = 1; seed <= 100; seed++) {
      const cluster = randomCluster(engine, seed);
      const { weights, clients } = cluster;
      const world = new World({ weights });
      const tree = new ShareTree(world.state, ['cpus', 'mem']);
      tree.addTotal(Float64Array.of(1000, 1000));
      const leaves = clients.map(({ frameworkId, role, cpus, mem }) => {
        const { id } = world.framework({ name: frameworkId });
        const leaf = tree.leafOf(world.state.frameworks.get(id)!, role);
        const amounts = Float64Array.of(1000 * cpus, 1000 * mem);
        tree.addTotal(amounts);
        tree.hold(leaf, amounts);
        return leaf;
      });
      const next = nextOffered(cluster);
      const best = leaves[clients.findIndex(({ frameworkId }) => frameworkId === next)]!;
      const before = clients.filter((_, n) => tree.isBefore(tree.copyHeld(), leaves[n]!, 0, best, 0));
      assert.deepEqual(before, [], `seed ${seed}: ${next} gets the offer`);
    }
  });
}
