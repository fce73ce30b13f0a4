/** While cpus and memory are scarce, jobs go to the family of agents that suits them, unless another rule is first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { ENGINES } from './engines.js';
import { quantities, res } from './fixtures.js';

const HOUR_MS = 3_600_000;
const CLIENT = { frameworkId: 'jobs', role: 'a' };
const NO_LISTS = { keptOn: [], endedOn: [], avoided: [], failedOn: [], excluded: [], runningOn: [] };
const FIELDS = { ...NO_LISTS, user: 'ann', running: 0, maxPerAgent: null, isService: false, isLimited: false };

const CPU_HEAVY = { cpus: 4, mem: 8000 };
const MEMORY_HEAVY = { cpus: 1, mem: 16_000 };

/** The agents `c1` and `c2` are less scarce than `m1` and `m2`. */
const TWO_FAMILIES = {
  c1: 'cpus:8;mem:16000',
  c2: 'cpus:8;mem:16000',
  m1: 'cpus:8;mem:128000',
  m2: 'cpus:8;mem:128000',
};

class Jobs {
  allocator = new HierarchicalAllocator({ engine: ENGINES[0].factory });
  nowMs = 0;

  constructor(t, agents) {
    t.after(() => this.allocator.close());
    this.allocator.addFramework({ id: 'jobs', roles: ['a'], capabilities: ['GPU_RESOURCES'], demand: { a: [] } });
    for (const [id, total] of Object.entries(agents)) this.add(id, total);
  }

  add(id, total) {
    this.allocator.addAgent({ id, total: res(total), attributes: parseAttributes(`rack:${id[0]}`) });
  }

  submit(id, need, count = 1, request = {}, fields = {}) {
    const own = { id, count, resources: quantities(need), ...request };
    this.allocator.queue.put(CLIENT, own, { ...FIELDS, sinceMs: this.nowMs, ...fields }, []);
    return this;
  }

  /** Makes cpus and memory scarce, with a huge agent that is all in use. It has the ratio of the first agent. */
  makeScarce() {
    const { total } = this.allocator.agent(this.allocator.list().agents[0]);
    const resources = res(`cpus:${1000 * total.amount('cpus')};mem:${1000 * total.amount('mem')};gpus:1`);
    this.allocator.addFramework({ id: 'other', roles: ['b'], demand: { b: [] } });
    this.allocator.addAgent({ id: 'full', total: resources, used: [{ frameworkId: 'other', role: 'b', resources }] });
    return this;
  }

  /** Runs a pass. Returns the cpus that each job has got, by agent. */
  pass() {
    const started = {};
    for (const { planned, agentId, resources } of this.allocator.allocate((this.nowMs += 1000)).offers) {
      const own = (started[planned.request] ??= {});
      own[agentId] = (own[agentId] ?? 0) + resources.amount('cpus');
    }
    this.allocator.queue.checkInvariants();
    return started;
  }
}

