/**
 * Plans of random clusters: the planner and its reference agree, no agent is overcommitted at any time, and no promised
 * start is delayed, neither by work in the gaps nor by later plans.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type {
  Plan,
  PlanInput,
  PlannedStart,
  PlanOptions,
  PlanQuota,
  PlanRequest,
  RunningWork,
  Slot,
} from '../../src/allocator/planner/search/plan-model.js';
import { makePlan, waitingOf } from '../../src/allocator/planner/search/planner.js';
import { TimeLine } from '../../src/allocator/planner/search/time-line.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { referencePlan } from '../oracle/plan/numbers.js';
import { boundaries } from '../oracle/plan/space.js';

const KINDS = 2;
const HOUR_MS = 3_600_000;

/** A running task with the time at which it really ends. */
interface Task extends RunningWork {
  readonly realEndMs: number;
}

class Cluster {
  readonly options: PlanOptions;
  readonly totals: Float64Array;
  private readonly weights: readonly number[];
  private readonly parents: readonly number[];
  private readonly quotas: readonly PlanQuota[];
  private readonly excluded: Uint8Array;
  private readonly racks: Int32Array;
  private readonly hasPriorities: boolean;
  private requests: PlanRequest[] = [];
  private tasks: Task[] = [];
  private promises: readonly PlannedStart[] = [];
  private nowMs = 0;
  private ids = 0;

  constructor(
    private readonly random: Random,
    /** Tasks run longer than stated. */
    private readonly isLate: boolean,
  ) {
    const order = random.pick(['fair', 'short-first', 'fifo'] as const);
    const laterStarts = random.pick([1, 3, 32]);
    this.options = { order, fineness: random.pick([1, 2]), horizonMs: 2 ** 26, laterStarts };
    const agents = random.whole(1, 8);
    this.totals = Float64Array.from({ length: agents * KINDS }, () => random.whole(1, 8));
    this.weights = Array.from({ length: random.whole(1, 4) }, () => random.pick([1, 1, 2, 0.5]));
    // Role 0 may be the parent of the next two, and has no requests then.
    const isTree = this.weights.length > 2 && random.chance(0.5);
    this.parents = this.weights.map((_, role) => (isTree && (role === 1 || role === 2) ? 0 : -1));
    this.quotas = Array.from({ length: random.pick([0, 0, 1, 2]) }, () => ({
      guarantees: Float64Array.from([random.pick([0, 0, 3]), 0]),
      limits: Float64Array.from([random.pick([Infinity, 6, 12]), random.pick([Infinity, 8])]),
    }));
    this.excluded = Uint8Array.from({ length: agents }, () => random.whole(0, 1));
    this.racks = Int32Array.from({ length: agents }, () => random.whole(-1, 2));
    this.hasPriorities = random.chance(0.3);
  }

  input(): PlanInput {
    const { nowMs, totals, weights, parents, quotas, tasks, requests, promises } = this;
    return { nowMs, kinds: KINDS, totals, weights, parents, quotas, running: tasks, requests, promises };
  }

  private arrive(): void {
    const { random } = this;
    const count = random.chance(0.3) ? random.whole(2, 12) : random.whole(1, 2);
    const isGang = count > 1 && random.chance(0.5);
    const need = Float64Array.from([random.whole(1, 5), random.whole(0, 4)]);
    const role = random.whole(this.parents.includes(0) ? 1 : 0, this.weights.length - 1);
    const top = this.parents[role] === 0 ? 0 : role;
    this.requests.push({
      id: ++this.ids,
      role,
      priority: this.hasPriorities ? random.whole(-1, 1) : 0,
      // As if it had waited before: old requests come first, and get promises.
      sinceMs: this.nowMs - (random.chance(0.5) ? 0 : random.whole(0, 1000 * HOUR_MS)),
      work: {
        need,
        lengthMs: random.chance(0.05) ? Infinity : Math.ceil(HOUR_MS * 10 ** (3.5 * random.unit() - 3)),
        isGang,
        excluded: random.chance(0.2) ? this.excluded : null,
        places: isGang && random.chance(0.4) ? this.racks : null,
        quota: top < this.quotas.length ? top : undefined,
      },
      count,
    });
  }

  /** Starts what is due, and moves on to the next event. */
  advance({ due, later }: Plan): void {
    const { random, nowMs } = this;
    for (const { request, slots } of due) {
      const { need, lengthMs, quota } = request.work;
      for (const { agent, count } of slots) {
        const realMs = this.isLate && random.chance(0.2) ? 1.5 * lengthMs : lengthMs * random.pick([0.1, 0.7, 1]);
        const endMs = nowMs + lengthMs;
        const realEndMs = nowMs + Math.ceil(realMs);
        this.tasks.push({ agent, role: request.role, need, count, quota, endMs, realEndMs });
      }
      const started = slots.reduce((sum, { count }) => sum + count, 0);
      this.requests = this.requests.flatMap((own) => {
        if (own.id !== request.id) return [own];
        return own.count === started ? [] : [{ ...own, count: own.count - started }];
      });
    }
    this.promises = later.filter(({ isPromised }) => isPromised);
    const starts = later.flatMap(({ slots }) => slots.map(({ startMs }) => startMs));
    const ends = this.tasks.map(({ realEndMs }) => realEndMs);
    this.nowMs = Math.min(nowMs + random.whole(1, 3 * HOUR_MS), ...starts, ...ends);
    this.tasks = this.tasks.filter(({ realEndMs }) => realEndMs > this.nowMs);
    while (this.requests.length < 12 && random.chance(0.6)) this.arrive();
  }
}

