/** The batch interface: it has the effect of the single calls, as the oracle makes them, or no effect. */
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { Filters, OfferRows } from '../../src/allocator/model.js';
import { uniform } from '../../src/base/mix32.js';
import { OracleAllocator } from '../oracle/allocator.js';
import { onEngines, quota, res, reserved, scenario, volume } from './fixtures.js';
import { offeredText, stateText } from './model/state-text.js';

const TOTALS = [
  res('cpus:4;mem:1024;ports:[1-9]'),
  res('cpus:1;mem:128'),
  res('cpus:2;mem:512').plus(reserved('cpus', 1, 'b')),
  res('cpus:2;mem:512').plus(volume('b', 'data', 64, true)),
];
const TASK = res('cpus:1;mem:64');
const FILTERS: readonly (Filters | null)[] = [null, {}, { refuseSeconds: 0 }, { refuseSeconds: 2 }];
const FRAMEWORKS = [
  ['f', 'a'],
  ['g', 'a'],
  ['h', 'b'],
  ['i', 'c'],
] as const;

function rowsOf({ count }: OfferRows): number[] {
  return Array.from({ length: count }, (_, row) => row);
}

/** Plays rounds of random batches. The state is read only at the end: reading it gives every agent a record. */
function play(allocator: HierarchicalAllocator, oracle: OracleAllocator, seed: number): number {
  let draws = 0;
  const chance = (share: number): boolean => uniform(seed, draws++) < share;
  const pick = <T>(list: readonly T[]): T => list[Math.floor(uniform(seed, draws++) * list.length)]!;
  let agents: string[] = [];
  let open: { offers: OfferRows; rows: number[] }[] = [];
  let recovered = 0;
  for (let round = 0; round < 12; round++) {
    const ids = [0, 1, 2, 3].filter(() => chance(0.6)).map((i) => `s${round}.${i}`);
    const isAlike = chance(0.4);
    const used = ids.map(() => {
      const all = [...FRAMEWORKS, ['unknown', 'a'] as const];
      const holders = isAlike ? [pick(all)] : all.filter(() => chance(0.15));
      return holders.map(([frameworkId, role]) => ({ frameworkId, role, resources: TASK }));
    });
    const common = { total: pick(TOTALS), active: chance(0.9), unavailability: chance(0.1) ? { startMs: 5 } : null };
    allocator.addAgents({ ids, used, ...common });
    ids.forEach((id, row) => oracle.addAgent({ id, used: used[row]!, ...common }));
    if (!common.active) for (const id of ids) oracle.deactivateAgent(id);
    agents.push(...ids);
    const updated = chance(0.3) ? [...ids, ...ids] : agents.filter(() => chance(0.1));
    const update = { total: pick(TOTALS.slice(0, 2)), ...(chance(0.3) ? { hostname: `h${round}` } : {}) };
    allocator.updateAgents(updated, update);
    for (const id of updated) oracle.updateAgent(id, update);
    const removed = agents.filter(() => chance(0.05));
    for (const id of removed) for (const subject of [allocator, oracle]) subject.removeAgent(id);
    agents = agents.filter((id) => !removed.includes(id));

    const offers = allocator.runRows(round * 1000);
    const seen = { offers: rowsOf(offers).map((row) => offers.offer(row)), inverseOffers: offers.inverseOffers };
    assert.deepEqual(offeredText(seen), offeredText(oracle.run(round * 1000)), `seed ${seed}, round ${round}`);
    open = [...open, { offers, rows: rowsOf(offers) }].map(({ offers: run, rows }) => {
      const back = rows.filter(() => chance(0.7));
      const filters = pick(FILTERS);
      allocator.recoverRows(run, back.length === run.count ? null : Int32Array.from(back), filters);
      for (const row of back) {
        oracle.recoverResources(run.frameworkId(row), run.agentId(row), run.role(row), run.resources(row), filters);
      }
      recovered += back.length;
      return { offers: run, rows: rows.filter((row) => !back.includes(row)) };
    });
  }
  assert.deepEqual(stateText(allocator, { shares: true }), stateText(oracle, { shares: true }), `seed ${seed}`);
  return recovered;
}

