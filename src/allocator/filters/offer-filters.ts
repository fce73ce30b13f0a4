/**
 * Offer filters: resources that clients declined, by agent, with their expiry.
 *
 * The engine's ledger stores the refusals. A refusal is a set of resources on an agent, with the clients that declined
 * exactly these. This module tracks when each filter ends. Filters with the same deadline share one bucket.
 */
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns, AgentRef } from '../agents/agent-columns.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { type Bucket, Deadlines } from './deadlines.js';
import type { Client } from '../model.js';
import { Chain, type ChainName, EndedFilters, FilterStore } from './filter-store.js';
import type { AgentResources, EngineLedger } from '../program/ledger.js';
import type { ClientColumns } from '../roles/client-columns.js';

/** One filter, for a snapshot. */
export interface FilterRecord {
  client: number;
  agent: AgentRecord;
  resources: Resources;
  deadlineMs: number;
  generation: number;
}

/** The client and the agent of each of `count` returns. */
interface ReturnColumns {
  readonly count: number;
  readonly clients: Int32Array;
  readonly agents: Int32Array;
}

/** The generation that marks filters for optimistic offers. These filters never expire, and snapshots omit them. */
const HELD = -1;

export class OfferFilters {
  private readonly store = new FilterStore();
  private readonly ended = new EndedFilters();
  private readonly deadlines = new Deadlines();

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
    this.link(refusal, client.index, agent.index, this.deadlines.bucketFor(deadlineMs, generation));
  }

  /** The numbers of the clients with a filter that covers these resources of an agent. */
  clientsRefusing({ index }: AgentRef, resources: Resources, kind: 'declined' | 'any' = 'any'): Set<number> {
    const { agents, store } = this;
    const covering = this.ledger.refusalsOn(index, resources);
    const clients = new Set<number>();
    if (covering.size === 0) return clients;

    for (const entry of store.chain(Chain.AGENT, agents.firstFilter[index]!)) {
      const counts = covering.has(store.refusalOf(entry)) && (kind === 'any' || !this.isHeld(entry));
      if (counts) clients.add(store.clientOf(entry));
    }
    return clients;
  }

  /**
   * Records the filters that the engine has added for a batch of returns. Their refusal numbers start at
   * `refusals[from]`; -1 means that no filter was added.
   */
  record(refusals: Float64Array, from: number, returns: ReturnColumns, deadlineMs: number, generation: number): void {
    const { agents, clients, count } = returns;
    this.makeRoom(count);

    let bucket: Bucket | undefined;
    for (let at = 0; at < count; at++) {
      const refusal = refusals[from + at]! | 0;
      if (refusal < 0) continue;

      bucket ??= this.deadlines.bucketFor(deadlineMs, generation);
      this.link(refusal, clients[at]!, agents[at]!, bucket);
    }
  }

  /** Adds a filter to the store and to its three chains. REQUIRES: the store has room. */
  private link(refusal: number, client: number, agent: number, bucket: Bucket): void {
    const { agents, clients, store } = this;
    const ofClient = clients.firstFilter[client]!;
    const entry = store.add(refusal, client, agent, bucket.id, ofClient, agents.firstFilter[agent]!, bucket.first);
    clients.firstFilter[client] = entry;
    clients.filters[client]!++;
    agents.firstFilter[agent] = entry;
    bucket.first = entry;
    bucket.live++;
  }

  /** Makes room for new entries. If the store is full and most of its entries have ended, it is compacted first. */
  private makeRoom(entries: number): void {
    const { store } = this;
    store.trim();
    if (store.needsRestart(entries)) this.relink((refusal) => refusal);
    store.reserve(entries);
  }

  /** Empties the store, and adds its live filters again, each to the refusal that `renumber` gives it. */
  private relink(renumber: (refusal: number, client: number) => number): void {
    const { agents, clients, deadlines, store } = this;
    clients.firstFilter.fill(-1);
    clients.filters.fill(0);
    agents.firstFilter.fill(-1);
    deadlines.unlink();

    const old = store.restart();
    for (const entry of old.entries()) {
      const client = old.clientOf(entry);
      const refusal = renumber(old.refusalOf(entry), client);
      this.link(refusal, client, old.agentOf(entry), deadlines.bucket(old.bucketOf(entry)));
    }
  }

  /** Ends one filter before its deadline. */
  private end(entry: number): void {
    const { store, deadlines } = this;
    const refusal = store.refusalOf(entry);
    const client = store.clientOf(entry);
    store.end(entry);
    if (--deadlines.bucket(store.bucketOf(entry)).live === 0) deadlines.noteEmptied();
    this.release(refusal, client);
  }

  /** Reports an ended filter to the engine, and updates the count of its client's filters. */
  private release(refusal: number, client: number): void {
    this.ledger.program.endFilter(refusal, client);
    this.clients.filters[client]!--;
  }

  /** Removes the filters that expire before a timer of `generation` at `dueMs`. */
  expire(dueMs: number, generation: number): void {
    for (;;) {
      const bucket = this.deadlines.popDue(dueMs, generation);
      if (bucket === null) return;

      for (let entry = bucket.first; entry >= this.store.firstEntry;) {
        entry = this.store.endInBucket(entry, this.ended);
        this.releaseAll(this.ended);
      }
    }
  }

  private releaseAll({ count, refusals, clients }: EndedFilters): void {
    for (let at = 0; at < count; at++) this.release(refusals[at]!, clients[at]!);
  }

  /** Ends the filters of a chain that begins with `first`. */
  private endAll(chain: ChainName, first: number): void {
    const { store } = this;
    for (let entry = first; entry >= store.firstEntry; entry = store.next(entry, chain))
      if (store.isLive(entry)) this.end(entry);
  }

  dropClient({ index }: Client): void {
    const { firstFilter } = this.clients;
    const first = firstFilter[index]!;
    firstFilter[index] = -1;
    this.endAll(Chain.CLIENT, first);
  }

  /** Ends a client's filters for declined offers, or those for its optimistic offers. */
  dropKind({ index }: Client, kind: 'declined' | 'held'): void {
    const { store } = this;
    const { firstFilter, filters } = this.clients;
    for (let entry = firstFilter[index]!; entry >= store.firstEntry; entry = store.next(entry, Chain.CLIENT)) {
      if (store.isLive(entry) && this.isHeld(entry) === (kind === 'held')) this.end(entry);
    }
    if (filters[index] === 0) firstFilter[index] = -1;
  }

  /** Replaces the filter that covers the resources of an agent that a client already has in optimistic offers. */
  setHeld(client: Client, agent: AgentRef, resources: Resources): void {
    this.dropGeneration(agent, HELD, client);
    if (!resources.isEmpty) this.add(client, agent, resources, Infinity, HELD);
  }

  private isHeld(entry: number): boolean {
    return this.bucketOf(entry).generation === HELD;
  }

  dropAgent({ index }: AgentRef): void {
    this.endAll(Chain.AGENT, this.agents.firstFilter[index]!);
  }

  /** Ends the filters of a generation on an agent: those of one client, or of all. */
  dropGeneration({ index }: AgentRef, generation: number, client?: Client): void {
    const { agents, store } = this;
    for (const entry of store.chain(Chain.AGENT, agents.firstFilter[index]!)) {
      const isOwn = client === undefined || store.clientOf(entry) === client.index;
      if (isOwn && this.bucketOf(entry).generation === generation) this.end(entry);
    }
  }

  /** The agent and the resources of each refusal, by its number. */
  refusals(): Map<number, AgentResources> {
    const refusals = new Map<number, AgentResources>();
    for (const entry of this.store.entries()) {
      const refusal = this.store.refusalOf(entry);
      if (!refusals.has(refusal)) refusals.set(refusal, this.ledger.refusal(refusal));
    }
    return refusals;
  }

  *records(): Generator<FilterRecord> {
    const refusals = this.refusals();
    for (const entry of this.store.entries()) {
      if (!this.isHeld(entry)) yield this.recordOf(entry, refusals.get(this.store.refusalOf(entry))!);
    }
  }

  /** The live filters of one client. */
  *ofClient(client: Client): Generator<FilterRecord> {
    for (const entry of this.entriesOf(client))
      yield this.recordOf(entry, this.ledger.refusal(this.store.refusalOf(entry)));
  }

  /** When the first filter of a client expires; Infinity if it has none. */
  firstDeadlineMs(client: Client): number {
    let firstMs = Infinity;
    for (const entry of this.entriesOf(client)) firstMs = Math.min(firstMs, this.bucketOf(entry).deadlineMs);
    return firstMs;
  }

  /** Adds every filter to the ledger of another engine. REQUIRES: the former engine is still open. */
  moveTo(ledger: EngineLedger): void {
    const contents = this.refusals();
    this.ledger = ledger;
    this.relink((refusal, client) => {
      const { agent, resources } = contents.get(refusal)!;
      return ledger.addFilter(client, agent, resources);
    });
  }

  /** The entries of a client's filters for declined offers. */
  private *entriesOf({ index }: Client): Generator<number> {
    for (const entry of this.store.chain(Chain.CLIENT, this.clients.firstFilter[index]!))
      if (!this.isHeld(entry)) yield entry;
  }

  private bucketOf(entry: number): Bucket {
    return this.deadlines.bucket(this.store.bucketOf(entry));
  }

  private recordOf(entry: number, { agent, resources }: AgentResources): FilterRecord {
    const { deadlineMs, generation } = this.bucketOf(entry);
    return { client: this.store.clientOf(entry), agent: this.agents.at(agent), resources, deadlineMs, generation };
  }
}
