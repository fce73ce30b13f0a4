/**
 * Storage of offer filters: one row of integers for each, in order of addition. Rows are chained by client, by refusal
 * and by deadline, so that each of these can be dropped without a search.
 *
 * Chains have one direction, so an addition writes to a single place. A filter that ends stays in its chains as an
 * ended row until the pool is full; then the caller adds the live ones to an empty pool. Rows are in
 * pages, so growth copies nothing.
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

/** The position of a row in its page. */
function startOf(row: number): number {
  return (row & (PAGE_ROWS - 1)) * COLUMNS;
}

/** The chains a row is part of. */
export const Chain = { CLIENT: 0, REFUSAL: 1, BUCKET: 2 } as const;
export type ChainName = (typeof Chain)[keyof typeof Chain];

export class FilterPool {
  private pages: Int32Array[] = [];
  private capacity = SMALLEST;
  /** Number of rows, with ended ones. */
  size = 0;
  live = 0;

  /** Number of rows that can still be added. */
  get room(): number {
    return this.capacity - this.size;
  }

  /** Adds a row at the beginning of its three chains; `of…` are their former beginnings. REQUIRES: `reserve`. */
  add(refusal: number, client: number, bucket: number, ofClient: number, ofRefusal: number, ofBucket: number): number {
    const row = this.size++;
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
    while (this.pages.length * PAGE_ROWS < this.size + rows) this.pages.push(new Int32Array(PAGE_ROWS * COLUMNS));
  }

  /** Empties the pool, with room for twice the live rows; returns the old one. */
  restart(): FilterPool {
    const old = new FilterPool();
    old.pages = this.pages;
    old.size = this.size;
    this.pages = [];
    this.capacity = Math.max(SMALLEST, this.live * 2);
    this.size = 0;
    this.reserve(this.live);
    this.live = 0;
    return old;
  }

  private pageOf(row: number): Int32Array {
    return this.pages[row >> PAGE_BITS]!;
  }

  /** Ends a live row. */
  end(row: number): void {
    this.pageOf(row)[startOf(row)] = ENDED;
    this.live--;
  }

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
    for (let row = first; row >= 0; row = this.next(row, chain)) if (this.isLive(row)) yield row;
  }

  next(row: number, chain: ChainName): number {
    return this.pageOf(row)[startOf(row) + LINKS + chain]!;
  }
}
