/** The rows of one table that one allocator has taken back (returned-rows.ts). */

/** A mark is the number of forks that the allocator had made when the row came back. */
export class RowMarks {
  /** For a call that took back all rows; Infinity if there was none. */
  all = Infinity;
  single: (number | undefined)[] | null = null;

  constructor(readonly owner: object) {}

  forksBefore(row: number): number {
    return this.single?.[row] ?? this.all;
  }
}
