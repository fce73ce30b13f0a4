/** The offers of a run, in columns. An offer becomes an object only when a caller asks for one. */
import { invalid } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns } from '../agents/agent-columns.js';
import type { Allocation, AllocatorOffer, Client, InverseOffer, OfferRows } from '../model.js';

/** Throws MeteError (INVALID_ARGUMENT) unless `row` is one of `count` rows. */
export function checkRow(field: string, row: unknown, count: number): number {
  if (typeof row === 'number' && row >>> 0 === row && row < count) return row;
  throw invalid(field, row, `it is not a row of these ${count} offers`, 'give an integer from 0 to below `count`');
}

export class OfferColumns implements OfferRows {
  count = 0;
  inverseOffers: InverseOffer[] = [];
  /** The agent's number and the client at the time of the grant; -1 and null if it is no grant of the engine. */
  agents = new Array<number>(0);
  clients = new Array<Client | null>(0);
  agentIds = new Array<string>(0);
  values = new Array<Resources>(0);
  /** The number of the run if all rows are its grants of whole agents. */
  wholeRun: number | null = null;
  /** The offers with more than the columns have, by row. */
  private detailed: Map<number, AllocatorOffer> | undefined;
  /** Of `source`, when the rows were made. */
  private readonly removals: number;

  constructor(private readonly source: AgentColumns | null) {
    this.removals = source?.removals ?? 0;
  }

  /** Whether no agent was removed since the run, so that each number still has its agent. */
  hasAllAgents(agents: AgentColumns): boolean {
    return agents === this.source && agents.removals === this.removals;
  }

  /** Whether the row's number of an agent still is that agent's. */
  hasAgentOf(row: number, agents: AgentColumns): boolean {
    return agents === this.source && agents.ids[this.agents[row]!] === this.agentIds[row];
  }

  /** Rows for offers that exist as objects. */
  static of({ offers, inverseOffers }: Allocation): OfferColumns {
    const rows = new OfferColumns(null);
    rows.addAll(offers);
    rows.inverseOffers = inverseOffers;
    return rows;
  }

  /** Makes room for the first rows at once. */
  reserve(more: number): void {
    // Lengthening a list is slow, and would change the type of its elements twice.
    if (this.count > 0) return;
    this.agents = new Array<number>(more);
    this.clients = new Array<Client | null>(more);
    this.agentIds = new Array<string>(more);
    this.values = new Array<Resources>(more);
  }

  /** Returns the new row. */
  add(agent: number, agentId: string, client: Client | null, resources: Resources): number {
    const row = this.count++;
    this.wholeRun = null;
    this.agents[row] = agent;
    this.agentIds[row] = agentId;
    this.clients[row] = client;
    this.values[row] = resources;
    return row;
  }

  addAll(offers: readonly AllocatorOffer[]): void {
    for (const offer of offers) this.describe(this.add(-1, offer.agentId, null, offer.resources), offer);
  }

  /** Gives a row the fields that have no column. */
  describe(row: number, offer: AllocatorOffer): void {
    (this.detailed ??= new Map()).set(row, offer);
  }

  frameworkId(row: number): string {
    return this.clients[checkRow('row', row, this.count)]?.framework.id ?? this.offer(row).frameworkId;
  }

  role(row: number): string {
    return this.clients[checkRow('row', row, this.count)]?.role.name ?? this.offer(row).role;
  }

  agentId(row: number): string {
    return this.agentIds[checkRow('row', row, this.count)]!;
  }

  resources(row: number): Resources {
    return this.values[checkRow('row', row, this.count)]!;
  }

  gang(row: number): number | undefined {
    checkRow('row', row, this.count);
    return this.detailed?.get(row)?.gang;
  }

  planned(row: number): AllocatorOffer['planned'] {
    checkRow('row', row, this.count);
    return this.detailed?.get(row)?.planned;
  }

  offer(row: number): AllocatorOffer {
    const resources = this.resources(row);
    const detailed = this.detailed?.get(row);
    if (detailed !== undefined) return { ...detailed, resources };
    return this.plainOffer(row);
  }

  private plainOffer(row: number): AllocatorOffer {
    const { framework, role } = this.clients[row]!;
    const agentId = this.agentIds[row]!;
    return { frameworkId: framework.id, role: role.name, agentId, resources: this.values[row]!, unavailability: null };
  }

  toAllocation(): Allocation {
    return { offers: this.toOffers(), inverseOffers: this.inverseOffers };
  }

  private toOffers(): AllocatorOffer[] {
    const { count, detailed } = this;
    const offers = new Array<AllocatorOffer>(count);
    for (let row = 0; row < count; row++) offers[row] = detailed === undefined ? this.plainOffer(row) : this.offer(row);
    return offers;
  }

  /** The columns refer to the allocator's state, which is circular and large. */
  toJSON(): Allocation {
    return this.toAllocation();
  }

  [Symbol.for('nodejs.util.inspect.custom')](): Allocation {
    return this.toAllocation();
  }
}