/** With exact times instead of steps: running and planned tasks never need more than an agent has. */
function checkAmounts({ nowMs, totals, running }: PlanInput, { due, later }: Plan): void {
  const uses = running.map(({ agent, need, count, endMs }) => ({ agent, need, count, fromMs: nowMs, endMs }));
  for (const {
    request: { work },
    slots,
  } of [...due, ...later]) {
    for (const { agent, count, startMs } of slots) {
      uses.push({ agent, need: work.need, count, fromMs: startMs, endMs: startMs + work.lengthMs });
    }
  }
  for (const { agent, fromMs } of uses) {
    for (let k = 0; k < KINDS; k++) {
      const used = uses.reduce((sum, use) => {
        const isIn = use.agent === agent && use.fromMs <= fromMs && use.endMs > fromMs;
        return sum + (isIn ? use.need[k]! * use.count : 0);
      }, 0);
      assert.ok(used <= totals[agent * KINDS + k]!, `agent ${agent} has ${totals[agent * KINDS + k]}, used: ${used}`);
    }
  }
}

function startsOf(slots: readonly Slot[]): number[] {
  return slots.flatMap(({ count, startMs }) => Array.from({ length: count }, () => startMs)).sort((a, b) => a - b);
}

/** Returns the number of promised starts that were compared. */
function checkPromises(input: PlanInput, options: PlanOptions, { due, later }: Plan): number {
  const { requests, promises } = input;
  const { roles } = waitingOf(input, options);
  let compared = 0;
  for (const {
    request: { id, role },
    slots,
  } of promises) {
    const waiting = requests.find((request) => request.id === id);
    if (waiting === undefined || roles[role]!.queue[0] !== waiting) continue;
    const planned = [...due, ...later].filter((start) => start.isPromised && start.request.id === id);
    const before = startsOf(slots).slice(0, waiting.count);
    const after = startsOf(planned.flatMap((start) => start.slots));
    assert.ok(after.length >= before.length, 'a promised start was dropped');
    for (const [i, startMs] of before.entries()) assert.ok(after[i]! <= startMs, 'a promised start was delayed');
    compared += before.length;
  }
  return compared;
}

/** Plans at each of some events; returns the numbers of compared and of broken promises. */
function play(
  seed: number,
  events: number,
  isLate: boolean,
  hasReference: boolean,
): [compared: number, broken: number] {
  const cluster = new Cluster(createRandom(seed), isLate);
  let compared = 0;
  let broken = 0;
  for (let event = 0; event < events; event++) {
    const input = cluster.input();
    const plan = makePlan(input, cluster.options);
    const place = `seed ${seed}, event ${event}`;
    if (hasReference) assert.deepEqual(plan, referencePlan(input, cluster.options), place);
    checkAmounts(input, plan);
    broken += plan.broken;
    if (!isLate) compared += checkPromises(input, cluster.options, plan);
    cluster.advance(plan);
  }
  return [compared, broken];
}

test('plans as the reference does, also when tasks run longer than stated', () => {
  let all = 0;
  for (let seed = 1; seed <= 20; seed++) all += play(seed, 25, seed % 3 === 0, true)[1];
  assert.ok(all > 3, `only ${all} promises were broken`);
});

test('keeps promised starts, and uses no more than each agent has', () => {
  let all = 0;
  for (let seed = 101; seed <= 300; seed++) {
    const [compared, broken] = play(seed, 50, false, false);
    assert.equal(broken, 0, `seed ${seed}`);
    all += compared;
  }
  assert.ok(all > 1000, `only ${all} promised starts were compared`);
});

test('boundaries of the time line stay boundaries until they are reached', () => {
  const random = createRandom(1);
  for (let run = 0; run < 20; run++) {
    const options = { order: 'fair', fineness: random.pick([1, 2, 8]), horizonMs: 2 ** 28, laterStarts: 1 } as const;
    const nowMs = random.whole(0, 2 ** 40);
    const { startsMs } = new TimeLine(nowMs, options);
    assert.deepEqual(startsMs, boundaries(nowMs, options));
    const laterMs = nowMs + random.whole(1, 2 ** 28);
    const later = new Set(new TimeLine(laterMs, options).startsMs);
    for (const startMs of startsMs) assert.ok(startMs <= laterMs || later.has(startMs), `${startMs}`);
  }
});
