/**
 * Offer filters: resources that clients declined, by agent, with their expiry.
 *
 * Engines know refusals (resources on an agent and the clients that declined exactly them); this module manages
 * lifetimes. A refusal exists while a filter refers to it; the bit of a client is set while one of the client's filters
 * does.
 */
import type { Resources } from '../../resources/resources.js';
import { BitRows } from './bit-rows.js';
import { type Bucket, Deadlines } from './deadlines.js';
import type { Encoding } from '../program/encoding.js';
import { Chain, type ChainHead, type ChainName, FilterPool } from './filter-pool.js';
import type { EngineProgram } from '../program/program.js';
import { type FilteredAgent, RefusalColumns } from './refusal-columns.js';
import { Ids } from '../roles/sorter-tree.js';

export type { FilteredAgent } from './refusal-columns.js';

/** Filter data of a client. */
export interface FilteringClient {
  readonly index: number;
  readonly filters: ChainHead;
  readonly roleFilters: { count: number };
}

/** One filter, for a snapshot. */
export interface FilterRecord {
  client: number;
  agent: FilteredAgent;
  resources: Resources;
  deadlineMs: number;
  generation: number;
}

const CLIENTS = 2 ** 24;

export class OfferFilters {
  private readonly pool = new FilterPool();
  private readonly deadlines = new Deadlines();
  private readonly refusals = new RefusalColumns();
  private readonly refusalIds = new Ids();
  private readonly clients: (FilteringClient | undefined)[] = [];
  /** Number of extra filters that a client has for the same refusal; key: `refusal * CLIENTS + client.index`. */
  private readonly repeated = new Map<number, number>();
  private readonly bits = new BitRows();

  constructor(
    private program: EngineProgram,
    private encoding: Encoding,
  ) {}

  get count(): number {
    return this.pool.live;
  }

  /** When the next filter expires; Infinity if there is none. */
  nextDeadlineMs(): number {
    return this.deadlines.nextMs();
  }

  add(
    client: FilteringClient,
    agent: FilteredAgent,
    resources: Resources,
    deadlineMs: number,
    generation: number,
  ): void {
    const known = this.find(agent.index, resources);
    const refusal = known >= 0 ? known : this.addRefusal(agent, resources);
    if (this.addFilter(refusal, client, deadlineMs, generation)) this.program.setRefused(refusal, client.index, true);
  }

  /** The number of the refusal of these resources on the agent with this number; -1 if there is none. */
  find(agentIndex: number, resources: Resources): number {
    return this.refusals.find(agentIndex, resources);
  }

  /** Adds a refusal without filters. REQUIRES: `find` does not find it, and `refuse` follows. */
  addRefusal(agent: FilteredAgent, resources: Resources): number {
    const refusal = this.refusalIds.take();
    this.refusals.add(refusal, agent, resources);
    this.send(refusal, agent);
    return refusal;
  }

  /** Adds a filter to a refusal; returns whether it is the client's first one there, which the engine must know. */
  addFilter(refusal: number, client: FilteringClient, deadlineMs: number, generation: number): boolean {
    const { index } = client;
    if (this.clients[index] !== client) this.clients[index] = client;
    this.link(refusal, client, this.deadlines.bucketFor(deadlineMs, generation));
    client.roleFilters.count++;
    if (this.bits.set(refusal, index)) return true;
    const key = refusal * CLIENTS + index;
    this.repeated.set(key, (this.repeated.get(key) ?? 0) + 1);
    return false;
  }

  private link(refusal: number, client: FilteringClient, bucket: Bucket): void {
    const { pool, refusals } = this;
    if (pool.isFull) this.makeRoom();
    const { filters, index } = client;
    const row = pool.add(refusal, index, bucket.id, filters.first, refusals.firstFilter[refusal]!, bucket.first);
    filters.first = row;
    refusals.firstFilter[refusal] = row;
    refusals.filters[refusal]!++;
    bucket.first = row;
    bucket.live++;
  }

  /** Enlarges the pool, or drops its ended rows if they are the majority. */
  private makeRoom(): void {
    const { pool, refusals, deadlines, clients } = this;
    if (pool.live * 2 > pool.size) {
      pool.grow();
      return;
    }
    for (const client of clients) if (client !== undefined) client.filters.first = -1;
    refusals.firstFilter.fill(-1);
    refusals.filters.fill(0);
    deadlines.unlink();
    const old = pool.restart();
    for (let row = 0; row < old.size; row++) {
      if (!old.isLive(row)) continue;
      this.link(old.refusalOf(row), clients[old.clientOf(row)]!, deadlines.bucket(old.bucketOf(row)));
    }
  }