onEngines('batches and rows have the effect of single calls on the oracle', (engine) => {
  let recovered = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const [allocator, oracle] = [new HierarchicalAllocator({ engine, seed }), new OracleAllocator({ seed })];
    for (const subject of [allocator, oracle]) {
      if (seed % 3 === 0) subject.updateQuota('c', quota({ cpus: 3 }, { cpus: 5 }));
      if (seed % 3 === 1) subject.recover(seed % 8, new Map([['c', quota({ cpus: 1 }, { cpus: 5 })]]));
      for (const [id, role] of FRAMEWORKS) {
        subject.addFramework({ id, roles: [role], capabilities: ['MULTI_ROLE', 'SHARED_RESOURCES'] });
      }
    }
    recovered += play(allocator, oracle, seed);
    allocator.close();
  }
  assert.ok(recovered > 1500, `${recovered} rows`);
});

scenario('a batch that fills the buffer of the engine several times has the effect of single calls', (make) => {
  const ids = Array.from({ length: 7000 }, (_, i) => `s${i}`);
  const used = ids.map((_, i) => [{ frameworkId: i % 3 === 0 ? 'f' : 'g', role: 'a', resources: TASK }]);
  const total = TOTALS[0]!;
  const update = { total: total.plus(res('cpus:1;gpus:1')) };
  const [inBatch, single] = [true, false].map((isBatch) => {
    const c = make();
    const { allocator } = c;
    for (const id of ['f', 'g']) c.framework(id, 'a');
    if (isBatch) allocator.addAgents({ ids, used, total });
    else ids.forEach((id, row) => allocator.addAgent({ id, used: used[row]!, total }));
    const first = allocator.run(0);
    allocator.recoverOffers(first.offers);
    if (isBatch) allocator.updateAgents(ids.slice(1000), update);
    else for (const id of ids.slice(1000)) allocator.updateAgent(id, update);
    const second = allocator.allocate(1);
    // Neither framework can use agents with GPUs.
    assert.deepEqual([first.offers.length, second.offers.length], [7000, 1000]);
    return [offeredText(first), offeredText(second)];
  });
  assert.deepEqual(inBatch, single);
});

scenario('many rows of the latest run are recovered as by single calls, in any order', (make) => {
  const ids = Array.from({ length: 1000 }, (_, i) => `s${i}`);
  const uses = [TASK, TASK, res('cpus:2'), TASK];
  const used = ids.map((_, i) => [{ frameworkId: 'f', role: i % 5 === 0 ? 'b' : 'a', resources: uses[i % 4]! }]);
  const even = ids.map((_, row) => row).filter((row) => row % 2 === 0);

  for (const rows of [null, even, [...even].reverse()]) {
    const [inBatch, single] = [true, false].map((isBatch) => {
      const c = make();
      const { allocator } = c;
      for (const id of ['f', 'g']) c.framework(id, 'a');
      if (isBatch) allocator.addAgents({ ids, used, total: TOTALS[0]! });
      else ids.forEach((id, row) => allocator.addAgent({ id, used: used[row]!, total: TOTALS[0]! }));

      const offers = allocator.runRows(0);
      if (isBatch) allocator.recoverRows(offers, rows, {});
      for (const row of isBatch ? [] : (rows ?? rowsOf(offers))) allocator.recoverOffers([offers.offer(row)], {});

      const next = allocator.allocate(1);
      assert.equal(next.offers.length, rows?.length ?? ids.length);
      return [offeredText(next), stateText(allocator, { shares: true })];
    });
    assert.deepEqual(inBatch, single);
  }
});

