/**
 * The cluster's total scalar resources, by name. Most agents are equal, so the same change often repeats many times.
 * Repeats are only counted, and are applied when the totals are read.
 */
import { MeteError } from '../../base/errors.js';
import { MAX_MILLI } from '../../resources/amount.js';
import { NO_QUANTITIES, type Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';

/**
 * Sums the scalar resources of agents, given as pairs of a total and the number of agents that have it. Sums beyond
 * 2^53 are inexact, and `check` rejects them.
 */
export function scalarsOf(counts: readonly (readonly [total: Resources, agents: number])[]): Quantities {
  // Return the same object for the same total, so that `ClusterTotals` recognizes a repeated change.
  if (counts.length === 1 && counts[0]![1] === 1) return counts[0]![0].scalarQuantities();
  const sums = new Map<string, number>();
  for (const [total, agents] of counts) {
    for (const [name, amount] of total.scalarQuantities()) sums.set(name, (sums.get(name) ?? 0) + amount * agents);
  }
  return sums;
}

export class ClusterTotals {
  /** Whether the totals have changed since they were last sent to the engine. */
  changed = true;
  private readonly sums = new Map<string, number>();
  /**
   * `removed` and `added` are the last change. `repeats` counts its repetitions that are not applied yet, and `room` is
   * the number of repetitions that are possible without an overflow.
   */
  private removed = NO_QUANTITIES;
  private added = NO_QUANTITIES;
  private repeats = 0;
  private room = 0;

  /** Returns the totals by resource name, in thousandths. The result is valid until the next change. */
  amounts(): Quantities {
    if (this.repeats > 0) this.apply(this.repeats);
    this.room -= this.repeats;
    this.repeats = 0;
    return this.sums;
  }

  /**
   * Checks that the totals would not overflow if `removed` were replaced by `added`. Call it before changing any state.
   * Throws MeteError (LIMIT_EXCEEDED).
   */
  check(field: string, removed: Quantities, added: Quantities): void {
    if (this.isRepeated(removed, added)) return;
    const sums = this.amounts();
    for (const [name, amount] of added) {
      const sum = (sums.get(name) ?? 0) - (removed.get(name) ?? 0) + amount;
      if (sum <= MAX_MILLI) continue;
      throw new MeteError('LIMIT_EXCEEDED', {
        field: `${field}: ${name}`,
        value: sum / 1000,
        reason: 'the total of the cluster would exceed 2^53 - 1 thousandths',
        hint: 'use a coarser unit for this resource',
      });
    }
  }

  /** Subtracts `removed` from the totals and adds `added`. */
  change(removed: Quantities, added: Quantities): void {
    this.changed = true;
    if (this.isRepeated(removed, added)) {
      this.repeats++;
      return;
    }
    this.amounts();
    this.removed = removed;
    this.added = added;
    this.apply(1);
    this.room = Infinity;
    for (const [name, amount] of added) {
      const growth = amount - (removed.get(name) ?? 0);
      if (growth > 0) this.room = Math.min(this.room, Math.floor((MAX_MILLI - this.sums.get(name)!) / growth));
    }
  }

  private isRepeated(removed: Quantities, added: Quantities): boolean {
    return removed === this.removed && added === this.added && this.repeats < this.room;
  }

  /** Applies the last change `times` times. It multiplies differences, since separate products could be inexact. */
  private apply(times: number): void {
    const { removed, added } = this;
    for (const [name, amount] of added) this.grow(name, times * (amount - (removed.get(name) ?? 0)));
    for (const [name, amount] of removed) if (!added.has(name)) this.grow(name, -times * amount);
  }

  private grow(name: string, growth: number): void {
    const sum = (this.sums.get(name) ?? 0) + growth;
    if (sum > 0) this.sums.set(name, sum);
    else this.sums.delete(name);
  }
}
