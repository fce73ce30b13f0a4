/**
 * The agents of an allocator, in columns by agent number.
 *
 * A run reads a few fields of thousands of agents in scattered order, and dense columns stay in the CPU cache. A record
 * object is created only when a caller asks for it. An agent's free and held resources are in the engine's ledger.
 */
import type { Resources } from '../../resources/resources.js';
import { AgentSet } from '../engine/agent-set.js';
import { grown } from '../engine/grown.js';
import type { AgentBatch } from '../model.js';
import type { EngineLedger } from '../program/ledger.js';
import { type AgentProfile, AgentRecord } from './agent-record.js';

/** Refers to an agent by its number. An `AgentRecord` can be passed as a reference. */
export interface AgentRef {
  readonly index: number;
}

type AgentNames = Pick<AgentBatch, 'ids' | 'hostnames'>;

export class AgentColumns {
  /** Counts removed agents. As long as this count is unchanged, no agent number has been reused. */
  removals = 0;
  /** The agent numbers by agent id, in the order in which the agents were added. */
  private readonly numbers = new Map<string, number>();
  /** The agent numbers that are in use. */
  readonly all = new AgentSet();
  /** The agent ids by agent number. A free number has an empty id, or none. */
  readonly ids: string[] = [];
  readonly hostnames: string[] = [];
  readonly profiles: AgentProfile[] = [];
  private lastProfile: AgentProfile | null = null;
  ordinals = new Float64Array(0);
  readonly records: (AgentRecord | undefined)[] = [];
  /** For each agent, the row of its first offer in the last cycle that offered it. */
  firstOffer = new Int32Array(0);
  /** For each agent, the first entry in its chain of filters, or -1. */
  firstFilter = new Int32Array(0);

  constructor(public ledger: EngineLedger) {}

  get size(): number {
    return this.numbers.size;
  }

  /** An upper bound on agent numbers: all of them are smaller. */
  get capacity(): number {
    return this.ids.length;
  }

  has(id: string): boolean {
    return this.numbers.has(id);
  }

  /** Returns the number of an agent, or -1 if it is unknown. A correct `guess` of the number saves the map lookup. */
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

  /**
   * Registers new agent ids under the given numbers. The caller must then call `add`. If an id already exists or is
   * repeated, this registers nothing and returns that id.
   */
  name(ids: readonly string[], indexes: readonly number[]): string | undefined {
    const { numbers } = this;
    const before = numbers.size;
    this.reserve(before + ids.length);
    for (let at = 0; at < ids.length; at++) {
      const id = ids[at]!;
      // Setting without a prior check saves a lookup. If the map did not grow, the id is a duplicate: undo the changes.
      if (numbers.set(id, indexes[at]!).size === before + at + 1) continue;
      for (const named of ids.slice(0, at)) numbers.delete(named);
      if (numbers.has(id)) numbers.set(id, this.ids.indexOf(id));
      return id;
    }
    return undefined;
  }

  /** Grows the columns so that they have space for all agent numbers below `count`. */
  private reserve(count: number): void {
    const before = this.ordinals.length;
    if (count <= before) return;
    const size = Math.max(64, before * 2, count);
    this.ordinals = grown(Float64Array, this.ordinals, size);
    for (const column of [this.ids, this.hostnames, this.profiles, this.records]) column.length = size;
    this.firstOffer = grown(Int32Array, this.firstOffer, size);
    this.firstFilter = grown(Int32Array, this.firstFilter, size).fill(-1, before);
  }

  /** Fills the columns for new agents. REQUIRES: `name` has registered their ids. */
  add(indexes: readonly number[], { ids, hostnames = ids }: AgentNames, ordinal: number, profile: AgentProfile): void {
    for (let at = 0; at < indexes.length; at++) {
      const index = indexes[at]!;
      this.ids[index] = ids[at]!;
      this.hostnames[index] = hostnames[at]!;
      this.profiles[index] = profile;
      this.ordinals[index] = ordinal + at;
      this.all.add(index);
    }
  }

  /** Removes an agent and frees its number. */
  remove(index: number): void {
    this.numbers.delete(this.ids[index]!);
    this.all.delete(index);
    this.removals++;
    this.ids[index] = '';
    this.records[index] = undefined;
  }

  /** Returns the previous profile if it equals this one, so that consecutive equal agents share one object. */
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
   * Copies the profile of the agent `indexes[start]` to the agents that follow it in the list, as long as they have the
   * profile `before`. Returns the position after the last changed agent.
   */
  copyProfile(indexes: readonly number[], start: number, before: AgentProfile): number {
    const { profiles } = this;
    const profile = profiles[indexes[start]!]!;
    let at = start + 1;
    while (at < indexes.length && profiles[indexes[at]!] === before) profiles[indexes[at++]!] = profile;
    return at;
  }
}
