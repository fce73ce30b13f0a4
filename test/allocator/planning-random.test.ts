/**
 * The scheduler inside the allocator, on random clusters with frameworks that state durations and others that do not. Both
 * engines, a cache that is made again in each pass, and an allocator that is restored from snapshots make the same
 * offers; and the promises of docs/run/plan.md hold.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { DemandRequest, Offer } from '../../src/allocator/model.js';
import { PLAN_ORDERS } from '../../src/allocator/scheduler/model.js';
import type { AllocatorSnapshot } from '../../src/allocator/snapshot/snapshot-format.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { makeLot } from '../../src/resources/lot.js';
import { Resources } from '../../src/resources/resources.js';
import { topLevelRole } from '../../src/resources/role-name.js';
import { ENGINES } from './engines.js';
import { quantities, quota, res, reserved } from './fixtures.js';

const ROLES = ['a', 'b', 'c/x', 'c/y', 'c'];
const LIMIT = 6;
const GUARANTEE = 2;

const HOUR_MS = 3_600_000;

/** Reservations that an agent may have besides its unreserved resources. */
const RESERVATIONS = [
  res('cpus(a):2'),
  res('cpus(b):2;mem(b):512;ports(b):[21-24]'),
  res('mem(c):512;cpus(c/x):1').plus(reserved('cpus', 1, 'c')),
  res('cpus(a):1;cpus(other):1').plus(reserved('cpus', 1, 'a')),
  reserved('cpus', 1, 'c', 'c/x').plus(reserved('cpus', 1, 'c', 'c/y')),
];

const IN_RACK = { selector: { attribute_name: 'rack' }, predicate: { text_equals: { value: 'r0' } } };

type Seen = Record<'gaps' | 'gangs' | 'kept' | 'others' | 'reserved' | 'ports', number>;

interface Job {
  readonly id: string;
  readonly role: string;
  readonly request: DemandRequest & { readonly durationMs: number };
  waiting: number;
  /** The earliest start that was promised for its next tasks. */
  promisedMs: number;
}

interface Running {
  readonly offer: Offer;
  readonly endMs: number;
}

class World {
  private readonly options: AllocatorOptions[];
  private readonly subjects: HierarchicalAllocator[];
  /** The rack of each agent. */
  private readonly agents = new Map<string, number>();
  private readonly jobs: Job[] = [];
  private running: Running[] = [];
  private readonly hasQuota: boolean;
  private nowMs = 1e12;
  private ids = 0;

