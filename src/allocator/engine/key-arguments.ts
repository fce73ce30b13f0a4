/** Calls the key function of a custom sorter, with amounts by resource name instead of by kind. */
import { setOwn } from '../../base/fields.js';
import { compareUtf8 } from '../../base/utf8.js';
import type { SortKey } from './engine.js';

export class KeyArguments {
  /**
   * The kinds that count for shares, sorted by name. With this order, a key function that adds up shares gets the same
   * rounding errors after a snapshot has renumbered the kinds.
   */
  private readonly kinds: number[];
  private readonly totals: Readonly<Record<string, number>>;

  /** `totals` has the cluster's amount of each kind, and 0 for kinds that do not count for shares. */
  constructor(
    private readonly names: readonly string[],
    totals: ArrayLike<number>,
  ) {
    this.kinds = [...names.keys()]
      .filter((kind) => totals[kind]! > 0)
      .sort((a, b) => compareUtf8(names[a]!, names[b]!));
    this.totals = Object.freeze(this.named(totals, 0));
  }

  /** Computes the key for the amounts that begin at the index `from`. In a cluster without resources every key is 0. */
  call(key: SortKey, amounts: ArrayLike<number>, from: number, weight: number): number {
    return this.kinds.length === 0 ? 0 : key(this.named(amounts, from), this.totals, weight);
  }

  private named(amounts: ArrayLike<number>, from: number): Record<string, number> {
    const record: Record<string, number> = {};
    for (const kind of this.kinds) setOwn(record, this.names[kind]!, amounts[from + kind]!);
    return record;
  }
}
