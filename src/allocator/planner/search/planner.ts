/**
 * Plans all stated work on a time line, each request at its earliest start (docs/run/plan.md).
 *
 * Roles take turns, the one with the lowest share first. Each role has at most one promised start, which later plans
 * keep. test/oracle/plan has a simple reference of the same rules.
 */
import { FreeAmounts } from './free-amounts.js';
import { addUse } from './load.js';
import {
  countOf,
  oldestOf,
  type Plan,
  type PlanInput,
  type PlannedStart,
  type PlanOptions,
  type PlanRequest,
  type Slot,
  type Waiting,
  type WaitingTasks,
} from './plan-model.js';
import { PlanSpace } from './plan-space.js';
import { isOverdue, ordered } from './request-order.js';
import { type RoleTurn, RoleTurns } from './role-turns.js';
import { TimeLine } from './time-line.js';

/** After so many requests of a subqueue, a plan checks whether anything is free. */
const FULL_CHECK = 64;

/** What a role has in a plan so far. */
interface Progress {
  /** The slots that the plan before has promised, until the role has its turn. */
  promise: readonly Slot[] | null;
  hasLaterStart: boolean;
  /** The request of which tasks were planned first. */
  first: WaitingTasks | null;
}

/** Decides which tasks of a whole cluster start now, and when the others can start. A pure function. */
export function makePlan(input: PlanInput, options: PlanOptions): Plan {
  return planIn(spaceOf(input, options), waitingOf(input, options), input.promises, options);
}

function spaceOf({ nowMs, kinds, totals, running, quotas = [] }: PlanInput, options: PlanOptions): PlanSpace {
  const agents = kinds === 0 ? 0 : totals.length / kinds;
  const loads = Array.from({ length: agents }, (_, at) => [...totals.subarray(at * kinds, (at + 1) * kinds)]);
  const amounts = new Array<number>(kinds).fill(0);
  for (const { agent, need, count, endMs, quota } of running) {
    const load = loads[agent]!;
    for (let k = 0; k < kinds; k++) {
      amounts[k] = need[k]! * count;
      load[k]! -= amounts[k]!;
    }
    addUse(load, amounts, endMs, quota);
  }
  return new PlanSpace(new FreeAmounts(new TimeLine(nowMs, options), { kinds, agents, loads, quotas }));
}

export function waitingOf(input: PlanInput, { order }: PlanOptions): Waiting<PlanRequest> {
  const { nowMs, kinds, totals, weights, parents, running, requests, promises } = input;
  const total = new Float64Array(kinds);
  for (let i = 0; i < totals.length; i++) total[i % kinds]! += totals[i]!;
  const held = weights.map(() => new Float64Array(kinds));
  for (const { role, need, count } of running) {
    for (let at = role; at >= 0; at = parents?.[at] ?? -1) {
      for (let k = 0; k < kinds; k++) held[at]![k]! += need[k]! * count;
    }
  }
  const byRole = weights.map((): PlanRequest[] => []);
  for (const request of requests) byRole[request.role]!.push(request);
  const promised = new Set(promises.map(({ request }) => request.id));
  const roles = weights.map((weight, role) => {
    const queue = ordered(byRole[role]!, { order, nowMs, total, promised });
    const parent = parents?.[role] ?? -1;
    return { parent, weight, share: 0, held: held[role]!, queue, oldestMs: oldestOf(queue), mayPromise: true };
  });
  return { roles, total };
}

/** Makes a plan in a space that has only running work; afterwards it has the slots of the plan, too. */
export function planIn<R extends WaitingTasks>(
  space: PlanSpace,
  waiting: Waiting<R>,
  promises: readonly PlannedStart<WaitingTasks>[],
  options: Pick<PlanOptions, 'order' | 'laterStarts'>,
): Plan<R> {
  return new Planner(space, waiting, options).plan(promises);
}

class Planner<R extends WaitingTasks> {
  private readonly turns: RoleTurns<R>;
  private readonly progress = new Map<RoleTurn<R>, Progress>();
  private readonly due: PlannedStart<R>[] = [];
  private readonly later: PlannedStart<R>[] = [];

  constructor(
    private readonly space: PlanSpace,
    { roles, total }: Waiting<R>,
    private readonly options: Pick<PlanOptions, 'order' | 'laterStarts'>,
  ) {
    this.turns = new RoleTurns(roles, total);
    for (const turn of this.turns.all) {
      if (turn.left === 0) continue;
      turn.sinceMs = sinceOf(turn);
      this.progress.set(turn, { promise: null, hasLaterStart: false, first: null });
    }
  }

