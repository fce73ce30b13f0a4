/**
 * The agents of an allocator, in columns by agent number.
 *
 * A run reads a few fields of thousands of agents in scattered order, and dense columns stay in cache. An agent gets a
 * record only when a caller asks for it. What is free and held on it is in the engine's ledger.
 */
import type { Resources } from '../../resources/resources.js';
import { AgentSet } from '../engine/agent-set.js';
import { grown } from '../engine/grown.js';
import type { AgentBatch } from '../model.js';
import type { EngineLedger } from '../program/ledger.js';
import { type AgentProfile, AgentRecord } from './agent-record.js';

/** An agent by its number; a record is one. */
export interface AgentRef {
  readonly index: number;
}

type AgentNames = Pick<AgentBatch, 'ids' | 'hostnames'>;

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
  /** The last run that offered the agent; and the row of its first offer there. */
  offeredRun = new Float64Array(0);
  firstOffer = new Int32Array(0);

  constructor(public ledger: EngineLedger) {}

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

  get(id: string): AgentRecord | undefined {
    const index = this.numbers.get(id);
    return index === undefined ? undefined : this.at(index);
  }

  /** The record of an agent; always the same object. REQUIRES: the agent exists. */
  at(index: number): AgentRecord {
    return (this.records[index] ??= new AgentRecord(this, index));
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
    const before = this.ordinals.length;
    if (count <= before) return;
    const size = Math.max(64, before * 2, count);
    this.ordinals = grown(Float64Array, this.ordinals, size);
    for (const column of [this.ids, this.hostnames, this.profiles, this.records]) column.length = size;
    this.offeredRun = grown(Float64Array, this.offeredRun, size);
    this.firstOffer = grown(Int32Array, this.firstOffer, size);
  }

  /** Fills the rows of new agents. REQUIRES: `name`. */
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
    this.ids[index] = '';
    this.records[index] = undefined;
    this.offeredRun[index] = 0;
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
   * Gives the profile of the agent in row `start` to those of the next rows, while they have the profile `before`.
   * Returns the row after them.
   */
  copyProfile(indexes: readonly number[], start: number, before: AgentProfile): number {
    const { profiles } = this;
    const profile = profiles[indexes[start]!]!;
    let row = start + 1;
    while (row < indexes.length && profiles[indexes[row]!] === before) profiles[indexes[row++]!] = profile;
    return row;
  }
}
