/**
 * The rows that an allocator has taken back. A second return of a row would free what its framework holds on that agent
 * by then, such as a running task.
 */
import { MeteError } from '../../base/errors.js';
import { isRow, type OfferColumns, type Rows } from './offer-rows.js';
import { RowMarks } from './row-marks.js';

export class ReturnedRows {
  private forks = 0;
  /** The allocator of which this one is a fork, and how many forks it had made before. */
  private origin: { readonly rows: ReturnedRows; readonly forks: number } | null = null;
  /** The marks on tables of other allocators. Those on its own are in the table, which is cheaper. */
  private readonly foreign = new WeakMap<OfferColumns, RowMarks>();
  /** 1 for each row that `areDistinct` has passed; all 0 between its calls. A Set would double the cost of a return. */
  private listed = new Uint8Array(0);

  /** Makes this the record of a fork. It includes what `rows` has taken back so far, but nothing later. */
  inherit(rows: ReturnedRows): void {
    this.origin = { rows, forks: rows.forks++ };
  }

  /** Call it for the table of each run. */
  adopt(offers: OfferColumns): void {
    if (offers.count > 0) offers.marks = new RowMarks(this);
  }

  has(offers: OfferColumns, row: number): boolean {
    if (offers.marks?.owner === this) return offers.marks.forksBefore(row) !== Infinity;
    if ((this.foreign.get(offers)?.forksBefore(row) ?? Infinity) !== Infinity) return true;

    for (let { origin } = this; origin !== null; origin = origin.rows.origin) {
      if ((origin.rows.marksOn(offers)?.forksBefore(row) ?? Infinity) <= origin.forks) return true;
      if (offers.marks?.owner === origin.rows) break;
    }
    return false;
  }

  /** Whether a list has only rows of the table, and each once. */
  areDistinct({ count }: OfferColumns, rows: ArrayLike<number>): boolean {
    if (this.listed.length < count) this.listed = new Uint8Array(2 * count);

    const { listed } = this;
    let passed = 0;
    for (; passed < rows.length; passed++) {
      const row = rows[passed];
      if (!isRow(row, count) || listed[row] === 1) break;
      listed[row] = 1;
    }

    for (let at = 0; at < passed; at++) listed[rows[at]!] = 0;
    return passed === rows.length;
  }

  /** REQUIRES: the call that returns these rows has succeeded. */
  add(offers: OfferColumns, rows: Rows): void {
    let marks = this.marksOn(offers);
    if (marks === undefined) this.foreign.set(offers, (marks = new RowMarks(this)));
    if (rows === null) return void (marks.all = Math.min(marks.all, this.forks));

    const single = (marks.single ??= new Array<number | undefined>(offers.count));
    for (let at = 0; at < rows.length; at++) single[rows[at]!] ??= Math.min(marks.all, this.forks);
  }

  private marksOn(offers: OfferColumns): RowMarks | undefined {
    return offers.marks?.owner === this ? offers.marks : this.foreign.get(offers);
  }
}

export function returnedTwice(offers: OfferColumns, row: number): MeteError {
  return new MeteError('NOT_HELD', {
    field: `row ${row}`,
    value: offers.resources(row).toString(),
    reason: 'this row was answered or recovered before',
    hint: 'list only the rows that are still open, each once',
  });
}
