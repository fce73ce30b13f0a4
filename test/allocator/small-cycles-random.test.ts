/**
 * Random calls on clusters that are large enough for the engines to walk, list and narrow their candidates. Whatever
 * they skip, the offers are those of cycles that visit every agent.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { limitsFromRecord } from '../../src/resources/limits.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import fc from '../property.js';
import { seedCount } from '../seeds.js';
import { ENGINES } from './engines.js';
import { Decisions } from './model/decisions.js';

const RUNS = Number(process.env['METE_PROPERTY_RUNS'] ?? seedCount(20));
const ROLES = ['a', 'a', 'a/sub', 'b', 'c'];
const USUAL = ['cpus:4;mem:400', 'cpus:2;mem:800;ports:[1-3]'];
const RARE = ['cpus:16;mem:400', 'cpus:4;mem:400;gpus:2', 'cpus:1;cpus(a):4;mem(a):200', 'cpus(b):2;mem:100;disk:9'];
const TASKS = [{ cpus: 1 }, { cpus: 2, mem: 200 }, { cpus: 8 }, { cpus: 1, gpus: 1 }, { mem: 500, ports: 1 }];
const QUOTAS = [
  [{}, {}],
  [{}, { cpus: 6 }],
  [{}, { cpus: 20, mem: 1000 }],
  [{ cpus: 5 }, { cpus: 9 }],
  [{ cpus: 8, gpus: 1 }, {}],
  [{ cpus: 250 }, {}],
  [{ cpus: 400, mem: 50_000 }, {}],
];

class Play {
  readonly offered: string[] = [];
  readonly allocator: HierarchicalAllocator;
  private readonly decide: Decisions;
  private readonly agents: string[] = [];
  private added = 0;
  private held = [];

  constructor(seed: number, options) {
    const decide = (this.decide = new Decisions(seed));
    const limits = decide.partly({ firstOffers: decide.pick([1, 8]), offersPerRun: decide.pick([5, 2000]) }, 0.7);
    const roleSorter = decide.pick(['drf', 'hdrf', 'random']);
    this.allocator = new HierarchicalAllocator({ seed, roleSorter, ...limits, ...options });

    for (let i = 60 + decide.below(120); i > 0; i--) this.addAgent();
    ROLES.forEach((role, i) => {
      this.allocator.addFramework({
        id: `f${i}`,
        roles: [role],
        suppressedRoles: [role],
        capabilities: ['GPU_RESOURCES'],
      });
      this.setDemand(i);
    });
    this.setQuota();
    this.setQuota();
    for (let step = 0; step < 100; step++) this.step();
  }

  private addAgent(): void {
    const id = `a${this.added++}`;
    this.agents.push(id);
    this.allocator.addAgent({ id, total: parseResources(this.decide.pick(this.decide.chance(0.1) ? RARE : USUAL)) });
  }

  private setQuota(): void {
    const [guarantees, limits] = this.decide.pick(QUOTAS);
    const quota = { guarantees: quantitiesFromRecord(guarantees), limits: limitsFromRecord(limits) };
    this.allocator.updateQuota(this.decide.pick(['a', 'b', 'idle']), quota);
  }

  private setDemand(framework: number): void {
    const { decide } = this;
    const requests = Array.from({ length: 1 + decide.below(2) }, () => {
      const place = decide.partly({ agentId: decide.pick(this.agents) }, 0.2);
      return { resources: decide.pick(TASKS), count: decide.pick([1, 3, 30]), ...place };
    });
    this.allocator.setDemand(`f${framework}`, ROLES[framework], decide.chance(0.25) ? null : requests);
  }

  private recover(share: number): void {
    const filters = this.decide.pick([null, { refuseSeconds: 0 }, { refuseSeconds: 0.2 }]);
    const returned = new Set(this.held.filter(() => this.decide.chance(share)));
    this.held = this.held.filter((offer) => !returned.has(offer));
    for (const { frameworkId, agentId, role, resources } of returned) {
      this.allocator.recoverResources(frameworkId, agentId, role, resources, filters);
    }
  }

  private step(): void {
    const { agents, allocator, decide } = this;
    if (decide.chance(0.3)) allocator.reviveOffers(`f${decide.below(ROLES.length)}`);
    if (decide.chance(0.3)) allocator.suppressOffers(`f${decide.below(ROLES.length)}`);
    if (decide.chance(0.2)) this.setDemand(decide.below(ROLES.length));
    if (decide.chance(0.4)) this.recover(decide.pick([0.05, 0.3, 1]));
    if (decide.chance(0.03)) this.setQuota();
    if (decide.chance(0.1)) this.addAgent();
    if (decide.chance(0.1)) allocator.removeAgent(agents.splice(decide.below(agents.length), 1)[0]);

    const atMs = allocator.clockMs + decide.pick([0, 1, 20]);
    const { offers } = decide.chance(0.5) ? allocator.run(atMs) : allocator.allocate(atMs);
    this.held.push(...offers);
    this.offered.push(offers.map((one) => `${one.frameworkId} ${one.agentId} ${one.resources.toString()}`).join());
  }
}

test('skipping agents changes no offer, and both engines skip the same', async () => {
  const property = fc.property(fc.noShrink(fc.nat()), (seed) => {
    const complete = new Play(seed, { engine: ENGINES.at(-1).factory, incremental: false });
    const plays = ENGINES.map(({ factory }) => new Play(seed, { engine: factory }));
    for (const { offered, allocator } of plays) {
      assert.deepEqual(offered, complete.offered);
      assert.deepEqual(allocator.counters(), plays[0].allocator.counters());
    }
    for (const { allocator } of [complete, ...plays]) allocator.close();
  });
  await fc.assert(property, { numRuns: RUNS });
});
