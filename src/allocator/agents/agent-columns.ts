/**
 * The agents of an allocator, in columns by agent number.
 *
 * A run reads a few fields of thousands of agents in scattered order, and dense columns stay in cache. The last grant
 * also stays in a column (the slot) until it is read: most offers are declined as they were made. An agent gets a
 * record only when a caller asks for it, or when the columns cannot hold its state. Clients are given by number.
 */
import { Resources } from '../../resources/resources.js';
import { AgentSet } from '../engine/agent-set.js';
import { grown } from '../engine/grown.js';
import type { AgentBatch } from '../model.js';
import type { EncodedResources } from '../program/encoding.js';
import type { ClientColumns } from '../roles/client-columns.js';
import { type AgentProfile, AgentRecord } from './agent-record.js';

/** An agent by its number; a record is one. */
export interface AgentRef {
  readonly index: number;
}

type AgentNames = Pick<AgentBatch, 'ids' | 'hostnames'>;

/** Holdings of an agent that the columns have room for. */
const LISTED = 2;

const NO_CLIENT = -1;

export class AgentColumns {
  /** The number of removed agents. While it stays, a number has the same agent. */
  removals = 0;
  /** The numbers by id, in order of addition. */
  private readonly numbers = new Map<string, number>();
  /** The numbers in use. */
  readonly all = new AgentSet();
  /** Empty if the number is free. */
  readonly ids: string[] = [];
  readonly hostnames: string[] = [];
  readonly profiles: AgentProfile[] = [];
  private lastProfile: AgentProfile | null = null;
  ordinals = new Float64Array(0);
  readonly records: (AgentRecord | undefined)[] = [];
  readonly available: Resources[] = [];
  /** The first `LISTED` holdings of each agent without a record: the client's number or `NO_CLIENT`, and the value. */
  private holders = new Int32Array(0);
  private readonly held: Resources[] = [];
  /** The client of the last grant, by number, or `NO_CLIENT`; and what it was granted. */
  grantee = new Int32Array(0);
  readonly granted: Resources[] = [];
  /** 1 if the last grant took all resources: they are in `available`, not in `granted`, and nothing is available. */
  isAllGranted = new Uint8Array(0);
  /** The availability last sent to the engine; its lots are those of the engine. */
  readonly sent: (EncodedResources | null)[] = [];
  /** 1 if frameworks hold more than the agent's total, because it shrank: released resources may not be free then. */
  overcommitted = new Uint8Array(0);
  /** The agents of the latest offers, and the position of the one that is probably declined next. */
  private lastOffered: readonly number[] = [];
  private offeredIds: readonly string[] = [];
  private nextDeclined = 0;
  /** The last run that offered the agent; and the row of its first offer, unless that had all of it. */
  offeredRun = new Float64Array(0);
  firstOffer = new Int32Array(0);

  constructor(readonly clients: ClientColumns) {}

  get size(): number {
    return this.numbers.size;
  }

  /** Numbers are below it. */
  get capacity(): number {
    return this.ids.length;
  }

  has(id: string): boolean {
    return this.numbers.has(id);
  }

  /** The number of an agent; -1 if it is unknown. A right `guess` saves the lookup. */
  indexOf(id: string, guess?: number): number {
    if (guess !== undefined && id !== '' && (this.ids[guess] ?? '') === id) return guess;
    return this.numbers.get(id) ?? -1;
  }

  /** As `indexOf`, without a lookup if offers return in the order in which they were made. */
  indexOfOffered(id = ''): number {
    const at = this.nextDeclined;
    // `===` would read the string to learn its type, and miss the cache.
    if (at >= this.offeredIds.length || !Object.is(this.offeredIds[at], id)) return this.indexOf(id);
    return this.lastOffered[this.nextDeclined++]!;
  }

  /** Notes the order of new offers for `indexOfOffered`. */
  noteOffers(indexes: readonly number[], ids: readonly string[]): void {
    this.lastOffered = indexes;
    this.offeredIds = ids;
    this.nextDeclined = 0;
  }

  get(id: string): AgentRecord | undefined {
    const index = this.numbers.get(id);
    return index === undefined ? undefined : this.at(index);
  }

  /** The record of an agent; always the same object. REQUIRES: the agent exists. */
  at(index: number): AgentRecord {
    const known = this.records[index];
    if (known !== undefined) return known;
    const record = (this.records[index] = new AgentRecord(this, index));
    for (let at = index * LISTED; at < (index + 1) * LISTED && this.holders[at] !== NO_CLIENT; at++) {
      const client = this.holders[at]!;
      this.clients.holdings[client]!--;
      record.addHolding(this.clients.records[client]!, this.held[at]!);
      this.held[at] = Resources.EMPTY;
    }
    return record;
  }

