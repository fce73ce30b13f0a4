/**
 * The agents of an engine: their available resources, and which of them are worth a visit. Twin of
 * native/core/agent_table.
 *
 * Plain resources (unreserved, non-revocable, without disk information) are one vector per agent; everything else is a
 * lot. An agent is open if something changed since a visit without a grant; a cycle visits open agents, and closed ones
 * only for fresh clients. `headroom` is the sum over all agents of unreserved non-revocable scalars that are neither
 * offered nor allocated.
 *
 * Invariant between cycles: `openInStage1` is a subset of `open`, that of `stocked`, and that of `all`.
 */
import { AgentRanks } from './agent-ranks.js';
import { AgentSet } from './agent-set.js';
import { AgentBar, LotFlag } from './opcodes.js';
import { grown } from './grown.js';

export interface EngineLot {
  descriptor: number;
  kind: number;
  flags: number;
  role: number;
  /** In thousandths; ranges and sets have 1000 for each item. 0 if the lot was granted. */
  amount: number;
  /** Number of the content of a range or set, see `ValueTable`; -1 for scalars. */
  value: number;
  /** The last run in which a shared lot was offered; it is offered once per run. */
  offeredRun: number;
}

/** A stage visits the agents without GPUs first, then those with GPUs. */
export const GROUPS = 2;

const NO_LOTS: EngineLot[] = [];

/** Flags that keep a lot out of the quantities which quota and headroom count. */
const OUTSIDE_QUOTA = LotFlag.NON_SCALAR | LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED;

/** Flags that make what an agent offers depend on the role or the client. */
const NOT_UNIFORM = LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/** Whether a lot is an unreserved non-revocable scalar: the part that quota limits and headroom govern. */
export function isQuotaLot(lot: EngineLot): boolean {
  return (lot.flags & OUTSIDE_QUOTA) === 0;
}

export function copyOfLot({ descriptor, kind, flags, role, amount, value, offeredRun }: EngineLot): EngineLot {
  return { descriptor, kind, flags, role, amount, value, offeredRun };
}

export class AgentTable {
  readonly kinds: number;
  /** One more than the highest number that an agent has had. */
  private rows = 0;
  known = new Uint8Array(0);
  ordinal = new Float64Array(0);
  offerable = new Uint8Array(0);
  bars = new Uint8Array(0);
  plain = new Float64Array(0);
  /** For each kind, the sum of the plain amount and all lots of each agent: one column is read fast. */
  readonly free: Float64Array[] = [];
  lots: EngineLot[][] = [];
  /** The last run with a grant on the agent. */
  grantedRun = new Float64Array(0);
  /** Whether the offer would be the same for every client of every role. */
  uniform = new Uint8Array(0);
  /** Whether there is an indivisible unreserved lot. */
  indivisible = new Uint8Array(0);
  /** Whether any lot is a scalar, which counts for shares. */
  private hasScalarLots = new Uint8Array(0);
  /** Whether one grant took all resources. The table keeps their amounts for `recover`. */
  taken = new Uint8Array(0);
  readonly headroom: Float64Array;
  /** For each kind, whether an agent ever had it as ranges or a set. */
  readonly isNonScalar: Uint8Array;
  readonly all = new AgentSet();
  /** The agents that may be offered and have something. */
  readonly stocked = new AgentSet();
  readonly open = new AgentSet();
  /** Without the agents that were opened only because the surplus grew. */
  readonly openInStage1 = new AgentSet();
  /** Those on which headroom has reduced an offer for a guarantee since the surplus last grew. */
  readonly heldInStage1 = new AgentSet();
  /** Those that are not uniform. */
  readonly special = new AgentSet();
  /** The candidates of the next cycle over named agents. */
  readonly named = new AgentSet();
  readonly ranks = Array.from({ length: GROUPS }, () => new AgentRanks());

  constructor(kinds: number) {
    this.kinds = kinds;
    this.headroom = new Float64Array(kinds);
    this.isNonScalar = new Uint8Array(kinds);
    for (let k = 0; k < kinds; k++) this.free.push(new Float64Array(0));
  }

  /** Capacity of the table; ids are below it. */
  get capacity(): number {
    return this.known.length;
  }

  exists(agent: number): boolean {
    return agent >= 0 && agent < this.known.length && this.known[agent] === 1;
  }

  groupOf(agent: number): number {
    return (this.bars[agent]! & AgentBar.GPU) === 0 ? 0 : 1;
  }

