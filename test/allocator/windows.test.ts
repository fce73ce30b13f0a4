/** Gradual offers: few agents at first after a REVIVE, and a limited number of offers per run. */
import assert from 'node:assert/strict';
import { MeteError } from '../../src/base/errors.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { type Cluster, countByFirst, onEngines, quantities, scenario, volume } from './fixtures.js';

const LONG = { refuseSeconds: 3600 };

/** The offers at each of the next deadlines of the allocator, until there are none. */
function offersInTurn(c: Cluster, mostMs: number): [afterMs: number, offers: number][] {
  const { allocator } = c;
  const beganMs = allocator.clockMs;
  const turns: [number, number][] = [];
  for (let atMs = allocator.nextDeadlineMs(); atMs - beganMs <= mostMs; atMs = allocator.nextDeadlineMs()) {
    const offers = c.after(atMs - allocator.clockMs).length;
    if (offers > 0) turns.push([atMs - beganMs, offers]);
  }
  return turns;
}

/** A cluster in which `f` has declined all resources and is suppressed. */
function idle(c: Cluster, agents: number): void {
  c.agents(agents, 'cpus:4;mem:1024');
  c.framework('f', 'r');
  c.now();
  c.recoverOffers(LONG);
  c.allocator.suppressOffers('f');
}

scenario('a new framework is offered all agents at once', (make) => {
  const c = make({ firstOffers: 4 });
  c.agents(100, 'cpus:4;mem:1024');
  c.framework('f', 'r');
  assert.equal(c.now().length, 100);
});

scenario('after REVIVE a framework is offered a few agents first, and more every 20 ms up to all', (make) => {
  const c = make({ firstOffers: 4 });
  idle(c, 1000);
  c.allocator.reviveOffers('f');
  assert.deepEqual(offersInTurn(c, 900), [
    [0, 4],
    [20, 16],
    [40, 64],
    [60, 256],
    [80, 660],
  ]);
  assert.equal(new Set(c.out.map(({ agentId }) => agentId)).size, 1000);
});

scenario('a framework that suppresses offers after the first agents is not offered the others', (make) => {
  const c = make({ firstOffers: 4 });
  idle(c, 100);
  c.allocator.reviveOffers('f');
  assert.equal(c.now().length, 4);
  c.allocator.suppressOffers('f');
  assert.deepEqual(offersInTurn(c, 2500), []);
});

scenario('repeated REVIVE calls do not delay the offers of all agents', (make) => {
  const c = make({ firstOffers: 1 });
  idle(c, 300);
  const seen = new Set<string>();
  for (let i = 0; i < 10; i++) {
    c.allocator.reviveOffers('f');
    for (const ms of [0, 10, 0]) c.after(ms);
    for (const { agentId } of c.out) seen.add(agentId);
    c.recoverOffers(LONG);
  }
  assert.equal(seen.size, 300);
});

scenario('a framework whose response is awaited is offered more agents only afterwards', (make) => {
  const c = make({ firstOffers: 4 });
  idle(c, 100);
  c.framework('g', 's', { suppressedRoles: ['s'] });
  c.allocator.reviveOffers('f');
  c.allocator.reviveOffers('g');
  const awaited = new Set(['f']);
  const later = (ms: number): Record<string, number> => {
    const { allocator } = c;
    const lines = [ms, 0].flatMap((after) => allocator.run(allocator.clockMs + after, awaited).offers);
    return countByFirst(lines.map(({ frameworkId }) => frameworkId));
  };
  assert.deepEqual([later(0), later(20), later(20)], [{ f: 4, g: 4 }, { g: 16 }, { g: 64 }]);
  awaited.clear();
  assert.deepEqual(later(20), { f: 12 });
});

scenario('the remaining agents are offered to other frameworks meanwhile', (make) => {
  const c = make({ firstOffers: 2 });
  idle(c, 10);
  c.framework('g', 's', { suppressedRoles: ['s'] });
  c.allocator.reviveOffers('f');
  c.allocator.reviveOffers('g');
  assert.deepEqual(countByFirst(c.now()), { f: 2, g: 2 });
  c.allocator.suppressOffers('g');
  assert.deepEqual(countByFirst(c.after(20)), {});
  assert.deepEqual(countByFirst(c.now()), { f: 6 });
});

scenario('a waiting framework gets a fair share when many agents become free at once', (make) => {
  const c = make({ firstOffers: 2 });
  c.framework('f', 'r');
  c.framework('g', 's');
  c.allocator.reviveOffers('f');
  c.now();
  for (let i = 0; i < 4; i++) c.after(20);
  c.agents(40, 'cpus:4;mem:1024');
  assert.deepEqual(countByFirst(c.now()), { f: 20, g: 20 });
});

scenario('an explanation reports that more offers will follow', (make) => {
  const c = make({ firstOffers: 1 });
  idle(c, 2);
  c.allocator.reviveOffers('f');
  c.now();
  c.framework('g', 's', { offerFilters: { s: { minAllocatable: [quantities({ cpus: 8 })] } } });
  const { asked } = c.allocator.explain(c.allocator.clockMs);
  assert.deepEqual(
    asked.map(({ frameworkId, reason }) => `${frameworkId} ${reason}`),
    ['g minimum', 'f later'],
  );
});

onEngines('a number of first offers that is none is refused', (engine) => {
  for (const firstOffers of [0, -1, 1.5, NaN, 1e9]) {
    assert.throws(
      () => new HierarchicalAllocator({ engine, firstOffers }),
      (error) => error instanceof MeteError && error.field === 'firstOffers',
    );
  }
});

scenario('a run over the limit of offers leaves other agents to the next run, and shares stay fair', (make) => {
  const c = make({ offersPerRun: 10 });
  c.framework('f', 'r');
  c.framework('g', 's');
  c.now();
  c.agents(35, 'cpus:4;mem:1024');
  const runs = [c.now(), c.now(), c.now(), c.now(), c.now()];
  assert.deepEqual(
    runs.map((offers) => offers.length),
    [10, 10, 10, 5, 0],
  );
  assert.deepEqual(countByFirst(runs.flat()), { f: 18, g: 17 });
});

scenario('a shared volume is not offered repeatedly when runs end early', (make) => {
  const c = make({ offersPerRun: 2, minAllocatable: [] });
  for (const id of ['s1', 's2', 's3']) c.agent(id, volume('r', id, 64, true));
  c.framework('f', 'r', { capabilities: ['MULTI_ROLE', 'SHARED_RESOURCES', 'RESERVATION_REFINEMENT'] });
  assert.deepEqual([c.now().length, c.now().length, c.now().length], [2, 1, 0]);
});