  keys(): IterableIterator<string> {
    return this.numbers.keys();
  }

  indexes(): IterableIterator<number> {
    return this.numbers.values();
  }

  *values(): Generator<AgentRecord, void> {
    for (const index of this.numbers.values()) yield this.at(index);
  }

  /** Gives new ids their numbers; `add` follows for each. Returns an id that exists or is repeated, and names none. */
  name(ids: readonly string[], indexes: readonly number[]): string | undefined {
    const { numbers } = this;
    const before = numbers.size;
    this.reserve(before + ids.length);
    for (let row = 0; row < ids.length; row++) {
      const id = ids[row]!;
      // One lookup for each id; the rare failure repairs the entry.
      if (numbers.set(id, indexes[row]!).size === before + row + 1) continue;
      for (const named of ids.slice(0, row)) numbers.delete(named);
      if (numbers.has(id)) numbers.set(id, this.ids.indexOf(id));
      return id;
    }
    return undefined;
  }

  /** Makes room for the numbers below `count`. */
  private reserve(count: number): void {
    const before = this.grantee.length;
    if (count <= before) return;
    const size = Math.max(64, before * 2, count);
    this.ordinals = grown(Float64Array, this.ordinals, size);
    const { ids, hostnames, profiles, records, available, granted, sent } = this;
    for (const column of [ids, hostnames, profiles, records, available, granted, sent]) column.length = size;
    available.fill(Resources.EMPTY, before);
    sent.fill(null, before);
    this.held.length = size * LISTED;
    this.holders = grown(Int32Array, this.holders, size * LISTED).fill(NO_CLIENT, before * LISTED);
    this.grantee = grown(Int32Array, this.grantee, size).fill(NO_CLIENT, before);
    this.offeredRun = grown(Float64Array, this.offeredRun, size);
    this.overcommitted = grown(Uint8Array, this.overcommitted, size);
    this.firstOffer = grown(Int32Array, this.firstOffer, size);
    this.isAllGranted = grown(Uint8Array, this.isAllGranted, size);
  }

  /** Fills the rows of agents without holdings and available resources. REQUIRES: `name`. */
  add(indexes: readonly number[], { ids, hostnames = ids }: AgentNames, ordinal: number, profile: AgentProfile): void {
    for (let row = 0; row < indexes.length; row++) {
      const index = indexes[row]!;
      this.ids[index] = ids[row]!;
      this.hostnames[index] = hostnames[row]!;
      this.profiles[index] = profile;
      this.ordinals[index] = ordinal + row;
      this.all.add(index);
    }
  }

  /** Leaves the row as `reserve` makes it. */
  remove(index: number): void {
    this.numbers.delete(this.ids[index]!);
    this.all.delete(index);
    this.removals++;
    this.noteOffers([], []);
    this.ids[index] = '';
    this.records[index] = undefined;
    this.available[index] = this.granted[index] = Resources.EMPTY;
    this.holders.fill(NO_CLIENT, index * LISTED, (index + 1) * LISTED);
    this.grantee[index] = NO_CLIENT;
    this.sent[index] = null;
    this.overcommitted[index] = this.offeredRun[index] = this.isAllGranted[index] = 0;
  }

  /** The profile, or the one before it if they are equal: agents that are added or updated in a row often are. */
  share(profile: AgentProfile): AgentProfile {
    const last = this.lastProfile;
    const isAlike = last?.total === profile.total && last.attributes === profile.attributes;
    const isSame = isAlike && last.capabilities === profile.capabilities && last.domain === profile.domain;
    return isSame && last.active === profile.active ? last : (this.lastProfile = profile);
  }

  setTotal(index: number, total: Resources): void {
    const { attributes, capabilities, domain, active } = this.profiles[index]!;
    this.profiles[index] = this.share({ total, attributes, capabilities, domain, active });
  }

  /**
   * Gives the profile of the agent in row `start` to those of the next rows, while they have the profile `before` and
   * these available resources, and are not overcommitted. Returns the row after them.
   */
  copyProfile(indexes: readonly number[], start: number, before: AgentProfile, available: Resources): number {
    const { profiles, overcommitted } = this;
    const profile = profiles[indexes[start]!]!;
    for (let row = start + 1; row < indexes.length; row++) {
      const index = indexes[row]!;
      if (profiles[index] !== before || this.availableOf(index) !== available || overcommitted[index] === 1) return row;
      profiles[index] = profile;
    }
    return indexes.length;
  }

