/**
 * The scheduler and its slow reference start the same tasks and make the same promises after every step of random
 * plays, on clusters that are too small. METE_SEED and METE_RUNS select other plays.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { createRandom } from '../../src/base/random.js';
import { Resources } from '../../src/resources/resources.js';
import { FRAMEWORK, outranks, ReferenceScheduler } from '../oracle/scheduler.js';
import { seedCount } from '../seeds.js';
import { ENGINES } from './engines.js';
import { quantities, quota } from './fixtures.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? seedCount(40));
const STEPS = 60;
const ROLES = ['a', 'b'];
const KINDS = ['cpus', 'mem', 'gpus'];
const MARGIN_MS = 10_000;

/** Clusters, with the cpus and the memory of each agent. */
const ONE_FAMILY = [[8], [4, 4], [8, 4, 4], [2, 8, 4, 2], [8, 8, 8, 4, 4]].map((all) =>
  all.map((cpus) => [cpus, 128 * cpus]),
);
const SEVERAL_FAMILIES = [
  '8:1024 8:512 8:512 4:1024 4:1024',
  '4:256 4:128 4:128 2:256 2:256 4:512 4:512 8:2048',
  '8:512 8:256 8:256 2:512 2:512 2:1024 2:1024',
].map((text) => text.split(' ').map((agent) => agent.split(':').map(Number)));

const NO_LISTS = { endedOn: [], avoided: [], failedOn: [], excluded: [] };

function withoutZeros(amounts) {
  return Object.fromEntries(Object.entries(amounts).filter(([, amount]) => amount > 0));
}

class Play {
  nowMs = 1e6;
  /** The instances of services that are in their backoff. */
  restarts = [];

  constructor(seed, seen) {
    this.random = createRandom(seed);
    this.seen = seen;

    const { random } = this;
    const planOrder = random.pick(['fair', 'fifo']);
    this.allocator = new HierarchicalAllocator({ engine: random.pick(ENGINES).factory, planOrder });
    this.reference = new ReferenceScheduler(planOrder === 'fair' ? 10 * 3_600_000 : 0);
    this.timedPart = random.pick([0, 0.7, 1]);

    for (const role of ROLES) {
      this.allocator.addFramework({ id: role, roles: [role], capabilities: ['GPU_RESOURCES'], demand: { [role]: [] } });
    }

    // The totals are powers of two, so that shares are exact and ties are ties on both sides.
    const sizes = random.pick(random.chance(0.5) ? ONE_FAMILY : SEVERAL_FAMILIES);
    for (const [at, [cpus, mem]] of sizes.entries()) {
      const agent = { id: `s${at}`, total: { cpus, mem, gpus: at === 0 ? 2 : 0 } };
      this.reference.agents.push(agent);
      this.allocator.addAgent({ id: agent.id, total: Resources.fromScalars(withoutZeros(agent.total)) });
    }

    if (random.chance(0.4)) {
      this.reference.limits.set('b', 6);
      this.allocator.updateQuota('b', quota({}, { cpus: 6 }));
    }

    this.hasServices = random.chance(0.4);
    this.hasFramework = random.chance(0.4);
    this.reference.hasCompetitor = this.hasFramework;
    if (this.hasFramework) {
      this.allocator.addFramework({ id: FRAMEWORK, roles: [FRAMEWORK], capabilities: ['GPU_RESOURCES'] });
    }
  }

  /** The framework begins or ceases to want offers. */
  switchFramework() {
    const { allocator, reference } = this;
    reference.hasCompetitor = !reference.hasCompetitor;
    if (reference.hasCompetitor) allocator.reviveOffers(FRAMEWORK, [FRAMEWORK]);
    else allocator.suppressOffers(FRAMEWORK, [FRAMEWORK]);
  }

