/** Calls the key of a custom sorter with amounts by name. */
import { setOwn } from '../../base/fields.js';
import { compareUtf8 } from '../../base/utf8.js';
import type { SortKey } from './engine.js';

export class KeyArguments {
  /** Sorted by name, so that a sum of shares has the same rounding after a snapshot has renumbered the kinds. */
  private readonly kinds: number[];
  private readonly totals: Readonly<Record<string, number>>;

  /** `totals` is by kind, and 0 for those that do not count. */
  constructor(
    private readonly names: readonly string[],
    totals: ArrayLike<number>,
  ) {
    this.kinds = [...names.keys()]
      .filter((kind) => totals[kind]! > 0)
      .sort((a, b) => compareUtf8(names[a]!, names[b]!));
    this.totals = Object.freeze(this.named(totals, 0));
  }

  /** The amounts begin at the index `from`. A cluster without resources needs no order. */
  call(key: SortKey, amounts: ArrayLike<number>, from: number, weight: number): number {
    return this.kinds.length === 0 ? 0 : key(this.named(amounts, from), this.totals, weight);
  }

  private named(amounts: ArrayLike<number>, from: number): Record<string, number> {
    const record: Record<string, number> = {};
    for (const kind of this.kinds) setOwn(record, this.names[kind]!, amounts[from + kind]!);
    return record;
  }
}
