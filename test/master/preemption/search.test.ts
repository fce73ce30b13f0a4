/** The selection against all subsets, and the trial against a fork of the whole allocator, on random clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import { createRandom, type Random } from '../../../src/base/random.js';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { limitsFromRecord } from '../../../src/resources/limits.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import { Resources } from '../../../src/resources/resources.js';
import { Cluster } from './fixtures.js';

test('the victims for a task lose no more work than any other set that makes room', () => {
  for (let seed = 1; seed <= 15; seed++) {
    const random = createRandom(seed);
    const cluster = new Cluster({ waitMs: 0, noticeMs: 0 });
    const batch = cluster.tenant('batch');
    const sizes = Array.from({ length: 8 }, () => ({ cpus: random.whole(1, 3), mem: 64 * random.whole(1, 4) }));
    const sum = (of: readonly { cpus: number; mem: number }[], name: 'cpus' | 'mem'): number =>
      of.reduce((all, one) => all + one[name], 0);
    const agents = [0, 1].map((n) => {
      const own = sizes.filter((_, i) => i % 2 === n);
      return cluster.agent(`cpus:${sum(own, 'cpus')};mem:${sum(own, 'mem')}`);
    });
    const tasks = sizes.map((size, i) => {
      batch.run(`t${i}`, agents[i % 2]!, size);
      const startMs = cluster.world.nowMs;
      cluster.world.advance(random.whole(0, 2000));
      return { ...size, id: `t${i}`, agent: i % 2, startMs };
    });
    const need = { cpus: random.whole(2, 4), mem: 64 * random.whole(1, 4) };
    cluster.tenant('report').want({ resources: need, priority: 1 });
    cluster.world.advance(1000);
    const [{ deadlineMs } = assert.fail(`seed ${seed}`)] = cluster.world.state.preemption!.running.values();
    const loss = (set: typeof tasks): number =>
      set.reduce((all, { cpus, mem, startMs }) => {
        return all + (deadlineMs - startMs + 1) * Math.max(cpus / sum(sizes, 'cpus'), mem / sum(sizes, 'mem'));
      }, 0);
    const sets = Array.from({ length: 256 }, (_, bits) => tasks.filter((_task, i) => (bits >> i) % 2 === 1));
    const helping = sets.filter((set) => {
      const isOneAgent = set.every(({ agent }) => agent === set[0]!.agent);
      return isOneAgent && sum(set, 'cpus') >= need.cpus && sum(set, 'mem') >= need.mem;
    });
    const victims: string[] = cluster.obey().map(({ taskId }) => taskId);
    const lost = loss(tasks.filter(({ id }) => victims.includes(id)));
    assert.equal(lost, Math.min(...helping.map(loss)), `seed ${seed}`);
  }
});

/** Agents on which `eng` holds something; only the first two can be offered. Roles have random quotas. */
function randomAllocator(random: Random): { allocator: HierarchicalAllocator; held: Resources[] } {
  const allocator = new HierarchicalAllocator({ engine: createEngineFactory('typescript') });
  const capabilities = ['MULTI_ROLE'];
  for (const id of ['ads', 'eng']) allocator.addFramework({ id, roles: [id], capabilities, demand: { [id]: [] } });
  const held = [0, 1, 2, 3].map((n) => {
    const resources = parseResources(`cpus:${random.whole(1, 3)};mem:${64 * random.whole(1, 3)}`);
    const own = { frameworkId: 'ads', role: 'ads', resources: parseResources('cpus:1') };
    const used = [{ frameworkId: 'eng', role: 'eng', resources }, ...(random.chance(0.3) ? [own] : [])];
    const total = parseResources(`cpus:4;mem:256${random.chance(0.2) ? ';cpus(ads):1' : ''}`);
    allocator.addAgent({ id: `a${n}`, total, used, active: n < 2 });
    return resources;
  });
  for (const role of ['ads', 'eng', 'ops'].filter(() => random.chance(0.5))) {
    const cpus = random.whole(0, 8);
    const limits = limitsFromRecord(random.chance(0.5) ? { cpus: cpus + random.whole(0, 2) } : {}, 'limits');
    allocator.updateQuota(role, { guarantees: quantitiesFromRecord({ cpus }), limits });
  }
  return { allocator, held };
}

test('a trial offers as many tasks as a fork of the whole allocator, and changes nothing', () => {
  const results = new Set<number>();
  for (let seed = 1; seed <= 150; seed++) {
    const random = createRandom(seed);
    const { allocator, held } = randomAllocator(random);
    const [cpus, count] = [random.whole(1, 2), random.whole(1, 4)];
    allocator.setDemand('ads', 'ads', [{ resources: { cpus, mem: 64 }, count, gang: random.chance(0.3) }]);
    const freed = held.map((resources) => (random.chance(0.6) ? resources : Resources.EMPTY));
    const fork = allocator.fork();
    freed.forEach((resources, n) => fork.recoverResources('eng', `a${n}`, 'eng', resources));
    const usable = new Map(['a0', 'a1'].map((id) => [id, fork.agent(id).available]));
    const expected = fork.allocate(0).offers.reduce((sum, { resources }) => sum + resources.amount('cpus') / cpus, 0);
    const before = allocator.snapshot();
    const released = freed.map((resources) => ({ role: 'eng', resources }));
    const trial = { request: 0, tasks: count, usable, released };
    const { tasks } = allocator.preemption.trial({ frameworkId: 'ads', role: 'ads' }, trial);
    assert.equal(tasks, expected, `seed ${seed}`);
    assert.deepEqual(allocator.snapshot(), before);
    results.add(tasks);
  }
  assert.equal(results.size, 5);
});