  submit() {
    const { random, reference } = this;
    const left = random.pick([1, 1, 1, 2, 3, 6]);
    const isGang = left > 1 && random.chance(0.4);
    const job = {
      serial: reference.jobs.length + 1,
      role: random.pick(ROLES),
      user: random.pick(['ann', 'bob', 'eve']),
      priority: random.pick([0, 0, 0, 1]),
      sinceMs: this.nowMs,
      need: {
        cpus: random.pick([1, 1, 2, 2, 4, 8]),
        mem: random.pick([64, 64, 256]),
        gpus: Number(random.chance(0.15)),
      },
      durationMs: random.chance(this.timedPart) ? random.pick([10_000, 30_000, 100_000, 7_200_000]) : Infinity,
      left,
      isGang,
      isWhole: !this.hasServices && random.chance(0.15),
      isService: false,
      places: [],
      together: isGang ? left : 1,
      maxPerAgent: left > 1 && random.chance(0.2) ? 1 : Infinity,
      agentId: random.chance(0.1) ? random.pick(reference.agents).id : undefined,
    };
    if (this.hasServices && reference.jobs.filter(({ isService }) => isService).length < 3 && random.chance(0.2)) {
      const single = { isGang: false, together: 1, left: Math.min(left, 2), durationMs: Infinity };
      Object.assign(job, single, { isService: true, need: { ...job.need, cpus: random.pick([1, 2]) } });
    }

    reference.jobs.push(job);
    this.state(job);
  }

  /** As the controller of jobs does after each change. Jobs stay in the queue, so that their users are remembered. */
  state(job) {
    const { serial, role, user, priority, sinceMs, need, durationMs, left, isGang, maxPerAgent, agentId } = job;
    const agents = this.reference.tasks.filter((task) => task.job === job).map(({ agent }) => agent);
    const runningOn = agents.map(({ id }) => id);
    const surplusOf = (name) => agents.reduce((sum, { total }) => sum + total[name] - need[name], 0);
    const whole = {
      layout: { whole: ['cpus', 'gpus'] },
      surplus: { cpus: surplusOf('cpus'), gpus: surplusOf('gpus') },
    };
    const request = {
      id: `j${serial}`,
      count: left,
      resources: quantities(withoutZeros(need)),
      priority,
      gang: isGang,
      agentId,
      durationMs: durationMs === Infinity ? undefined : durationMs,
    };
    const limit = maxPerAgent === Infinity ? null : maxPerAgent;
    const fields = { ...NO_LISTS, user, sinceMs, running: runningOn.length, runningOn, maxPerAgent: limit };
    this.allocator.queue.put(
      { frameworkId: role, role },
      request,
      {
        ...fields,
        ...(job.isWhole ? whole : {}),
        keptOn: job.places.map(({ id }) => id),
        isService: job.isService,
        isLimited: false,
      },
      [],
    );
  }

  end(task) {
    const { job, agent, endMs } = task;
    const resources = Resources.fromScalars(
      withoutZeros(job.isWhole ? { ...agent.total, mem: job.need.mem } : job.need),
    );
    if (job.role === FRAMEWORK) {
      this.allocator.recoverResources(FRAMEWORK, agent.id, FRAMEWORK, resources);
      this.reference.end(task);
      return;
    }

    const held = { frameworkId: job.role, role: job.role, agentId: agent.id, resources };
    this.allocator.queue.taskEnded(held, `j${job.serial}.0`, agent.id);
    this.allocator.moveEnd(held, endMs, Infinity);
    this.allocator.recoverResources(job.role, agent.id, job.role, resources);

    this.reference.end(task);
    if (job.isService) this.restarts.push({ job, atMs: this.nowMs + this.random.pick([0, 10_000]) });
    this.state(job);
  }

