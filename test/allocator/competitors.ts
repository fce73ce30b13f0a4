/** Clusters in which frameworks with stated demand compete. */
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { DemandRequest, Offer } from '../../src/allocator/model.js';
import { limitsFromRecord } from '../../src/resources/limits.js';
import { quantitiesFromRecord } from '../../src/resources/quantities.js';
import { type Numbers, res } from './fixtures.js';
import { Decisions } from './model/decisions.js';
import { offeredText } from './model/state-text.js';
import type { Subject } from './model/subject.js';

export interface Competitor extends Partial<DemandRequest> {
  readonly role: string;
  readonly task: Numbers;
}

export function times<T>(length: number, make: (i: number) => T): T[] {
  return Array.from({ length }, (_, i) => make(i));
}

function populate(allocator: Subject, agents: readonly string[], competitors: readonly Competitor[]): void {
  agents.forEach((total, i) => allocator.addAgent({ id: `a${i}`, total: res(total) }));
  competitors.forEach(({ role, task, ...more }, i) => {
    const request = { resources: quantitiesFromRecord(task), count: 100_000, ...more };
    allocator.addFramework({ id: `f${i}`, roles: [role], demand: { [role]: [request] } });
  });
}

export function setQuota(allocator: Subject, role: string, guarantees: Numbers, limits: Numbers): void {
  allocator.updateQuota(role, { guarantees: quantitiesFromRecord(guarantees), limits: limitsFromRecord(limits) });
}

export class Cluster {
  readonly allocator: HierarchicalAllocator;
  readonly offers: Offer[] = [];

  constructor(
    engine: EngineFactory,
    private readonly agents: readonly string[],
    private readonly competitors: readonly Competitor[],
  ) {
    this.allocator = new HierarchicalAllocator({ engine });
    populate(this.allocator, agents, competitors);
  }

  hasRoomFor(task: Numbers): boolean {
    return this.agents.some((total, i) => {
      const offers = this.offers.filter(({ agentId }) => agentId === `a${i}`);
      const free = offers.reduce((left, { resources }) => left.minus(resources), res(total));
      return Object.entries(task).every(([name, amount]) => free.get(name) >= 1000 * amount);
    });
  }

  /** Runs a cycle, and returns the tasks that each competitor has been offered so far. */
  tasks(): number[] {
    this.offers.push(...this.allocator.allocate(0).offers);
    return this.competitors.map(({ task }, i) => {
      const own = this.offers.filter(({ frameworkId }) => frameworkId === `f${i}`);
      return Math.round(own.reduce((cpus, { resources }) => cpus + resources.get('cpus') / 1000, 0) / task['cpus']!);
    });
  }
}

/** The offers of three cycles on a random cluster with competing demands; some offers are declined. */
export function randomOffers(seed: number, allocator: Subject, mostAgents = 12): string[] {
  const decide = new Decisions(seed);
  const totals = ['cpus:4;mem:512', 'cpus:6;mem:256;ports:[1-3,7-8]', 'cpus:3;cpus(a):2;mem:512', 'cpus:17;mem:8192'];
  const shapes: Numbers[] = [{ cpus: 1, mem: 32 }, { cpus: 1, ports: 2 }, { cpus: 0.5, mem: 128 }, { cpus: 2 }];
  const usedShapes = shapes.slice(0, decide.pick([1, 4]));
  const agents = times(1 + decide.below(mostAgents), () => decide.pick(totals));
  const competitors = times(2 + decide.below(3), () => ({
    role: decide.pick(['a', 'a', 'b', 'b', 'c', 'a/x']),
    task: decide.pick(usedShapes),
    count: decide.pick([2, 5, 50]),
    ...decide.partly({ gang: true, agentId: 'a0', priority: 1 }, 0.07),
  }));

  populate(allocator, agents, competitors);
  allocator.updateWeights([{ role: 'b', weight: decide.pick([1, 2]) }]);
  if (decide.chance(0.2)) allocator.addFramework({ id: 'plain', roles: ['b'] });
  if (decide.chance(0.3)) setQuota(allocator, 'a', { cpus: 1 + decide.below(20) }, {});
  if (decide.chance(0.3)) setQuota(allocator, 'b', {}, { cpus: 1 + decide.below(20) });

  return [1000, 2000, 3000].flatMap((atMs) => {
    const allocation = allocator.run(atMs);
    for (const { frameworkId, agentId, role, resources } of allocation.offers.filter(() => decide.chance(0.5))) {
      allocator.recoverResources(frameworkId, agentId, role, resources, { refuseSeconds: decide.pick([0, 5]) });
    }
    return offeredText(allocation);
  });
}
