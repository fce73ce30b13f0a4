/**
 * Sums over all agents in each step of a plan: what is free, what each quota has consumed, and the headroom that unmet
 * guarantees need. They limit how many unreserved resources tasks can use, on whatever agents.
 */
import type { PlannedWork, PlanQuota } from './plan-model.js';

export class PlanSums {
  /** By step and kind. FreeAmounts updates it. */
  readonly free: Float64Array;
  private readonly required: Float64Array;
  /** By quota, step and kind. */
  private readonly consumed: Float64Array;
  /** In the same order: uses that are not counted yet, by their last step. */
  private readonly noted: Float64Array;
  private readonly notedQuotas = new Set<number>();
  readonly hasQuotas: boolean;
  readonly hasGuarantees: boolean;

  constructor(
    private readonly steps: number,
    private readonly kinds: number,
    private readonly quotas: readonly PlanQuota[],
  ) {
    this.free = new Float64Array(steps * kinds);
    this.required = new Float64Array(steps * kinds);
    for (const { guarantees } of quotas) {
      for (let at = 0; at < this.required.length; at++) this.required[at]! += guarantees[at % kinds]!;
    }
    this.consumed = new Float64Array(quotas.length * steps * kinds);
    this.noted = new Float64Array(this.consumed.length);
    this.hasQuotas = quotas.length > 0;
    this.hasGuarantees = this.required.some((amount) => amount > 0);
  }

  /** Counts an amount against a quota from step `first` to step `last`; a negative one takes it out. */
  consume(quota: number, kind: number, amount: number, first: number, last: number): void {
    const { kinds, required, consumed } = this;
    const guarantee = this.quotas[quota]!.guarantees[kind]!;
    const from = quota * required.length;
    for (let at = first * kinds + kind; at <= last * kinds + kind; at += kinds) {
      const unmet = guarantee - consumed[from + at]!;
      consumed[from + at]! += amount;
      required[at]! += Math.max(0, unmet - amount) - Math.max(0, unmet);
    }
  }

  /** As `consume` from now on, but it counts only after `settle`, which visits each step once for all uses. */
  noteUse(quota: number, kind: number, amount: number, last: number): void {
    this.noted[(quota * this.steps + last) * this.kinds + kind]! += amount;
    if (kind === 0) this.notedQuotas.add(quota);
  }

  settle(): void {
    const { noted, notedQuotas, steps, kinds } = this;
    if (notedQuotas.size === 0) return;
    for (const quota of notedQuotas) {
      for (let k = 0; k < kinds; k++) {
        let amount = 0;
        for (let step = steps - 1, at = (quota * steps + step) * kinds + k; step >= 0; step--, at -= kinds) {
          amount += noted[at]!;
          noted[at] = 0;
          if (amount !== 0) this.consume(quota, k, amount, step, step);
        }
      }
    }
    notedQuotas.clear();
  }

  limitOf(quota: number, kind: number): number {
    return this.quotas[quota]!.limits[kind]!;
  }

  /** How much more of a kind the limit of a quota allows now. */
  belowLimit(quota: number, kind: number): number {
    return this.limitOf(quota, kind) - this.consumed[quota * this.steps * this.kinds + kind]!;
  }

  /** What is free in a step and not needed for guarantees. */
  surplus(step: number, kind: number): number {
    const at = step * this.kinds + kind;
    return Math.max(0, this.free[at]! - this.required[at]!);
  }

  /** How much of a kind the free amounts, the limit and the guarantees of others allow in a step. */
  allowed(quota: number | undefined, kind: number, step: number): number {
    const surplus = this.surplus(step, kind);
    if (quota === undefined) return surplus;
    const { guarantees, limits } = this.quotas[quota]!;
    const consumed = this.consumed[(quota * this.steps + step) * this.kinds + kind]!;
    return Math.max(0, Math.min(surplus + Math.max(0, guarantees[kind]! - consumed), limits[kind]! - consumed));
  }

  /** The number of tasks, at most `most`, that are allowed in these steps if they use only unreserved resources. */
  tasksIn({ need, quota }: PlannedWork, first: number, last: number, most: number): number {
    let tasks = most;
    for (let step = first; step <= last; step++) {
      for (let k = 0; k < this.kinds; k++) {
        const one = need[k]!;
        if (one === 0) continue;
        const room = this.allowed(quota, k, step);
        if (room >= one * tasks) continue;
        tasks = Math.floor(room / one);
        if (tasks === 0) return 0;
      }
    }
    return tasks;
  }
}
