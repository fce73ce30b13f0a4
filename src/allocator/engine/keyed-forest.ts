/**
 * Sorters that order siblings by the keys of custom sorters. `currentShare` still returns the dominant share. This
 * class has no C++ twin.
 */
import type { EngineOptions, SortKeys } from './engine.js';
import { ROLES } from './hierarchical-shares.js';
import { KeyArguments } from './key-arguments.js';
import { mergeSort } from './merge-sort.js';
import { SorterForest } from './sorter-forest.js';

export class KeyedForest extends SorterForest {
  /** The error that a key function has thrown, if any. The error has interrupted a sort, so the engine is unusable. */
  failure: Error | null = null;
  /**
   * The rank of each framework's priority, which the engine receives as the node's usage. The rank is compared before
   * the key. Adding it to the key would not work, because keys have no upper bound.
   */
  private readonly keyRank: number[] = [];
  private keyArguments: KeyArguments | null = null;

  constructor(
    { kinds, incremental, hierarchicalRoles }: EngineOptions,
    private readonly keys: SortKeys,
  ) {
    super(kinds, incremental, hierarchicalRoles);
  }

  override totalsChanged(): void {
    super.totalsChanged();
    this.keyArguments = null;
  }

  protected override rekey(node: number): void {
    super.rekey(node);

    // Framework trees are flat, so a node deeper than 1 is always a role.
    const isRole = this.parent[node] === ROLES || this.depth[node]! > 1;
    const key = isRole ? this.keys.roles : this.keys.frameworks;
    while (this.keyRank.length <= node) this.keyRank.push(0);
    this.keyRank[node] = key === null ? 0 : this.usage[node]!;
    if (key === null) return;

    this.keyArguments ??= new KeyArguments(
      this.keys.kindNames(),
      this.totals.map((total, kind) => (this.unfairKinds[kind] === 0 ? total : 0)),
    );
    try {
      this.share[node] = this.keyArguments.call(key, this.allocation, node * this.kinds, this.weight[node]!);
    } catch (error) {
      this.failure = error as Error;
      throw error;
    }
  }

  /** A radix sort does not apply: keys may be negative, and ranks come before them. */
  protected override sortOrder(order: Int32Array, length: number): void {
    mergeSort(order, length, this.inOrder);
  }

  override before(a: number, b: number): boolean {
    const { keyRank } = this;
    return keyRank[a] === keyRank[b] ? super.before(a, b) : keyRank[a]! < keyRank[b]!;
  }
}