  private reserve(agent: number): void {
    const old = this.known.length;
    this.rows = Math.max(this.rows, agent + 1);
    if (agent < old) return;
    const size = Math.max(64, old * 2, agent + 1);
    this.known = grown(Uint8Array, this.known, size);
    this.ordinal = grown(Float64Array, this.ordinal, size);
    this.offerable = grown(Uint8Array, this.offerable, size);
    this.bars = grown(Uint8Array, this.bars, size);
    this.plain = grown(Float64Array, this.plain, size * this.kinds);
    this.free.forEach((column, k) => (this.free[k] = grown(Float64Array, column, size)));
    this.grantedRun = grown(Float64Array, this.grantedRun, size);
    this.uniform = grown(Uint8Array, this.uniform, size);
    this.indivisible = grown(Uint8Array, this.indivisible, size);
    this.hasScalarLots = grown(Uint8Array, this.hasScalarLots, size);
    this.taken = grown(Uint8Array, this.taken, size);
    for (let i = old; i < size; i++) this.lots.push(NO_LOTS);
  }

  setAgent(agent: number, ordinal: number, offerable: number, bars: number): void {
    this.reserve(agent);
    const isKnown = this.known[agent] === 1;
    const keepsRank = isKnown && this.ordinal[agent] === ordinal && ((this.bars[agent]! ^ bars) & AgentBar.GPU) === 0;
    if (isKnown && !keepsRank) this.ranks[this.groupOf(agent)]!.remove(agent);

    if (!isKnown) {
      this.known[agent] = 1;
      this.uniform[agent] = 1;
      this.grantedRun[agent] = 0;
      this.indivisible[agent] = 0;
      this.hasScalarLots[agent] = 0;
      this.taken[agent] = 0;
      this.all.add(agent);
    }
    this.ordinal[agent] = ordinal;
    this.offerable[agent] = offerable;
    this.bars[agent] = bars;

    if (!keepsRank) this.ranks[this.groupOf(agent)]!.add(agent, ordinal);
    this.restock(agent);
  }

  removeAgent(agent: number): void {
    if (this.taken[agent] === 0) this.countHeadroom(agent, -1);
    this.known[agent] = 0;
    this.lots[agent] = NO_LOTS;
    this.plain.fill(0, agent * this.kinds, (agent + 1) * this.kinds);
    for (const column of this.free) column[agent] = 0;

    this.ranks[this.groupOf(agent)]!.remove(agent);
    for (const set of [this.all, this.heldInStage1, this.special]) set.delete(agent);
    this.unstock(agent);
  }

