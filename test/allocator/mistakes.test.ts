/** The library forgives ordinary mistakes: rows that come back twice, and runs that are late. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator, parseResources } from '../../src/library/allocator.js';
import { ENGINES } from './engines.js';

const SIZE = parseResources('cpus:2;mem:1024');
const NO_TASKS = { rows: [], resources: [] };

const notHeld = (row) => ({ code: 'NOT_HELD', field: `row ${row}` });

for (const { name, factory } of ENGINES) {
  /** Three rows, each of which is as large as a task that runs on its agent. */
  const offered = (demand = {}) => {
    const allocator = new HierarchicalAllocator({ engine: factory });
    const ids = ['a', 'b', 'c'];
    const used = ids.map(() => [{ frameworkId: 'f', role: 'r', resources: SIZE }]);
    allocator.addFramework({ id: 'f', roles: ['r'], demand });
    allocator.addAgents({ ids, total: SIZE.plus(SIZE), used });
    return { allocator, table: allocator.runRows(0) };
  };

  test(`a row that comes back twice is refused, and nothing changes (${name})`, () => {
    for (const demand of [{}, { r: [{ resources: { cpus: 2, mem: 1024 }, count: 3 }] }]) {
      for (const isAnswered of [false, true]) {
        const { allocator, table } = offered(demand);
        assert.throws(() => allocator.recoverRows(table, [2, 0, 2]), notHeld(2));
        if (isAnswered) allocator.answerRows(table, [1], { rows: [1], resources: [SIZE] });
        else allocator.recoverRows(table, [1]);

        const before = allocator.snapshot();
        assert.throws(() => allocator.recoverRows(table), { ...notHeld(1), message: /answered or recovered before/ });
        assert.throws(() => allocator.answerRows(table, [0, 1], NO_TASKS), notHeld(1));
        assert.throws(() => allocator.answerRows(table, [0], { rows: [0, 0], resources: [SIZE, SIZE] }));
        assert.deepEqual(allocator.snapshot(), before);

        allocator.recoverRows(table, [2, 0]);
        for (const row of [0, 1, 2]) assert.throws(() => allocator.recoverRows(table, [row]), notHeld(row));
      }
    }
  });

  test(`a fork knows the rows that came back before it was made, and then remembers for itself (${name})`, () => {
    const { allocator, table } = offered();
    allocator.recoverRows(table, [0]);
    const fork = allocator.fork();
    allocator.recoverRows(table, [1]);
    fork.recoverRows(table, [2]);
    const second = fork.fork();
    fork.recoverRows(table, [1]);

    assert.throws(() => second.recoverRows(table, [1, 0]), notHeld(0));
    assert.throws(() => second.recoverRows(table, [1, 2]), notHeld(2));
    second.recoverRows(table, [1]);
    allocator.recoverRows(table, [2]);
    for (const one of [allocator, fork, second]) {
      for (const row of [0, 1, 2]) assert.throws(() => one.recoverRows(table, [row]), notHeld(row));
    }
  });

  test(`a row of a removed agent is skipped, and its tasks are wanted again only once (${name})`, () => {
    const { allocator, table } = offered({ r: [{ resources: { cpus: 2, mem: 1024 }, count: 3 }] });
    allocator.removeAgent(table.agentId(0));
    allocator.recoverRows(table, [0]);
    allocator.recoverRows(table, [0]);
    allocator.answerRows(table, [0], NO_TASKS);
    assert.equal(allocator.framework('f').demand.get('r')[0].wanted, 1);
  });

  test(`a filter holds for one allocation, however late that is (${name})`, () => {
    for (const atMs of [6000, 6001, 60_000]) {
      const { allocator, table } = offered();
      allocator.recoverRows(table, null, { refuseSeconds: 5 });
      allocator.updateUnavailability('a', { startMs: 1e9 });
      assert.equal(allocator.run(0).inverseOffers.length, 1);
      allocator.updateInverseOffer('a', 'f', 'DECLINE', { refuseSeconds: 5 });

      assert.deepEqual(allocator.run(atMs), { offers: [], inverseOffers: [] });
      const { offers, inverseOffers } = allocator.run(atMs + 1000);
      assert.deepEqual([offers.length, inverseOffers.length], [3, 1]);
    }
  });

  test(`with long steps, a framework that always declines does not starve a busy one (${name})`, () => {
    for (const stepMs of [1000, 10_000, 60_000]) {
      const allocator = new HierarchicalAllocator({ engine: factory });
      allocator.addAgent({ id: 'a', total: parseResources('cpus:16;mem:8192') });
      for (const id of ['busy', 'idle']) allocator.addFramework({ id, roles: [id] });

      for (let step = 0; step < 40; step++) {
        for (const offer of allocator.run(step * stepMs).offers) {
          if (offer.frameworkId === 'idle') allocator.recoverOffers([offer], { refuseSeconds: 5 });
          else allocator.recoverOffers([{ ...offer, resources: offer.resources.minus(SIZE) }]);
        }
      }
      assert.ok(allocator.agent('a').available.isEmpty, `steps of ${stepMs} ms`);
    }
  });

  test(`forks and restored allocators belong to the exported class, and list() throws after close() (${name})`, () => {
    const { allocator } = offered();
    const restored = HierarchicalAllocator.restore(allocator.snapshot(), { engine: factory });
    for (const one of [allocator.fork(), restored, restored.fork()]) {
      assert.ok(one instanceof HierarchicalAllocator);
      assert.deepEqual([one.engineName, one.list().agents.length], [allocator.engineName, 3]);
      one.close();
      assert.throws(() => one.list(), { code: 'UNAVAILABLE' });
    }
  });
}
