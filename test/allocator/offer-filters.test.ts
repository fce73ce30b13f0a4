/** Thousands of filters that end in every way: each is in effect until its end, and counted as long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Chain, FilterStore } from '../../src/allocator/filters/filter-store.js';
import { uniform } from '../../src/base/mix32.js';
import { Cluster, onEngines } from './fixtures.js';

const AGENTS = 40;
const FRAMEWORKS = ['a', 'b', 'c', 'd', 'e'];

interface Filter {
  readonly framework: string;
  readonly agent: string;
  readonly endMs: number;
}

function playFilters(engine, longestSeconds: number): void {
  const c = new Cluster(engine, { seed: 3 });
  let filters: Filter[] = [];
  let offered = 0;
  for (const framework of FRAMEWORKS) c.framework(framework, 'r');
  c.agents(AGENTS, 'cpus:4;mem:1024');
  for (let round = 0; round < 200; round++) {
    c.after(1000);
    const nowMs = c.allocator.clockMs;
    filters = filters.filter(({ endMs }) => endMs > nowMs);
    offered += c.out.length;
    c.out.forEach(({ frameworkId: framework, agentId: agent, role, resources }, i) => {
      const refused = filters.some((filter) => filter.framework === framework && filter.agent === agent);
      assert.ok(!refused, `${framework} is offered ${agent} in round ${round}`);
      const refuseSeconds = 1.5 + Math.floor(uniform(round, i) ** 4 * longestSeconds);
      c.allocator.recoverResources(framework, agent, role, resources, { refuseSeconds });
      filters.push({ framework, agent, endMs: nowMs + refuseSeconds * 1000 });
    });
    c.out = [];
    if (round % 23 === 11) {
      const framework = FRAMEWORKS[round % FRAMEWORKS.length]!;
      c.allocator.reviveOffers(framework);
      filters = filters.filter((filter) => filter.framework !== framework);
    }
    if (round % 31 === 17) {
      const agent = `s${(round % AGENTS) + 1}`;
      c.allocator.removeAgent(agent);
      c.agent(agent, 'cpus:4;mem:1024');
      filters = filters.filter((filter) => filter.agent !== agent);
    }
    assert.equal(c.metric('offer_filters/roles/r/active'), filters.length, `round ${round}`);
  }
  assert.ok(offered > 2000, `${offered} offers`);
}

onEngines('filters stay in effect while others end', (engine) => playFilters(engine, 60));
onEngines('short filters stay in effect while the entries of older ones are reused', (engine) =>
  playFilters(engine, 2),
);

test('filters that end in their order need no restart of the store, until its entry numbers run out', () => {
  const store = new FilterStore();
  const firstEntry = 2 ** 30 - 8192;
  Object.assign(store, { firstEntry, oldestEntry: firstEntry, nextEntry: firstEntry });

  const live: number[] = [];
  while (!store.needsRestart(1)) {
    store.reserve(1);
    live.unshift(store.add(7, 0, 0, 0, live[0] ?? -1, -1, -1));
    if (live.length > 1500) store.end(live.pop()!);
    store.trim();
    if (live[0]! % 499 === 0) assert.deepEqual([...store.chain(Chain.CLIENT, live[0]!)], live);
  }
  assert.equal(live[0], 2 ** 30);
  assert.deepEqual([...store.chain(Chain.CLIENT, firstEntry)], []);

  const old = store.restart();
  assert.deepEqual([store.nextEntry, old.oldestEntry, old.refusalOf(old.oldestEntry)], [0, live.at(-1), 7]);
});
