/** `recoverOffers`: lists of offers have the same effect as the same offers one after the other, or none. */
import assert from 'node:assert/strict';
import { uniform } from '../../src/base/mix32.js';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import type { Filters, Offer } from '../../src/allocator/model.js';
import { MeteError } from '../../src/base/errors.js';
import { Cluster, onEngines, quota, res, reserved, scenario, text, volume } from './fixtures.js';

const FILTERS: readonly (Filters | null)[] = [null, {}, { refuseSeconds: 0 }, { refuseSeconds: 2 }];
const TASK = res('cpus:1;mem:64');
const CAPABILITIES = ['MULTI_ROLE', 'SHARED_RESOURCES'];

/** Agents with ports, reservations and a shared volume; frameworks in roles with quota, one of them in two roles. */
function mixedCluster(engine: EngineFactory): Cluster {
  const c = new Cluster(engine, { seed: 7 });
  c.allocator.updateQuota('c', quota({ cpus: 6 }, { cpus: 9 }));
  for (const [id, roles] of [
    ['f', 'a'],
    ['g', 'a b'],
    ['h', 'b'],
    ['i', 'c'],
  ] as const) {
    c.framework(id, roles, { capabilities: CAPABILITIES });
  }
  c.agents(12, 'cpus:4;mem:1024;ports:[1-9]');
  for (let i = 0; i < 3; i++) c.agent(`r${i}`, res('cpus:2;mem:512').plus(reserved('cpus', 1, 'b')));
  c.agent('v', res('cpus:2;mem:512').plus(volume('b', 'data', 64, true)));
  return c;
}

/** Splits outstanding offers into those that come back, some without a task, and what the frameworks keep for now. */
function split(offers: readonly Offer[], round: number): { back: Offer[]; kept: Offer[] } {
  const back: Offer[] = [];
  const kept: Offer[] = [];
  offers.forEach((offer, i) => {
    const draw = uniform(round, i);
    if (draw < 0.2) {
      kept.push(offer);
    } else if (draw > 0.8 && offer.resources.contains(TASK)) {
      back.push({ ...offer, resources: offer.resources.minus(TASK) });
      kept.push({ ...offer, resources: TASK });
    } else {
      back.push(offer);
    }
  });
  return { back: round % 3 === 0 ? back.reverse() : back, kept };
}

onEngines('a list of offers has the effect of its offers one after the other', (engine) => {
  const [one, many] = [mixedCluster(engine), mixedCluster(engine)];
  let offered = 0;
  for (let round = 0; round < 60; round++) {
    assert.deepEqual(many.after(700), one.after(700), `round ${round}`);
    offered += one.out.length;
    const filters = FILTERS[round % FILTERS.length]!;
    const singles = split(one.out, round);
    for (const { frameworkId, agentId, role, resources } of singles.back) {
      one.allocator.recoverResources(frameworkId, agentId, role, resources, filters, true);
    }
    const list = split(many.out, round);
    many.allocator.recoverOffers(list.back, filters);
    one.out = singles.kept;
    many.out = list.kept;
    assert.deepEqual(many.allocator.snapshot(), one.allocator.snapshot(), `round ${round}`);
    for (const { allocator } of [one, many]) {
      if (round === 20) allocator.updateAgent('s1', { total: res('cpus:1;mem:64') });
      if (round === 30) allocator.suppressOffers('f');
      if (round === 40) allocator.removeAgent('s2');
    }
  }
  assert.ok(offered > 100, `${offered} offers`);
});

