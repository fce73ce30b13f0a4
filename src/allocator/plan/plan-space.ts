/**
 * What is free on each agent in each step of a plan's time line, and the search for the earliest start of work. A space
 * serves many plans: `setLoad` replaces what runs on one agent.
 *
 * An amount that is free in a step is free during all of it: resources of running tasks become free with the first step
 * that starts after their latest end.
 */
import { BLOCK, BlockIndex } from './block-index.js';
import type { AgentLoad, PlannedWork, PlanQuota, Slot } from './plan-model.js';
import { PlanSums } from './plan-sums.js';
import type { TimeLine } from './time-line.js';

/** More bounds would cost more than they save. */
const MAX_BOUNDS = 64;

/** Tasks of this work start in this step at the earliest, until resources are released. */
interface Bound {
  readonly work: PlannedWork;
  readonly step: number;
}

export class PlanSpace {
  readonly sums: PlanSums;
  private readonly blocks: number;
  /** By step, agent and kind. */
  private readonly free: Float64Array;
  readonly index: BlockIndex;
  private readonly loads: (AgentLoad | undefined)[];
  /** By step and kind: how the free amounts of one agent change from the step before. */
  private readonly changes: Float64Array;
  private bounds: Bound[] = [];

  /** Nothing is free at first. `former` is a space that is no longer used: clearing its memory is faster than new. */
  constructor(
    readonly line: TimeLine,
    private readonly kinds: number,
    private readonly agents: number,
    quotas: readonly PlanQuota[],
    former: PlanSpace | null = null,
  ) {
    this.blocks = Math.ceil(agents / BLOCK);
    this.sums = new PlanSums(line.count, kinds, quotas);
    const size = line.count * agents * kinds;
    const memory = former?.free.buffer;
    const isEnough = memory !== undefined && memory.byteLength >= size * Float64Array.BYTES_PER_ELEMENT;
    // The number of steps varies a little, and agents may join.
    this.free = (isEnough ? new Float64Array(memory).fill(0) : new Float64Array(size + (size >> 2))).subarray(0, size);
    this.index = new BlockIndex(this.free, line.count, agents, kinds);
    this.loads = new Array<AgentLoad | undefined>(agents).fill(undefined);
    this.changes = new Float64Array(line.count * kinds);
  }

  loadOf(agent: number): AgentLoad {
    return this.loads[agent]!;
  }

  /** Sets what runs on the first agents; several times faster than `setLoad` for each. REQUIRES: the space is new. */
  setLoads(loads: readonly AgentLoad[]): void {
    const { free, kinds, line } = this;
    const width = this.agents * kinds;
    loads.forEach((load, agent) => {
      this.loads[agent] = load;
      this.countLoad(load, 1, free, agent * kinds, width);
    });
    for (let step = 0; step < line.count; step++) {
      for (let k = 0; k < kinds; k++) this.sums.free[step * kinds + k] = this.cumulate(step * width + k, width);
    }
  }

  /** Turns the changes of a kind in one step into amounts, and returns their sum. */
  private cumulate(from: number, width: number): number {
    const { free, kinds } = this;
    let sum = 0;
    for (let at = from, end = from + width - (from % kinds); at < end; at += kinds) {
      const amount = at < width ? free[at]! : free[at]! + free[at - width]!;
      free[at] = amount;
      if (amount > 0) sum += amount;
    }
    return sum;
  }

  /** Replaces what runs on an agent. Its planned slots stay, even if they no longer fit. */
  setLoad(agent: number, load: AgentLoad): void {
    const { changes, kinds } = this;
    const steps = this.line.count;
    const before = this.loads[agent];
    this.loads[agent] = load;
    this.bounds.length = 0;
    changes.fill(0);
    if (before !== undefined) this.countLoad(before, -1, changes, 0, kinds);
    this.countLoad(load, 1, changes, 0, kinds);
    for (let at = kinds; at < changes.length; at++) changes[at]! += changes[at - kinds]!;
    for (let step = 0; step < steps; step++) this.add(step, agent, changes, step * kinds, 1);
  }

  /** Adds how the free amounts change from step to step; those of a step are `width` after those before. */
  private countLoad({ free, uses }: AgentLoad, sign: 1 | -1, changes: Float64Array, at: number, width: number): void {
    const { kinds, line } = this;
    for (let k = 0; k < kinds; k++) changes[at + k]! += sign * free[k]!;
    for (const use of uses) {
      const step = Math.max(1, line.firstFrom(use.endMs));
      const count = sign * use.count;
      this.sums.consume(use, count, 0, step - 1);
      if (step < line.count) for (let k = 0; k < kinds; k++) changes[at + step * width + k]! += count * use.need[k]!;
    }
  }

