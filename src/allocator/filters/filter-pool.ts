/**
 * Storage of offer filters: one row of integers for each, in order of addition. Rows are chained by client, by refusal
 * and by deadline, so that each of these can be dropped without a search.
 *
 * Chains have one direction, so an addition writes to a single place. A filter that ends stays in its chains as an
 * ended row until the pool is full; then the caller adds the live ones to an empty pool.
 */

/** Refusal, client, bucket, and the next row in each chain. */
const COLUMNS = 6;
const CLIENT = 1;
const BUCKET = 2;
const LINKS = 3;
const ENDED = -1;
const SMALLEST = 64;

/** The chains a row is part of. */
export const Chain = { CLIENT: 0, REFUSAL: 1, BUCKET: 2 } as const;
export type ChainName = (typeof Chain)[keyof typeof Chain];

/** Head of a chain; -1 is the end. */
export interface ChainHead {
  first: number;
}

export class FilterPool {
  private cells = new Int32Array(SMALLEST * COLUMNS);
  /** Number of rows, with ended ones. */
  size = 0;
  live = 0;

  get isFull(): boolean {
    return (this.size + 1) * COLUMNS > this.cells.length;
  }

  /**
   * Adds a row at the beginning of its three chains; `of…` are their former beginnings. REQUIRES: the pool is not full.
   */
  add(
    refusal: number,
    client: number,
    bucket: number,
    ofClient: number,
    ofRefusal: number,
    ofBucket: number,
  ): number {
    const { cells } = this;
    const row = this.size++;
    const at = row * COLUMNS;
    cells[at] = refusal;
    cells[at + CLIENT] = client;
    cells[at + BUCKET] = bucket;
    cells[at + LINKS] = ofClient;
    cells[at + LINKS + 1] = ofRefusal;
    cells[at + LINKS + 2] = ofBucket;
    this.live++;
    return row;
  }

  /** Makes room for half as many rows again. */
  grow(): void {
    const wider = new Int32Array(Math.ceil(this.cells.length / 2 / COLUMNS) * 3 * COLUMNS);
    wider.set(this.cells);
    this.cells = wider;
  }

  /** Empties the pool, with room for twice the live rows; returns the old one. */
  restart(): FilterPool {
    const old = new FilterPool();
    old.cells = this.cells;
    old.size = this.size;
    this.cells = new Int32Array(Math.max(SMALLEST, this.live * 2) * COLUMNS);
    this.size = 0;
    this.live = 0;
    return old;
  }

  /** Ends a live row. */
  end(row: number): void {
    this.cells[row * COLUMNS] = ENDED;
    this.live--;
  }

  isLive(row: number): boolean {
    return this.cells[row * COLUMNS] !== ENDED;
  }

  /** REQUIRES: the row is live. */
  refusalOf(row: number): number {
    return this.cells[row * COLUMNS]!;
  }

  clientOf(row: number): number {
    return this.cells[row * COLUMNS + CLIENT]!;
  }

  bucketOf(row: number): number {
    return this.cells[row * COLUMNS + BUCKET]!;
  }

  /** The live rows of a chain that begins with `first`. */
  *chain(chain: ChainName, first: number): Generator<number> {
    for (let row = first; row >= 0; row = this.next(row, chain)) if (this.isLive(row)) yield row;
  }

  next(row: number, chain: ChainName): number {
    return this.cells[row * COLUMNS + LINKS + chain]!;
  }
}
