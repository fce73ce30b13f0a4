/** In a busy cluster, stated demand goes to the family of agents that suits it, and DRF still chooses the client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { OracleAllocator } from '../oracle/allocator.js';
import { Cluster, randomOffers, setQuota, times } from './competitors.js';
import { ENGINES } from './engines.js';
import { res } from './fixtures.js';
import { Decisions } from './model/decisions.js';

const MANY_CPUS = 'cpus:64;mem:131072';
const MUCH_MEMORY = 'cpus:16;mem:262144';
const BUILDS = { role: 'builds', task: { cpus: 4, mem: 8192 } };
const CACHES = { role: 'caches', task: { cpus: 1, mem: 16384 } };

function agentsOf(...groups) {
  return groups.flatMap(([count, total]) => times(count, () => total));
}

/** The numbers of the agents that a competitor was offered. */
function placesOf({ offers }, competitor) {
  return offers
    .filter(({ frameworkId }) => frameworkId === `f${competitor}`)
    .map(({ agentId }) => Number(agentId.slice(1)));
}

for (const { name, factory } of ENGINES) {
  const cluster = (agents, ...competitors) => new Cluster(factory, agents, competitors);
  const twoFamilies = agentsOf([50, MANY_CPUS], [50, MUCH_MEMORY]);

  test(`tasks fill the family that suits them, with one offer for each agent (${name})`, () => {
    const fitting = cluster(twoFamilies, { ...BUILDS, count: 800 }, { ...CACHES, count: 800 });
    assert.deepEqual(fitting.tasks(), [800, 800]);
    assert.equal(fitting.offers.length, 100);

    // With a backlog, both get a dominant share of 0.7. For that, some caches must run on the other family.
    assert.deepEqual(cluster(twoFamilies, BUILDS, CACHES).tasks(), [704, 848]);
  });

  test(`the example of the DRFH paper gives each user 10 tasks (${name})`, () => {
    const users = [
      { role: 'a', task: { cpus: 0.2, mem: 1024 } },
      { role: 'b', task: { cpus: 1, mem: 204.8 } },
    ];
    assert.deepEqual(cluster(['cpus:2;mem:12288', 'cpus:12;mem:2048'], ...users).tasks(), [10, 10]);
  });

  test(`a client whose family is full gets its share of the others (${name})`, () => {
    const light = { role: 'light', task: { cpus: 1, mem: 1024 } };
    const heavy = { role: 'heavy', task: { cpus: 1, mem: 3072 } };

    assert.deepEqual(cluster(['cpus:100;mem:1024000', 'cpus:2;mem:2048'], heavy, light).tasks(), [51, 51]);
    assert.deepEqual(
      cluster(agentsOf([20, 'cpus:10;mem:40960'], [2, 'cpus:10;mem:10240']), heavy, light).tasks(),
      [110, 110],
    );
  });

  test(`no task waits for a better agent while another has room (${name})`, () => {
    const one = cluster(twoFamilies, { ...CACHES, count: 1000 });
    assert.deepEqual(one.tasks(), [1000]);
    assert.equal(placesOf(one, 0).filter((agent) => agent >= 50).length, 50);
  });

  test(`below half of the cluster, stated demand spreads over all families (${name})`, () => {
    const one = cluster(
      twoFamilies,
      { ...CACHES, count: 300 },
      { role: 'never', task: { cpus: 1, fpgas: 1 }, count: 9 },
    );
    one.tasks();
    assert.deepEqual(new Set(placesOf(one, 0).map((agent) => agent < 50)), new Set([true, false]));
  });

  test(`a rare large agent, and then those with GPUs, are used last (${name})`, () => {
    const agents = agentsOf([20, 'cpus:8;mem:32768'], [1, 'cpus:16;mem:262144'], [2, 'cpus:8;mem:131072;gpus:1']);
    const usedBy = (count) => {
      const one = cluster(
        agents,
        { role: 'a', task: { cpus: 1, mem: 16384 }, count },
        { role: 'b', task: { cpus: 20 } },
      );
      one.allocator.updateFramework('f0', { roles: ['a'], capabilities: ['GPU_RESOURCES'] });
      one.allocator.setDemand('f0', 'a', [{ resources: CACHES.task, count }]);
      assert.deepEqual(one.tasks(), [count, 0]);
      return Math.max(...placesOf(one, 0));
    };
    assert.equal(usedBy(40), 19);
    assert.equal(usedBy(56), 20);
    assert.ok(usedBy(57) > 20);
  });

  test(`constraints, limits and guarantees come before families (${name})`, () => {
    const pinned = cluster(twoFamilies, { ...CACHES, agentId: 'a0' });
    assert.deepEqual(pinned.tasks(), [8]);

    const limited = cluster(twoFamilies, CACHES, CACHES);
    setQuota(limited.allocator, 'caches', {}, { cpus: 10 });
    assert.deepEqual(limited.tasks(), [5, 5]);

    const guaranteed = cluster(twoFamilies, BUILDS, CACHES);
    setQuota(guaranteed.allocator, 'caches', { cpus: 1000 }, {});
    assert.deepEqual(guaranteed.tasks(), [400, 1000]);
  });

  test(`a framework without stated demand keeps its share, and a gang is served whole (${name})`, () => {
    const beside = cluster(twoFamilies, BUILDS);
    beside.allocator.addFramework({ id: 'plain', roles: ['plain'] });
    beside.tasks();
    const shares = ['f0', 'plain'].map((id) => {
      const own = beside.offers.filter(({ frameworkId }) => frameworkId === id);
      const sum = own.reduce((all, { resources }) => all.plus(resources), res(''));
      return Math.max(sum.amount('cpus') / 4000, sum.amount('mem') / (50 * 393_216));
    });
    assert.ok(Math.abs(shares[0] - shares[1]) < 0.05 || shares[1] > shares[0], shares.join());

    assert.equal(cluster(twoFamilies, { ...BUILDS, gang: true, count: 100 }, CACHES).tasks()[0], 100);
  });

  test(`reservations come before families (${name})`, () => {
    const one = cluster(
      [...twoFamilies, ...agentsOf([10, 'cpus(builds):32;mem(builds):524288'])],
      { ...BUILDS, count: 80 },
      CACHES,
    );
    assert.equal(one.tasks()[0], 80);
    assert.ok(placesOf(one, 0).every((agent) => agent >= 100));
  });

  test(`a framework that declines its nearest family gets another, also after a fork (${name})`, () => {
    let { allocator } = cluster(twoFamilies, { ...BUILDS, count: 1 }, { role: 'busy', task: { cpus: 65 } });
    const places = times(12, (second) => {
      const [{ agentId, resources }] = allocator.allocate(1000 * second).offers;
      allocator.recoverResources('f0', agentId, 'builds', resources, { refuseSeconds: 0 });
      allocator = allocator.fork();
      return Number(agentId.slice(1));
    });
    assert.ok(places[0] < 50 && places.some((agent) => agent >= 50), places.join());
  });

  test(`tasks without ports do not take the share of those that wait for ports (${name})`, () => {
    const agents = agentsOf([1, `${MANY_CPUS};ports:[1-100]`], [1, 'cpus:1;mem:4096']);
    const web = { ...BUILDS.task, ports: 1 };
    const one = cluster(agents, { role: 'a', task: web }, { role: 'b', task: web }, { role: 'c', task: web }, BUILDS);
    assert.deepEqual(one.tasks(), [4, 0, 0, 4]);

    one.allocator.recoverResources('f0', 'a0', 'a', res('ports:[5-100]'), { refuseSeconds: 5 });
    assert.deepEqual(one.tasks(), [4, 4, 0, 4]);
  });

  test(`clients that keep declining offers with ports keep no agent from others (${name})`, () => {
    const agents = agentsOf([1, `${MANY_CPUS};ports:[1-100]`], [1, 'cpus:1;mem:4096']);
    const decliners = ['a', 'b'].map((role) => ({ role, task: { ...BUILDS.task, ports: 1 }, count: 1 }));
    const { allocator } = cluster(agents, ...decliners, { role: 'busy', task: { cpus: 65 } });
    allocator.addFramework({ id: 'plain', roles: ['plain'], capabilities: ['MULTI_ROLE'] });
    allocator.addAgent({
      id: 'full',
      total: res('cpus:1'),
      used: [{ frameworkId: 'plain', role: 'plain', resources: res('cpus:1') }],
    });

    const cpus = times(6, (second) => {
      const { offers } = allocator.allocate(1000 * second);
      allocator.recoverOffers(offers, { refuseSeconds: 0 });
      return offers
        .find(({ frameworkId, agentId }) => frameworkId === 'plain' && agentId === 'a0')
        ?.resources.amount('cpus');
    });
    assert.deepEqual(cpus.slice(2), [60, 60, 60, 60]);
  });

  test(`tasks take the ports of another family instead of waiting for those of their own (${name})`, () => {
    const agents = agentsOf([2, `${MANY_CPUS};ports:[1-100]`], [2, `${MUCH_MEMORY};ports:[1-100]`]);
    const services = times(4, (i) => ({ role: `r${i}`, task: { ...BUILDS.task, ports: 1 }, count: 2 }));

    assert.deepEqual(cluster(agents, ...services, BUILDS).tasks(), [2, 2, 2, 2, 32]);
  });

  test(`small tasks leave whole agents for wide ones (${name})`, () => {
    const wide = { role: 'wide', task: { cpus: 48, mem: 98304 } };
    const small = times(4, (i) => ({ role: `r${i}`, task: { cpus: 1, mem: 2048 } }));
    const agents = agentsOf([25, MANY_CPUS], [1, 'cpus:0.5;mem:8192']);
    assert.equal(cluster(agents, wide, ...small).tasks()[0], 7);

    const single = cluster(agents, { role: 'busy', task: { cpus: 65 } }, ...small.map((one) => ({ ...one, count: 1 })));
    single.tasks();
    assert.equal(new Set(single.offers.map(({ agentId }) => agentId)).size, 1);
  });

  test(`an odd machine does not part complementary tasks (${name})`, () => {
    const agents = agentsOf([100, 'cpus:9;mem:18432'], [1, 'cpus:0.5;mem:8192']);
    const tasks = cluster(
      agents,
      { role: 'a', task: { cpus: 1, mem: 4096 } },
      { role: 'b', task: { cpus: 3, mem: 1024 } },
    ).tasks();
    assert.ok(tasks[0] >= 297 && tasks[1] >= 198, tasks.join());
  });

  test(`a million tiny tasks get equal shares (${name})`, () => {
    const tiny = ['a', 'b'].map((role) => ({ role, task: { cpus: 0.004, mem: 4 }, count: 1_000_000 }));
    const [first, second] = cluster(twoFamilies, ...tiny).tasks();
    assert.equal(first + second, 1_000_000);
    assert.ok(Math.abs(first - second) < first / 200, `${first} and ${second}`);
  });

  test(`families follow the agents that come and go (${name})`, () => {
    const one = cluster(agentsOf([4, MANY_CPUS]), CACHES, { role: 'busy', task: { cpus: 65 } });
    const nextAgent = () => {
      one.allocator.setDemand('f0', 'caches', [{ resources: CACHES.task, count: 1 }]);
      return one.allocator.allocate(0).offers[0].agentId;
    };
    assert.match(nextAgent(), /^a/);

    for (const id of ['m0', 'm1']) one.allocator.addAgent({ id, total: res(MUCH_MEMORY) });
    assert.match(nextAgent(), /^m/);

    for (const id of ['m0', 'm1']) one.allocator.removeAgent(id);
    for (const id of ['c0', 'c1']) one.allocator.addAgent({ id, total: res('cpus:64;mem:65536') });
    assert.match(nextAgent(), /^a/);
  });
}

test('engines and oracle match tasks alike, also on many agents', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const decide = new Decisions(-seed);
    const options = {
      seed,
      ...decide.partly({ roleSorter: 'random', maxHashedAgents: 1, offersPerRun: 9, firstOffers: 1 }, 0.3),
    };
    const expected = randomOffers(seed, new OracleAllocator(options), 40);

    for (const { name, factory } of ENGINES) {
      const offers = randomOffers(seed, new HierarchicalAllocator({ ...options, engine: factory }), 40);
      assert.deepEqual(offers, expected, `seed ${seed} (${name})`);
    }
  }
});