  constructor(
    private readonly random: Random,
    /** Nothing happens that may delay a promised start. */
    private readonly isCalm: boolean,
    private readonly hasReservations: boolean,
    private readonly seen: Seen,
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
      this.each((one) => one.updateQuota('c', quota({}, { cpus: LIMIT, mem: 2048 })));
      if (!isCalm) this.each((one) => one.updateQuota('idle', quota({ cpus: GUARANTEE })));
    }
    this.each((one) => one.updateWeights([{ role: 'b', weight: 2 }]));
    for (const role of ROLES) {
      const capabilities = role === 'c/y' ? [] : ['RESERVATION_REFINEMENT'];
      this.each((one) => one.addFramework({ id: role, roles: [role], capabilities, demand: { [role]: [] } }));
    }
    if (random.chance(0.6)) this.each((one) => one.addFramework({ id: 'all', roles: ['other'] }));
    const demand = { a: [{ resources: quantities({ cpus: 1 }), count: 30 }] };
    if (random.chance(0.4)) this.each((one) => one.addFramework({ id: 'some', roles: ['a'], demand }));
  }

  private each(call: (allocator: HierarchicalAllocator) => unknown): void {
    for (const subject of this.subjects) call(subject);
  }

  private addAgent(): void {
    const { random } = this;
    const [id, rack] = [`s${++this.ids}`, random.whole(0, 1)];
    this.agents.set(id, rack);
    // A reservation that is added later could be more than the limit of its role leaves.
    const mayReserve = this.hasReservations && this.jobs.length === 0 && random.chance(0.6);
    const unreserved = res(`cpus:${random.pick([2, 4, 8])};mem:1024;ports:[1-6]`);
    const total = mayReserve ? unreserved.plus(random.pick(RESERVATIONS)) : unreserved;
    this.each((one) => one.addAgent({ id, total, attributes: parseAttributes(`rack:r${rack}`) }));
  }

  private state(role: string): void {
    const jobs = this.jobs.filter((job) => job.role === role && job.waiting > 0);
    const requests = jobs.map(({ request, waiting }) => ({ ...request, count: waiting }));
    this.each((one) =>
      one.setDemand(
        role,
        role,
        requests.sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0)),
      ),
    );
  }

  private arrive(): void {
    const { random, isCalm } = this;
    const [id, role, count] = [`j${++this.ids}`, random.pick(ROLES), random.pick([1, 1, 2, 3, 5])];
    const gang = count > 1 && random.chance(0.6);
    const request = {
      id,
      count,
      resources: quantities({ cpus: random.whole(1, 2), ...random.pick([{}, { mem: 256 }, { ports: 2 }]) }),
      durationMs: Math.ceil(1000 * 10 ** (2.5 * random.unit())),
      ...(gang ? { gang, ...(random.chance(0.5) ? { near: 'rack' } : {}) } : {}),
      ...(!isCalm && random.chance(0.2) ? { priority: 1 } : {}),
      ...(!gang && random.chance(0.15) ? { agentId: random.pick([...this.agents.keys()]) } : {}),
      ...(random.chance(0.15) ? { constraints: { groups: [{ attribute_constraints: [IN_RACK] }] } } : {}),
    };
    this.jobs.push({ id, role, request, waiting: count, promisedMs: Infinity });
    this.state(role);
  }

  private disturb(): void {
    const { random } = this;
    const [id, role] = [random.pick([...this.agents.keys()]), random.pick(ROLES)];
    const choice = random.whole(0, 9);
    if (choice === 0) this.addAgent();
    else if (choice === 1 && !this.hasQuota && this.agents.size > 2) {
      this.agents.delete(id);
      this.running = this.running.filter(({ offer }) => offer.agentId !== id);
      this.each((one) => one.removeAgent(id));
    } else if (choice === 2) this.each((one) => one.suppressOffers(role));
    else if (choice === 3) this.each((one) => one.reviveOffers(role));
    else if (choice === 4) this.each((one) => one.deactivateAgent(id));
    else if (choice === 5) for (const agent of this.agents.keys()) this.each((one) => one.activateAgent(agent));
    else if (choice === 6) {
      const weight = random.pick([0.5, 1, 3]);
      this.each((one) => one.updateWeights([{ role, weight }]));
    } else if (choice === 7 && !this.hasQuota) this.changeReservation(id, topLevelRole(role));
    else {
      const others = this.running.filter(({ offer }) => offer.planned === undefined);
      const ends = others.map(({ offer, endMs }) => ({ ...offer, endMs: endMs + random.whole(-20_000, 20_000) }));
      this.each((one) => one.expectEnds(ends));
    }
  }

  /** An operator reserves a free cpu, or unreserves one. */
  private changeReservation(id: string, role: string): void {
    const { available } = this.subjects[0]!.agent(id);
    const resources = reserved('cpus', 1, role);
    const type = available.contains(resources) ? 'UNRESERVE' : 'RESERVE';
    if (type === 'RESERVE' && !available.contains(res('cpus:1'))) return;
    this.each((one) => one.updateAvailable(id, [{ type, resources }]));
  }

  step(place: string): void {
    const { random, subjects } = this;
    const promises = this.jobs.map(({ promisedMs }) => (promisedMs > this.nowMs ? promisedMs : Infinity));
    const ends = this.running.map(({ endMs }) => endMs);
    this.nowMs = Math.min(this.nowMs + random.pick([0, 100, 1000, 20_000]), ...ends, ...promises);
    // Requests become overdue.
    if (!this.isCalm && random.chance(0.01)) this.nowMs += 50 * HOUR_MS;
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
    for (const one of subjects) one.queue.checkInvariants();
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
      assert.equal(cpus, request.count * request.resources.get('cpus')!, place);
      const racks = new Set(own.map(({ agentId }) => this.agents.get(agentId)));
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
      assert.ok(job.request.constraints === undefined || this.agents.get(offer.agentId) === 0, place);
      assert.ok(offer.resources.allocatableTo(offer.role).equals(offer.resources), `${place}: reserved for others`);
      if (!offer.resources.unreserved().equals(offer.resources)) this.seen.reserved++;
      if (offer.unavailability !== null) this.seen.gaps++;
      if (job.promisedMs < Infinity) this.seen.kept++;
      job.promisedMs = Infinity;
      if (!isCalm && offer.gang === undefined && random.chance(0.1)) {
        this.each((one) => one.recoverOffers([offer], {}));
        continue;
      }
      const tasks = offer.resources.get('cpus') / job.request.resources.get('cpus')!;
      job.waiting -= tasks;
      assert.ok(job.waiting >= 0, `${place}: too many tasks are offered`);
      const part = random.pick(isCalm ? [0.3, 1] : [0.3, 1, 1, 3]);
      const used = job.request.resources.has('ports') ? this.returnPorts(offer, 2 * tasks, place) : offer;
      this.running.push({ offer: used, endMs: nowMs + Math.ceil(planned.durationMs * part) });
    }
  }

  /** The tasks use the first ports of an offer. */
  private returnPorts(offer: Offer, count: number, place: string): Offer {
    const ports = offer.resources.lots.flatMap(({ descriptor, ranges }) => {
      const numbers = Array.from({ length: 24 }, (_, i) => i + 1).filter((port) => {
        return ranges.some((begin, at) => at % 2 === 0 && begin <= port && port <= ranges[at + 1]!);
      });
      return numbers.map((port) => makeLot(descriptor, 0, [port, port], [], 1));
    });
    assert.ok(ports.length >= count, `${place}: too few ports`);
    this.seen.ports++;
    const unused = Resources.of(ports.slice(count));
    if (!unused.isEmpty) this.each((one) => one.recoverOffers([{ ...offer, resources: unused }], null));
    return { ...offer, resources: offer.resources.minus(unused) };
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
      free += available.unreserved().get('cpus');
    }
    if (!this.hasQuota) return;
    const left = Math.max(0, 1000 * LIMIT - (this.subjects[0]!.role('c').reserved.get('cpus') ?? 0));
    assert.ok(
      sumOf(({ role }) => topLevelRole(role) === 'c')
        .unreserved()
        .get('cpus') <= left,
      `${place}: limit`,
    );
    assert.ok(this.isCalm || free >= 1000 * GUARANTEE, `${place}: headroom`);
  }

  private checkPromises(place: string): void {
    for (const job of this.jobs) assert.ok(job.promisedMs > this.nowMs, `${place}: ${job.id} has not started in time`);

    const [allocator] = this.subjects;
    for (const role of ROLES) {
      for (const [index, { id }] of allocator.demand(role, role).requests.entries()) {
        const start = allocator.plannedStart(role, role, index);
        const job = this.jobs.find((one) => one.id === id);
        if (start?.isPromised === true) job.promisedMs = Math.min(job.promisedMs, start.startMs);
      }
    }
  }

  close(): void {
    for (const subject of this.subjects) subject.close();
  }
}

const SEEDS = Number(process.env['METE_PLAN_SEEDS'] ?? 6);

function play(firstSeed: number, isCalm: boolean): Seen {
  const seen = { gaps: 0, gangs: 0, kept: 0, others: 0, reserved: 0, ports: 0 };
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
    const world = new World(createRandom(seed), isCalm, seed % 2 === 1, seen);
    for (let step = 0; step < 100; step++) world.step(`seed ${seed}, step ${step}`);
    world.close();
  }
  return seen;
}

test('engines, complete passes and restored allocators decide alike while the cluster changes', () => {
  const seen = play(1, false);
  assert.ok(seen.gaps > 5 && seen.gangs > 20 && seen.others > 50 && seen.reserved > 20, JSON.stringify(seen));
});

test('neither lent gaps nor frameworks without durations delay a promised start', () => {
  const seen = play(1001, true);
  assert.ok(seen.gaps > 5 && seen.kept > 30 && seen.reserved > 20 && seen.ports > 20, JSON.stringify(seen));
});