  private send(refusal: number, agent: FilteredAgent): void {
    const { plain, programLots } = this.encoding.encode(this.refusals.resources(refusal));
    this.program.addRefusal(refusal, agent.index, plain, programLots);
  }

  /** Ends one filter; `bucketGone`: its bucket has been removed already. */
  private end(row: number, bucketGone: boolean): void {
    const { pool, refusals } = this;
    const refusal = pool.refusalOf(row);
    const client = this.clients[pool.clientOf(row)]!;
    pool.end(row);
    if (!bucketGone && --this.deadlines.bucket(pool.bucketOf(row)).live === 0) this.deadlines.noteEmptied();
    client.roleFilters.count--;
    refusals.filters[refusal]!--;
    const key = refusal * CLIENTS + client.index;
    const repeats = this.repeated.get(key);
    if (repeats !== undefined) {
      if (repeats === 1) this.repeated.delete(key);
      else this.repeated.set(key, repeats - 1);
      return;
    }
    this.bits.clear(refusal, client.index);
    this.program.setRefused(refusal, client.index, false);
    if (refusals.filters[refusal] === 0) this.dropRefusal(refusal);
  }

  private dropRefusal(refusal: number): void {
    this.refusals.remove(refusal);
    this.program.removeRefusal(refusal);
    this.refusalIds.giveBack(refusal);
  }

  /** Removes the filters that expire before a timer of `generation` at `dueMs`. */
  expire(dueMs: number, generation: number): void {
    for (;;) {
      const bucket = this.deadlines.popDue(dueMs, generation);
      if (bucket === null) return;
      this.endAll(Chain.BUCKET, bucket.first, true);
    }
  }

  /** Ends the filters of a chain that begins with `first`. */
  private endAll(chain: ChainName, first: number, bucketGone: boolean): void {
    const { pool } = this;
    for (let row = first; row >= 0; row = pool.next(row, chain)) if (pool.isLive(row)) this.end(row, bucketGone);
  }

  dropClient({ filters }: FilteringClient): void {
    const { first } = filters;
    filters.first = -1;
    this.endAll(Chain.CLIENT, first, false);
  }

  dropAgent(agent: FilteredAgent): void {
    const { refusals } = this;
    for (const refusal of refusals.listOf(agent)) this.endAll(Chain.REFUSAL, refusals.firstFilter[refusal]!, false);
  }

  *records(): Generator<FilterRecord> {
    const { pool, refusals } = this;
    for (let refusal = 0; refusal < refusals.capacity; refusal++) {
      if (refusals.agent(refusal) === undefined) continue;
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) yield this.record(row);
    }
  }

  /** The live filters of one client. */
  *ofClient({ filters }: FilteringClient): Generator<FilterRecord> {
    for (const row of this.pool.chain(Chain.CLIENT, filters.first)) yield this.record(row);
  }

  private record(row: number): FilterRecord {
    const { pool, refusals } = this;
    const refusal = pool.refusalOf(row);
    const { deadlineMs, generation } = this.deadlines.bucket(pool.bucketOf(row));
    const agent = refusals.agent(refusal)!;
    return { client: pool.clientOf(row), agent, resources: refusals.resources(refusal), deadlineMs, generation };
  }

  /** Sends every refusal to another engine. */
  moveTo(program: EngineProgram, encoding: Encoding): void {
    this.program = program;
    this.encoding = encoding;
    let isFirst = true;
    for (let refusal = 0; refusal < this.refusals.capacity; refusal++) {
      const agent = this.refusals.agent(refusal);
      if (agent === undefined) continue;
      if (isFirst) this.makeRefusalsKnown(agent);
      isFirst = false;
      this.send(refusal, agent);
      for (const row of this.pool.chain(Chain.REFUSAL, this.refusals.firstFilter[refusal]!)) {
        program.setRefused(refusal, this.pool.clientOf(row), true);
      }
    }
  }

  private makeRefusalsKnown(agent: FilteredAgent): void {
    this.refusalIds.makeKnown((id) => {
      this.program.addRefusal(id, agent.index, [], []);
      this.program.removeRefusal(id);
    });
  }
}
