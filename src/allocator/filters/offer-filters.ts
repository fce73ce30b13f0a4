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
import type { Client } from '../model.js';
import type { Encoding } from '../program/encoding.js';
import { Chain, type ChainName, EndedFilters, FilterPool } from './filter-pool.js';
import type { EngineProgram } from '../program/program.js';
import { RefusalColumns } from './refusal-columns.js';
import { Ids } from '../roles/sorter-tree.js';

/** Declined offers in columns, by the numbers of agent, client and refusal. */
export class Declines {
  count = 0;
  /** The end of their filters; 0: they have none. */
  deadlineMs = 0;
  agents = new Int32Array(0);
  clients = new Int32Array(0);
  refusals = new Int32Array(0);
}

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
  private readonly refusals = new RefusalColumns();
  private readonly refusalIds = new Ids();

  constructor(
    private program: EngineProgram,
    private encoding: Encoding,
    private readonly agents: AgentColumns,
  ) {}

  /** When the next filter expires; Infinity if there is none. */
  nextDeadlineMs(): number {
    return this.deadlines.nextMs();
  }

  add(client: Client, agent: AgentRef, resources: Resources, deadlineMs: number, generation: number): void {
    const refusal = this.refusalOf(agent.index, resources);
    this.makeRoom(1);
    this.link(refusal, client.index, this.deadlines.bucketFor(deadlineMs, generation));
    this.program.setRefused(refusal, client.index, true);
  }

  /** The numbers of the clients with a filter that covers these resources of an agent. */
  clientsRefusing({ index }: AgentRef, resources: Resources, kind: 'declined' | 'any' = 'any'): Set<number> {
    const { pool, refusals } = this;
    const clients = new Set<number>();
    for (const refusal of refusals.listOf(index)) {
      if (!refusals.resources(refusal).contains(resources)) continue;
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) {
        if (kind === 'any' || !this.isHeld(row)) clients.add(pool.clientOf(row));
      }
    }
    return clients;
  }

  /**
   * As `add` for offers of all that their agents have available. Writes the column of refusals; the caller sends the
   * clients to the engine. REQUIRES: there is an offer.
   */
  recordAll(declines: Declines, generation: number): void {
    this.findRefusals(declines);
    this.makeRoom(declines.count);
    this.linkAll(declines, this.deadlines.bucketFor(declines.deadlineMs, generation));
  }

  private findRefusals({ count, agents, refusals }: Declines): void {
    const { available } = this.agents;
    for (let at = 0; at < count; at++) refusals[at] = this.refusalOf(agents[at]!, available[agents[at]!]!);
  }

  private linkAll({ count, clients, refusals }: Declines, bucket: Bucket): void {
    for (let at = 0; at < count; at++) this.link(refusals[at]!, clients[at]!, bucket);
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

  /** REQUIRES: the pool has room. */
  private link(refusal: number, client: number, bucket: Bucket): void {
    const {
      pool,
      refusals,
      agents: { clients },
    } = this;
    const ofClient = clients.firstFilter[client]!;
    const row = pool.add(refusal, client, bucket.id, ofClient, refusals.firstFilter[refusal]!, bucket.first);
    clients.firstFilter[client] = row;
    clients.filters[client]!++;
    refusals.firstFilter[refusal] = row;
    refusals.filters[refusal]!++;
    bucket.first = row;
    bucket.live++;
  }

  /** If these rows do not fit, drops the ended rows of the pool if they are the majority, and enlarges it. */
  private makeRoom(rows: number): void {
    const { pool } = this;
    pool.trim();
    if (pool.needsRestart(rows)) this.dropEnded();
    pool.reserve(rows);
  }

  private dropEnded(): void {
    const {
      pool,
      refusals,
      deadlines,
      agents: { clients },
    } = this;
    for (const { firstFilter, filters } of [clients, refusals]) {
      firstFilter.fill(-1);
      filters.fill(0);
    }
    deadlines.unlink();
    const old = pool.restart();
    for (let row = old.oldestRow; row < old.nextRow; row++) {
      if (old.isLive(row)) this.link(old.refusalOf(row), old.clientOf(row), deadlines.bucket(old.bucketOf(row)));
    }
  }

  private send(refusal: number): void {
    const { plain, programLots } = this.encoding.encode(this.refusals.resources(refusal));
    this.program.addRefusal(refusal, this.refusals.agent(refusal), plain, programLots);
  }

  /** Ends one filter before its deadline. */
  private end(row: number): void {
    const { pool, deadlines } = this;
    const refusal = pool.refusalOf(row);
    const client = pool.clientOf(row);
    pool.end(row);
    if (--deadlines.bucket(pool.bucketOf(row)).live === 0) deadlines.noteEmptied();
    this.program.setRefused(refusal, client, false);
    this.release(refusal, client);
  }

  /** REQUIRES: the engine was told that the filter has ended. */
  private release(refusal: number, client: number): void {
    this.agents.clients.filters[client]!--;
    if (--this.refusals.filters[refusal]! === 0) this.dropRefusal(refusal);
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

      for (let row = bucket.first; row >= this.pool.firstRow;) {
        row = this.pool.endInBucket(row, this.ended);
        this.releaseAll(this.ended);
      }
    }
  }

  private releaseAll({ count, refusals, clients }: EndedFilters): void {
    this.program.clearRefused(refusals, clients, count);
    for (let at = 0; at < count; at++) this.release(refusals[at]!, clients[at]!);
  }

  /** Ends the filters of a chain that begins with `first`. */
  private endAll(chain: ChainName, first: number): void {
    const { pool } = this;
    for (let row = first; row >= pool.firstRow; row = pool.next(row, chain)) if (pool.isLive(row)) this.end(row);
  }

  dropClient({ index }: Client): void {
    const { firstFilter } = this.agents.clients;
    const first = firstFilter[index]!;
    firstFilter[index] = -1;
    this.endAll(Chain.CLIENT, first);
  }

  /** Ends a client's filters for declined offers, or those for its optimistic offers. */
  dropKind({ index }: Client, kind: 'declined' | 'held'): void {
    const { pool } = this;
    const { firstFilter, filters } = this.agents.clients;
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
    return this.deadlines.bucket(this.pool.bucketOf(row)).generation === HELD;
  }

  dropAgent({ index }: AgentRef): void {
    const { refusals } = this;
    for (const refusal of refusals.listOf(index)) this.endAll(Chain.REFUSAL, refusals.firstFilter[refusal]!);
  }

  /** Ends the filters of a generation on an agent: those of one client, or of all. */
  dropGeneration({ index }: AgentRef, generation: number, client?: Client): void {
    const { pool, refusals, deadlines } = this;
    for (const refusal of refusals.listOf(index)) {
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) {
        const isOwn = client === undefined || pool.clientOf(row) === client.index;
        if (isOwn && deadlines.bucket(pool.bucketOf(row)).generation === generation) this.end(row);
      }
    }
  }

  *records(): Generator<FilterRecord> {
    const { pool, refusals } = this;
    for (let refusal = 0; refusal < refusals.capacity; refusal++) {
      if (!refusals.exists(refusal)) continue;
      for (const row of pool.chain(Chain.REFUSAL, refusals.firstFilter[refusal]!)) {
        if (!this.isHeld(row)) yield this.recordOf(row);
      }
    }
  }

  /** The live filters of one client. */
  *ofClient({ index }: Client): Generator<FilterRecord> {
    for (const row of this.pool.chain(Chain.CLIENT, this.agents.clients.firstFilter[index]!)) {
      if (!this.isHeld(row)) yield this.recordOf(row);
    }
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
