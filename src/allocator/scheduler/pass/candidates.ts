/** The candidate agents of one scan. No resources become free during a scan, so the lists stay valid until its end. */
import { sumOfPools } from '../cluster/pools.js';
import type { TaskClass, Row } from '../model.js';

/**
 * The agents of `source` that pass the filter `isSelected`, in the order in which they are tried. The filter runs
 * lazily, because the first agent usually fits if the cluster has free capacity. On a full cluster, `mayFit` rejects
 * most requests without a search, because they need more than any one agent has free.
 */
export class Candidates {
  /** The agents that have passed the filter so far. */
  readonly known: Row[] = [];
  private examined = 0;
  /**
   * For each resource, an upper bound of the free amount on any one candidate agent. Null until `tighten` is called.
   */
  private most: number[] | null = null;
  private starts = -1;
  private bySize: Map<string, Candidates> | null = null;

  constructor(
    private readonly kinds: number,
    private readonly source: readonly Row[],
    private readonly isSelected: (row: Row) => boolean,
    /**
     * The broader candidate list that this list narrows down; null if `source` is already complete. With a parent,
     * `source` is `parent.known`, and `extend` asks the parent for another agent whenever `source` runs out.
     */
    private readonly parent: Candidates | null = null,
  ) {}

  get rows(): readonly Row[] {
    while (this.extend());
    return this.known;
  }

  /** Appends the next agent that passes the filter to `known`; false if none is left. */
  extend(): boolean {
    while (this.examined < this.source.length || this.parent?.extend() === true) {
      const row = this.source[this.examined++]!;
      if (!this.isSelected(row)) continue;

      this.known.push(row);
      return true;
    }
    return false;
  }

  /** The agents with enough free resources for one task. Classes with equal task sizes share the result. */
  withEnoughFor({ sizeKey, kinds, least }: TaskClass): Candidates {
    this.bySize ??= new Map();
    const known = this.bySize.get(sizeKey);
    if (known !== undefined) return known;

    const hasEnoughFree = ({ free }: Row): boolean =>
      least.every((need, i) => sumOfPools(free, kinds![i]!, this.kinds) >= need);
    const selected = new Candidates(this.kinds, this.known, hasEnoughFree, this);
    this.bySize.set(sizeKey, selected);
    return selected;
  }

  /** Recomputes the largest free amounts on any candidate agent (`most`), if tasks have started since the last call. */
  tighten(starts: number): void {
    if (starts === this.starts) return;

    this.starts = starts;
    this.most = new Array<number>(this.kinds).fill(0);
    for (const { free } of this.rows) {
      for (let kind = 0; kind < this.kinds; kind++)
        this.most[kind] = Math.max(this.most[kind]!, sumOfPools(free, kind, this.kinds));
    }
  }

  mayFit({ kinds, least }: TaskClass): boolean {
    if (this.most === null) return true;

    for (let i = 0; i < least.length; i++) if (least[i]! > this.most[kinds![i]!]!) return false;
    return true;
  }
}
