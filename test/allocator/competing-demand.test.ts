/** Frameworks that state their demand and compete for too few resources get DRF's shares: exactly, if tasks are equal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { OracleAllocator } from '../oracle/allocator.js';
import { Cluster, type Competitor, randomOffers, setQuota, times } from './competitors.js';
import { ENGINES } from './engines.js';
import { type Numbers, res } from './fixtures.js';
import { Decisions } from './model/decisions.js';

/** The first example of the DRF paper. */
const A = { role: 'a', task: { cpus: 1, mem: 4096 } };
const B = { role: 'b', task: { cpus: 3, mem: 1024 } };
const SMALL = 'cpus:9;mem:18432';
const LARGE = 'cpus:90;mem:184320';

/** The algorithm of the paper on equal agents, one after the other. It shares no code with the allocator. */
function textbookDrf(
  agents: number,
  size: Numbers,
  users: readonly Competitor[],
  weights: number[],
  maxTasks = Infinity,
): number[] {
  const names = Object.keys(size);
  const tasks = users.map(() => 0);
  const share = (i: number): number =>
    Math.max(...names.map((name) => (tasks[i]! * users[i]!.task[name]!) / (agents * size[name]!))) / weights[i]!;

  for (let agent = 0; agent < agents; agent++) {
    const free = { ...size };
    const fits = (i: number): boolean =>
      tasks[i]! < users[i]!.count! && names.every((name) => users[i]!.task[name]! <= free[name]!);

    while (tasks.reduce((sum, count) => sum + count) < maxTasks) {
      const [next] = [...users.keys()].filter(fits).sort((i, j) => share(i) - share(j) || tasks[i]! - tasks[j]!);
      if (next === undefined) break;

      tasks[next]!++;
      for (const name of names) free[name]! -= users[next]!.task[name]!;
    }
  }
  return tasks;
}

function areClose(tasks: readonly number[], expected: readonly number[]): boolean {
  return tasks.every((count, i) => Math.abs(count - expected[i]!) <= 1);
}

