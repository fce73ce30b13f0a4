/**
 * The search for the earliest start of work in the free amounts of a plan, and the slots that take from them. A space
 * serves many plans: `setLoad` replaces what runs on one agent.
 */
import { BLOCK, type BlockIndex } from './block-index.js';
import type { FreeAmounts } from './free-amounts.js';
import type { Load } from './load.js';
import { countOf, type Draw, type PlannedWork, type Slot, type Spread } from './plan-model.js';
import type { PlanSums } from './plan-sums.js';
import { amountIn, drawsOf, tasksWithPools } from './pools.js';
import type { TimeLine } from './time-line.js';

/** More bounds would cost more than they save. */
const MAX_BOUNDS = 64;

const NO_DRAWS: readonly Draw[] = [];

/** Tasks of this work start in this step at the earliest, until resources are released. */
interface Bound {
  readonly work: PlannedWork;
  readonly step: number;
}

/** A place, and the number of tasks that fit into it. */
interface Room {
  readonly place: number;
  readonly most: number;
}

export class PlanSpace {
  readonly line: TimeLine;
  readonly sums: PlanSums;
  readonly index: BlockIndex;
  private readonly agents: number;
  private readonly blocks: number;
  private bounds: Bound[] = [];

  constructor(readonly free: FreeAmounts) {
    this.line = free.line;
    this.sums = free.sums;
    this.index = free.index;
    this.agents = free.agents;
    this.blocks = Math.ceil(free.agents / BLOCK);
  }

  /** Replaces what runs on an agent or in a pool. Its planned slots stay, even if they no longer fit. */
  setLoad(row: number, load: Load): void {
    this.bounds.length = 0;
    this.free.setLoad(row, load);
  }

  /**
   * Plans up to `count` tasks, each at its earliest start; a gang as a whole. With `onlyNow`, tasks that cannot start
   * now are left out. Returns the slots of the planned tasks.
   */
  place(work: PlannedWork, count: number, onlyNow: boolean): Slot[] {
    const { line } = this;
    const slots: Slot[] = [];
    let left = count;
    const end = onlyNow ? 1 : line.count;
    const first = this.earliest(work);
    this.index.admit(work.need);
    let step = first;
    for (; step < end && left > 0; step++) {
      if (step === 0 && work.spread?.isEven === true && !work.isGang) {
        left -= this.placeEvenly(
          work,
          left,
          Array.from({ length: this.agents }, (_, agent) => agent),
          slots,
        );
        continue;
      }
      if (work.pools !== undefined) left -= this.placeInPools(work, left, step, slots);
      if (left === 0) continue;
      const last = line.lastStep(line.startsMs[step]!, work.lengthMs);
      const allowed = this.sums.tasksIn(work, step, last, left);
      if (!work.isGang) left -= this.placeTasks(work, allowed, step, last, slots);
      else if (allowed === count) left -= this.placeGang(work, count, step, last, slots);
    }
    // If tasks are left, the last step is full, too; otherwise it may have room for more.
    const bound = left > 0 ? step : step - 1;
    const isPlain = !work.isGang && work.declined === undefined && work.spread === undefined;
    if (isPlain && bound > first) this.noteBound(work, bound);
    return slots;
  }

  /** Whether a task that the space knows may start on the agent now. */
  isUseful(agent: number): boolean {
    return this.free.hasPools || this.index.isUseful(0, agent);
  }

  /** Whether no task that the space knows can start now. */
  get isFull(): boolean {
    for (let agent = 0; agent < this.agents; agent++) if (this.isUseful(agent)) return false;
    return true;
  }

  /** Plans up to `count` tasks of work that is no gang now, on these agents: those with pools first, then in order. */
  placeOn(work: PlannedWork, count: number, agents: readonly number[]): Slot[] {
    if (work.spread?.isEven !== true) return this.placeEach(work, count, 0, withPoolsFirst(work, agents));
    const slots: Slot[] = [];
    this.placeEvenly(work, count, agents, slots);
    return slots;
  }