scenario('a batch with one bad item changes nothing', (make) => {
  const c = make();
  const { allocator } = c;
  const total = TOTALS[0]!;
  c.framework('f', 'a');
  allocator.addAgents({ ids: ['a', 'b'], total });
  const offers = allocator.runRows(0);
  const before = JSON.stringify(allocator.snapshot());
  const add = (batch: object) => (): void => allocator.addAgents({ ids: ['x', 'y'], total, ...batch });
  const use = { frameworkId: 'f', role: 'a', resources: TASK };
  const cases: [call: () => unknown, code: string, field: string][] = [
    [add({ ids: ['x', 'a'] }), 'ALREADY_EXISTS', 'ids'],
    [add({ ids: ['x', 'y', 'x'] }), 'ALREADY_EXISTS', 'ids'],
    [add({ ids: ['x', ''] }), 'INVALID_ARGUMENT', 'ids[1]'],
    [add({ ids: 'xy' }), 'INVALID_ARGUMENT', 'ids'],
    [add({ hostnames: ['h'] }), 'INVALID_ARGUMENT', 'hostnames.length'],
    [add({ attributeLists: [[]] }), 'INVALID_ARGUMENT', 'attributeLists.length'],
    [add({ attributeLists: [[], 'rack:r1'] }), 'INVALID_ARGUMENT', 'attributeLists[1]'],
    [add({ attributeLists: [[], []], attributes: [] }), 'INVALID_ARGUMENT', 'attributes'],
    [add({ used: [[use]] }), 'INVALID_ARGUMENT', 'used.length'],
    [add({ used: [[use], use] }), 'INVALID_ARGUMENT', 'used[1]'],
    [add({ used: [[use], [{ ...use, frameworkId: 7 }]] }), 'INVALID_ARGUMENT', 'used[1][0].frameworkId'],
    [add({ total: 'cpus:1' }), 'INVALID_ARGUMENT', 'total'],
    [add({ total: res('cpus:5000000000000') }), 'LIMIT_EXCEEDED', 'total: cpus'],
    [() => allocator.updateAgents(['a', 'z'], { total: TASK }), 'UNKNOWN_AGENT', 'ids'],
    [() => allocator.updateAgents(['a', 'b'], { total: res('cpus:5000000000000') }), 'LIMIT_EXCEEDED', 'total: cpus'],
    [() => allocator.recoverRows(offers, [0, 2]), 'INVALID_ARGUMENT', 'rows'],
    [() => allocator.recoverRows(offers, [0, 0.5]), 'INVALID_ARGUMENT', 'rows'],
    [() => allocator.recoverRows(offers, { refuseSeconds: 5 } as never), 'INVALID_ARGUMENT', 'rows'],
    [() => allocator.recoverRows([] as never), 'INVALID_ARGUMENT', 'offers'],
    [() => allocator.recoverRows(offers, [1, 0, 1], {}), 'NOT_HELD', 'row 1'],
    [() => offers.agentId(2), 'INVALID_ARGUMENT', 'row'],
  ];
  for (const [call, code, field] of cases) {
    assert.throws(call, { code, field });
    assert.equal(JSON.stringify(allocator.snapshot()), before, field);
  }
  allocator.addAgents({ ids: ['y', 'x'], total });
  allocator.recoverRows(offers);
  assert.equal(allocator.allocateRows(1).count, 4);
});

scenario('a row of a removed agent does not release the agent that got its number', (make) => {
  const c = make();
  const { allocator } = c;
  c.framework('f', 'a');
  allocator.addAgents({ ids: ['old'], total: TASK });
  const first = allocator.runRows(0);
  allocator.removeAgent('old');
  allocator.addAgents({ ids: ['new'], total: TASK });
  assert.equal(allocator.runRows(0).agentId(0), 'new');
  allocator.recoverRows(first, null, {});
  assert.equal(first.agentId(0), 'old');
  assert.ok(allocator.agent('new').available.isEmpty);
});