  /** Adds to a client's holding; the caller updates the available resources. */
  hold(index: number, client: number, resources: Resources): void {
    this.emptySlot(index);
    const end = this.records[index] === undefined ? (index + 1) * LISTED : 0;
    for (let at = index * LISTED; at < end; at++) {
      if (this.holders[at] !== NO_CLIENT) continue;
      this.holders[at] = client;
      this.held[at] = resources;
      this.clients.holdings[client]!++;
      return;
    }
    this.at(index).addHolding(this.clients.records[client]!, resources);
  }

  /** Moves the last grant to the holdings. */
  emptySlot(index: number): void {
    if (this.isSlotEmpty(index)) return;
    this.separate(index);
    const client = this.grantee[index]!;
    const resources = this.granted[index]!;
    this.grantee[index] = NO_CLIENT;
    this.granted[index] = Resources.EMPTY;
    this.clients.holdings[client]!--;
    this.hold(index, client, resources);
  }

  /** All holdings on an agent, also those of frameworks that have not been added yet. */
  holdingsOf(index: number): readonly Resources[] {
    const first = index * LISTED;
    const hasSeveral = this.grantee[index] !== NO_CLIENT || this.holders[first + 1] !== NO_CLIENT;
    if (this.records[index] === undefined && !hasSeveral) {
      return this.holders[first] === NO_CLIENT ? [] : [this.held[first]!];
    }
    const { holdings, unclaimed } = this.at(index);
    return unclaimed.length === 0 ? holdings : [...holdings, ...unclaimed.map(({ resources }) => resources)];
  }

  availableOf(index: number): Resources {
    return this.isAllGranted[index] === 1 ? Resources.EMPTY : this.available[index]!;
  }

  setAvailable(index: number, resources: Resources): void {
    this.separate(index);
    this.available[index] = resources;
  }

  /** Gives agents what another one has available. Their slots are emptied for the run that follows. */
  copyAvailable(from: number, indexes: readonly number[]): void {
    const available = this.availableOf(from);
    const sent = this.sent[from]!;
    const overcommitted = this.overcommitted[from]!;
    for (let row = 0; row < indexes.length; row++) {
      const index = indexes[row]!;
      this.emptySlot(index);
      this.available[index] = available;
      this.sent[index] = sent;
      this.overcommitted[index] = overcommitted;
    }
  }

  /** Moves a grant of all resources from `available` to `granted`. */
  private separate(index: number): void {
    if (this.isAllGranted[index] === 0) return;
    this.isAllGranted[index] = 0;
    this.granted[index] = this.available[index]!;
    this.available[index] = Resources.EMPTY;
  }

  /** Puts a grant into the slot; the caller updates the available resources. */
  grant(index: number, client: number, resources: Resources): void {
    this.emptySlot(index);
    this.grantee[index] = client;
    this.granted[index] = resources;
    this.clients.holdings[client]!++;
  }

  isSlotEmpty(index: number): boolean {
    return this.grantee[index] === NO_CLIENT;
  }

  /** Puts a grant of all available resources into the slot. REQUIRES: it is empty. */
  grantAll(index: number, client: number): void {
    this.grantee[index] = client;
    this.isAllGranted[index] = 1;
    this.clients.holdings[client]!++;
  }

  /** Takes such a grant back, and returns its client. REQUIRES: the slot has it. */
  recoverAll(index: number): number {
    const client = this.grantee[index]!;
    this.grantee[index] = NO_CLIENT;
    this.isAllGranted[index] = 0;
    this.clients.holdings[client]!--;
    return client;
  }

  /** Whether the slot has exactly this value for the client. */
  hasGranted(index: number, client: number, resources: Resources): boolean {
    if (this.grantee[index] !== client) return false;
    return (this.isAllGranted[index] === 1 ? this.available : this.granted)[index] === resources;
  }

  /** Empties the slot if it has exactly this value for the client. */
  takeBack(index: number, client: number, resources: Resources): boolean {
    if (!this.hasGranted(index, client, resources)) return false;
    this.separate(index);
    this.grantee[index] = NO_CLIENT;
    this.granted[index] = Resources.EMPTY;
    this.clients.holdings[client]!--;
    return true;
  }
}
