/**
 * The record of an agent, and the columns with its most used fields.
 *
 * A run reads a few fields of thousands of agents in scattered order. They lie in dense columns by agent number, so
 * that they stay in cache. The last grant also stays in a column (the slot) until it is read: most offers are declined
 * as they were made and never join the list of holders.
 */
import type { Attribute } from '../../resources/attributes.js';
import { Resources } from '../../resources/resources.js';
import type { EncodedResources } from '../program/encoding.js';
import { grown } from '../engine/grown.js';
import type { AllocatorOffer, Client, FaultDomain, Maintenance, Used } from '../model.js';

const NOTHING_USED: readonly Used[] = [];

/** The lists of an agent without holders; never changed. */
const NO_HOLDERS: Client[] = [];
const NO_HOLDINGS: Resources[] = [];

/** The slot of an agent is empty. */
const NO_CLIENT = -1;

export class AgentColumns {
  readonly ids: string[] = [];
  readonly available: Resources[] = [];
  /** The client of the last grant, by number, or `NO_CLIENT`; and what it was granted. */
  grantee = new Int32Array(0);
  readonly granted: Resources[] = [];
  /** 1 if the last grant took all resources: they are in `available`, not in `granted`, and nothing is available. */
  isAllGranted = new Uint8Array(0);
  /** The availability last sent to the engine; its lots are those of the engine. */
  readonly sent: (EncodedResources | null)[] = [];
  /** 1 if frameworks hold more than the agent's total, because it shrank: released resources may not be free then. */
  overcommitted = new Uint8Array(0);
  /** The agent that was offered after this one; its offer is probably declined next. */
  offeredNext = new Int32Array(0);
  private lastOffered = 0;
  /** The agent of the last declined offer. */
  lastReturned = 0;
  /** The last run that offered the agent, and the place of the first offer in the list of offers. */
  offeredRun = new Float64Array(0);
  firstOffer = new Int32Array(0);
  /** Other offers of agents in the last run that made any. */
  readonly moreOffers = new Map<number, AllocatorOffer[]>();

  add(index: number, id: string): void {
    if (index >= this.grantee.length) {
      const size = Math.max(64, this.grantee.length * 2, index + 1);
      this.grantee = grown(Int32Array, this.grantee, size);
      this.offeredRun = grown(Float64Array, this.offeredRun, size);
      this.overcommitted = grown(Uint8Array, this.overcommitted, size);
      this.offeredNext = grown(Int32Array, this.offeredNext, size);
      this.firstOffer = grown(Int32Array, this.firstOffer, size);
      this.isAllGranted = grown(Uint8Array, this.isAllGranted, size);
    }
    this.ids[index] = id;
    this.available[index] = Resources.EMPTY;
    this.grantee[index] = NO_CLIENT;
    this.granted[index] = Resources.EMPTY;
    this.sent[index] = null;
    this.overcommitted[index] = 0;
    this.offeredRun[index] = 0;
    this.isAllGranted[index] = 0;
  }

  availableOf(index: number): Resources {
    return this.isAllGranted[index] === 1 ? Resources.EMPTY : this.available[index]!;
  }

  setAvailable(index: number, resources: Resources): void {
    this.separate(index);
    this.available[index] = resources;
  }

  /** Moves a grant of all resources from `available` to `granted`. */
  separate(index: number): void {
    if (this.isAllGranted[index] === 0) return;
    this.isAllGranted[index] = 0;
    this.granted[index] = this.available[index]!;
    this.available[index] = Resources.EMPTY;
  }

  /** Records the place of an agent's first offer in a run. */
  noteOffer(index: number, place: number, run: number): void {
    this.offeredRun[index] = run;
    this.firstOffer[index] = place;
    this.offeredNext[this.lastOffered] = index;
    this.lastOffered = index;
  }

  /** Records a further offer of an agent in a run. */
  noteMore(index: number, offer: AllocatorOffer): void {
    const known = this.moreOffers.get(index);
    if (known === undefined) this.moreOffers.set(index, [offer]);
    else known.push(offer);
  }

  /** Puts a grant into the slot; false if it is taken. */
  grant(index: number, client: Client, resources: Resources): boolean {
    if (this.grantee[index] !== NO_CLIENT) return false;
    this.grantee[index] = client.index;
    this.granted[index] = resources;
    client.holdings++;
    return true;
  }

  /** Puts a grant of all available resources into the slot; false if it is taken. */
  grantAll(index: number, client: Client): boolean {
    if (this.grantee[index] !== NO_CLIENT) return false;
    this.grantee[index] = client.index;
    this.isAllGranted[index] = 1;
    client.holdings++;
    return true;
  }

