/**
 * Refusals: resources that clients declined on an agent. Twin of native/core/refusals.
 *
 * A refusal has an agent, the declined resources, and the set of the clients that declined exactly these. It blocks an
 * offer to one of these clients if its resources contain the offer. The caller removes expired refusals.
 */
import type { EngineLot } from './agent-table.js';
import { ClientSets } from './client-sets.js';
import { LotFlag } from './opcodes.js';
import { grown } from './grown.js';
import type { ValueTable } from './value-table.js';

export interface RefusedLot {
  descriptor: number;
  amount: number;
  value: number;
}

export class RefusalTable {
  readonly kinds: number;
  agent = new Int32Array(0);
  plain = new Float64Array(0);
  lots: RefusedLot[][] = [];
  /** Dense chains by agent: visits read them in scattered order. The refusal before another one; -1: none. */
  previous = new Int32Array(0);
  private latestOf = new Int32Array(0);
  private readonly clients = new ClientSets();

  constructor(
    kinds: number,
    private readonly values: ValueTable,
  ) {
    this.kinds = kinds;
  }

  /** Capacity of the table; ids are below it. */
  get capacity(): number {
    return this.agent.length;
  }

  /** The latest refusal of an agent; -1: none. */
  latest(agent: number): number {
    return agent < this.latestOf.length ? this.latestOf[agent]! : -1;
  }

  exists(refusal: number): boolean {
    return refusal >= 0 && refusal < this.agent.length && this.agent[refusal]! >= 0;
  }

  add(refusal: number, agent: number, vector: Float64Array, at: number, lots: RefusedLot[]): void {
    const old = this.agent.length;
    if (refusal >= old) {
      const size = Math.max(16, old * 2, refusal + 1);
      this.agent = grown(Int32Array, this.agent, size);
      this.agent.fill(-1, old);
      this.plain = grown(Float64Array, this.plain, size * this.kinds);
      this.previous = grown(Int32Array, this.previous, size);
      this.clients.reserve(size);
    }
    this.agent[refusal] = agent;
    for (let k = 0, i = refusal * this.kinds; k < this.kinds; k++, i++) this.plain[i] = vector[at + k]!;
    this.lots[refusal] = lots;
    const known = this.latestOf.length;
    if (agent >= known) this.latestOf = grown(Int32Array, this.latestOf, Math.max(64, agent * 2)).fill(-1, known);
    this.previous[refusal] = this.latestOf[agent]!;
    this.latestOf[agent] = refusal;
  }

  remove(refusal: number): void {
    const { latestOf, previous } = this;
    const agent = this.agent[refusal]!;
    let later = latestOf[agent]!;
    if (later === refusal) {
      latestOf[agent] = previous[refusal]!;
    } else {
      while (previous[later] !== refusal) later = previous[later]!;
      previous[later] = previous[refusal]!;
    }
    this.agent[refusal] = -1;
    this.lots[refusal] = [];
    this.clients.clear(refusal);
  }

  /** Adds or removes one filter of the client. */
  setRefused(refusal: number, client: number, refused: number): void {
    if (refused === 1) this.clients.add(refusal, client);
    else this.clients.remove(refusal, client);
  }

  isRefusedBy(refusal: number, client: number): boolean {
    return this.clients.has(refusal, client);
  }

  /** Whether the declined resources contain an offer: plain amounts, and an amount for each lot of the agent. */
  contains(refusal: number, plain: Float64Array, lots: readonly EngineLot[], amounts: Float64Array): boolean {
    for (let k = 0, i = refusal * this.kinds; k < this.kinds; k++, i++) {
      if (plain[k]! > this.plain[i]!) return false;
    }
    for (let l = 0; l < lots.length; l++) {
      if (amounts[l]! > 0 && !this.containsLot(refusal, lots, amounts, l)) return false;
    }
    return true;
  }

  /** For n equal indivisible lots, n of the declined lots must be equal to them. */
  private containsLot(refusal: number, lots: readonly EngineLot[], amounts: Float64Array, l: number): boolean {
    const lot = lots[l]!;
    const indivisible = (lot.flags & LotFlag.INDIVISIBLE) !== 0;
    let before = 0;
    for (let i = l - 1; indivisible && i >= 0 && lots[i]!.descriptor === lot.descriptor; i--) {
      if (amounts[i]! === amounts[l]!) before++;
    }
    for (const refused of this.lots[refusal]!) {
      if (refused.descriptor !== lot.descriptor) continue;
      if ((lot.flags & LotFlag.NON_SCALAR) !== 0) return this.values.contains(refused.value, lot.value);
      if (!indivisible) return refused.amount >= amounts[l]!;
      if (refused.amount === amounts[l]! && before-- === 0) return true;
    }
    return false;
  }
}
