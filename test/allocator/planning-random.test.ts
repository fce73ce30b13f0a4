/**
 * The plan inside the allocator, on random clusters with frameworks that state durations and others that do not. Both
 * engines, a board that is made again in each run, and an allocator that is restored from snapshots make the same
 * offers; and the invariants of docs/plan.md hold.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { Offer, PlainDemandRequest } from '../../src/allocator/model.js';
import { PLAN_ORDERS } from '../../src/allocator/plan/plan-model.js';
import type { AllocatorSnapshot } from '../../src/allocator/snapshot-format.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { Resources } from '../../src/resources/resources.js';
import { topLevelRole } from '../../src/resources/role-name.js';
import { ENGINES } from './engines.js';
import { quota, res } from './fixtures.js';

const ROLES = ['a', 'b', 'c/x', 'c/y', 'c'];
const LIMIT = 6;
const GUARANTEE = 2;

interface Job {
  readonly id: string;
  readonly role: string;
  readonly request: PlainDemandRequest & { readonly durationMs: number };
  waiting: number;
  /** The earliest start that was promised for its next tasks. */
  promisedMs: number;
}

interface Running {
  readonly offer: Offer;
  readonly endMs: number;
}

class World {
  readonly seen = { gaps: 0, gangs: 0, kept: 0, others: 0 };
  private readonly options: AllocatorOptions[];
  private readonly subjects: HierarchicalAllocator[];
  private readonly agents = new Map<string, { readonly cpus: number; readonly rack: number }>();
  private readonly jobs: Job[] = [];
  private running: Running[] = [];
  private readonly hasQuota: boolean;
  private nowMs = 1e12;
  private ids = 0;

  constructor(
    private readonly random: Random,
    /** Nothing happens that may delay a promised start. */
    private readonly isCalm: boolean,
  ) {
    const planOrder = isCalm ? 'fifo' : random.pick(PLAN_ORDERS);
    const roleSorter = random.pick(['drf', 'drf', 'hdrf', 'usage'] as const);
    const first = { planOrder, roleSorter, engine: ENGINES[0]!.factory };
    this.options = [first, { ...first, engine: ENGINES.at(-1)!.factory }, { ...first, incremental: false }, first];
    this.subjects = this.options.map((options) => new HierarchicalAllocator(options));
    this.each((one) => one.run(this.nowMs));
    for (let i = random.whole(2, 6); i > 0; i--) this.addAgent();
    this.hasQuota = random.chance(0.4);
    if (this.hasQuota) {
      this.each((one) => one.updateQuota('c', quota({}, { cpus: LIMIT })));
      if (!isCalm) this.each((one) => one.updateQuota('idle', quota({ cpus: GUARANTEE })));
    }
    this.each((one) => one.updateWeights([{ role: 'b', weight: 2 }]));
    for (const role of ROLES) this.each((one) => one.addFramework({ id: role, roles: [role], demand: { [role]: [] } }));
    if (random.chance(0.6)) this.each((one) => one.addFramework({ id: 'all', roles: ['other'] }));
    const demand = { a: [{ resources: new Map([['cpus', 1000]]), count: 30, gang: false }] };
    if (random.chance(0.4)) this.each((one) => one.addFramework({ id: 'some', roles: ['a'], demand }));
  }

  private each(call: (allocator: HierarchicalAllocator) => unknown): void {
    for (const subject of this.subjects) call(subject);
  }

  private addAgent(): void {
    const [id, cpus, rack] = [`s${++this.ids}`, this.random.pick([2, 4, 8]), this.random.whole(0, 1)];
    this.agents.set(id, { cpus, rack });
    const total = res(`cpus:${cpus};mem:1024;ports:[1-20]`);
    this.each((one) => one.addAgent({ id, total, attributes: parseAttributes(`rack:r${rack}`) }));
  }

