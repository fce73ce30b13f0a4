/**
 * Storage of offer filters: one row of integers for each, in order of addition. Rows are chained by client, by refusal
 * and by deadline, so that each of these can be dropped without a search.
 *
 * Chains have one direction, so an addition writes to a single place. A filter that ends stays in its chains as an
 * ended row until the pool is full; then the caller adds the live ones to an empty pool. Rows are in
 * pages, so growth copies nothing.
 *
 * Most filters end in the order in which they were added, and chains lead from newer rows to older ones. So the pages
 * before the oldest live row are reused at once: a chain ends there, and the pool rarely gets full.
 */

/** Refusal, client, bucket, and the next row in each chain. */
const COLUMNS = 6;
const CLIENT = 1;
const BUCKET = 2;
const LINKS = 3;
const ENDED = -1;
const SMALLEST = 64;
const PAGE_BITS = 10;
const PAGE_ROWS = 1 << PAGE_BITS;

/** Unused pages that are kept beyond those that a call needs. */
const SPARE_PAGES = 16;

/** The numbers of rows grow until a restart, and must fit 32 bits. */
const MAX_ROW = 2 ** 30;

/** The position of a row in its page. */
function startOf(row: number): number {
  return (row & (PAGE_ROWS - 1)) * COLUMNS;
}

/** The chains a row is part of. */
export const Chain = { CLIENT: 0, REFUSAL: 1, BUCKET: 2 } as const;
export type ChainName = (typeof Chain)[keyof typeof Chain];

/** Ended filters in columns, few enough to stay in the cache. */
export class EndedFilters {
  count = 0;
  readonly refusals = new Int32Array(512);
  readonly clients = new Int32Array(512);
}

export class FilterPool {
  private pages: Int32Array[] = [];
  private capacity = SMALLEST;
  /** The first row of the first page. A chain ends at any lower number. */
  firstRow = 0;
  /** All rows before it have ended. */
  oldestRow = 0;
  nextRow = 0;
  live = 0;

  /** Number of rows that can still be added. */
  private get room(): number {
    return this.capacity - (this.nextRow - this.oldestRow);
  }

  /** Whether these rows do not fit, while most of the present ones have ended. */
  needsRestart(rows: number): boolean {
    return this.nextRow > MAX_ROW || (this.room < rows && this.live * 2 < this.nextRow - this.oldestRow);
  }

  /** Releases the ended rows before the oldest live one. */
  trim(): void {
    const { pages, nextRow } = this;
    let row = this.live === 0 ? nextRow : this.oldestRow;
    while (row < nextRow && !this.isLive(row)) row++;
    this.oldestRow = row;

    const count = (row - this.firstRow) >> PAGE_BITS;
    if (count === 0) return;
    this.firstRow += count * PAGE_ROWS;
    this.pages = pages.slice(count).concat(pages.slice(0, count));
  }

  /** Adds a row at the beginning of its three chains; `of…` are their former beginnings. REQUIRES: `reserve`. */
  add(refusal: number, client: number, bucket: number, ofClient: number, ofRefusal: number, ofBucket: number): number {
    const row = this.nextRow++;
    const at = startOf(row);
    const cells = this.pageOf(row);
    cells[at] = refusal;
    cells[at + CLIENT] = client;
    cells[at + BUCKET] = bucket;
    cells[at + LINKS] = ofClient;
    cells[at + LINKS + 1] = ofRefusal;
    cells[at + LINKS + 2] = ofBucket;
    this.live++;
    return row;
  }

  /** Makes room for more rows. */
  reserve(rows: number): void {
    while (this.room < rows) this.capacity += this.capacity >> 1;

    const { pages } = this;
    const needed = (this.nextRow + rows - this.firstRow + PAGE_ROWS - 1) >> PAGE_BITS;
    while (pages.length < needed) pages.push(new Int32Array(PAGE_ROWS * COLUMNS));
    if (pages.length > needed + SPARE_PAGES) pages.length = needed + SPARE_PAGES;
  }

  /** Empties the pool, with room for twice the live rows; returns the old one. */
  restart(): FilterPool {
    const old = Object.assign(new FilterPool(), this);
    Object.assign(this, new FilterPool());
    this.capacity = Math.max(SMALLEST, old.live * 2);
    this.reserve(old.live);
    return old;
  }

  private pageOf(row: number): Int32Array {
    return this.pages[(row - this.firstRow) >> PAGE_BITS]!;
  }

  /** Ends a live row. */
  end(row: number): void {
    this.pageOf(row)[startOf(row)] = ENDED;
    this.live--;
  }

  /** Ends the live rows of a bucket's chain from `first` on, until `ended` is full. Returns the next row. */
  endInBucket(first: number, ended: EndedFilters): number {
    const { refusals, clients } = ended;
    let row = first;
    let count = 0;
    while (row >= this.firstRow && count < refusals.length) {
      const cells = this.pageOf(row);
      const at = startOf(row);
      row = cells[at + LINKS + Chain.BUCKET]!;
      if (cells[at] === ENDED) continue;

      refusals[count] = cells[at]!;
      clients[count++] = cells[at + CLIENT]!;
      cells[at] = ENDED;
    }

    this.live -= count;
    ended.count = count;
    return row;
  }

  /** REQUIRES: the row is not before `firstRow`. */
  isLive(row: number): boolean {
    return this.pageOf(row)[startOf(row)] !== ENDED;
  }

  /** REQUIRES: the row is live. */
  refusalOf(row: number): number {
    return this.pageOf(row)[startOf(row)]!;
  }

  clientOf(row: number): number {
    return this.pageOf(row)[startOf(row) + CLIENT]!;
  }

  bucketOf(row: number): number {
    return this.pageOf(row)[startOf(row) + BUCKET]!;
  }

  /** The live rows of a chain that begins with `first`. */
  *chain(chain: ChainName, first: number): Generator<number> {
    for (let row = first; row >= this.firstRow; row = this.next(row, chain)) if (this.isLive(row)) yield row;
  }

  next(row: number, chain: ChainName): number {
    return this.pageOf(row)[startOf(row) + LINKS + chain]!;
  }
}