  step(place) {
    const { random, reference, allocator } = this;
    this.nowMs += random.pick([1000, 3000, 8000]);
    for (const task of reference.tasks) if (task.realEndMs <= this.nowMs) this.end(task);

    const due = this.restarts.filter(({ atMs }) => atMs <= this.nowMs);
    this.restarts = this.restarts.filter((restart) => !due.includes(restart));
    for (const { job } of due) this.state(Object.assign(job, { left: job.left + 1 }));

    const waiting = reference.jobs.filter(({ left, isService }) => left > 0 && !isService);
    for (let n = waiting.length < 12 ? random.whole(0, 2) : 0; n > 0; n--) this.submit();
    if (waiting.length > 0 && random.chance(0.08)) this.state(Object.assign(random.pick(waiting), { left: 0 }));
    if (this.hasFramework && random.chance(0.1)) this.switchFramework();

    const { offers } = allocator.allocate(this.nowMs);
    const all = reference.pass(this.nowMs);
    const started = all.filter(({ job }) => job.role !== FRAMEWORK);
    const offered = offers.flatMap(({ planned, agentId, resources }) => {
      if (planned === undefined) return `${KINDS.map((kind) => resources.amount(kind)).join()} of ${agentId}`;

      const { need, isWhole } = reference.jobs[planned.serial - 1];
      const each = isWhole ? reference.agents.find(({ id }) => id === agentId).total.cpus : need.cpus;
      return Array(resources.amount('cpus') / each).fill(`${planned.request} on ${agentId}`);
    });
    const expected = all.map(({ job, agent }) => {
      if (job.role === FRAMEWORK) return `${KINDS.map((kind) => job.need[kind]).join()} of ${agent.id}`;
      return `j${job.serial} on ${agent.id}`;
    });
    assert.deepEqual(offered.sort(), expected.sort(), place);

    for (const task of all) task.realEndMs = Math.min(task.endMs, this.nowMs + random.whole(2000, 60_000));
    for (const { job } of started) this.state(job);
    allocator.queue.checkInvariants();
    this.checkClaims(place);
    this.checkUnfit(place);

    // An instance that was launched elsewhere gives its place up.
    for (const { job } of started) {
      const idle = job.left + this.restarts.filter((restart) => restart.job === job).length;
      if (job.places.splice(idle).length > 0) this.state(job);
    }

    this.seen.starts += started.length;
    this.seen.calmStarts += reference.usesFamilies ? 0 : started.length;
    this.seen.startsByFamily += started.filter(
      ({ job }) => reference.agentsFor(job)[0] !== reference.rankedAgents[0],
    ).length;
    this.seen.frameworkOffers += all.length - started.length;
    this.seen.overtakings += reference.overtakings.filter(({ endMs }) => endMs === this.nowMs).length;
    this.seen.restarts += due.length;
    this.seen.loans += reference.claims.filter(
      (claim) => claim.fromMs === Infinity && reference.lendsTo(claim, 1),
    ).length;
    this.seen.gangs += started.filter(({ job }) => job.isGang).length;
    this.seen.whole += started.filter(({ job }) => job.isWhole).length;
  }

  /** Preemption gets every job that waits and could start, and none that does not wait. */
  checkUnfit(place) {
    const { preemption } = this.allocator;
    const ids = preemption.shortages().flatMap((one) => [...preemption.requestsOf(one)].map(({ id }) => id));
    for (const job of this.reference.jobs) {
      if (job.left > 0 && !this.reference.couldEverStart(job)) continue;

      assert.equal(ids.includes(`j${job.serial}`), job.left > 0, `${place}, job ${job.serial}`);
    }
  }

  checkClaims(place) {
    const { reference, allocator, seen } = this;
    const claims = allocator.snapshot().plan?.claims ?? [];
    const printed = claims.map(({ serial, fromMs, parts }) => {
      return [serial, fromMs ?? Infinity, parts.map(({ agentId, tasks }) => `${tasks} on ${agentId}`).sort()];
    });
    const expected = reference.claims.map(({ job, fromMs, parts }) => {
      return [job.serial, fromMs, [...parts].map(([{ id }, tasks]) => `${tasks} on ${id}`).sort()];
    });
    assert.deepEqual(printed, expected, place);

    for (const { job, fromMs, lacksQuota } of reference.claims) {
      const start = allocator.queue.plannedStart({ frameworkId: job.role, role: job.role }, `j${job.serial}`, true);
      const startMs = fromMs + MARGIN_MS;

      // Only a higher tier may break a promise. Once the time has passed, it is shown as an estimate.
      const isOutranked = reference.tasks.some((task) => task.startMs >= fromMs && outranks(task.job, job));
      const isPromised = !(isOutranked && startMs < this.nowMs);
      assert.deepEqual(start, fromMs === Infinity ? null : { startMs, isPromised }, place);
      seen[lacksQuota ? 'quotaClaims' : fromMs < Infinity ? 'promises' : 'otherClaims']++;
    }
  }
}

test(`the scheduler and its reference agree after every step of ${RUNS} random plays`, (t) => {
  const seen = {
    starts: 0,
    calmStarts: 0,
    startsByFamily: 0,
    gangs: 0,
    whole: 0,
    promises: 0,
    quotaClaims: 0,
    otherClaims: 0,
    restarts: 0,
    loans: 0,
    frameworkOffers: 0,
    overtakings: 0,
  };
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    const play = new Play(seed, seen);
    for (let step = 0; step < STEPS; step++) play.step(`seed ${seed}, step ${step}`);
    play.allocator.close();
  }

  t.diagnostic(JSON.stringify(seen));
  if (RUNS >= 40) for (const [name, count] of Object.entries(seen)) assert.ok(count > 0, `the plays had no ${name}`);
});
