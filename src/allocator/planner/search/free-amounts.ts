/**
 * What is free in each step of a plan's time line. A row has the unreserved resources of an agent, or one of its pools
 * of reserved resources; the pools follow the agents. Sums and index are those of the agents.
 *
 * An amount that is free in a step is free during all of it: resources of running tasks become free with the first step
 * that starts after their latest end.
 */
import { BLOCK, BlockIndex } from './block-index.js';
import { type Load, NO_QUOTA, USE } from './load.js';
import type { PlanQuota } from './plan-model.js';
import { PlanSums } from './plan-sums.js';
import type { TimeLine } from './time-line.js';

/** The number of steps of a time line varies as time passes. */
const SPARE_STEPS = 8;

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
  /** By row, step and kind. A row has `stride` numbers and ends with the last step; the first is at `offset`. */
  private readonly amounts: Float64Array;
  private readonly stride: number;
  private readonly offset: number;
  /** By step and kind: how the amounts of one row change from the step before. Zero between calls. */
  private readonly changes: Float64Array;

  /**
   * Takes over the memory of `former`, which must not be used afterwards. As time passes, only the first steps of a
   * time line change. So a row with the same load as before keeps its later steps.
   *
   * REQUIRES: no load has a negative amount; `former` has no slots.
   */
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
    const kept = former?.canHold(loads.length, line.count, kinds) === true ? former : null;
    this.stride = kept?.stride ?? (line.count + SPARE_STEPS) * kinds;
    this.offset = this.stride - this.changes.length;
    // Agents may join.
    this.amounts = kept?.amounts ?? new Float64Array(Math.ceil(loads.length * 1.25) * this.stride);
    this.index = new BlockIndex(this.amounts.subarray(this.offset), this.stride, line.count, agents, kinds);
    this.writeRows(kept);
  }

  private canHold(rows: number, steps: number, kinds: number): boolean {
    return kinds === this.kinds && steps * kinds <= this.stride && rows * this.stride <= this.amounts.length;
  }

  /** The same loads on another time line. These amounts must not be used afterwards. REQUIRES: they have no slots. */
  on(line: TimeLine): FreeAmounts {
    const { kinds, agents, loads, quotas } = this;
    return new FreeAmounts(line, { kinds, agents, loads, quotas }, this);
  }

  private writeRows(former: FreeAmounts | null): void {
    const { line, loads, agents, sums, index } = this;
    const keptSteps = former === null ? 0 : line.commonSteps(former.line);
    const newSteps = line.count - keptSteps;
    if (former !== null) this.inherit(former, keptSteps);
    for (let row = 0; row < loads.length; row++) {
      const steps = former?.loads[row] === loads[row] ? newSteps : line.count;
      this.countLoad(loads[row]!, 1, steps);
      this.writeRow(row, steps);
      if (row >= agents) continue;
      for (let step = newSteps; step < steps; step++) index.touch(step, row);
      // The rows of the block are still in the cache.
      if (keptSteps > 0 && row % BLOCK === BLOCK - 1) index.refresh(row, newSteps);
    }
    sums.settle();
  }

  /** Takes over index and sums of the last steps; the sums without the rows that have another load now. */
  private inherit(former: FreeAmounts, steps: number): void {
    const {
      amounts,
      stride,
      sums: { free },
    } = this;
    this.index.inherit(former.index, steps);
    const length = steps * this.kinds;
    free.set(former.sums.free.subarray(former.sums.free.length - length), free.length - length);
    for (let row = 0; row < former.agents; row++) {
      if (former.loads[row] === this.loads[row]) continue;
      for (let back = 1; back <= length; back++) free[free.length - back]! -= amounts[(row + 1) * stride - back]!;
    }
  }

  /** Turns the changes into the amounts of the first steps of a row, and adds those of an agent to the sums. */
  private writeRow(row: number, steps: number): void {
    const {
      amounts,
      changes,
      kinds,
      sums: { free },
    } = this;
    const from = row * this.stride + this.offset;
    const isAgent = row < this.agents;
    for (let k = 0; k < kinds; k++) {
      let amount = 0;
      for (let at = k; at < steps * kinds; at += kinds) {
        amounts[from + at] = amount += changes[at]!;
        changes[at] = 0;
        if (isAgent) free[at]! += amount;
      }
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
    this.countLoad(this.loads[row]!, -1, this.line.count);
    this.countLoad(load, 1, this.line.count);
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

  /** Adds a load to the changes of a row in its first steps, and to the quotas. */
  private countLoad(load: Load, sign: 1 | -1, steps: number): void {
    const { changes, kinds, line, sums } = this;
    const untilMs = line.startsMs[steps - 1]!;
    for (let k = 0; k < kinds; k++) changes[k]! += sign * load[k]!;
    for (let at = kinds; at < load.length; at += USE.AMOUNTS + kinds) {
      const endMs = load[at + USE.END]!;
      const quota = load[at + USE.QUOTA]!;
      if (endMs > untilMs && quota === NO_QUOTA) continue;
      const step = Math.max(1, line.firstFrom(endMs));
      const from = at + USE.AMOUNTS;
      if (quota !== NO_QUOTA) for (let k = 0; k < kinds; k++) sums.noteUse(quota, k, sign * load[from + k]!, step - 1);
      if (step < steps) for (let k = 0; k < kinds; k++) changes[step * kinds + k]! += sign * load[from + k]!;
    }
  }

  /** Adds to what is free of a kind from step `first` to step `last`. */
  add(row: number, kind: number, amount: number, first: number, last: number): void {
    const { amounts, kinds } = this;
    const sums = this.sums.free;
    const from = row * this.stride + this.offset;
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
    const from = row * this.stride + this.offset + kind;
    let least = Infinity;
    for (let step = first; step <= last && least > 0; step++) least = Math.min(least, amounts[from + step * kinds]!);
    return Math.max(0, least);
  }

  /** The number of tasks, at most `most`, that fit into a row from step `first` to step `last`. */
  tasksIn(need: Float64Array, row: number, first: number, last: number, most: number): number {
    const { amounts, kinds } = this;
    let tasks = most;
    for (let at = row * this.stride + this.offset + first * kinds, step = first; step <= last; step++, at += kinds) {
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
