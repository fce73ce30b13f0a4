/**
 * Sums over all agents in each step of a plan: what is free, what each quota has consumed, and the headroom that unmet
 * guarantees need. They limit how many tasks can run, on whatever agents.
 */
import type { PlannedWork, PlanQuota, Use } from './plan-model.js';

export class PlanSums {
  /** By step and kind. PlanSpace updates it. */
  readonly free: Float64Array;
  private readonly required: Float64Array;
  /** For each quota, by step and kind. */
  private readonly consumed: readonly Float64Array[];
  readonly hasQuotas: boolean;
  readonly hasGuarantees: boolean;

  constructor(
    steps: number,
    private readonly kinds: number,
    private readonly quotas: readonly PlanQuota[],
  ) {
    this.free = new Float64Array(steps * kinds);
    this.required = new Float64Array(steps * kinds);
    for (const { guarantees } of quotas) {
      for (let at = 0; at < this.required.length; at++) this.required[at]! += guarantees[at % kinds]!;
    }
    this.consumed = quotas.map(() => new Float64Array(steps * kinds));
    this.hasQuotas = quotas.length > 0;
    this.hasGuarantees = this.required.some((amount) => amount > 0);
  }

  /** Counts tasks against their quota from step `first` to step `last`; a negative count takes them out. */
  consume({ need, quota }: Pick<Use, 'need' | 'quota'>, count: number, first: number, last: number): void {
    if (quota === undefined) return;
    const { kinds, required } = this;
    const consumed = this.consumed[quota]!;
    const { guarantees } = this.quotas[quota]!;
    for (let k = 0; k < kinds; k++) {
      const amount = need[k]! * count;
      for (let at = first * kinds + k; at <= last * kinds + k; at += kinds) {
        const unmet = guarantees[k]! - consumed[at]!;
        consumed[at]! += amount;
        required[at]! += Math.max(0, unmet - amount) - Math.max(0, unmet);
      }
    }
  }

  /** What is free in a step and not needed for guarantees. */
  surplus(step: number, kind: number): number {
    const at = step * this.kinds + kind;
    return Math.max(0, this.free[at]! - this.required[at]!);
  }

  /** The number of tasks, at most `most`, that free amounts, limits and guarantees of others allow in these steps. */
  tasksIn({ need, quota }: PlannedWork, first: number, last: number, most: number): number {
    const { kinds } = this;
    let tasks = most;
    for (let step = first; step <= last; step++) {
      for (let k = 0; k < kinds; k++) {
        const one = need[k]!;
        if (one === 0) continue;
        let room = this.surplus(step, k);
        if (quota !== undefined) {
          const { guarantees, limits } = this.quotas[quota]!;
          const consumed = this.consumed[quota]![step * kinds + k]!;
          room = Math.min(room + Math.max(0, guarantees[k]! - consumed), limits[k]! - consumed);
        }
        if (room >= one * tasks) continue;
        tasks = Math.floor(room / one);
        if (tasks <= 0) return 0;
      }
    }
    return tasks;
  }
}
