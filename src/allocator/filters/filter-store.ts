/**
 * Stores offer filters as entries of seven integers, in the order of their addition. Each entry is in three linked lists
 * (chains): by client, by agent and by deadline. So all filters of one of these can be dropped without a search.
 *
 * Chains are singly linked, so adding an entry changes no other entry. An ended filter is only marked, and a walk
 * unlinks it. When the store is full, the caller copies the live entries to an empty store. Entries are kept in pages,
 * so the store grows without copying.
 *
 * Most filters end in the order of their addition, and chains lead from newer entries to older ones. So the pages
 * before the oldest live entry can be reused at once, and the store rarely gets full.
 */

/** An entry has seven columns: its refusal, client, agent and bucket, and the next entry in each of its three chains. */
const COLUMNS = 7;
const CLIENT = 1;
const AGENT = 2;
const BUCKET = 3;
const LINKS = 4;
const ENDED = -1;
const SMALLEST = 64;
const PAGE_BITS = 10;
const PAGE_ENTRIES = 1 << PAGE_BITS;

/** Unused pages that are kept beyond those that a call needs. */
const SPARE_PAGES = 16;

/** Entry numbers keep growing until `restart` is called. This limit keeps them within 32 bits. */
const MAX_ENTRY = 2 ** 30;

/** The position of an entry in its page. */
function startOf(entry: number): number {
  return (entry & (PAGE_ENTRIES - 1)) * COLUMNS;
}

/** The chains an entry is part of. */
export const Chain = { CLIENT: 0, AGENT: 1, BUCKET: 2 } as const;
export type ChainName = (typeof Chain)[keyof typeof Chain];

/** A reusable buffer for a group of ended filters. It is small enough to stay in the CPU cache. */
export class EndedFilters {
  count = 0;
  readonly refusals = new Int32Array(512);
  readonly clients = new Int32Array(512);
}

export class FilterStore {
  private pages: Int32Array[] = [];
  private capacity = SMALLEST;
  /** The first entry of the first page. A chain ends at any lower number. */
  firstEntry = 0;
  /** All entries before this one have ended. */
  oldestEntry = 0;
  nextEntry = 0;
  live = 0;

  /** Number of entries that can still be added. */
  private get room(): number {
    return this.capacity - (this.nextEntry - this.oldestEntry);
  }

  /** Whether `restart` is due: entry numbers have run out, or the new entries do not fit while most have ended. */
  needsRestart(entries: number): boolean {
    return this.nextEntry > MAX_ENTRY || (this.room < entries && this.live * 2 < this.nextEntry - this.oldestEntry);
  }

  /** Releases the ended entries before the oldest live one. */
  trim(): void {
    const { pages, nextEntry } = this;
    let entry = this.live === 0 ? nextEntry : this.oldestEntry;
    while (entry < nextEntry && !this.isLive(entry)) entry++;
    this.oldestEntry = entry;

    const count = (entry - this.firstEntry) >> PAGE_BITS;
    if (count === 0) return;
    this.firstEntry += count * PAGE_ENTRIES;
    this.pages = pages.slice(count).concat(pages.slice(0, count));
  }

  /**
   * Adds an entry at the head of its three chains, and returns its number. `ofClient`, `ofAgent` and `ofBucket` are
   * the former heads. REQUIRES: `reserve` has made room.
   */
  add(
    refusal: number,
    client: number,
    agent: number,
    bucket: number,
    ofClient: number,
    ofAgent: number,
    ofBucket: number,
  ): number {
    const entry = this.nextEntry++;
    const at = startOf(entry);
    const cells = this.pageOf(entry);
    cells[at] = refusal;
    cells[at + CLIENT] = client;
    cells[at + AGENT] = agent;
    cells[at + BUCKET] = bucket;
    cells[at + LINKS + Chain.CLIENT] = ofClient;
    cells[at + LINKS + Chain.AGENT] = ofAgent;
    cells[at + LINKS + Chain.BUCKET] = ofBucket;
    this.live++;
    return entry;
  }

  /** Makes room for more entries. */
  reserve(entries: number): void {
    while (this.room < entries) this.capacity += this.capacity >> 1;

    const { pages } = this;
    const needed = (this.nextEntry + entries - this.firstEntry + PAGE_ENTRIES - 1) >> PAGE_BITS;
    while (pages.length < needed) pages.push(new Int32Array(PAGE_ENTRIES * COLUMNS));
    if (pages.length > needed + SPARE_PAGES) pages.length = needed + SPARE_PAGES;
  }

  /** Empties the store, with room for twice its live entries. Returns a store with the old content. */
  restart(): FilterStore {
    const old = Object.assign(new FilterStore(), this);
    Object.assign(this, new FilterStore());
    this.capacity = Math.max(SMALLEST, old.live * 2);
    this.reserve(old.live);
    return old;
  }

  private pageOf(entry: number): Int32Array {
    return this.pages[(entry - this.firstEntry) >> PAGE_BITS]!;
  }

  /** Ends a live entry. */
  end(entry: number): void {
    this.pageOf(entry)[startOf(entry)] = ENDED;
    this.live--;
  }

  /**
   * Ends the live entries of a bucket's chain, starting at `first`, and lists them in `ended` until that is full.
   * Returns the entry at which to continue.
   */
  endInBucket(first: number, ended: EndedFilters): number {
    const { refusals, clients } = ended;
    let entry = first;
    let count = 0;
    while (entry >= this.firstEntry && count < refusals.length) {
      const cells = this.pageOf(entry);
      const at = startOf(entry);
      entry = cells[at + LINKS + Chain.BUCKET]!;
      if (cells[at] === ENDED) continue;

      refusals[count] = cells[at]!;
      clients[count++] = cells[at + CLIENT]!;
      cells[at] = ENDED;
    }

    this.live -= count;
    ended.count = count;
    return entry;
  }

  /** REQUIRES: the entry is not before `firstEntry`. */
  isLive(entry: number): boolean {
    return this.pageOf(entry)[startOf(entry)] !== ENDED;
  }

  /** REQUIRES: the entry is live. */
  refusalOf(entry: number): number {
    return this.pageOf(entry)[startOf(entry)]!;
  }

  clientOf(entry: number): number {
    return this.pageOf(entry)[startOf(entry) + CLIENT]!;
  }

  agentOf(entry: number): number {
    return this.pageOf(entry)[startOf(entry) + AGENT]!;
  }

  bucketOf(entry: number): number {
    return this.pageOf(entry)[startOf(entry) + BUCKET]!;
  }

  /** The live entries of a chain that begins with `first`. */
  *chain(chain: ChainName, first: number): Generator<number> {
    for (let entry = first; entry >= this.firstEntry; entry = this.next(entry, chain))
      if (this.isLive(entry)) yield entry;
  }

  /** The live entries, oldest first. */
  *entries(): Generator<number> {
    for (let entry = this.oldestEntry; entry < this.nextEntry; entry++) if (this.isLive(entry)) yield entry;
  }

  /** The next live entry of a chain. The ended ones before it are unlinked, so that no later walk reads them. */
  next(entry: number, chain: ChainName): number {
    const link = LINKS + chain;
    let next = entry;
    do next = this.pageOf(next)[startOf(next) + link]!;
    while (next >= this.firstEntry && !this.isLive(next));
    return (this.pageOf(entry)[startOf(entry) + link] = next);
  }
}