  /** Plans tasks now, in rounds: each gives one more task to the agents with the fewest. Returns their number. */
  private placeEvenly(work: PlannedWork, count: number, agents: readonly number[], slots: Slot[]): number {
    const { nowMs: startMs } = this.line;
    const last = this.line.lastStep(startMs, work.lengthMs);
    const spread = work.spread!;
    const loadOf = (agent: number): number => tasksOf(spread, agent) + (spread.last.has(agent) ? 2 ** 30 : 0);
    let open = withPoolsFirst(work, agents);
    let left = count;
    while (left > 0) {
      open = open.filter((agent) => this.tasksOn(work, agent, 0, last, 1) > 0);
      if (open.length === 0) break;
      const fewest = open.reduce((least, agent) => Math.min(least, loadOf(agent)), Infinity);
      open = open.filter((agent) => {
        if (left === 0 || loadOf(agent) > fewest) return true;
        const taken = this.takeOn(work, { agent, count: 1, startMs }, slots);
        left -= taken;
        return taken > 0;
      });
    }
    return count - left;
  }

  /**
   * Takes up to these amounts from the rows in each step, as far as they are free. Returns what it has taken in the
   * first step, by row and kind.
   */
  holdBack(
    rows: readonly number[],
    wanted: readonly number[],
  ): { amounts: Map<number, number[]>; release: () => void } {
    const { free, line } = this;
    const amounts = new Map(rows.map((row) => [row, wanted.map(() => 0)]));
    const taken: [row: number, kind: number, amount: number, step: number][] = [];
    wanted.forEach((need, k) => {
      for (let step = 0; step < line.count && need > 0; step++) {
        let left = need;
        for (const row of rows) {
          const amount = Math.min(left, free.least(row, k, step, step));
          if (amount === 0) continue;
          free.add(row, k, -amount, step, step);
          taken.push([row, k, amount, step]);
          left -= amount;
          if (step === 0) amounts.get(row)![k] = amount;
        }
      }
    });
    const release = (): void => {
      this.bounds.length = 0;
      for (const [row, k, amount, step] of taken) free.add(row, k, amount, step, step);
    };
    return { amounts, release };
  }

  private placeEach(work: PlannedWork, count: number, step: number, agents: Iterable<number>): Slot[] {
    const slots: Slot[] = [];
    const startMs = this.line.startsMs[step]!;
    const last = this.line.lastStep(startMs, work.lengthMs);
    let left = count;
    for (const agent of agents) {
      if (left === 0) break;
      if (this.tasksOn(work, agent, step, last, 1) === 0) continue;
      left -= this.takeOn(work, { agent, count: left, startMs }, slots);
    }
    return slots;
  }

  /** Plans tasks on the agents with pools; a gang in the first place that has such an agent, and room for all. */
  private placeInPools(work: PlannedWork, count: number, step: number, slots: Slot[]): number {
    const last = this.line.lastStep(this.line.startsMs[step]!, work.lengthMs);
    for (const agents of work.isGang ? placesWithPools(work, this.agents) : [work.pools!.keys()]) {
      if (work.isGang && !this.hasRoomFor(work, count, step, last, agents)) continue;
      const found = this.placeEach(work, count, step, agents);
      if (!work.isGang || countOf(found) === count) {
        for (const slot of found) slots.push(slot);
        return countOf(found);
      }
      // Limit or headroom allow the tasks of each agent, but not all together.
      this.release(work, found);
    }
    return 0;
  }

  private hasRoomFor(work: PlannedWork, count: number, first: number, last: number, agents: Iterable<number>): boolean {
    let left = count;
    for (const agent of agents) if ((left -= this.tasksOn(work, agent, first, last, left)) === 0) return true;
    return false;
  }

  /** How many more tasks of a gang would have to fit for it to start now; quotas may still prevent it. */
  shortfallOf(work: PlannedWork, count: number): number {
    const last = this.line.lastStep(this.line.nowMs, work.lengthMs);
    return count - this.findRoom(work, count, 0, last, []).most;
  }

  private noteBound(work: PlannedWork, step: number): void {
    // Bounds that say no more than the new one are dropped, so that few remain.
    this.bounds = this.bounds.filter((bound) => bound.step > step || !isContained(work, bound.work));
    if (this.bounds.length < MAX_BOUNDS) this.bounds.push({ work, step });
  }

