/** The offers of a run, in columns. An offer becomes an object only when a caller asks for one. */
import { invalid } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns } from '../agents/agent-columns.js';
import { checkResources } from '../checks/basic-checks.js';
import { checkPort, withPort } from '../checks/task-columns.js';
import type { Allocation, AllocatorOffer, Client, InverseOffer, OfferRows } from '../model.js';
import { OfferedValues } from './offered-values.js';
import { PlainOffer } from './plain-offer.js';
import type { RowMarks } from './row-marks.js';

/** Row numbers; null: all rows of a table. */
export type Rows = ArrayLike<number> | null;

export function isRow(row: unknown, count: number): row is number {
  return typeof row === 'number' && row >>> 0 === row && row < count;
}

/** Throws MeteError (INVALID_ARGUMENT) unless `row` is one of `count` rows. */
export function checkRow(field: string, row: unknown, count: number): number {
  if (isRow(row, count)) return row;
  throw invalid(field, row, `it is not a row of these ${count} offers`, 'give an integer from 0 to below `count`');
}

export class OfferColumns implements OfferRows {
  count = 0;
  inverseOffers: InverseOffer[] = [];
  /**
   * For each row, the agent's number and the client at the time of the grant; -1 and null if the engine did not grant.
   */
  agents = new Array<number>(0);
  clients = new Array<Client | null>(0);
  /** The numbers of `clients`, or -1. Reading them from the client objects would miss the CPU cache. */
  clientNumbers = new Array<number>(0);
  agentIds = new Array<string>(0);
  /** For each row, the values of its cycle, and the number of its own among them. */
  values = new Array<OfferedValues>(0);
  valueNumbers = new Array<number>(0);
  /** The rows that the allocator which made this table has taken back. */
  marks: RowMarks | null = null;
  /** The offers that have fields for which there is no column, by row. */
  private detailed: Map<number, AllocatorOffer> | undefined;
  /** The value of `source.removals` when this table was created. */
  private readonly removals: number;

  constructor(private readonly source: AgentColumns | null) {
    this.removals = source?.removals ?? 0;
  }

  /** Whether the agent number in a row still refers to the same agent. Numbers of removed agents are reused. */
  hasAgentOf(row: number, agents: AgentColumns): boolean {
    if (agents !== this.source) return false;
    return agents.removals === this.removals || agents.ids[this.agents[row]!] === this.agentIds[row];
  }

  /** Builds a table from offers that already exist as objects. */
  static of({ offers, inverseOffers }: Allocation): OfferColumns {
    const rows = new OfferColumns(null);
    rows.addAll(offers);
    rows.inverseOffers = inverseOffers;
    return rows;
  }

  /** Allocates the columns for `more` rows in advance. Does nothing if the table already has rows. */
  reserve(more: number): void {
    // Only empty columns are replaced. Extending an array is slow, and would make V8 change its element type twice.
    if (this.count > 0) return;
    this.agents = new Array<number>(more);
    this.clients = new Array<Client | null>(more);
    this.clientNumbers = new Array<number>(more);
    this.agentIds = new Array<string>(more);
    this.values = new Array<OfferedValues>(more);
    this.valueNumbers = new Array<number>(more);
  }

  /** Adds a row and returns its number. REQUIRES: the caller then sets the agent's id, usually with `nameAgents`. */
  add(agent: number, client: Client | null, values: OfferedValues, number: number): number {
    const row = this.count++;
    this.agents[row] = agent;
    this.clients[row] = client;
    this.clientNumbers[row] = client?.index ?? -1;
    this.values[row] = values;
    this.valueNumbers[row] = number;
    return row;
  }

  /** Adds resources to the offer of a row. */
  enlarge(row: number, resources: Resources): void {
    this.values[row] = OfferedValues.of(this.resources(row).plus(resources));
    this.valueNumbers[row] = 0;
  }

  /**
   * Fills in the agent ids of the rows from `firstRow` on. This is a separate, short loop so that the CPU can overlap
   * its cache misses.
   */
  nameAgents(firstRow: number, ids: readonly string[]): void {
    const { agents, agentIds, count } = this;
    for (let row = firstRow; row < count; row++) agentIds[row] = ids[agents[row]!]!;
  }

  addAll(offers: readonly AllocatorOffer[]): void {
    for (const offer of offers) {
      const row = this.add(-1, null, OfferedValues.of(offer.resources), 0);
      this.agentIds[row] = offer.agentId;
      this.describe(row, offer);
    }
  }

  /** Stores the whole offer for a row, so that fields without a column are kept. */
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
    return this.values[checkRow('row', row, this.count)]!.resources(this.valueNumbers[row]!);
  }

  contains(row: number, resources: Resources, port = -1): boolean {
    checkResources('resources', resources);
    checkPort('port', port);
    return this.values[checkRow('row', row, this.count)]!.contains(this.valueNumbers[row]!, withPort(resources, port));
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
    const resources = this.values[row]!.resources(this.valueNumbers[row]!);
    return new PlainOffer(framework.id, role.name, agentId, resources);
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

  /** Serializes only the offers, because the columns refer to the allocator's state, which is circular and large. */
  toJSON(): Allocation {
    return this.toAllocation();
  }

  [Symbol.for('nodejs.util.inspect.custom')](): Allocation {
    return this.toAllocation();
  }
}
