/**
 * The planner again, as simply as possible: it remembers every use of resources with its times, and adds up all of them
 * for every question (docs/plan.md).
 */
import type {
  Plan, PlanInput, PlannedStart, PlanOptions, PlanRequest, PlannedWork, Slot,
} from '../../src/allocator/plan/plan-model.js';

const HOUR_MS = 3_600_000;
const SHORTEST_STEP_MS = 16_384;

/** After how many hours size counts an eighth, and after how many a request is overdue. */
const HOURS = { fair: [36, 48], 'short-first': [720, 720], fifo: [0, 0] } as const;

/** Resources in use on an agent from one time until another. */
interface Use {
  readonly agent: number;
  readonly need: Float64Array;
  readonly count: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly quota: number | undefined;
}

function stepAt(distanceMs: number, fineness: number): number {
  let step = SHORTEST_STEP_MS;
  while (2 * step * fineness <= distanceMs) step *= 2;
  return step;
}

/** All times, from now on, that are multiples of the step at their distance. */
export function boundaries(nowMs: number, { fineness, horizonMs }: PlanOptions): number[] {
  const found = [nowMs];
  for (let at = (Math.floor(nowMs / SHORTEST_STEP_MS) + 1) * SHORTEST_STEP_MS; ; at += SHORTEST_STEP_MS) {
    if (at % stepAt(at - nowMs, fineness) !== 0) continue;
    found.push(at);
    if (at >= nowMs + horizonMs) return found;
  }
}

export class PlanOracle {
  /** By agent. */
  private readonly uses: readonly Use[][];
  private readonly times: readonly number[];
  private readonly total: Float64Array;

  constructor(
    private readonly input: PlanInput,
    private readonly options: PlanOptions,
  ) {
    const { nowMs, kinds, totals, running } = input;
    this.times = boundaries(nowMs, options);
    this.total = Float64Array.from({ length: kinds }, (_, k) => {
      return totals.reduce((sum, amount, i) => sum + (i % kinds === k ? amount : 0), 0);
    });
    this.uses = this.agents.map(() => []);
    for (const { agent, need, count, endMs, quota } of running) {
      this.uses[agent]!.push({ agent, need, count, quota, fromMs: nowMs, untilMs: Math.max(endMs, nowMs + 1) });
    }
  }

  private use({ need, lengthMs, quota }: PlannedWork, { agent, count, startMs }: Slot): Use {
    const fromMs = Math.max(startMs, this.input.nowMs);
    return { agent, need, count, quota, fromMs, untilMs: fromMs + lengthMs };
  }

  private release(work: PlannedWork, slots: readonly Slot[]): void {
    for (const slot of slots) {
      const { fromMs } = this.use(work, slot);
      const uses = this.uses[slot.agent]!;
      uses.splice(uses.findIndex((own) => {
        return own.need === work.need && own.count === slot.count && own.fromMs === fromMs;
      }), 1);
    }
  }

  /** Whether so many tasks fit on the agent in every step that they touch. */
  private fits(work: PlannedWork, slot: Slot): boolean {
    const { kinds, totals } = this.input;
    const { fromMs, untilMs } = this.use(work, slot);
    if (work.excluded?.[slot.agent] === 1) return false;
    if (slot.startMs <= this.input.nowMs && work.declined?.has(slot.agent) === true) return false;
    return this.times.every((stepMs, i) => {
      const endMs = this.times[i + 1] ?? Infinity;
      const isIn = (use: { fromMs: number; untilMs: number }): boolean => use.fromMs < endMs && use.untilMs > stepMs;
      if (!isIn({ fromMs, untilMs })) return true;
      return work.need.every((one, k) => {
        const used = this.uses[slot.agent]!.reduce((sum, use) => sum + (isIn(use) ? use.need[k]! * use.count : 0), 0);
        return one === 0 || used + one * slot.count <= totals[slot.agent * kinds + k]!;
      }) && this.isAllowed(work, slot.count, isIn);
    });
  }