  /** Takes such a grant back. REQUIRES: the slot has it. */
  recoverAll(index: number, client: Client): void {
    this.grantee[index] = NO_CLIENT;
    this.isAllGranted[index] = 0;
    client.holdings--;
  }

  /** Whether the slot has exactly this value for the client. */
  hasGranted(index: number, client: Client, resources: Resources): boolean {
    if (this.grantee[index] !== client.index) return false;
    return (this.isAllGranted[index] === 1 ? this.available : this.granted)[index] === resources;
  }

  /** Empties the slot if it has exactly this value for the client. */
  takeBack(index: number, client: Client, resources: Resources): boolean {
    if (!this.hasGranted(index, client, resources)) return false;
    this.separate(index);
    this.grantee[index] = NO_CLIENT;
    this.granted[index] = Resources.EMPTY;
    client.holdings--;
    return true;
  }
}

/** The fields of a new agent; the rest of its record starts empty. */
export interface AgentDescription {
  readonly index: number;
  readonly ordinal: number;
  readonly id: string;
  readonly hostname: string;
  readonly attributes: readonly Attribute[];
  readonly capabilities: ReadonlySet<string> | 'all';
  readonly domain: FaultDomain | null;
  readonly active: boolean;
  readonly total: Resources;
  readonly maintenance: Maintenance | null;
}

export class AgentRecord {
  readonly index: number;
  readonly ordinal: number;
  readonly id: string;
  hostname: string;
  attributes: readonly Attribute[];
  capabilities: ReadonlySet<string> | 'all';
  domain: FaultDomain | null;
  active: boolean;
  total: Resources;
  maintenance: Maintenance | null;
  /** Held by frameworks that have not been added yet. */
  unclaimed: readonly Used[] = NOTHING_USED;
  private listedHolders = NO_HOLDERS;
  private listedHoldings = NO_HOLDINGS;

  constructor(
    from: AgentDescription,
    readonly columns: AgentColumns,
    private readonly clients: readonly (Client | undefined)[],
  ) {
    this.index = from.index;
    this.ordinal = from.ordinal;
    this.id = from.id;
    this.hostname = from.hostname;
    this.attributes = from.attributes;
    this.capabilities = from.capabilities;
    this.domain = from.domain;
    this.active = from.active;
    this.total = from.total;
    this.maintenance = from.maintenance;
    columns.add(from.index, from.id);
  }

  get available(): Resources {
    return this.columns.availableOf(this.index);
  }

  set available(resources: Resources) {
    this.columns.setAvailable(this.index, resources);
  }

  get sent(): EncodedResources | null {
    return this.columns.sent[this.index]!;
  }

  set sent(sent: EncodedResources | null) {
    this.columns.sent[this.index] = sent;
  }

  get overcommitted(): boolean {
    return this.columns.overcommitted[this.index] === 1;
  }

  set overcommitted(overcommitted: boolean) {
    this.columns.overcommitted[this.index] = overcommitted ? 1 : 0;
  }

  /** The clients that hold resources here; `holdings[i]` belongs to `holders[i]`. */
  get holders(): Client[] {
    this.emptySlot();
    return this.listedHolders;
  }

  get holdings(): Resources[] {
    this.emptySlot();
    return this.listedHoldings;
  }

  /** Moves the last grant to the list of holders. */
  private emptySlot(): void {
    const { columns, index } = this;
    if (columns.grantee[index] === NO_CLIENT) return;
    columns.separate(index);
    const client = this.clients[columns.grantee[index]!]!;
    const resources = columns.granted[index]!;
    columns.grantee[index] = NO_CLIENT;
    columns.granted[index] = Resources.EMPTY;
    client.holdings--;
    this.addHolding(client, resources);
  }

  addHolding(client: Client, resources: Resources): void {
    this.emptySlot();
    const { listedHolders, listedHoldings } = this;
    const at = listedHolders.indexOf(client);
    if (at >= 0) {
      listedHoldings[at] = listedHoldings[at]!.plus(resources);
      return;
    }
    client.holdings++;
    this.listedHolders = withItem(listedHolders, client);
    this.listedHoldings = withItem(listedHoldings, resources);
  }
}

/** The list with another item. Lists of up to three, the usual ones, are new and have no spare capacity. */
function withItem<T>(list: T[], item: T): T[] {
  if (list.length === 0) return [item];
  if (list.length === 1) return [list[0]!, item];
  if (list.length === 2) return [list[0]!, list[1]!, item];
  list.push(item);
  return list;
}