  /** While nothing is released, work cannot start earlier than work before it that needed no more and was no longer. */
  private earliest(work: PlannedWork): number {
    let step = 0;
    for (const bound of this.bounds) if (bound.step > step && isContained(bound.work, work)) ({ step } = bound);
    return step;
  }

  /** With unreserved resources only, as is `placeGang`. */
  private placeTasks(work: PlannedWork, count: number, step: number, last: number, slots: Slot[]): number {
    let placed = 0;
    for (let block = 0; placed < count; block++) {
      block = this.index.next(work.need, step, last, block);
      if (block === this.blocks) break;
      const end = Math.min(this.agents, (block + 1) * BLOCK);
      for (let agent = block * BLOCK; agent < end && placed < count; agent++) {
        const tasks = this.unreservedOn(work, agent, step, last, count - placed);
        if (tasks === 0) continue;
        this.take(work, { agent, count: tasks, startMs: this.line.startsMs[step]! }, slots);
        placed += tasks;
      }
    }
    return placed;
  }

  /** Plans all tasks of a gang, or none: on the first agents, or in the first place, with room for all. */
  private placeGang(work: PlannedWork, count: number, step: number, last: number, slots: Slot[]): number {
    const { places } = work;
    const found: number[] = [];
    const { place, most } = this.findRoom(work, count, step, last, found);
    if (most < count) return 0;
    for (let i = 0; i < found.length; i += 2) {
      if (places !== null && places[found[i]!] !== place) continue;
      this.take(work, { agent: found[i]!, count: found[i + 1]!, startMs: this.line.startsMs[step]! }, slots);
    }
    return count;
  }

  /** The place with room for the most tasks; the search ends with `count`. `found` gets pairs of agent and tasks. */
  private findRoom(work: PlannedWork, count: number, step: number, last: number, found: number[]): Room {
    const { places } = work;
    const roomOf: number[] = [];
    const best = { place: -1, most: 0 };
    for (let block = 0; best.most < count; block++) {
      block = this.index.next(work.need, step, last, block);
      if (block === this.blocks) break;
      const end = Math.min(this.agents, (block + 1) * BLOCK);
      for (let agent = block * BLOCK; agent < end && best.most < count; agent++) {
        const place = places === null ? 0 : places[agent]!;
        if (place < 0) continue;
        const room = roomOf[place] ?? 0;
        const tasks = this.unreservedOn(work, agent, step, last, count - room);
        if (tasks === 0) continue;
        found.push(agent, tasks);
        roomOf[place] = room + tasks;
        if (room + tasks <= best.most) continue;
        best.place = place;
        best.most = room + tasks;
      }
    }
    return best;
  }

  private take(work: PlannedWork, slot: Slot, slots: Slot[]): void {
    this.change(work, slot, -1);
    slots.push(slot);
  }

  /** Takes as many tasks of a slot as fit, from its pools at most `within`. Returns their number. */
  private takeOn(work: PlannedWork, slot: Slot, slots: Slot[], within?: readonly Draw[]): number {
    const { agent, startMs } = slot;
    const first = this.line.stepAt(startMs);
    const last = this.line.lastStep(startMs, work.lengthMs);
    if (work.pools?.has(agent) !== true) {
      const count = this.unreservedOn(work, agent, first, last, this.sums.tasksIn(work, first, last, slot.count));
      if (count > 0) this.take(work, { agent, count, startMs }, slots);
      return count;
    }
    const span = { agent, first, last, within };
    const most = allowedOn(work, agent, first, slot.count);
    const count = most === 0 ? 0 : tasksWithPools(this.free, work, span, most);
    if (count === 0) return 0;
    const draws = drawsOf(this.free, work, span, count);
    this.take(work, { agent, count, startMs, ...(draws.length > 0 ? { draws } : {}) }, slots);
    return count;
  }

  /** At most so many of `most` tasks fit on an agent from step `first` to step `last`; quotas may allow fewer. */
  tasksOn(work: PlannedWork, agent: number, first: number, last: number, most: number): number {
    if (work.pools?.has(agent) !== true) return this.unreservedOn(work, agent, first, last, most);
    const allowed = allowedOn(work, agent, first, most);
    return allowed === 0 ? 0 : tasksWithPools(this.free, work, { agent, first, last }, allowed);
  }