function agentsOf(prefix, count, totalOf) {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at + 1}`, totalOf(at)]));
}

test('all tasks start that fit if each goes to its family, also if agents differ by a few MB', (t) => {
  const agents = {
    ...agentsOf('c', 10, (at) => `cpus:16;mem:${32_000 + at}`),
    ...agentsOf('m', 10, (at) => `cpus:4;mem:${64_000 + at};disk:${1000 * (at + 1)}`),
  };
  const started = new Jobs(t, agents)
    .makeScarce()
    .submit('cpus', CPU_HEAVY, 40)
    .submit('memory', MEMORY_HEAVY, 40, {}, { user: 'bob' })
    .pass();

  assert.deepEqual(started, { cpus: agentsOf('c', 10, () => 16), memory: agentsOf('m', 10, () => 4) });
});

test('in one family, a job takes the least scarce agent, even if another has a slightly nearer ratio', (t) => {
  const jobs = new Jobs(t, { a: 'cpus:16;mem:64007', b: 'cpus:16;mem:64000', c: 'cpus:16;mem:63990' }).makeScarce();

  assert.deepEqual(jobs.submit('job', MEMORY_HEAVY, 5).pass(), { job: { c: 3, b: 2 } });
});

/** Whether a task that suits `m1` goes there, rather than to a less scarce agent. It ends at once. */
function countsFamilies(jobs) {
  const id = `probe ${jobs.nowMs}`;
  const [agentId] = Object.keys(jobs.submit(id, { cpus: 1, mem: 8000 }).pass()[id]);
  jobs.allocator.recoverResources('jobs', agentId, 'a', res('cpus:1;mem:8000'));
  return agentId === 'm1';
}

test('families count while half of the cpus and half of the memory are allocated, reserved or not', (t) => {
  for (const m2 of ['cpus:8;mem:128000', 'cpus(a):8;mem(a):128000']) {
    const jobs = new Jobs(t, { ...TWO_FAMILIES, m2 });
    jobs.submit('on m2', { cpus: 8, mem: 128_000 }, 1, { agentId: 'm2' }).pass();
    jobs.submit('on c2', { cpus: 7, mem: 15_000 }, 1, { agentId: 'c2' }).pass();
    assert.equal(countsFamilies(jobs), false);

    jobs.submit('rest of c2', { cpus: 1, mem: 1000 }, 1, { agentId: 'c2' }).pass();
    assert.equal(countsFamilies(jobs), true);

    jobs.allocator.recoverResources('jobs', 'c2', 'a', res('mem:1'));
    assert.equal(countsFamilies(jobs), false, 'only cpus are scarce');
  }
});

test('families do not count if only memory is scarce, or if work merely waits', (t) => {
  const jobs = new Jobs(t, TWO_FAMILIES).submit('waiting', CPU_HEAVY, 1000, { agentId: 'absent' });
  assert.equal(countsFamilies(jobs), false);

  jobs.submit('on m2', { cpus: 1, mem: 128_000 }, 1, { agentId: 'm2' }).pass();
  jobs.submit('on c2', { cpus: 1, mem: 16_000 }, 1, { agentId: 'c2' }).pass();
  assert.equal(countsFamilies(jobs), false);
});

test('small jobs leave the large agents free for a large one, although their ratio is nearer', (t) => {
  const agents = {
    ...agentsOf('large', 2, () => 'cpus:8;mem:16384'),
    ...agentsOf('small', 2, () => 'cpus:4;mem:16384'),
  };
  const jobs = new Jobs(t, agents);
  const plain = { cpus: 1, mem: 128 };

  assert.deepEqual(jobs.submit('array', plain, 12).pass(), { array: { small1: 4, small2: 4, large1: 4 } });
  assert.deepEqual(jobs.submit('build', { cpus: 6, mem: 128 }).pass(), { build: { large2: 6 } });
});

test('a task takes the next family at once if its own is full, and rare large agents and GPUs last', (t) => {
  const agents = {
    ...agentsOf('c', 2, () => 'cpus:16;mem:32000'),
    ...agentsOf('b', 2, () => 'cpus:8;mem:32000'),
    ...agentsOf('m', 2, () => 'cpus:4;mem:48000'),
    large: 'cpus:16;mem:256000',
    gpu: 'cpus:1;mem:16000;gpus:1',
  };
  const jobs = new Jobs(t, agents).makeScarce();
  const order = Array.from({ length: 32 }, (_, at) =>
    Object.keys(jobs.submit(`j${at}`, MEMORY_HEAVY).pass()[`j${at}`] ?? {}),
  );

  assert.deepEqual([...new Set(order.flat())], ['m1', 'm2', 'b1', 'b2', 'c1', 'c2', 'large', 'gpu']);
  assert.equal(order.flat().length, 31);
});

test('constraints and reservations come before families', (t) => {
  const jobs = new Jobs(t, TWO_FAMILIES).makeScarce();
  assert.deepEqual(jobs.submit('pinned here', MEMORY_HEAVY, 1, { agentId: 'c2' }).pass(), { 'pinned here': { c2: 1 } });

  jobs.add('c3', 'cpus(a):8;mem(a):16000');
  assert.deepEqual(jobs.submit('job', MEMORY_HEAVY, 2).pass(), { job: { c3: 1, m1: 1 } });
});

test('a service spreads over all families, and begins with the nearest', (t) => {
  const startedOf = (count) =>
    new Jobs(t, TWO_FAMILIES).makeScarce().submit('web', MEMORY_HEAVY, count, {}, { isService: true }).pass().web;

  assert.deepEqual(startedOf(2), { m1: 1, m2: 1 });
  assert.deepEqual(startedOf(4), { m1: 1, m2: 1, c1: 1, c2: 1 });
});

test('a gang prefers the nearest family, but starts whole and within its rack', (t) => {
  const startedOf = (need, count, near) =>
    new Jobs(t, TWO_FAMILIES).makeScarce().submit('gang', need, count, { gang: true, near }).pass().gang;

  assert.deepEqual(startedOf(MEMORY_HEAVY, 10), { m1: 8, m2: 2 });
  assert.deepEqual(startedOf(MEMORY_HEAVY, 17), { m1: 8, m2: 8, c1: 1 });
  assert.deepEqual(startedOf({ cpus: 1, mem: 4000 }, 10, 'rack'), { m1: 8, m2: 2 });
});

test('a minimum for each agent counts for the ratio, and a job that takes a whole agent takes the least scarce', (t) => {
  const startedOf = (layout) =>
    new Jobs(t, TWO_FAMILIES).makeScarce().submit('job', { cpus: 1 }, 2, { gang: true }, { layout }).pass().job;

  assert.deepEqual(startedOf({ perAgent: { mem: 16_000 }, minAgents: 2, maxAgents: 2 }), { m1: 1, m2: 1 });
  assert.deepEqual(startedOf({ perAgent: { mem: 8000 }, minAgents: 1, maxAgents: 1 }), { c1: 2 });
  assert.deepEqual(startedOf({ perAgent: { mem: 16_000 }, whole: ['cpus'] }), { c1: 8, c2: 8 });
});

test('a promised start keeps its agent from tasks that this agent suits best', (t) => {
  const jobs = new Jobs(t, TWO_FAMILIES).makeScarce();
  jobs
    .submit('running', { cpus: 1, mem: 120_000 }, 1, { durationMs: HOUR_MS })
    .submit('endless', { cpus: 8, mem: 128_000 }, 1, { agentId: 'm2' });
  jobs.pass();
  jobs.submit('large', { cpus: 8, mem: 128_000 }, 1, { durationMs: HOUR_MS }).pass();

  assert.equal(jobs.allocator.queue.plannedStart(CLIENT, 'large').isPromised, true);
  assert.deepEqual(jobs.submit('long', { cpus: 1, mem: 8000 }, 1, { durationMs: 2 * HOUR_MS }).pass(), {
    long: { c1: 1 },
  });
  assert.deepEqual(jobs.submit('short', { cpus: 1, mem: 8000 }, 1, { durationMs: 60_000 }).pass(), {
    short: { m1: 1 },
  });
});

test('promises and estimates name the family in which the jobs then start', (t) => {
  const jobs = new Jobs(t, TWO_FAMILIES).makeScarce();
  const { allocator } = jobs;
  const need = { cpus: 2, mem: 16_000 };
  jobs.submit('running', { cpus: 8 }, 4, { durationMs: HOUR_MS }).pass();
  jobs.submit('first', need, 1, { durationMs: HOUR_MS }).submit('second', need, 1, { durationMs: HOUR_MS }).pass();

  const plans = ['first', 'second'].map((id) => {
    const steps = allocator.explainPlan('jobs', 'a', id);
    let step = steps.next();
    while (!step.done) step = steps.next();
    return [step.value.start.isPromised, ...step.value.start.agentIds];
  });
  assert.deepEqual(plans, [
    [true, 'm1'],
    [false, 'm1'],
  ]);

  jobs.nowMs = HOUR_MS;
  for (const agentId of Object.keys(TWO_FAMILIES)) allocator.recoverResources('jobs', agentId, 'a', res('cpus:8'));
  const { first, second } = jobs.pass();
  assert.deepEqual(first, { m1: 2 });
  assert.match(Object.keys(second).join(), /^m\d$/);
});

test('families follow the agents that come and go, and a restored allocator places as the original', (t) => {
  const jobs = new Jobs(t, { c1: TWO_FAMILIES.c1, c2: TWO_FAMILIES.c2 }).makeScarce();
  const small = { cpus: 1, mem: 8000 };
  assert.deepEqual(jobs.submit('one family', small).pass(), { 'one family': { c1: 1 } });

  jobs.add('m1', TWO_FAMILIES.m1);
  assert.deepEqual(jobs.submit('rare', small).pass(), { rare: { c1: 1 } });

  jobs.add('m2', TWO_FAMILIES.m2);
  assert.deepEqual(jobs.submit('family', small).pass(), { family: { m1: 1 } });

  const restored = new Jobs(t, {});
  restored.allocator.close();
  restored.allocator = HierarchicalAllocator.restore(jobs.allocator.snapshot(), { engine: ENGINES[0].factory });
  restored.nowMs = jobs.nowMs;
  assert.deepEqual(restored.submit('restored', small).pass(), { restored: { m1: 1 } });

  jobs.allocator.removeAgent('m2');
  assert.deepEqual(jobs.submit('rare again', small).pass(), { 'rare again': { c2: 1 } });
});
