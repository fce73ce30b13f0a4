/** The rows that the searches of one round look at. Within a round nothing becomes free. */
import { sumOfPools } from '../cluster/pools.js';
import type { Lane, Row } from '../model.js';

/**
 * Rows in ascending rank, with an upper bound of what one of them has free. The bound rules out most lanes at once. Rows
 * are selected on demand, since on a cluster with room the first one fits.
 */
export class Candidates {
  /** Those that have been selected so far. */
  readonly known: Row[] = [];
  private examined = 0;
  /** Null: no bound yet. */
  private most: number[] | null = null;
  private starts = -1;
  private bySize: Map<string, Candidates> | null = null;

  constructor(
    private readonly kinds: number,
    private readonly source: readonly Row[],
    private readonly isSelected: (row: Row) => boolean,
    /** It adds to `source` on demand. */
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

  /** Those with enough free for a task of the lane. Lanes of one size share them, so a full row is skipped once. */
  withRoomFor({ sizeKey, kinds, least }: Lane): Candidates {
    this.bySize ??= new Map();
    const known = this.bySize.get(sizeKey);
    if (known !== undefined) return known;

    const hasRoom = ({ free }: Row): boolean =>
      least.every((need, i) => sumOfPools(free, kinds![i]!, this.kinds) >= need);
    const selected = new Candidates(this.kinds, this.known, hasRoom, this);
    this.bySize.set(sizeKey, selected);
    return selected;
  }

  /** Computes the bound again if there were starts since. */
  tighten(starts: number): void {
    if (starts === this.starts) return;

    this.starts = starts;
    this.most = new Array<number>(this.kinds).fill(0);
    for (const { free } of this.rows) {
      for (let kind = 0; kind < this.kinds; kind++)
        this.most[kind] = Math.max(this.most[kind]!, sumOfPools(free, kind, this.kinds));
    }
  }

  mayFit({ kinds, least }: Lane): boolean {
    if (this.most === null) return true;

    for (let i = 0; i < least.length; i++) if (least[i]! > this.most[kinds![i]!]!) return false;
    return true;
  }
}
