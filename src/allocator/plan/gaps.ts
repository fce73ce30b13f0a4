/**
 * Between plans: starts what fits now without delaying a later start of the last plan (docs/plan.md).
 *
 * Afterwards nothing fits, and gaps only get shorter. So the next call only has to try new requests, and the others on
 * agents that have changed.
 */
import {
  countOf, type PlannedStart, type PlannedWork, type Slot, type Starts, type WaitingTasks,
} from './plan-model.js';
import type { PlanSpace } from './plan-space.js';
import type { Waiting } from './planner.js';
import { type RoleTurn, RoleTurns } from './role-turns.js';

/** With more changed agents, a search of all agents is as fast. */
const MAX_CHANGED = 64;

/** What may let tasks start that could not in the last call or plan. */
export interface Changes {
  /** Agents on which more may be free. `fillGaps` adds those of which it releases slots. */
  readonly agents: Set<number>;
  /** The ids of requests that are new, or may run where they could not. */
  readonly requests: ReadonlySet<number>;
}

export interface FilledGaps<R extends WaitingTasks> extends Starts<R> {
  /** Agents with slots of later starts that are no longer needed. They count as changed in the next call. */
  readonly released: readonly number[];
}

/** REQUIRES: the space has the slots of `later`. Afterwards it has those of the result. */
export function fillGaps<R extends WaitingTasks>(
  space: PlanSpace,
  waiting: () => Waiting<R>,
  later: readonly PlannedStart<R>[],
  changes: Changes,
): FilledGaps<R> {
  const mayStart = !isOnlyAgents(space, changes) || [...changes.agents].some((one) => space.index.isUseful(0, one));
  if (!mayStart) return { due: [], later, released: [] };
  return new GapFiller(space, waiting(), later, changes).fill();
}

/** Whether tasks can only start on the agents that have changed. */
function isOnlyAgents({ sums }: PlanSpace, { requests }: Changes): boolean {
  return requests.size === 0 && !sums.hasQuotas;
}

class GapFiller<R extends WaitingTasks> {
  private readonly turns: RoleTurns<R>;
  private readonly due: PlannedStart<R>[] = [];
  private readonly later: PlannedStart<R>[];
  /** The ids of requests that had a later start. */
  private readonly planned = new Set<number>();
  private readonly released: number[] = [];
  /** The changed agents on which a task may fit, in their order; null: too many. */
  private changed: readonly number[] | null;

  constructor(
    private readonly space: PlanSpace,
    { roles, total }: Waiting<R>,
    later: readonly PlannedStart<R>[],
    private readonly changes: Changes,
  ) {
    this.turns = new RoleTurns(roles, total);
    this.later = [...later];
    for (const { request } of later) this.planned.add(request.id);
    this.changed = this.useful(changes.agents);
    for (const turn of this.turns.all) turn.sinceMs = oldestOf(turn.role.queue);
  }

  private useful(agents: Iterable<number>): readonly number[] | null {
    const useful = [...agents].filter((agent) => this.space.index.isUseful(0, agent));
    return useful.length > MAX_CHANGED ? null : useful.sort((a, b) => a - b);
  }

  fill(): FilledGaps<R> {
    while (!isOnlyAgents(this.space, this.changes) || this.changed?.length !== 0) {
      const turn = this.turns.next();
      if (turn === null) break;
      // A request of which nothing starts does not change whose turn it is.
      while (turn.left > 0 && !this.takeTurn(turn));
    }
    return { due: this.due, later: this.later, released: this.released };
  }

  /** Returns whether tasks start. */
  private takeTurn(turn: RoleTurn<R>): boolean {
    const { request } = turn;
    const agents = this.agentsFor(request);
    if (agents === null) this.space.index.admit(request.work.need);
    if (agents !== null && !this.hasRoom(request.work, agents)) {
      turn.advance(1, 0);
      return false;
    }
    const at = this.planned.has(request.id) ? this.later.findIndex((start) => start.request.id === request.id) : -1;
    const own = at < 0 ? undefined : this.later[at];
    const isPortion = own === undefined || request.work.isGang;
    const count = isPortion ? this.turns.portionOf(turn) : Math.min(turn.left, countOf(own.slots));
    const slots = own === undefined ? this.place(request.work, count, agents) : this.startEarly(request, count, at);
    const placed = countOf(slots);
    if (placed > 0) this.due.push({ request, slots, isPromised: own?.isPromised ?? false });
    if (placed > 0 && this.changed !== null) this.changed = this.useful(this.changed);
    this.turns.hold(turn, placed);
    turn.advance(count, placed);
    return placed > 0;
  }

  /** The agents of which one must have room if a task is to start; null: any. A change anywhere can free quota. */
  private agentsFor(request: R): readonly number[] | null {
    const isGoverned = request.work.quota !== undefined || this.space.sums.hasGuarantees;
    return isGoverned || this.changes.requests.has(request.id) ? null : this.changed;
  }

  private hasRoom(work: PlannedWork, agents: readonly number[]): boolean {
    for (const agent of agents) if (this.space.tasksOn(work, agent, 0, 0, 1) > 0) return true;
    return false;
  }

  private place(work: PlannedWork, count: number, agents: readonly number[] | null): Slot[] {
    const { space } = this;
    if (agents === null) return space.place(work, count, true);
    if (!work.isGang) return space.placeOn(work, count, agents);
    const last = space.line.lastStep(space.line.nowMs, work.lengthMs);
    return agents.some((agent) => space.tasksOn(work, agent, 0, last, 1) > 0) ? space.place(work, count, true) : [];
  }

  /** Tasks with a later start may use its resources; the tasks that start now give up their slots. */
  private startEarly({ work }: R, count: number, at: number): Slot[] {
    const { space } = this;
    const start = this.later[at]!;
    if (space.sums.tasksIn(work, 0, 0, count) < (work.isGang ? count : 1)) return [];
    space.release(start.request.work, start.slots);
    const slots = space.place(work, count, true);
    if (slots.length === 0) {
      space.occupy(start.request.work, start.slots);
      return slots;
    }
    const kept = space.reserve(work, start.slots, work.isGang ? 0 : countOf(start.slots) - countOf(slots));
    if (kept.length > 0) this.later[at] = { ...start, slots: kept };
    else this.later.splice(at, 1);
    for (const { agent } of start.slots) {
      this.changes.agents.add(agent);
      this.released.push(agent);
    }
    this.changed = this.useful(this.changes.agents);
    return slots;
  }
}

/** Most queues are the same in the next call. */
const OLDEST = new WeakMap<readonly WaitingTasks[], number>();

function oldestOf(queue: readonly WaitingTasks[]): number {
  let oldestMs = OLDEST.get(queue);
  if (oldestMs === undefined) {
    oldestMs = queue.reduce((least, { sinceMs }) => Math.min(least, sinceMs), Infinity);
    OLDEST.set(queue, oldestMs);
  }
  return oldestMs;
}
