/**
 * The cluster's total scalar resources, by name. Most agents are equal, so the same change often repeats many times.
 * Repeats are only counted, and are applied when the totals are read.
 */
import { MeteError } from '../../base/errors.js';
import { MAX_MILLI } from '../../resources/amount.js';
import { NO_QUANTITIES, type Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';

/**
 * The scalars of agents: the number of agents for each total. Sums beyond 2^53 are inexact, and `check` rejects them.
 */
export function scalarsOf(counts: readonly (readonly [total: Resources, agents: number])[]): Quantities {
  // The same object for the same total, so that `ClusterTotals` sees a repeated change.
  if (counts.length === 1 && counts[0]![1] === 1) return counts[0]![0].scalarQuantities();
  const sums = new Map<string, number>();
  for (const [total, agents] of counts) {
    for (const [name, amount] of total.scalarQuantities()) sums.set(name, (sums.get(name) ?? 0) + amount * agents);
  }
  return sums;
}

export class ClusterTotals {
  /** Whether they changed since the engine got them. */
  changed = true;
  private readonly sums = new Map<string, number>();
  /** The last change, how often it has to be applied again, and how often it can be without an overflow. */
  private removed = NO_QUANTITIES;
  private added = NO_QUANTITIES;
  private repeats = 0;
  private room = 0;

  /** Thousandths by name, valid until the next change. */
  amounts(): Quantities {
    if (this.repeats > 0) this.apply(this.repeats);
    this.room -= this.repeats;
    this.repeats = 0;
    return this.sums;
  }

  /**
   * Checks that the totals do not overflow when `added` comes and `removed` goes; call it before any change. Throws
   * MeteError (LIMIT_EXCEEDED).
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

  /** Takes out the scalars of `removed` and adds those of `added`. */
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

  /** Applies the last change some times. Differences are exact; sums of what comes and goes might not be. */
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