  private countHeadroom(agent: number, sign: number): void {
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) this.headroom[k]! += sign * this.plain[i]!;
    if (this.hasScalarLots[agent] === 0) return;
    for (const lot of this.lots[agent]!) if (isQuotaLot(lot)) this.headroom[lot.kind]! += sign * lot.amount;
  }

  /** Replaces the available resources of the agent. */
  setAvailable(agent: number, vector: Float64Array, at: number, lots: EngineLot[]): void {
    if (this.taken[agent] === 0) this.countHeadroom(agent, -1);
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      this.plain[i] = vector[at + k]!;
      this.free[k]![agent] = vector[at + k]!;
    }
    this.lots[agent] = lots.length === 0 ? NO_LOTS : lots;
    let flags = 0;
    let indivisible = 0;
    let hasScalarLots = 0;
    for (const lot of lots) {
      this.free[lot.kind]![agent]! += lot.amount;
      flags |= lot.flags;
      if ((lot.flags & LotFlag.NON_SCALAR) === 0) hasScalarLots = 1;
      else this.isNonScalar[lot.kind] = 1;
      if (isQuotaLot(lot) && (lot.flags & LotFlag.INDIVISIBLE) !== 0) indivisible = 1;
    }
    this.uniform[agent] = (flags & NOT_UNIFORM) === 0 ? 1 : 0;
    if (this.uniform[agent] === 1) this.special.delete(agent);
    else this.special.add(agent);
    this.indivisible[agent] = indivisible;
    this.hasScalarLots[agent] = hasScalarLots;
    this.taken[agent] = 0;
    this.countHeadroom(agent, 1);
    this.restock(agent);
  }

  /** Gives the agent what `from` has available, or had before `takeAll`. */
  copyAvailable(from: number, agent: number): void {
    this.setAvailable(agent, this.plain, from * this.kinds, this.lots[from]!.map(copyOfLot));
  }

  /** Removes a part from the available resources: plain amounts, and an amount for each lot. Shared lots stay. */
  take(agent: number, plain: Float64Array, lotAmounts: Float64Array): void {
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      this.plain[i]! -= plain[k]!;
      this.free[k]![agent]! -= plain[k]!;
      this.headroom[k]! -= plain[k]!;
    }
    const lots = this.lots[agent]!;
    for (let l = 0; l < lots.length; l++) {
      const lot = lots[l]!;
      if (lotAmounts[l]! <= 0 || (lot.flags & LotFlag.SHARED) !== 0) continue;
      lot.amount -= lotAmounts[l]!;
      this.free[lot.kind]![agent]! -= lotAmounts[l]!;
      if (isQuotaLot(lot)) this.headroom[lot.kind]! -= lotAmounts[l]!;
    }
    if (!this.hasAnything(agent)) this.unstock(agent);
  }

  /** Removes all available resources until `recover` or `setAvailable`. REQUIRES: there are no shared lots. */
  takeAll(agent: number): void {
    this.countHeadroom(agent, -1);
    this.taken[agent] = 1;
    this.unstock(agent);
  }

  /** Makes available what `takeAll` removed; false if it removed nothing. */
  recover(agent: number): boolean {
    if (this.taken[agent] === 0) return false;
    this.taken[agent] = 0;
    this.countHeadroom(agent, 1);
    this.restock(agent);
    return true;
  }

  /** Writes `sign` times the scalars of an agent without shared lots, and the part of them under quota. */
  sum(agent: number, sign: number, all: Float64Array, governed: Float64Array): void {
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      all[k] = sign * this.plain[i]!;
      governed[k] = sign * this.plain[i]!;
    }
    if (this.hasScalarLots[agent] === 0) return;
    for (const lot of this.lots[agent]!) {
      if ((lot.flags & LotFlag.NON_SCALAR) !== 0) continue;
      all[lot.kind]! += sign * lot.amount;
      if (isQuotaLot(lot)) governed[lot.kind]! += sign * lot.amount;
    }
  }

  /** Does not read the list, which would miss the cache. */
  hasLots(agent: number): boolean {
    return this.lots[agent] !== NO_LOTS;
  }

  hasAnything(agent: number): boolean {
    if (this.taken[agent] === 1) return false;
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) if (this.plain[i]! > 0) return true;
    for (const lot of this.lots[agent]!) if (lot.amount > 0) return true;
    return false;
  }

  hasAtLeast(agent: number, least: Float64Array): boolean {
    for (let k = 0; k < this.kinds; k++) if (least[k]! > 0 && this.free[k]![agent]! < least[k]!) return false;
    return true;
  }

  /** The scalar kind of which the cluster has the fewest multiples of `least`; -1 if none is needed. */
  scarcestKind(least: Float64Array): number {
    const { headroom } = this;
    let scarcest = -1;
    for (let k = 0; k < this.kinds; k++) {
      if (least[k]! <= 0 || this.isNonScalar[k] === 1) continue;
      if (scarcest < 0 || headroom[k]! / least[k]! < headroom[scarcest]! / least[scarcest]!) scarcest = k;
    }
    return scarcest;
  }

  /** Writes the agents that have at least this amount of a kind from `start` on; returns their end. */
  findWith(kind: number, amount: number, found: Int32Array, start: number): number {
    const { rows } = this;
    const column = this.free[kind]!;
    let end = start;
    for (let agent = 0; agent < rows; agent++) {
      // Without a branch: which agents have enough cannot be predicted.
      found[end] = agent;
      end += Number(column[agent]! >= amount);
    }
    return end;
  }

  openAgent(agent: number): void {
    if (!this.stocked.has(agent)) return;
    this.open.add(agent);
    this.openInStage1.add(agent);
  }

  /** Whether a stage would skip an agent that has something. */
  hasSkipped(): boolean {
    return this.openInStage1.size < this.stocked.size;
  }

  /** Opens all agents after a change that could let any client accept more. */
  openAll(): void {
    if (this.open.size < this.stocked.size) this.open.assign(this.stocked);
    if (this.hasSkipped()) this.openInStage1.assign(this.stocked);
  }

  /** Opens all agents after the surplus has grown; for stage 1 only those where it has reduced an offer. */
  openForSurplus(): void {
    this.open.assign(this.stocked);
    for (const agent of this.heldInStage1.members()) this.openAgent(agent);
    this.heldInStage1.clear();
  }

  closeAgent(agent: number): void {
    this.open.delete(agent);
    this.openInStage1.delete(agent);
  }

  closeAll(): void {
    this.open.clear();
    this.openInStage1.clear();
  }

  /** Opens an agent that has changed, if it has something to offer. */
  private restock(agent: number): void {
    if (this.offerable[agent] === 0 || !this.hasAnything(agent)) return this.unstock(agent);
    this.stocked.add(agent);
    this.openAgent(agent);
  }

  private unstock(agent: number): void {
    this.stocked.delete(agent);
    this.closeAgent(agent);
  }
}