  /** Adds the amounts from `from` on, some times. */
  private add(step: number, agent: number, amounts: Float64Array, from: number, times: number): void {
    const { free, kinds } = this;
    const sums = this.sums.free;
    for (let k = 0, at = (step * this.agents + agent) * kinds; k < kinds; k++, at++) {
      const amount = amounts[from + k]! * times;
      if (amount === 0) continue;
      const before = free[at]!;
      const after = before + amount;
      free[at] = after;
      sums[step * kinds + k]! += before >= 0 && after >= 0 ? amount : Math.max(0, after) - Math.max(0, before);
      this.index.touch(step, agent);
    }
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
      const last = line.lastStep(line.startsMs[step]!, work.lengthMs);
      const allowed = this.sums.tasksIn(work, step, last, left);
      if (!work.isGang) left -= this.placeTasks(work, allowed, step, last, slots);
      else if (allowed === count) left -= this.placeGang(work, count, step, last, slots);
    }
    // If tasks are left, the last step is full, too; otherwise it may have room for more.
    const bound = left > 0 ? step : step - 1;
    if (!work.isGang && work.declined === undefined && bound > first) this.noteBound(work, bound);
    return slots;
  }

  /** Plans up to `count` tasks of work that is no gang now, on these agents in their order. */
  placeOn(work: PlannedWork, count: number, agents: readonly number[]): Slot[] {
    const slots: Slot[] = [];
    const startMs = this.line.nowMs;
    const last = this.line.lastStep(startMs, work.lengthMs);
    let left = this.sums.tasksIn(work, 0, last, count);
    for (let i = 0; i < agents.length && left > 0; i++) {
      const tasks = this.tasksOn(work, agents[i]!, 0, last, left);
      if (tasks > 0) this.take(work, { agent: agents[i]!, count: tasks, startMs }, slots);
      left -= tasks;
    }
    return slots;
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

  private placeTasks(work: PlannedWork, count: number, step: number, last: number, slots: Slot[]): number {
    let placed = 0;
    for (let block = 0; placed < count; block++) {
      block = this.index.next(work.need, step, last, block);
      if (block === this.blocks) break;
      const end = Math.min(this.agents, (block + 1) * BLOCK);
      for (let agent = block * BLOCK; agent < end && placed < count; agent++) {
        const tasks = this.tasksOn(work, agent, step, last, count - placed);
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
    /** Pairs of agent and tasks. */
    const found: number[] = [];
    const roomOf: number[] = [];
    let place = -1;
    for (let block = 0; place < 0; block++) {
      block = this.index.next(work.need, step, last, block);
      if (block === this.blocks) break;
      const end = Math.min(this.agents, (block + 1) * BLOCK);
      for (let agent = block * BLOCK; agent < end && place < 0; agent++) {
        const own = places === null ? 0 : places[agent]!;
        if (own < 0) continue;
        const room = roomOf[own] ?? 0;
        const tasks = this.tasksOn(work, agent, step, last, count - room);
        if (tasks === 0) continue;
        found.push(agent, tasks);
        roomOf[own] = room + tasks;
        if (room + tasks === count) place = own;
      }
    }
    if (place < 0) return 0;
    for (let i = 0; i < found.length; i += 2) {
      if (places !== null && places[found[i]!] !== place) continue;
      this.take(work, { agent: found[i]!, count: found[i + 1]!, startMs: this.line.startsMs[step]! }, slots);
    }
    return count;
  }

  private take(work: PlannedWork, slot: Slot, slots: Slot[]): void {
    this.change(work, slot, -1);
    slots.push(slot);
  }

  /** The number of tasks, at most `most`, that fit on an agent from step `first` to step `last`. */
  tasksOn(work: PlannedWork, agent: number, first: number, last: number, most: number): number {
    const { free, kinds } = this;
    const { need, excluded, declined } = work;
    const width = this.agents * kinds;
    let tasks = most;
    for (let at = first * width + agent * kinds, step = first; step <= last; step++, at += width) {
      for (let k = 0; k < kinds; k++) {
        const one = need[k]!;
        const amount = free[at + k]!;
        if (one === 0 || amount >= one * tasks) continue;
        if (amount < one) return 0;
        tasks = Math.floor(amount / one);
      }
    }
    return excluded?.[agent] === 1 || (first === 0 && declined?.has(agent) === true) ? 0 : tasks;
  }

  /** Adds as many tasks of the slots as still fit, at most `most`, and returns their slots. */
  reserve(work: PlannedWork, slots: readonly Slot[], most: number): Slot[] {
    const { line } = this;
    const kept: Slot[] = [];
    let left = most;
    for (const slot of slots) {
      const first = line.stepAt(slot.startMs);
      const last = line.lastStep(slot.startMs, work.lengthMs);
      const allowed = this.sums.tasksIn(work, first, last, Math.min(slot.count, left));
      const count = this.tasksOn(work, slot.agent, first, last, allowed);
      if (count > 0) this.take(work, count === slot.count ? slot : { ...slot, count }, kept);
      left -= count;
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

  private change(work: PlannedWork, { agent, count, startMs }: Slot, sign: 1 | -1): void {
    const { line } = this;
    const first = line.stepAt(startMs);
    const last = line.lastStep(startMs, work.lengthMs);
    this.sums.consume(work, -sign * count, first, last);
    for (let step = first; step <= last; step++) this.add(step, agent, work.need, 0, sign * count);
  }
}

/** Whether `a` needs no more than `b` of anything, is no longer, and may run wherever `b` may. */
function isContained(a: PlannedWork, b: PlannedWork): boolean {
  if (a.lengthMs > b.lengthMs || a.quota !== b.quota) return false;
  if (a.excluded !== null && a.excluded !== b.excluded) return false;
  for (let k = 0; k < a.need.length; k++) if (a.need[k]! > b.need[k]!) return false;
  return true;
}
