/** The candidate agents of one scan. No resources become free during a scan, so the lists stay valid until its end. */
import { sumOfPools } from '../cluster/pools.js';
import type { TaskClass, Row } from '../model.js';

/**
 * A lazily filtered list of rows in ascending rank. It is lazy because the first row usually fits on a cluster with
 * free capacity. On a full cluster, the largest free amount of any row rules out most requests without a search.
 */
export class Candidates {
  /** The rows that have passed the filter so far. */
  readonly known: Row[] = [];
  private examined = 0;
  /** By kind: an upper bound of the free amount on any of the rows. Null until `tighten` is called. */
  private most: number[] | null = null;
  private starts = -1;
  private bySize: Map<string, Candidates> | null = null;

  constructor(
    private readonly kinds: number,
    private readonly source: readonly Row[],
    private readonly isSelected: (row: Row) => boolean,
    /** The list whose `known` rows are `source`. It is extended when `source` is exhausted. */
    private readonly parent: Candidates | null = null,
  ) {}

  get rows(): readonly Row[] {
    while (this.extend());
    return this.known;
  }

  /** Selects one more row; false if none is left. */
  extend(): boolean {
    while (this.examined < this.source.length || this.parent?.extend() === true) {
      const row = this.source[this.examined++]!;
      if (!this.isSelected(row)) continue;

      this.known.push(row);
      return true;
    }
    return false;
  }

  /** The rows with enough free resources for one task. Classes with equal task sizes share the result. */
  withRoomFor({ sizeKey, kinds, least }: TaskClass): Candidates {
    this.bySize ??= new Map();
    const known = this.bySize.get(sizeKey);
    if (known !== undefined) return known;

    const hasRoom = ({ free }: Row): boolean =>
      least.every((need, i) => sumOfPools(free, kinds![i]!, this.kinds) >= need);
    const selected = new Candidates(this.kinds, this.known, hasRoom, this);
    this.bySize.set(sizeKey, selected);
    return selected;
  }

  /** Recomputes the bound `most`, unless no task has started since the last call. */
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
