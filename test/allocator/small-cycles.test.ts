/** Cycles with few grants in large clusters: their work, the evenness of their order, and snapshots. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Candidates } from '../../src/allocator/engine/candidates.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { limitsFromRecord } from '../../src/resources/limits.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import { ENGINES } from './engines.js';

const total = parseResources('cpus:4;mem:4096;ports:[1-10]');
const TASKS = { resources: { cpus: 4 }, count: 8 };

function idsOf(count: number, prefix = 'a'): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}

function cluster(engine, agents: number, options = {}): HierarchicalAllocator {
  const allocator = new HierarchicalAllocator({ engine, firstOffers: 8, ...options });
  allocator.addAgents({ ids: idsOf(agents), total });
  allocator.addFramework({ id: 'f', roles: ['r'], suppressedRoles: ['r'] });
  allocator.run(0);
  return allocator;
}

/** The framework revives offers, returns them, and suppresses. Returns their agents. */
function smallCycle(allocator: HierarchicalAllocator): string[] {
  allocator.reviveOffers('f');
  const { offers } = allocator.run(0);
  allocator.recoverOffers(offers);
  allocator.suppressOffers('f');
  return offers.map(({ agentId }) => agentId);
}

const AGENTS = 3000;
const SITUATIONS = [
  { name: 'first offers', offers: 8 },
  { name: 'H-DRF', offers: 8, options: { roleSorter: 'hdrf' } },
  { name: 'a limit on offers per run', offers: 3, options: { offersPerRun: 3 } },
  { name: 'stated demand', offers: 8, request: TASKS },
  { name: 'a request for one agent', offers: 1, request: { ...TASKS, agentId: 'a77' } },
  { name: 'demand above a limit', offers: 2, request: TASKS, quota: { role: 'r', limits: { cpus: 9 } } },
  { name: 'a role at its limits', offers: 1, quota: { role: 'r', limits: { cpus: 4, mem: 4096 } } },
  { name: 'a guarantee that no task uses', offers: 8, request: TASKS, quota: { role: 'r', guarantees: { mem: 1 } } },
  { name: 'headroom', offers: 3, request: TASKS, quota: { role: 'other', guarantees: { cpus: 4 * (AGENTS - 3) } } },
  { name: 'a rival whose task fits nowhere', offers: 8, rival: { resources: { cpus: 5 }, count: 1 } },
];

function prepare(engine, { options, request, quota, rival }): HierarchicalAllocator {
  const allocator = cluster(engine, AGENTS, options);
  if (request) allocator.setDemand('f', 'r', [request]);
  if (quota) {
    const guarantees = quantitiesFromRecord(quota.guarantees ?? {});
    allocator.updateQuota(quota.role, { guarantees, limits: limitsFromRecord(quota.limits ?? {}) });
  }
  if (rival) {
    allocator.addFramework({ id: 'rival', roles: ['other'] });
    allocator.setDemand('rival', 'other', [rival]);
  }
  smallCycle(allocator);
  return allocator;
}

/** Fails if the counts differ from their mean by more than chance does: chi-squared, within four deviations. */
function assertEven(counts: Map<string, number>, cells: number): void {
  const mean = [...counts.values()].reduce((sum, count) => sum + count) / cells;
  const chiSquared = [...counts.values()].reduce((sum, count) => sum + (count - mean) ** 2 / mean, 0);
  assert.equal(counts.size, cells);
  assert.ok(chiSquared < cells + 4 * Math.sqrt(2 * cells), `chi-squared is ${chiSquared} for ${cells} cells`);
}

function countOffers(allocator: HierarchicalAllocator, cycles: number, keysOf = (ids: string[]) => ids) {
  const counts = new Map<string, number>();
  for (let i = 0; i < cycles; i++) {
    for (const key of keysOf(smallCycle(allocator))) counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
}

for (const { name, factory } of ENGINES) {
  for (const situation of SITUATIONS) {
    test(`${name}: a cycle considers few agents with ${situation.name}`, (t) => {
      const allocator = prepare(factory, situation);
      const tested = t.mock.method(Candidates.prototype, 'has').mock;
      const listed = t.mock.method(Candidates.prototype, 'list').mock;
      const before = allocator.counters().visits;

      assert.equal(smallCycle(allocator).length, situation.offers);
      assert.ok(allocator.counters().visits - before <= 32);
      // Only the TypeScript engine shows the work between the visits.
      assert.ok(listed.calls.reduce((sum, { result }) => sum + result, tested.callCount()) <= 100);
    });
  }

  test(`${name}: agents are offered evenly, also after most have been replaced`, () => {
    const allocator = cluster(factory, 1000);
    for (const id of idsOf(1000).filter((_, i) => i > 50 && i % 16 !== 0)) allocator.removeAgent(id);
    allocator.addAgents({ ids: idsOf(40, 'new'), total });
    assertEven(countOffers(allocator, 1500), 150);
  });

  test(`${name}: in a nearly full cluster, every pair of free agents is as likely to be first`, () => {
    const allocator = cluster(factory, 256, { firstOffers: 2 });
    const free = ['a0', 'a1', 'a2', 'a3', 'a16', 'a128', 'a129', 'a255'];
    for (const id of idsOf(256)) if (!free.includes(id)) allocator.deactivateAgent(id);
    const pairs = countOffers(allocator, 3000, (ids) => [ids.join()]);
    assertEven(pairs, 8 * 7);
  });

  test(`${name}: a restored allocator keeps its order, and one of 0.2 the order of that version`, () => {
    const orders = [{}, { maxHashedAgents: Infinity }].map((options) => {
      const allocator = cluster(factory, 200, options);
      allocator.removeAgent('a3');
      allocator.addAgent({ id: 'new', total });
      const restored = HierarchicalAllocator.restore(allocator.snapshot(), { engine: factory, firstOffers: 8 });
      const order = smallCycle(restored.fork());
      assert.deepEqual(order, smallCycle(allocator));
      return order.join(' ');
    });
    assert.equal(orders[1], 'a155 a99 a110 a80 a146 a130 a82 a124');
    assert.notEqual(orders[0], orders[1]);
  });
}
