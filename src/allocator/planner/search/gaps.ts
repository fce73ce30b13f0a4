/**
 * Between plans: starts what fits now without delaying a later start of the last plan (docs/run/plan.md).
 *
 * Afterwards nothing fits, and gaps only get shorter. So the next call only has to try new requests, and the others on
 * agents that have changed.
 */
import {
  countOf,
  type PlannedStart,
  type PlannedWork,
  type Slot,
  type Starts,
  startsById,
  type Waiting,
  type WaitingTasks,
} from './plan-model.js';
import type { PlanSpace } from './plan-space.js';
import { type RoleTurn, RoleTurns } from './role-turns.js';

/** With more changed agents, a search of all agents is as fast. */
const MAX_CHANGED = 64;

/** What may let tasks start that could not in the last call or plan. */
export interface Changes {
  /** Agents on which more may be free. `fillGaps` adds those of which it releases slots. */
  readonly agents: Set<number>;
  /** The ids of requests that are new, or may run where they could not. */
  readonly requests: ReadonlySet<number>;
  /** Of gangs that were tried since the last plan: at least so many more tasks must fit. `fillGaps` updates it. */
  readonly shortfalls: Map<number, number>;
}

export interface FilledGaps<R extends WaitingTasks> extends Starts<R> {
  /** Agents with slots of later starts that are no longer needed. They count as changed in the next call. */
  readonly released: readonly number[];
  /** Released slots have made room for a higher tier, whose turn was over. The next call must get the same changes. */
  readonly isCut: boolean;
}

export interface Requests<R extends WaitingTasks> {
  /** May leave out all but the changed requests if `isOnlyNew`. */
  readonly waiting: (isOnlyNew: boolean) => Waiting<R>;
  /** Requests of the same role with a higher tier. */
  readonly above: (request: R) => readonly R[];
}

/** REQUIRES: the space has the slots of `later`. Afterwards it has those of the result. */
export function fillGaps<R extends WaitingTasks>(
  space: PlanSpace,
  { waiting, above }: Requests<R>,
  later: readonly PlannedStart<R>[],
  changes: Changes,
): FilledGaps<R> {
  const changed = usefulOf(space, changes.agents);
  if (isOnlyAgents(space, changes) && changed?.length === 0) return { due: [], later, released: [], isCut: false };
  const isOnlyNew = changes.agents.size === 0 || (changed?.length === 0 && !space.sums.hasQuotas);
  return new GapFiller(space, { ...waiting(isOnlyNew), above }, later, changes, changed).fill();
}

/** Whether tasks can only start on the agents that have changed. */
function isOnlyAgents({ sums }: PlanSpace, { requests }: Changes): boolean {
  return requests.size === 0 && !sums.hasQuotas;
}

/** Those of the agents on which a task may fit, in their order; null: too many. */
function usefulOf(space: PlanSpace, agents: Iterable<number>): readonly number[] | null {
  const useful: number[] = [];
  for (const agent of agents) if (space.isUseful(agent) && useful.push(agent) > MAX_CHANGED) return null;
  return useful.length > 1 ? useful.sort((a, b) => a - b) : useful;
}

class GapFiller<R extends WaitingTasks> {
  private readonly turns: RoleTurns<R>;
  private readonly due: PlannedStart<R>[] = [];
  /** The ids of requests that had a later start. */
  private readonly planned: ReadonlySet<number>;
  private readonly released: number[] = [];
  private readonly above: Requests<R>['above'];
  private isCut = false;

  constructor(
    private readonly space: PlanSpace,
    { roles, total, above }: Waiting<R> & Pick<Requests<R>, 'above'>,
    private later: readonly PlannedStart<R>[],
    private readonly changes: Changes,
    private changed: readonly number[] | null,
  ) {
    this.turns = new RoleTurns(roles, total);
    this.planned = startsById(later).planned;
    this.above = above;
  }

  fill(): FilledGaps<R> {
    while (!this.isCut && (!isOnlyAgents(this.space, this.changes) || this.changed?.length !== 0)) {
      const turn = this.turns.next();
      if (turn === null) break;
      // A request of which nothing starts does not change whose turn it is.
      while (turn.left > 0 && !this.isCut && !this.takeTurn(turn));
    }
    return { due: this.due, later: this.later, released: this.released, isCut: this.isCut };
  }