  /** Whether so many more tasks keep their limits, and leave what the guarantees of all quotas still need. */
  private isAllowed({ need, quota }: PlannedWork, count: number, isIn: (use: Use) => boolean): boolean {
    const { quotas = [] } = this.input;
    if (quotas.length === 0) return true;
    const uses = this.uses.flat().filter(isIn);
    return need.every((one, k) => {
      const usedBy = (own: readonly Use[]): number => own.reduce((sum, use) => sum + use.need[k]! * use.count, 0);
      const consumed = quotas.map((_, q) => usedBy(uses.filter((use) => use.quota === q)));
      const unmet = quotas.map(({ guarantees }, q) => Math.max(0, guarantees[k]! - consumed[q]!));
      const surplus = Math.max(0, this.total[k]! - usedBy(uses) - unmet.reduce((sum, amount) => sum + amount));
      if (one === 0 || quota === undefined) return one * count <= surplus;
      return one * count <= surplus + unmet[quota]! && consumed[quota]! + one * count <= quotas[quota]!.limits[k]!;
    });
  }

  private tasksOn(work: PlannedWork, agent: number, startMs: number, most: number): number {
    let count = 0;
    while (count < most && this.fits(work, { agent, count: count + 1, startMs })) count++;
    return count;
  }

  private get agents(): number[] {
    return Array.from({ length: this.input.totals.length / this.input.kinds }, (_, agent) => agent);
  }

  private place(work: PlannedWork, count: number, onlyNow: boolean): Slot[] {
    const slots: Slot[] = [];
    let left = count;
    for (const startMs of onlyNow ? [this.input.nowMs] : this.times) {
      const { agents } = this;
      const added = work.isGang
        ? this.placeGang(work, count, startMs)
        : this.placeTasks(work, left, startMs, agents);
      slots.push(...added);
      left -= countOf(added);
      if (left === 0) break;
    }
    return slots;
  }

  private placeTasks(work: PlannedWork, count: number, startMs: number, agents: readonly number[]): Slot[] {
    const slots: Slot[] = [];
    for (const agent of agents) {
      const tasks = this.tasksOn(work, agent, startMs, count - countOf(slots));
      if (tasks === 0) continue;
      slots.push({ agent, count: tasks, startMs });
      this.uses[agent]!.push(this.use(work, slots.at(-1)!));
    }
    return slots;
  }

  /** The place that is full first, in the order of agents. */
  private placeGang(work: PlannedWork, count: number, startMs: number): Slot[] {
    const room = new Map<number, number>();
    for (const agent of this.agents) {
      const place = work.places?.[agent] ?? 0;
      if (place < 0) continue;
      const all = (room.get(place) ?? 0) + this.tasksOn(work, agent, startMs, count);
      room.set(place, all);
      if (all < count) continue;
      const near = this.agents.filter((other) => (work.places?.[other] ?? 0) === place);
      const slots = this.placeTasks(work, count, startMs, near);
      if (countOf(slots) === count) return slots;
      // The quotas do not allow all of them.
      this.release(work, slots);
      return [];
    }
    return [];
  }

  private shareOf(amounts: Float64Array): number {
    return Math.max(0, ...amounts.map((amount, k) => (this.total[k]! > 0 ? amount / this.total[k]! : 0)));
  }

  private rank({ sinceMs, work, count }: PlanRequest): number {
    const { nowMs } = this.input;
    const [age] = HOURS[this.options.order];
    if (age === 0) return sinceMs;
    const factor = 1 + ((nowMs - sinceMs) / (age * HOUR_MS)) * ((nowMs - sinceMs) / (age * HOUR_MS));
    const size = Math.min(work.lengthMs, 720 * HOUR_MS) * Math.sqrt(this.shareOf(work.need) * count);
    return size / (factor * factor * factor);
  }

  private isOverdue({ sinceMs }: PlanRequest): boolean {
    return this.input.nowMs - sinceMs >= HOURS[this.options.order][1] * HOUR_MS;
  }

  /** The requests of a role in their order; an overdue one with a promise is the first of its priority. */
  private queueOf(role: number): PlanRequest[] {
    const isPromised = ({ id }: PlanRequest): boolean => this.input.promises.some(({ request }) => request.id === id);
    const rank = (own: PlanRequest): number => (isPromised(own) && this.isOverdue(own) ? -Infinity : this.rank(own));
    return this.input.requests.filter((request) => request.role === role).sort((a, b) => {
      if (a.priority !== b.priority) return b.priority - a.priority;
      if (rank(a) !== rank(b)) return rank(a) < rank(b) ? -1 : 1;
      return a.sinceMs - b.sinceMs || a.id - b.id;
    });
  }