  plan(promises: readonly PlannedStart<WaitingTasks>[]): Plan<R> {
    const broken = this.keepPromises(new Map(promises.map(({ request, slots }) => [request.id, slots])));
    for (let turn = this.turns.next(); turn !== null; turn = this.turns.next()) {
      // A request that gets no slot does not change which subqueue has its turn.
      while (this.takeTurn(turn) === 0 && turn.role.tier !== undefined && turn.left > 0) {
        // The others could only start now.
        if (turn.at % FULL_CHECK === 0 && turn.at >= (turn.role.depth ?? Infinity) && this.space.isFull) turn.left = 0;
        if (turn.left === 0) break;
      }
    }
    return { due: this.due, later: this.later, broken };
  }

  /**
   * Reserves the promised starts before anything else, if their requests are still the first of their roles. Returns
   * how many had to move to a later time.
   */
  private keepPromises(promises: ReadonlyMap<number, readonly Slot[]>): number {
    const { space } = this;
    const broken: (readonly [R, Progress, count: number])[] = [];
    for (const [{ request }, progress] of this.progress) {
      const slots = promises.get(request.id);
      if (slots === undefined) continue;
      const count = request.work.isGang ? request.count : Math.min(request.count, countOf(slots));
      progress.promise = space.reserve(request.work, slots, count);
      if (countOf(progress.promise) === count) continue;
      space.release(request.work, progress.promise);
      broken.push([request, progress, count]);
    }
    for (const [{ work }, progress, count] of broken) {
      const moved = space.place(work, count, false);
      progress.promise = moved.length === 0 ? null : moved;
    }
    return broken.length;
  }

  /** Plans the next tasks of a role, and returns their number. */
  private takeTurn(turn: RoleTurn<R>): number {
    const { space } = this;
    const { nowMs } = space.line;
    const { request } = turn;
    const progress = this.progress.get(turn)!;
    const { promise } = progress;
    progress.promise = null;
    const count = promise === null ? this.turns.portionOf(turn) : countOf(promise);
    const hasRoom = !progress.hasLaterStart || this.later.length < this.options.laterStarts;
    const mayWait = hasRoom && turn.at < (turn.role.depth ?? Infinity);
    const slots = promise === null ? space.place(request.work, count, !mayWait) : this.improve(request, promise);
    const placed = countOf(slots);
    if (placed > 0) {
      progress.first ??= request;
      const due = slots.filter(({ startMs }) => startMs <= nowMs);
      const later = slots.slice(due.length);
      if (due.length > 0) this.due.push({ request, slots: due, isPromised: promise !== null });
      if (later.length > 0) {
        this.later.push({ request, slots: later, isPromised: promise !== null || this.getsPromise(turn, progress) });
        progress.hasLaterStart = true;
      }
    }
    this.turns.hold(turn, placed);
    turn.advance(count, placed);
    if (turn.left > 0) turn.sinceMs = sinceOf(turn);
    return placed;
  }

  /** Places promised tasks again. They keep their slots if the first ones would take the quota that others need. */
  private improve({ work }: R, promise: readonly Slot[]): readonly Slot[] {
    const { space } = this;
    space.release(work, promise);
    const slots = space.place(work, countOf(promise), false);
    if (work.pools === undefined || !isLater(slots, promise, space.line.nowMs)) return slots;
    space.release(work, slots);
    space.occupy(work, promise);
    return promise;
  }

  /** The first request of a role gets a promise; so does an overdue one behind requests that fit nowhere. */
  private getsPromise({ role, request, at }: RoleTurn<R>, { hasLaterStart, first }: Progress): boolean {
    if (hasLaterStart || !role.mayPromise || first !== request) return false;
    const isHighest = request.priority === role.queue[0]!.priority;
    return at === 0 || (isHighest && isOverdue(request, this.options.order, this.space.line.nowMs));
  }
}

function sinceOf<R extends WaitingTasks>({ request, role }: RoleTurn<R>): number {
  return Math.max(request.sinceMs, role.servedMs ?? -Infinity);
}

/** Whether at some time fewer tasks have started than in the slots before. */
function isLater(slots: readonly Slot[], before: readonly Slot[], nowMs: number): boolean {
  const startedBy = (all: readonly Slot[], atMs: number): number => countOf(all.filter((one) => one.startMs <= atMs));
  const times = new Set(before.map(({ startMs }) => Math.max(startMs, nowMs)));
  return [...times].some((atMs) => startedBy(slots, atMs) < startedBy(before, atMs));
}