  private unreservedOn(work: PlannedWork, agent: number, first: number, last: number, most: number): number {
    const tasks = this.free.tasksIn(work.need, agent, first, last, most);
    return tasks === 0 ? 0 : allowedOn(work, agent, first, tasks);
  }

  /** Adds as many tasks of the slots as still fit, at most `most`, and returns their slots. */
  reserve(work: PlannedWork, slots: readonly Slot[], most: number): Slot[] {
    const kept: Slot[] = [];
    let left = most;
    for (const { agent, count, startMs, draws = NO_DRAWS } of slots) {
      left -= this.takeOn(work, { agent, count: Math.min(count, left), startMs }, kept, draws);
    }
    return kept;
  }

  /** Adds slots whether they fit or not. */
  occupy(work: PlannedWork, slots: readonly Slot[]): void {
    for (const slot of slots) this.change(work, slot, -1);
  }

  /** REQUIRES: slots that start now were added at the same time of the time line. */
  release(work: PlannedWork, slots: readonly Slot[]): void {
    this.bounds.length = 0;
    for (const slot of slots) this.change(work, slot, 1);
  }

  private change(work: PlannedWork, slot: Slot, sign: 1 | -1): void {
    const { line, free } = this;
    const { agent, startMs, draws = NO_DRAWS } = slot;
    const first = line.stepAt(startMs);
    const last = line.lastStep(startMs, work.lengthMs);
    work.spread?.planned.set(agent, (work.spread.planned.get(agent) ?? 0) - sign * slot.count);
    for (let k = 0; k < free.kinds; k++) {
      if (work.need[k] === 0) continue;
      const amount = sign * amountIn(work, slot, agent, k);
      free.add(agent, k, amount, first, last);
      if (work.quota !== undefined) this.sums.consume(work.quota, k, -amount, first, last);
      for (const { pool, amounts } of draws) free.add(pool, k, sign * amounts[k]!, first, last);
    }
  }
}

/** How many of these tasks may start on the agent in this step, whatever is free. */
function allowedOn({ excluded, declined, spread }: PlannedWork, agent: number, step: number, tasks: number): number {
  if (excluded?.[agent] === 1 || (step === 0 && declined?.has(agent) === true)) return 0;
  return spread === undefined ? tasks : Math.max(0, Math.min(tasks, spread.most - tasksOf(spread, agent)));
}

function tasksOf({ running, planned }: Spread, agent: number): number {
  return (running.get(agent) ?? 0) + (planned.get(agent) ?? 0);
}

function withPoolsFirst({ pools }: PlannedWork, agents: readonly number[]): readonly number[] {
  if (pools === undefined) return agents;
  return [...agents.filter((agent) => pools.has(agent)), ...agents.filter((agent) => !pools.has(agent))];
}

const PLACES = new WeakMap<PlannedWork, readonly (readonly number[])[]>();

/** The agents of each place in which a gang has pools; those with pools first. */
function placesWithPools(work: PlannedWork, agents: number): readonly (readonly number[])[] {
  let lists = PLACES.get(work);
  if (lists === undefined) {
    const { pools, places } = work;
    const byPlace = new Map<number, number[]>();
    for (const agent of pools!.keys()) {
      const place = places?.[agent] ?? 0;
      if (byPlace.has(place)) byPlace.get(place)!.push(agent);
      else if (place >= 0) byPlace.set(place, [agent]);
    }
    for (let agent = 0; agent < agents; agent++) if (!pools!.has(agent)) byPlace.get(places?.[agent] ?? 0)?.push(agent);
    PLACES.set(work, (lists = [...byPlace.values()]));
  }
  return lists;
}

/** Whether `a` needs no more than `b` of anything, is no longer, and may run wherever `b` may. */
function isContained(a: PlannedWork, b: PlannedWork): boolean {
  if (a.lengthMs > b.lengthMs || a.quota !== b.quota) return false;
  if (a.excluded !== null && a.excluded !== b.excluded) return false;
  if (b.pools !== undefined && a.pools !== b.pools) return false;
  for (let k = 0; k < a.need.length; k++) if (a.need[k]! > b.need[k]!) return false;
  return true;
}