  /** Returns whether tasks start. */
  private takeTurn(turn: RoleTurn<R>): boolean {
    const { request } = turn;
    const agents = this.agentsFor(request);
    if (agents === null) {
      this.space.index.admit(request.work.need);
      this.changes.shortfalls.delete(request.id);
    }
    if (agents !== null && !this.hasRoom(request.work, agents)) {
      turn.advance(1, 0);
      return false;
    }
    const at = this.planned.has(request.id) ? this.later.findIndex((start) => start.request.id === request.id) : -1;
    const own = at < 0 ? undefined : this.later[at];
    const isPortion = own === undefined || request.work.isGang;
    const count = isPortion ? this.turns.portionOf(turn) : Math.min(turn.left, countOf(own.slots));
    const slots = own === undefined ? this.place(request, count, agents) : this.startEarly(request, count, at);
    const placed = countOf(slots);
    if (placed > 0) this.due.push({ request, slots, isPromised: own?.isPromised ?? false });
    if (placed > 0 && this.changed !== null) this.changed = usefulOf(this.space, this.changed);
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

  private place({ id, work }: R, count: number, agents: readonly number[] | null): Slot[] {
    const { space } = this;
    if (agents === null) return space.place(work, count, true);
    if (!work.isGang) return space.placeOn(work, count, agents);
    const last = space.line.lastStep(space.line.nowMs, work.lengthMs);
    let gained = 0;
    for (const agent of agents) gained += space.tasksOn(work, agent, 0, last, count);
    if (gained === 0) return [];
    if (work.pools !== undefined) return space.place(work, count, true);
    // All agents are searched only when the changed ones may have added enough.
    const { shortfalls } = this.changes;
    let shortfall = (shortfalls.get(id) ?? 0) - gained;
    if (shortfall <= 0) shortfall = space.shortfallOf(work, count);
    shortfalls.set(id, shortfall);
    return shortfall > 0 ? [] : space.place(work, count, true);
  }

  /**
   * Tasks with a later start may use its resources; the tasks that start now give up their slots. If only these slots
   * have kept a higher tier from starting in their place, the request loses them and does not start.
   */
  private startEarly(request: R, count: number, at: number): Slot[] {
    const { space } = this;
    const { work } = request;
    const start = this.later[at]!;
    if (work.pools === undefined && space.sums.tasksIn(work, 0, 0, count) < (work.isGang ? count : 1)) return [];
    space.release(start.request.work, start.slots);
    const slots = space.place(work, count, true);
    if (slots.length === 0) {
      space.occupy(start.request.work, start.slots);
      return slots;
    }
    space.release(work, slots);
    const yields = this.fitsAbove(request, slots);
    if (!yields) space.occupy(work, slots);
    const kept = space.reserve(work, start.slots, work.isGang || yields ? 0 : countOf(start.slots) - countOf(slots));
    const rest = kept.length > 0 ? [{ ...start, slots: kept }] : [];
    this.later = [...this.later.slice(0, at), ...rest, ...this.later.slice(at + 1)];
    for (const { agent } of start.slots) {
      this.changes.agents.add(agent);
      this.released.push(agent);
    }
    this.changed = usefulOf(space, this.changes.agents);
    this.isCut = yields || this.fitsAbove(request, start.slots);
    return yields ? [] : slots;
  }

  /** Whether a waiting task of a higher tier can start now on an agent of these slots. */
  private fitsAbove(request: R, slots: readonly Slot[]): boolean {
    const { space, due } = this;
    return this.above(request).some(({ id, work, count }) => {
      const last = space.line.lastStep(space.line.nowMs, work.lengthMs);
      if (slots.every(({ agent }) => space.tasksOn(work, agent, 0, last, 1) === 0)) return false;
      if (countOf(due.flatMap((start) => (start.request.id === id ? start.slots : []))) >= count) return false;
      // A quota or the size of a gang may still forbid it.
      const trial = space.place(work, work.isGang ? count : 1, true);
      space.release(work, trial);
      return trial.length > 0;
    });
  }
}
