/**
 * Offer filters: resources that clients declined, by agent, with their expiry.
 *
 * The engine's ledger has the refusals: resources on an agent, and the clients that declined exactly them. This module
 * manages the lifetimes of their filters, by number. The filters of one call share the record of their deadline.
 */
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns, AgentRef } from '../agents/agent-columns.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { type Bucket, Deadlines } from './deadlines.js';
import type { Client } from '../model.js';
import { grown } from '../engine/grown.js';
import { Chain, type ChainName, EndedFilters, FilterPool } from './filter-pool.js';
import type { EngineLedger } from '../program/ledger.js';
import type { ClientColumns } from '../roles/client-columns.js';

/** One filter, for a snapshot. */
export interface FilterRecord {
  client: number;
  agent: AgentRecord;
  resources: Resources;
  deadlineMs: number;
  generation: number;
}

/** The generation of the filters that stand for optimistic offers. They have no deadline, and are in no snapshot. */
const HELD = -1;

export class OfferFilters {
  private readonly pool = new FilterPool();
  private readonly ended = new EndedFilters();
  private readonly deadlines = new Deadlines();
  /** By refusal: the first row in its chain of filters, and the number of those that have not ended. */
  private readonly refusals = { firstFilter: new Int32Array(0), filters: new Int32Array(0) };

  constructor(
    private ledger: EngineLedger,
    private readonly agents: AgentColumns,
    private readonly clients: ClientColumns,
  ) {}

  /** When the next filter expires; Infinity if there is none. */
  nextDeadlineMs(): number {
    return this.deadlines.nextMs();
  }

  add(client: Client, agent: AgentRef, resources: Resources, deadlineMs: number, generation: number): void {
    const refusal = this.ledger.addFilter(client.index, agent.index, resources);
    this.makeRoom(1);
    this.link(refusal, client.index, this.deadlines.bucketFor(deadlineMs, generation));
  }

