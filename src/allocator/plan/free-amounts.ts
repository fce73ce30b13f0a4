/**
 * What is free in each step of a plan's time line. A row has the unreserved resources of an agent, or one of its pools
 * of reserved resources; the pools follow the agents. Sums and index are those of the agents.
 *
 * An amount that is free in a step is free during all of it: resources of running tasks become free with the first step
 * that starts after their latest end.
 */
import { BlockIndex } from './block-index.js';
import { type Load, NO_QUOTA, USE } from './load.js';
import type { PlanQuota } from './plan-model.js';
import { PlanSums } from './plan-sums.js';
import type { TimeLine } from './time-line.js';

/** A cluster without planned work. */
export interface Loads {
  readonly kinds: number;
  readonly agents: number;
  /** By row. */
  readonly loads: Load[];
  readonly quotas: readonly PlanQuota[];
}

export class FreeAmounts {
  readonly sums: PlanSums;
  readonly index: BlockIndex;
  readonly kinds: number;
  readonly agents: number;
  private readonly loads: Load[];
  private readonly quotas: readonly PlanQuota[];
  /** By row, step and kind. */
  private readonly amounts: Float64Array;
  /** By step and kind: how the amounts of one row change from the step before. Zero between calls. */
  private readonly changes: Float64Array;

  /** REQUIRES: no load has a negative amount. `former` is no longer used: its memory is faster to write than new. */
  constructor(
    readonly line: TimeLine,
    { kinds, agents, loads, quotas }: Loads,
    former: FreeAmounts | null = null,
  ) {
    this.kinds = kinds;
    this.agents = agents;
    this.loads = loads;
    this.quotas = quotas;
    this.sums = new PlanSums(line.count, kinds, quotas);
    this.changes = new Float64Array(line.count * kinds);
    const size = loads.length * this.changes.length;
    const memory = former?.amounts.buffer;
    const isEnough = memory !== undefined && memory.byteLength >= size * Float64Array.BYTES_PER_ELEMENT;
    // The number of steps varies a little, and agents may join.
    this.amounts = (isEnough ? new Float64Array(memory) : new Float64Array(size + (size >> 2))).subarray(0, size);
    this.index = new BlockIndex(this.amounts, line.count, agents, kinds);
    const { changes, sums } = this;
    const ofPools = new Float64Array(changes.length);
    for (let row = 0; row < loads.length; row++) {
      this.writeRow(row, this.countLoad(loads[row]!, 1, row < agents ? sums.free : ofPools));
    }
    for (let at = kinds; at < changes.length; at++) sums.free[at]! += sums.free[at - kinds]!;
    sums.settle();
  }

  /** The same loads on another time line, without slots. These amounts must not be used afterwards. */
  on(line: TimeLine): FreeAmounts {
    const { kinds, agents, loads, quotas } = this;
    return new FreeAmounts(line, { kinds, agents, loads, quotas }, this);
  }

  /** Turns the changes, of which the last are in step `last`, into the amounts of a row. */
  private writeRow(row: number, last: number): void {
    const { amounts, changes, kinds } = this;
    const from = row * changes.length;
    const end = from + changes.length;
    const changed = from + (last + 1) * kinds;
    for (let k = 0; k < kinds; k++) {
      let amount = 0;
      let at = from + k;
      for (; at < changed; at += kinds) {
        amounts[at] = amount += changes[at - from]!;
        changes[at - from] = 0;
      }
      for (; at < end; at += kinds) amounts[at] = amount;
    }
  }

  get hasPools(): boolean {
    return this.loads.length > this.agents;
  }

  loadOf(row: number): Load {
    return this.loads[row]!;
  }

  /** Replaces what runs in a row. Its planned slots stay, even if they no longer fit. */
  setLoad(row: number, load: Load): void {
    const { changes, kinds } = this;
    this.countLoad(this.loads[row]!, -1, null);
    this.countLoad(load, 1, null);
    this.loads[row] = load;
    for (let k = 0; k < kinds; k++) {
      let amount = 0;
      for (let step = 0, at = k; at < changes.length; step++, at += kinds) {
        amount += changes[at]!;
        changes[at] = 0;
        if (amount !== 0) this.add(row, k, amount, step, step);
      }
    }
    this.sums.settle();
  }

  /** Adds a load to the changes of a row, and to those of `all` rows. Returns the last step with a change. */
  private countLoad(load: Load, sign: 1 | -1, all: Float64Array | null): number {
    const { changes, kinds, line, sums } = this;
    const steps = line.count;
    let last = 0;
    for (let k = 0; k < kinds; k++) {
      changes[k]! += sign * load[k]!;
      if (all !== null) all[k]! += load[k]!;
    }
    for (let at = kinds; at < load.length; at += USE.AMOUNTS + kinds) {
      const step = Math.max(1, line.firstFrom(load[at + USE.END]!));
      const quota = load[at + USE.QUOTA]!;
      const from = at + USE.AMOUNTS;
      if (quota !== NO_QUOTA) for (let k = 0; k < kinds; k++) sums.noteUse(quota, k, sign * load[from + k]!, step - 1);
      if (step === steps) continue;
      last = Math.max(last, step);
      for (let k = 0, to = step * kinds; k < kinds; k++, to++) {
        changes[to]! += sign * load[from + k]!;
        if (all !== null) all[to]! += load[from + k]!;
      }
    }
    return last;
  }

  /** Adds to what is free of a kind from step `first` to step `last`. */
  add(row: number, kind: number, amount: number, first: number, last: number): void {
    const { amounts, kinds } = this;
    const sums = this.sums.free;
    const from = row * this.changes.length;
    for (let step = first, at = first * kinds + kind; step <= last; step++, at += kinds) {
      const before = amounts[from + at]!;
      const after = before + amount;
      amounts[from + at] = after;
      if (row >= this.agents) continue;
      sums[at]! += before >= 0 && after >= 0 ? amount : Math.max(0, after) - Math.max(0, before);
      this.index.touch(step, row);
    }
  }

  /** What is free of a kind in all steps from `first` to `last`. */
  least(row: number, kind: number, first: number, last: number): number {
    const { amounts, kinds } = this;
    const from = row * this.changes.length + kind;
    let least = Infinity;
    for (let step = first; step <= last && least > 0; step++) least = Math.min(least, amounts[from + step * kinds]!);
    return Math.max(0, least);
  }

  /** The number of tasks, at most `most`, that fit into a row from step `first` to step `last`. */
  tasksIn(need: Float64Array, row: number, first: number, last: number, most: number): number {
    const { amounts, kinds } = this;
    let tasks = most;
    for (let at = row * this.changes.length + first * kinds, step = first; step <= last; step++, at += kinds) {
      for (let k = 0; k < kinds; k++) {
        const one = need[k]!;
        const amount = amounts[at + k]!;
        if (one === 0 || amount >= one * tasks) continue;
        if (amount < one) return 0;
        tasks = Math.floor(amount / one);
      }
    }
    return tasks;
  }
}
