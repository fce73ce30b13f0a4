/**
 * Offer filters: resources that clients declined, by agent, with their expiry.
 *
 * Engines know refusals (resources on an agent and the clients that declined exactly them); this module manages
 * lifetimes. A refusal exists while a filter refers to it. The filters of one call share the record of their deadline.
 */
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns, AgentRef } from '../agents/agent-columns.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { type Bucket, Deadlines } from './deadlines.js';
import type { Encoding } from '../program/encoding.js';
import { Chain, type ChainHead, type ChainName, FilterPool } from './filter-pool.js';
import type { EngineProgram } from '../program/program.js';
import { RefusalColumns } from './refusal-columns.js';
import { Ids } from '../roles/sorter-tree.js';

export type FilteredAgent = AgentRef;

/** Filter data of a client. */
export interface FilteringClient {
  readonly index: number;
  readonly filters: ChainHead;
  readonly roleFilters: { count: number };
}

/** Declined offers in columns, by the numbers of agent, client and refusal. */
export interface Declines {
  count: number;
  readonly agents: Int32Array;
  readonly clients: Int32Array;
  readonly refusals: Int32Array;
}

function declinesFor(rows: number): Declines {
  return { count: 0, agents: new Int32Array(rows), clients: new Int32Array(rows), refusals: new Int32Array(rows) };
}

/** One filter, for a snapshot. */
export interface FilterRecord {
  client: number;
  agent: AgentRecord;
  resources: Resources;
  deadlineMs: number;
  generation: number;
}

export class OfferFilters {
  private readonly pool = new FilterPool();
  private readonly deadlines = new Deadlines();
  private readonly refusals = new RefusalColumns();
  private readonly refusalIds = new Ids();
  private declines = declinesFor(0);

  constructor(
    private program: EngineProgram,
    private encoding: Encoding,
    private readonly agents: AgentColumns,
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
    this.program.setRefused(this.record(client, agent.index, resources, deadlineMs, generation), client.index, true);
  }

  /** As `add`, for the agent with this number. Returns the refusal; the caller sends the client to the engine. */
  record(client: FilteringClient, agent: number, resources: Resources, deadlineMs: number, generation: number): number {
    const refusal = this.refusalOf(agent, resources);
    this.link(refusal, client, this.deadlines.bucketFor(deadlineMs, generation));
    client.roleFilters.count++;
    return refusal;
  }

  /** Columns with room for one offer of each agent; valid until the next call. */
  emptyDeclines(): Declines {
    if (this.declines.agents.length < this.agents.capacity) this.declines = declinesFor(this.agents.capacity);
    this.declines.count = 0;
    return this.declines;
  }

  /** As `record` for offers of all that their agents have available; writes the column of refusals. */
  recordAll(declines: Declines, deadlineMs: number, generation: number): void {
    if (declines.count === 0) return;
    this.findRefusals(declines);
    this.linkAll(declines, this.deadlines.bucketFor(deadlineMs, generation));
  }

  private findRefusals({ count, agents, refusals }: Declines): void {
    const { available } = this.agents;
    for (let at = 0; at < count; at++) refusals[at] = this.refusalOf(agents[at]!, available[agents[at]!]!);
  }

  private linkAll({ count, clients, refusals }: Declines, bucket: Bucket): void {
    for (let at = 0; at < count; at++) {
      const client = this.agents.clients[clients[at]!]!;
      this.link(refusals[at]!, client, bucket);
      client.roleFilters.count++;
    }
  }

  /** The refusal of these resources; a new one must get a filter. */
  private refusalOf(agent: number, resources: Resources): number {
    const known = this.refusals.find(agent, resources);
    if (known >= 0) return known;
    const refusal = this.refusalIds.take();
    this.refusals.add(refusal, agent, resources);
    this.send(refusal);
    return refusal;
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
    const { pool, refusals, deadlines, agents: { clients } } = this;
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

  private send(refusal: number): void {
    const { plain, programLots } = this.encoding.encode(this.refusals.resources(refusal));
    this.program.addRefusal(refusal, this.refusals.agent(refusal), plain, programLots);
  }

  /** Ends one filter; `bucketGone`: its bucket has been removed already. */
  private end(row: number, bucketGone: boolean): void {
    const { pool, refusals } = this;
    const refusal = pool.refusalOf(row);
    const client = this.agents.clients[pool.clientOf(row)]!;
    pool.end(row);
    if (!bucketGone && --this.deadlines.bucket(pool.bucketOf(row)).live === 0) this.deadlines.noteEmptied();
    client.roleFilters.count--;
    refusals.filters[refusal]!--;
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

  dropAgent({ index }: FilteredAgent): void {
    const { refusals } = this;
    for (const refusal of refusals.listOf(index)) this.endAll(Chain.REFUSAL, refusals.firstFilter[refusal]!, false);
  }

  *records(): Generator<FilterRecord> {
    const { pool, refusals } = this;
    for (let refusal = 0; refusal < refusals.capacity; refusal++) {
      if (!refusals.exists(refusal)) continue;
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) yield this.recordOf(row);
    }
  }

  /** The live filters of one client. */
  *ofClient({ filters }: FilteringClient): Generator<FilterRecord> {
    for (const row of this.pool.chain(Chain.CLIENT, filters.first)) yield this.recordOf(row);
  }

  private recordOf(row: number): FilterRecord {
    const { pool, refusals } = this;
    const refusal = pool.refusalOf(row);
    const { deadlineMs, generation } = this.deadlines.bucket(pool.bucketOf(row));
    const agent = this.agents.at(refusals.agent(refusal));
    return { client: pool.clientOf(row), agent, resources: refusals.resources(refusal), deadlineMs, generation };
  }

  /** Sends every refusal to another engine. */
  moveTo(program: EngineProgram, encoding: Encoding): void {
    this.program = program;
    this.encoding = encoding;
    let isFirst = true;
    for (let refusal = 0; refusal < this.refusals.capacity; refusal++) {
      if (!this.refusals.exists(refusal)) continue;
      if (isFirst) this.makeRefusalsKnown(this.refusals.agent(refusal));
      isFirst = false;
      this.send(refusal);
      for (const row of this.pool.chain(Chain.REFUSAL, this.refusals.firstFilter[refusal]!)) {
        program.setRefused(refusal, this.pool.clientOf(row), true);
      }
    }
  }

  private makeRefusalsKnown(agent: number): void {
    this.refusalIds.makeKnown((id) => {
      this.program.addRefusal(id, agent, [], []);
      this.program.removeRefusal(id);
    });
  }
}