  /** The numbers of the clients with a filter that covers these resources of an agent. */
  clientsRefusing({ index }: AgentRef, resources: Resources, kind: 'declined' | 'any' = 'any'): Set<number> {
    const { pool, refusals } = this;
    const clients = new Set<number>();
    for (const refusal of this.ledger.refusalsOn(index, resources)) {
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) {
        if (kind === 'any' || !this.isHeld(row)) clients.add(pool.clientOf(row));
      }
    }
    return clients;
  }

  /** Records the filters that the engine has added for `count` clients. Their refusals (-1: none) begin at `from`. */
  record(
    refusals: Float64Array,
    from: number,
    clients: Int32Array,
    count: number,
    deadlineMs: number,
    generation: number,
  ): void {
    this.makeRoom(count);

    let bucket: Bucket | undefined;
    for (let at = 0; at < count; at++) {
      const refusal = refusals[from + at]! | 0;
      if (refusal >= 0) this.link(refusal, clients[at]!, (bucket ??= this.deadlines.bucketFor(deadlineMs, generation)));
    }
  }

  /** REQUIRES: the pool has room. */
  private link(refusal: number, client: number, bucket: Bucket): void {
    const { clients, pool, refusals } = this;
    if (refusal >= refusals.filters.length) {
      refusals.filters = grown(Int32Array, refusals.filters, 2 * refusal + 64);
      refusals.firstFilter = grown(Int32Array, refusals.firstFilter, 2 * refusal + 64);
    }

    const ofRefusal = refusals.filters[refusal]!++ === 0 ? -1 : refusals.firstFilter[refusal]!;
    const row = pool.add(refusal, client, bucket.id, clients.firstFilter[client]!, ofRefusal, bucket.first);
    clients.firstFilter[client] = row;
    clients.filters[client]!++;
    refusals.firstFilter[refusal] = row;
    bucket.first = row;
    bucket.live++;
  }

  /** If these rows do not fit, drops the ended rows of the pool if they are the majority, and enlarges it. */
  private makeRoom(rows: number): void {
    const { pool } = this;
    pool.trim();
    if (pool.needsRestart(rows)) this.relink((refusal) => refusal);
    pool.reserve(rows);
  }

  /** Empties the pool, and adds its live filters again, each to the refusal that `renumber` gives it. */
  private relink(renumber: (refusal: number, client: number) => number): void {
    const { clients, deadlines, pool, refusals } = this;
    for (const { firstFilter, filters } of [clients, refusals]) {
      firstFilter.fill(-1);
      filters.fill(0);
    }
    deadlines.unlink();
    const old = pool.restart();
    for (let row = old.oldestRow; row < old.nextRow; row++) {
      if (!old.isLive(row)) continue;

      const client = old.clientOf(row);
      this.link(renumber(old.refusalOf(row), client), client, deadlines.bucket(old.bucketOf(row)));
    }
  }

  /** Ends one filter before its deadline. */
  private end(row: number): void {
    const { pool, deadlines } = this;
    const refusal = pool.refusalOf(row);
    const client = pool.clientOf(row);
    pool.end(row);
    if (--deadlines.bucket(pool.bucketOf(row)).live === 0) deadlines.noteEmptied();
    this.release(refusal, client);
  }

  /** Completes the end of a filter that has left the pool. */
  private release(refusal: number, client: number): void {
    this.ledger.program.endFilter(refusal, client);
    this.clients.filters[client]!--;
    this.refusals.filters[refusal]!--;
  }

  /** Removes the filters that expire before a timer of `generation` at `dueMs`. */
  expire(dueMs: number, generation: number): void {
    for (;;) {
      const bucket = this.deadlines.popDue(dueMs, generation);
      if (bucket === null) return;

      for (let row = bucket.first; row >= this.pool.firstRow;) {
        row = this.pool.endInBucket(row, this.ended);
        this.releaseAll(this.ended);
      }
    }
  }

  private releaseAll({ count, refusals, clients }: EndedFilters): void {
    for (let at = 0; at < count; at++) this.release(refusals[at]!, clients[at]!);
  }

  /** Ends the filters of a chain that begins with `first`. */
  private endAll(chain: ChainName, first: number): void {
    const { pool } = this;
    for (let row = first; row >= pool.firstRow; row = pool.next(row, chain)) if (pool.isLive(row)) this.end(row);
  }

  dropClient({ index }: Client): void {
    const { firstFilter } = this.clients;
    const first = firstFilter[index]!;
    firstFilter[index] = -1;
    this.endAll(Chain.CLIENT, first);
  }

  /** Ends a client's filters for declined offers, or those for its optimistic offers. */
  dropKind({ index }: Client, kind: 'declined' | 'held'): void {
    const { pool } = this;
    const { firstFilter, filters } = this.clients;
    for (let row = firstFilter[index]!; row >= pool.firstRow; row = pool.next(row, Chain.CLIENT)) {
      if (pool.isLive(row) && this.isHeld(row) === (kind === 'held')) this.end(row);
    }
    if (filters[index] === 0) firstFilter[index] = -1;
  }

  /** Replaces the filter for what a client has in optimistic offers of an agent. */
  setHeld(client: Client, agent: AgentRef, resources: Resources): void {
    this.dropGeneration(agent, HELD, client);
    if (!resources.isEmpty) this.add(client, agent, resources, Infinity, HELD);
  }

  private isHeld(row: number): boolean {
    return this.bucketOf(row).generation === HELD;
  }

  dropAgent({ index }: AgentRef): void {
    const { refusals } = this;
    for (const refusal of this.ledger.refusalsOn(index)) this.endAll(Chain.REFUSAL, refusals.firstFilter[refusal]!);
  }

  /** Ends the filters of a generation on an agent: those of one client, or of all. */
  dropGeneration({ index }: AgentRef, generation: number, client?: Client): void {
    const { pool, refusals, deadlines } = this;
    for (const refusal of this.ledger.refusalsOn(index)) {
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) {
        const isOwn = client === undefined || pool.clientOf(row) === client.index;
        if (isOwn && deadlines.bucket(pool.bucketOf(row)).generation === generation) this.end(row);
      }
    }
  }

  /** The resources of all refusals. */
  *values(): Generator<Resources> {
    for (const refusal of this.liveRefusals()) yield this.ledger.refusal(refusal).resources;
  }

  *records(): Generator<FilterRecord> {
    for (const refusal of this.liveRefusals()) {
      const content = this.ledger.refusal(refusal);
      for (const row of this.pool.chain(Chain.REFUSAL, this.refusals.firstFilter[refusal]!)) {
        if (!this.isHeld(row)) yield this.recordOf(row, content);
      }
    }
  }

  /** The live filters of one client. */
  *ofClient(client: Client): Generator<FilterRecord> {
    for (const row of this.rowsOf(client)) yield this.recordOf(row, this.ledger.refusal(this.pool.refusalOf(row)));
  }

  /** When the first filter of a client expires; Infinity if it has none. */
  firstDeadlineMs(client: Client): number {
    let firstMs = Infinity;
    for (const row of this.rowsOf(client)) firstMs = Math.min(firstMs, this.bucketOf(row).deadlineMs);
    return firstMs;
  }

  /** Adds every filter to the ledger of another engine. REQUIRES: the former engine is still open. */
  moveTo(ledger: EngineLedger): void {
    const contents = new Map([...this.liveRefusals()].map((refusal) => [refusal, this.ledger.refusal(refusal)]));
    this.ledger = ledger;
    this.relink((refusal, client) => {
      const { agent, resources } = contents.get(refusal)!;
      return ledger.addFilter(client, agent, resources);
    });
  }

  private *liveRefusals(): Generator<number> {
    const { filters } = this.refusals;
    for (let refusal = 0; refusal < filters.length; refusal++) if (filters[refusal]! > 0) yield refusal;
  }

  /** The rows of a client's filters for declined offers. */
  private *rowsOf({ index }: Client): Generator<number> {
    for (const row of this.pool.chain(Chain.CLIENT, this.clients.firstFilter[index]!)) if (!this.isHeld(row)) yield row;
  }

  private bucketOf(row: number): Bucket {
    return this.deadlines.bucket(this.pool.bucketOf(row));
  }

  private recordOf(row: number, { agent, resources }: { agent: number; resources: Resources }): FilterRecord {
    const { deadlineMs, generation } = this.bucketOf(row);
    return { client: this.pool.clientOf(row), agent: this.agents.at(agent), resources, deadlineMs, generation };
  }
}