  private promisesToKeep(): { request: PlanRequest; slots: Slot[] }[] {
    return this.input.promises.flatMap(({ request: { id, role }, slots }) => {
      const [request] = this.queueOf(role);
      if (request?.id !== id) return [];
      // Others may have started: the first tasks of the slots are those that still wait.
      const tasks = slots.flatMap((slot) => Array.from({ length: slot.count }, () => slot)).slice(0, request.count);
      const left = slots.map((slot) => ({ ...slot, count: tasks.filter((own_) => own_ === slot).length }));
      return [{ request, slots: left.filter(({ count }) => count > 0) }];
    }).sort((a, b) => a.request.role - b.request.role);
  }

  plan(): Plan {
    const { nowMs, weights, running, kinds, parents } = this.input;
    const { laterStarts } = this.options;
    const promises = this.promisesToKeep();
    const broken = promises.filter(({ request: { work }, slots }) => {
      const isKept = slots.every((slot, i) => {
        const isFree = this.fits(work, slot);
        if (isFree) this.uses[slot.agent]!.push(this.use(work, slot));
        else this.release(work, slots.slice(0, i));
        return isFree;
      });
      return !isKept;
    });
    for (const promise of broken) promise.slots = this.place(promise.request.work, countOf(promise.slots), false);
    const held = weights.map(() => new Float64Array(kinds));
    const hold = (role: number, need: Float64Array, count: number): void => {
      need.forEach((amount, k) => (held[role]![k]! += amount * count));
      if ((parents?.[role] ?? -1) >= 0) hold(parents![role]!, need, count);
    };
    for (const { role, need, count } of running) hold(role, need, count);
    const share = (role: number): number => this.shareOf(held[role]!) / weights[role]!;
    const queues = weights.map((_, role) => {
      const promise = promises.find(({ request }) => request.role === role);
      const queue = this.queueOf(role);
      const placed: PlanRequest[] = [];
      return { role, queue, first: queue[0], left: queue[0]?.count ?? 0, promise, later: 0, placed };
    });
    /** Of each child of a role the leaf whose turn it would be; the best of them. */
    const next = (parent: number): (typeof queues)[number] | undefined => {
      return queues.filter(({ role }) => (parents?.[role] ?? -1) === parent).flatMap((child) => {
        const leaf = child.left > 0 ? child : next(child.role);
        return leaf === undefined ? [] : [{ role: child.role, leaf, sinceMs: leaf.queue[0]!.sinceMs }];
      }).sort((a, b) => share(a.role) - share(b.role) || a.sinceMs - b.sinceMs || a.role - b.role)[0]?.leaf;
    };
    const due: PlannedStart[] = [];
    const later: PlannedStart[] = [];
    for (;;) {
      const turn = next(-1);
      if (turn === undefined) return { due, later, broken: broken.length };
      const request = turn.queue[0]!;
      const { work } = request;
      const promised = turn.promise !== undefined && turn.promise.slots.length > 0 ? turn.promise : undefined;
      turn.promise = undefined;
      const most = Math.max(1, Math.floor(0.01 / this.shareOf(work.need)));
      let count = work.isGang ? turn.left : Math.min(turn.left, most);
      if (promised !== undefined) {
        this.release(work, promised.slots);
        count = countOf(promised.slots);
      }
      const mayWait = promised !== undefined || turn.later === 0 || later.length < laterStarts;
      const slots = this.place(work, count, !mayWait);
      hold(turn.role, work.need, countOf(slots));
      if (slots.length > 0) turn.placed.push(request);
      const now = slots.filter(({ startMs }) => startMs <= nowMs);
      const then = slots.filter(({ startMs }) => startMs > nowMs);
      if (now.length > 0) due.push({ request, slots: now, isPromised: promised !== undefined });
      if (then.length > 0) {
        const isNext = request === turn.first || (this.isOverdue(request) && request.priority === turn.first!.priority);
        const isFirst = isNext && turn.later === 0 && turn.placed[0] === request;
        later.push({ request, slots: then, isPromised: promised !== undefined || isFirst });
        turn.later++;
      }
      turn.left -= count;
      if (countOf(slots) < count || turn.left === 0) {
        turn.queue.shift();
        turn.left = turn.queue[0]?.count ?? 0;
      }
    }
  }
}

function countOf(slots: readonly Slot[]): number {
  return slots.reduce((sum, { count }) => sum + count, 0);
}