scenario('a table whose agents were offered again in part is not recovered', (make) => {
  const c = make();
  const { allocator } = c;
  for (const id of ['f', 'g']) c.framework(id, 'a');
  allocator.addAgents({ ids: ['s1', 's2', 's3'], total: TASK });
  const first = allocator.runRows(0);
  allocator.recoverRows(first, [1], {});
  const second = allocator.allocateRows(1);
  assert.equal(second.agentId(0), first.agentId(1));
  const before = allocator.snapshot();
  assert.throws(() => allocator.recoverRows(first, null, {}), { code: 'NOT_HELD' });
  assert.deepEqual(allocator.snapshot(), before);
  allocator.recoverRows(second, null, {});
  assert.deepEqual(
    [0, 1, 2].map((row) => allocator.agent(first.agentId(row)).available.isEmpty),
    [true, false, true],
  );
});

scenario('a table is recovered without the offers of other runs, also to a suppressed framework', (make) => {
  for (const isSuppressed of [false, true]) {
    const c = make();
    const { allocator } = c;
    for (const id of ['f', 'g']) c.framework(id, 'a');
    allocator.addAgents({ ids: ['s1', 's2'], total: TASK });
    const first = allocator.runRows(0);
    allocator.addAgents({ ids: ['s3'], total: TASK });
    assert.equal(allocator.runRows(0).count, 1);
    if (isSuppressed) allocator.suppressOffers('f');
    allocator.recoverRows(first, null, {});
    assert.deepEqual(
      ['s1', 's2', 's3'].map((id) => allocator.agent(id).available.isEmpty),
      [false, false, true],
    );
    assert.equal(c.metric('offer_filters/roles/a/active'), 2);
  }
});

scenario('a fork recovers the rows of its original, which keeps them', (make) => {
  const c = make();
  c.framework('f', 'a');
  c.allocator.addAgents({ ids: ['a'], total: TASK });
  const offers = c.allocator.runRows(0);
  const fork = c.allocator.fork();
  fork.recoverRows(offers);
  assert.deepEqual([fork.allocateRows(1).count, c.allocator.allocateRows(1).count], [1, 0]);
});

scenario('a table checks the row in every reader, and is printed as its offers', (make) => {
  const c = make();
  c.framework('f', 'a');
  c.allocator.addAgents({ ids: ['a'], total: TASK });
  const offers = c.allocator.runRows(0);
  for (const reader of ['frameworkId', 'role', 'agentId', 'resources', 'gang', 'planned', 'offer'] as const) {
    assert.throws(() => offers[reader](1), { code: 'INVALID_ARGUMENT' }, reader);
  }
  const objects = { offers: [offers.offer(0)], inverseOffers: [] };
  assert.equal(JSON.stringify(offers), JSON.stringify(objects));
  assert.equal(inspect(offers), inspect(objects));
});

scenario('a batch update without any known field, and a batch with one hostname, are refused', (make) => {
  const { allocator } = make();
  allocator.addAgents({ ids: ['a'], total: TASK });
  for (const update of [TASK, { hostnames: ['h'] }]) {
    assert.throws(() => allocator.updateAgents(['a'], update as never), /it has no field of an update/);
    allocator.updateAgent('a', update as never);
  }
  allocator.updateAgents(['a'], {});
  allocator.updateAgents(['a'], { domain: null });
  assert.throws(() => allocator.addAgents({ ids: ['b'], total: TASK, hostname: 'h' } as never), /give hostnames/);
});

scenario('rows whose values exceed the buffer of the engine keep them after a later run', (make) => {
  const { allocator } = make();
  const totalOf = (first: number) => {
    const ranges = Array.from({ length: 3000 }, (_, i) => `${first + 2 * i}-${first + 2 * i}`);
    return res(`cpus:1;ports:[${ranges.join()}]`);
  };
  const runWithAgents = (first: number): OfferRows => {
    for (let id = first; id < first + 12; id++) allocator.addAgent({ id: String(id), total: totalOf(id) });
    return allocator.runRows(0);
  };

  allocator.addFramework({ id: 'f', roles: ['a'] });
  for (const offers of [runWithAgents(1), runWithAgents(21)]) {
    assert.equal(offers.count, 12);
    for (const row of rowsOf(offers)) assert.ok(offers.resources(row).equals(totalOf(Number(offers.agentId(row)))));
  }
});