for (const { name, factory } of ENGINES) {
  const cluster = (agents: string[], ...competitors: Competitor[]): Cluster =>
    new Cluster(factory, agents, competitors);
  const inRoleA = { ...B, role: 'a' };

  test(`the example of the DRF paper gives 3 and 2 tasks at any size (${name})`, () => {
    assert.deepEqual(cluster([SMALL], A, B).tasks(), [3, 2]);
    assert.deepEqual(cluster([LARGE], A, B).tasks(), [30, 20]);
    assert.deepEqual(cluster([LARGE], A, inRoleA).tasks(), [30, 20]);
    assert.deepEqual(cluster(Array<string>(10).fill(SMALL), A, B).tasks(), [30, 20]);
    assert.deepEqual(cluster(['cpus:90000;mem:184320000'], A, B).tasks(), [30_000, 20_000]);
  });

  test(`frameworks share a limit, a reservation and the only suitable agent (${name})`, () => {
    const few = { ...A, count: 10 };
    const limited = cluster([LARGE], few, few);
    setQuota(limited.allocator, 'a', {}, { cpus: 10 });
    assert.deepEqual(limited.tasks(), [5, 5]);

    assert.deepEqual(cluster(['cpus(a):90;mem(a):184320'], A, inRoleA).tasks(), [30, 20]);

    const pinned = { ...few, agentId: 'a0' };
    assert.deepEqual(cluster([SMALL, LARGE], pinned, pinned).tasks(), [2, 2]);
  });

  test(`a guarantee comes first, and brings no tasks beyond it (${name})`, () => {
    const withGuarantee = (cpus: number): number[] => {
      const one = cluster([LARGE], A, B);
      setQuota(one.allocator, 'a', { cpus }, {});
      return one.tasks();
    };
    assert.deepEqual(withGuarantee(5), [30, 20]);
    assert.deepEqual(withGuarantee(39), [39, 17]);
  });

  test(`a gang and a higher priority are served whole (${name})`, () => {
    assert.deepEqual(cluster([LARGE], { ...A, gang: true, count: 45 }, B, B).tasks(), [45, 0, 0]);
    assert.deepEqual(cluster([LARGE], A, { ...inRoleA, priority: 1 }).tasks(), [0, 30]);
  });

  test(`tasks with ports get their share once the unused ports return (${name})`, () => {
    const withPorts = [A, B].map(({ role, task }) => ({ role, task: { ...task, ports: 1 } }));
    const one = cluster([`${LARGE};ports:[1-100]`], ...withPorts);
    assert.deepEqual(one.tasks(), [30, 0]);

    one.allocator.recoverResources('f0', 'a0', 'a', res('ports:[31-100]'), { refuseSeconds: 5 });
    assert.deepEqual(one.tasks(), [30, 20]);
  });

  test(`a declined part goes to the other framework (${name})`, () => {
    const one = cluster([LARGE], A, B);
    one.tasks();
    one.allocator.recoverResources('f0', 'a0', 'a', one.offers.shift()!.resources, { refuseSeconds: 5 });
    assert.deepEqual(one.tasks(), [0, 30]);
  });

  test(`agents stay whole while that changes no share (${name})`, () => {
    const agents = times(200, () => 'cpus:10;mem:40960');
    const impossible = { role: 'c', task: { cpus: 11 } };
    const ample = cluster(agents, { ...A, count: 100 }, { role: 'b', task: { cpus: 2 }, count: 100 }, impossible);
    assert.deepEqual(ample.tasks(), [100, 100, 0]);
    assert.equal(ample.offers.length, 30);

    const backlog = cluster(agents, A, A, A);
    assert.deepEqual(backlog.tasks().sort(), [666, 667, 667]);
    assert.ok(backlog.offers.length < 210, `${backlog.offers.length} offers`);
  });

  test(`a backlog of unequal tasks gets exact shares with about one offer for each agent (${name})`, () => {
    const agents = times(200, () => 'cpus:60;mem:61440');
    const sized = (role: string, cpus: number): Competitor => ({ role, task: { cpus, mem: 100 + cpus } });
    const check = (one: Cluster, expected: number[]): void => {
      assert.deepEqual(one.tasks(), expected);
      assert.ok(one.offers.length <= 220, `${one.offers.length} offers`);
    };

    check(cluster(agents, sized('a', 1), sized('b', 2), sized('c', 4)), [4000, 2000, 1000]);
    check(cluster(agents, sized('a/x', 1), sized('a/y', 2), sized('b', 3)), [3000, 1500, 2000]);

    const limited = cluster(agents, sized('a', 1), sized('a', 2), sized('b', 1));
    setQuota(limited.allocator, 'a', {}, { cpus: 5000 });
    check(limited, [2500, 1250, 7000]);

    const guaranteed = cluster(agents, sized('a', 1), sized('a', 2), sized('b', 1));
    setQuota(guaranteed.allocator, 'a', { cpus: 10_000 }, {});
    check(guaranteed, [5000, 2500, 2000]);
  });

  test(`tasks that fit badly together get agents of their own (${name})`, () => {
    const agents = times(20, () => 'cpus:16;mem:65536');
    const tasks = cluster(agents, { role: 'a', task: { cpus: 5 } }, { role: 'b', task: { cpus: 8 } }).tasks();
    assert.ok(areClose(tasks, [30, 20]), tasks.join());
  });

  test(`complementary tasks share every agent, since whole agents would hold fewer (${name})`, () => {
    assert.deepEqual(cluster(Array<string>(100).fill(SMALL), A, B).tasks(), [300, 200]);
  });

  test(`random demands get the tasks of the paper's algorithm, within one (${name})`, () => {
    for (let seed = 1; seed <= 300; seed++) {
      const decide = new Decisions(seed);
      const size = { cpus: 8 + decide.below(60), mem: 1024 * (8 + decide.below(60)) };
      const agents = times(decide.pick([1, 2, 7, 40]), () => `cpus:${size.cpus};mem:${size.mem}`);
      const shapes = times(decide.pick([1, 3]), () => ({ cpus: 1 + decide.below(3), mem: 512 << decide.below(4) }));
      const users = times(2 + decide.below(4), (i) => {
        return { role: `r${i}`, task: decide.pick(shapes), count: decide.pick([3, 40, 5000]) };
      });
      // Slightly different weights avoid ties, which the paper leaves open.
      const weights = users.map((_, i) => decide.pick([1, 1, 3]) + Math.sqrt(i) / 1000);

      const one = cluster(agents, ...users);
      one.allocator.updateWeights(users.map(({ role }, i) => ({ role, weight: weights[i]! })));
      const tasks = one.tasks();
      const expected = textbookDrf(agents.length, size, users, weights);
      const message = `seed ${seed}: ${tasks.join()} instead of ${expected.join()}`;
      const waiting = users.filter(({ count }, i) => tasks[i]! < count);
      assert.ok(!waiting.some(({ task }) => one.hasRoomFor(task)), message);
      if (areClose(tasks, expected)) continue;

      // Unequal tasks leave gaps, which depend on their placement. The paper leaves that open, but not their order.
      const total = tasks.reduce((sum, count) => sum + count);
      const pool = { cpus: agents.length * size.cpus, mem: agents.length * size.mem };
      assert.ok(agents.length > 1 && shapes.length > 1, message);
      assert.ok(total >= 0.95 * expected.reduce((sum, count) => sum + count), message);
      assert.ok(areClose(tasks, textbookDrf(1, pool, users, weights, total)), message);
    }
  });
}

test('engines and oracle divide agents alike', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const decide = new Decisions(-seed);
    const options = {
      seed,
      roleSorter: decide.pick(['drf', 'drf', 'hdrf', 'usage', 'random'] as const),
      ...decide.partly({ frameworkSorter: 'random' as const, maxHashedAgents: 1, offersPerRun: 5 }, 0.2),
    };
    const expected = randomOffers(seed, new OracleAllocator(options));

    for (const { name, factory } of ENGINES) {
      const offers = randomOffers(seed, new HierarchicalAllocator({ ...options, engine: factory }));
      assert.deepEqual(offers, expected, `seed ${seed} (${name})`);
    }
  }
});