scenario('declines in a row keep their own filters, and every other call sees them', (make) => {
  const c = make();
  const { allocator } = c;
  c.framework('f', 'r');
  c.agents(4, 'cpus:4;mem:1024');
  c.now();
  const agents = c.out.map(({ agentId }) => agentId);
  const decline = (at: number, filters: Filters | null): void => {
    allocator.recoverResources('f', agents[at]!, 'r', c.out[at]!.resources, filters);
  };
  const offeredAfter = (ms: number): string[] => c.after(ms).map((line) => line.split(' ')[2]!);
  decline(0, { refuseSeconds: 1.5 });
  decline(1, null);
  decline(2, { refuseSeconds: 2.5 });
  assert.equal(c.metric('offer_filters/roles/r/active'), 2);
  decline(3, { refuseSeconds: 2.5 });
  assert.throws(() => decline(3, null), { code: 'NOT_HELD' });
  allocator.removeAgent(agents[3]!);
  assert.deepEqual([1000, 1000, 1000].map(offeredAfter), [[agents[1]], [agents[0]], [agents[2]]]);
  allocator.close();
  assert.throws(() => decline(0, null), { code: 'UNAVAILABLE' });
});

scenario('an invalid offer is rejected before there are agents', (make) => {
  const attempt = (): void => make().allocator.recoverOffers([{} as Offer]);
  assert.throws(attempt, (error) => error instanceof MeteError && error.field === 'offers[0].frameworkId');
});

scenario('a list with an offer that is not held changes nothing', (make) => {
  const c = make();
  c.framework('f', 'r');
  c.agents(3, 'cpus:4;mem:1024');
  c.now();
  const before = c.allocator.snapshot();
  const [first, second] = c.out;
  const more = { ...second!, resources: res('cpus:5') };
  for (const list of [
    [first, more],
    [first, second, first],
    [first, { ...second, role: 'none' }],
  ]) {
    const attempt = (): void => c.allocator.recoverOffers(list as Offer[], {});
    assert.throws(attempt, (error) => error instanceof MeteError && error.code === 'NOT_HELD');
    assert.deepEqual(c.allocator.snapshot(), before);
  }
  for (const [list, field] of [
    ['f', 'offers'],
    [[first, null], 'offers[1]'],
    [[first, {}], 'offers[1].frameworkId'],
  ]) {
    const attempt = (): void => c.allocator.recoverOffers(list as Offer[]);
    assert.throws(attempt, (error) => error instanceof MeteError && error.field === field);
    assert.deepEqual(c.allocator.snapshot(), before);
  }
  c.allocator.recoverOffers([{ ...first!, agentId: 'gone' }, { ...first!, frameworkId: 'gone' }, ...c.out]);
  assert.equal(text(c.allocator.agent('s1').available), 'cpus:4;mem:1024');
});

onEngines('each of two offers on one agent comes back once, in any order', (engine) => {
  for (const order of ['fg', 'gf']) {
    const c = new Cluster(engine);
    c.framework('f', 'a');
    c.framework('g', 'b');
    c.agent('x', reserved('cpus', 2, 'a').plus(reserved('cpus', 3, 'b')));
    const { allocator } = c;
    const rows = allocator.runRows(0);
    const offers = [rows.offer(0), rows.offer(1)];

    for (const id of order) {
      const { agentId, role, resources } = offers.find(({ frameworkId }) => frameworkId === id)!;
      const recover = (): void => allocator.recoverResources(id, agentId, role, resources);
      recover();
      assert.throws(recover, { code: 'NOT_HELD' });
    }
    assert.throws(() => allocator.recoverRows(rows, null), { code: 'NOT_HELD' });
    assert.deepEqual([...allocator.agent('x').held], []);
  }
});

onEngines('thousands of different offers have the resources of their agents', (engine) => {
  const c = new Cluster(engine);
  c.framework('f', 'a');
  const totalOf = (i: number) => {
    return res(`cpus:${1 + (i % 7)};mem:${64 + i};disk:${64 + i};ports:[${i % 5}-9${i % 3 === 0 ? ',20-30' : ''}]`);
  };
  for (let i = 0; i < 3000; i++) c.agent(String(i), totalOf(i));

  const { offers } = c.allocator.run(0);
  assert.equal(offers.length, 3000);
  for (const { agentId, resources } of offers) assert.equal(resources.toString(), totalOf(Number(agentId)).toString());
});
