/**
 * For each refusal, the number of its live filters and the first entry in its chain of filters (filter-store.ts). The
 * two are neighbours in one array, because refusals are read in random order.
 */
import { grown } from '../engine/grown.js';

const COLUMNS = 2;
const FIRST = 1;

export class RefusalChains {
  private cells = new Int32Array(0);

  /** The newest entry of the chain, or -1. REQUIRES: `countNew` was called for the refusal. */
  first(refusal: number): number {
    return this.cells[refusal * COLUMNS + FIRST]!;
  }

  setFirst(refusal: number, entry: number): void {
    this.cells[refusal * COLUMNS + FIRST] = entry;
  }

  /** Counts a new filter. If the refusal had no live filter, its chain starts anew. */
  countNew(refusal: number): void {
    const at = refusal * COLUMNS;
    if (at >= this.cells.length) this.cells = grown(Int32Array, this.cells, 2 * at + 128);

    // This has no branch, because a wrong prediction would keep the CPU from overlapping the cache misses of calls.
    this.cells[at + FIRST]! |= (this.cells[at]!++ - 1) >> 31;
  }

  countEnded(refusal: number): void {
    this.cells[refusal * COLUMNS]!--;
  }

  clear(): void {
    this.cells.fill(0);
  }

  /** The refusals that have a live filter. */
  *live(): Generator<number> {
    const { cells } = this;
    for (let at = 0; at < cells.length; at += COLUMNS) if (cells[at]! > 0) yield at / COLUMNS;
  }
}