  private state(role: string): void {
    const jobs = this.jobs.filter((job) => job.role === role && job.waiting > 0);
    const requests = jobs.map(({ request, waiting }) => ({ ...request, count: waiting }));
    this.each((one) => one.setDemand(role, role, requests.sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0))));
  }

  private arrive(): void {
    const { random, isCalm } = this;
    const [id, role, count] = [`j${++this.ids}`, random.pick(ROLES), random.pick([1, 1, 2, 3, 5])];
    const gang = count > 1 && random.chance(0.6);
    const request = {
      id,
      count,
      resources: { cpus: random.whole(1, 2), ...random.pick([{}, { mem: 256 }, isCalm ? {} : { ports: 2 }]) },
      durationMs: Math.ceil(1000 * 10 ** (2.5 * random.unit())),
      ...(gang ? { gang, ...(random.chance(0.5) ? { near: 'rack' } : {}) } : {}),
      ...(!isCalm && random.chance(0.2) ? { priority: 1 } : {}),
      ...(!gang && random.chance(0.15) ? { agentId: random.pick([...this.agents.keys()]) } : {}),
    };
    this.jobs.push({ id, role, request, waiting: count, promisedMs: Infinity });
    this.state(role);
  }

  private disturb(): void {
    const { random } = this;
    const [id, role] = [random.pick([...this.agents.keys()]), random.pick(ROLES)];
    const choice = random.whole(0, 5);
    if (choice === 0) this.addAgent();
    else if (choice === 1 && !this.hasQuota && this.agents.size > 2) {
      this.agents.delete(id);
      this.running = this.running.filter(({ offer }) => offer.agentId !== id);
      this.each((one) => one.removeAgent(id));
    } else if (choice === 2) this.each((one) => one.suppressOffers(role));
    else if (choice === 3) this.each((one) => one.reviveOffers(role));
    else {
      const others = this.running.filter(({ offer }) => offer.planned === undefined);
      const ends = others.map(({ offer, endMs }) => ({ ...offer, endMs: endMs + random.whole(-20_000, 20_000) }));
      this.each((one) => one.expectEnds(ends));
    }
  }

  step(place: string): void {
    const { random, subjects } = this;
    const promises = this.jobs.map(({ promisedMs }) => (promisedMs > this.nowMs ? promisedMs : Infinity));
    const ends = this.running.map(({ endMs }) => endMs);
    this.nowMs = Math.min(this.nowMs + random.pick([0, 100, 1000, 20_000]), ...ends, ...promises);
    for (const { offer } of this.running.filter(({ endMs }) => endMs <= this.nowMs)) {
      const { frameworkId, agentId, role, resources, planned } = offer;
      if (this.isCalm || random.chance(0.8)) this.each((one) => one.moveEnd(offer, planned?.endMs ?? 0, Infinity));
      this.each((one) => one.recoverResources(frameworkId, agentId, role, resources));
    }
    this.running = this.running.filter(({ endMs }) => endMs > this.nowMs);
    if (random.chance(0.4) && this.jobs.filter(({ waiting }) => waiting > 0).length < 12) this.arrive();
    if (!this.isCalm && random.chance(0.15)) this.disturb();
    if (random.chance(0.15)) {
      const snapshot = JSON.parse(JSON.stringify(subjects[3]!.snapshot())) as AllocatorSnapshot;
      assert.deepEqual(snapshot.plan, subjects[0]!.snapshot().plan, place);
      subjects[3] = HierarchicalAllocator.restore(snapshot, this.options[3]!);
    }
    const [offers, ...others] = subjects.map((one) => one.allocate(this.nowMs).offers);
    for (const [i, own] of others.entries()) {
      assert.equal(JSON.stringify(own), JSON.stringify(offers), `${place}, subject ${i + 1}`);
    }
    this.checkGangs(offers!, place);
    this.respond(offers!, place);
    this.checkAmounts(place);
    if (this.isCalm) this.checkPromises(place);
  }

  private checkGangs(offers: readonly Offer[], place: string): void {
    for (const gang of new Set(offers.flatMap((offer) => offer.gang ?? []))) {
      const own = offers.filter((offer) => offer.gang === gang);
      const { request } = this.jobs.find(({ id }) => id === own[0]!.planned!.request)!;
      const cpus = own.reduce((sum, { resources }) => sum + resources.get('cpus'), 0);
      assert.equal(cpus, 1000 * request.count * request.resources['cpus']!, place);
      const racks = new Set(own.map(({ agentId }) => this.agents.get(agentId)!.rack));
      assert.ok(request.near === undefined || racks.size === 1, place);
      this.seen.gangs++;
    }
  }

  private respond(offers: readonly Offer[], place: string): void {
    const { random, nowMs, isCalm } = this;
    for (const offer of offers) {
      const { planned } = offer;
      if (planned === undefined) {
        assert.equal(offer.unavailability, null, `${place}: a gap is lent without a duration`);
        this.seen.others++;
        if (random.chance(0.6)) this.each((one) => one.recoverOffers([offer], { refuseSeconds: 30 }));
        else this.running.push({ offer, endMs: nowMs + random.whole(1, 100_000) });
        continue;
      }
      const job = this.jobs.find(({ id }) => id === planned.request)!;
      assert.equal(offer.agentId, job.request.agentId ?? offer.agentId, place);
      assert.ok(planned.endMs <= (offer.unavailability?.startMs ?? Infinity), `${place}: the gap is too short`);
      if (offer.unavailability !== null) this.seen.gaps++;
      if (job.promisedMs < Infinity) this.seen.kept++;
      job.promisedMs = Infinity;
      if (!isCalm && offer.gang === undefined && random.chance(0.1)) {
        this.each((one) => one.recoverOffers([offer], {}));
        continue;
      }
      job.waiting -= offer.resources.get('cpus') / 1000 / job.request.resources['cpus']!;
      assert.ok(job.waiting >= 0, `${place}: too many tasks are offered`);
      const part = random.pick(isCalm ? [0.3, 1] : [0.3, 1, 1, 3]);
      this.running.push({ offer, endMs: nowMs + Math.ceil(planned.durationMs * part) });
    }
  }

  private checkAmounts(place: string): void {
    const sumOf = (isMeant: (offer: Offer) => boolean): Resources => {
      const offers = this.running.map(({ offer }) => offer).filter(isMeant);
      return offers.reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);
    };
    let free = 0;
    for (const id of this.agents.keys()) {
      const { total, available } = this.subjects[0]!.agent(id);
      assert.ok(available.plus(sumOf(({ agentId }) => agentId === id)).equals(total), `${place}: agent ${id}`);
      free += available.get('cpus');
    }
    if (!this.hasQuota) return;
    assert.ok(sumOf(({ role }) => topLevelRole(role) === 'c').get('cpus') <= 1000 * LIMIT, `${place}: limit`);
    assert.ok(this.isCalm || free >= 1000 * GUARANTEE, `${place}: headroom`);
  }

  /** In the order `fifo`, the promise of a role belongs to its oldest request. */
  private checkPromises(place: string): void {
    for (const job of this.jobs) assert.ok(job.promisedMs > this.nowMs, `${place}: ${job.id} has not started in time`);
    const { plan, frameworks } = this.subjects[0]!.snapshot();
    const starts = plan?.starts ?? [];
    for (const { id, demand = {} } of frameworks) {
      for (const request of demand[id] ?? []) {
        const start = starts.find(({ serial, isPromised }) => isPromised && serial === request.ticket!.serial);
        const job = this.jobs.find((one) => one.id === request.id)!;
        if (start !== undefined) job.promisedMs = Math.min(job.promisedMs, start.slots[0]!.startMs);
      }
    }
  }

  close(): void {
    this.each((one) => one.close());
  }
}

const SEEDS = Number(process.env['METE_PLAN_SEEDS'] ?? 8);

function play(firstSeed: number, isCalm: boolean): World['seen'] {
  const seen = { gaps: 0, gangs: 0, kept: 0, others: 0 };
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
    const world = new World(createRandom(seed), isCalm);
    for (let step = 0; step < 100; step++) world.step(`seed ${seed}, step ${step}`);
    world.close();
    for (const name of ['gaps', 'gangs', 'kept', 'others'] as const) seen[name] += world.seen[name];
  }
  return seen;
}

test('engines, complete runs and restored allocators plan alike, within quotas, while the cluster changes', () => {
  const { gaps, gangs, others } = play(1, false);
  assert.ok(gaps > 5 && gangs > 20 && others > 50, JSON.stringify({ gaps, gangs, others }));
});

test('neither lent gaps nor frameworks without durations delay a promised start', () => {
  const { gaps, kept } = play(1001, true);
  assert.ok(gaps > 5 && kept > 30, JSON.stringify({ gaps, kept }));
});
