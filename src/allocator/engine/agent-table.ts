/**
 * The agents of an engine: their available resources, and which of them are worth a visit. Twin of
 * native/core/agent_table.
 *
 * Plain resources (unreserved, non-revocable, without disk information) are one vector per agent; everything else is a
 * lot. An agent is open if something changed since a visit without a grant; a cycle visits open agents, and closed ones
 * only for fresh clients. `headroom` is the sum over all agents of unreserved non-revocable scalars that are neither
 * offered nor allocated.
 */
import { LotFlag } from './opcodes.js';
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

/** Values of `openFlag`. An agent that is open for the surplus counts as closed in stage 1. */
const CLOSED = 0;
const OPEN = 1;
const OPEN_FOR_SURPLUS = 2;

const NO_LOTS: EngineLot[] = [];

/** Flags that keep a lot out of the quantities which quota and headroom count. */
const OUTSIDE_QUOTA = LotFlag.NON_SCALAR | LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED;

/** Flags that make what an agent offers depend on the role or the client. */
const NOT_UNIFORM = LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/** Whether a lot is an unreserved non-revocable scalar: the part that quota limits and headroom govern. */
export function isQuotaLot(lot: EngineLot): boolean {
  return (lot.flags & OUTSIDE_QUOTA) === 0;
}

function copyOfLot({ descriptor, kind, flags, role, amount, value, offeredRun }: EngineLot): EngineLot {
  return { descriptor, kind, flags, role, amount, value, offeredRun };
}

export class AgentTable {
  readonly kinds: number;
  known = new Uint8Array(0);
  ordinal = new Float64Array(0);
  offerable = new Uint8Array(0);
  bars = new Uint8Array(0);
  plain = new Float64Array(0);
  /** For each kind, the sum of the plain amount and all lots of each agent: one column is read fast. */
  readonly free: Float64Array[] = [];
  private found = new Int32Array(0);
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
  /** Whether headroom has reduced an offer for a guarantee since the surplus last grew. */
  heldInStage1 = new Uint8Array(0);
  private openFlag = new Uint8Array(0);
  open: number[] = [];
  named: number[] = [];
  private namedFlag = new Uint8Array(0);

  constructor(kinds: number) {
    this.kinds = kinds;
    this.headroom = new Float64Array(kinds);
    for (let k = 0; k < kinds; k++) this.free.push(new Float64Array(0));
  }

  /** Capacity of the table; ids are below it. */
  get capacity(): number {
    return this.known.length;
  }

  exists(agent: number): boolean {
    return agent >= 0 && agent < this.known.length && this.known[agent] === 1;
  }

  private reserve(agent: number): void {
    const old = this.known.length;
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
    this.heldInStage1 = grown(Uint8Array, this.heldInStage1, size);
    this.openFlag = grown(Uint8Array, this.openFlag, size);
    this.namedFlag = grown(Uint8Array, this.namedFlag, size);
    for (let i = old; i < size; i++) this.lots.push(NO_LOTS);
  }

  setAgent(agent: number, ordinal: number, offerable: number, bars: number): void {
    this.reserve(agent);
    if (this.known[agent] === 0) {
      this.known[agent] = 1;
      this.uniform[agent] = 1;
      this.grantedRun[agent] = 0;
      this.indivisible[agent] = 0;
      this.hasScalarLots[agent] = 0;
      this.taken[agent] = 0;
      this.heldInStage1[agent] = 0;
    }
    this.ordinal[agent] = ordinal;
    this.offerable[agent] = offerable;
    this.bars[agent] = bars;
    this.openAgent(agent);
  }

  removeAgent(agent: number): void {
    if (this.taken[agent] === 0) this.countHeadroom(agent, -1);
    this.known[agent] = 0;
    this.lots[agent] = NO_LOTS;
    this.plain.fill(0, agent * this.kinds, (agent + 1) * this.kinds);
    for (const column of this.free) column[agent] = 0;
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
      if (isQuotaLot(lot) && (lot.flags & LotFlag.INDIVISIBLE) !== 0) indivisible = 1;
    }
    this.uniform[agent] = (flags & NOT_UNIFORM) === 0 ? 1 : 0;
    this.indivisible[agent] = indivisible;
    this.hasScalarLots[agent] = hasScalarLots;
    this.taken[agent] = 0;
    this.countHeadroom(agent, 1);
    this.openAgent(agent);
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
  }

  /** Removes all available resources until `recover` or `setAvailable`. REQUIRES: there are no shared lots. */
  takeAll(agent: number): void {
    this.countHeadroom(agent, -1);
    this.taken[agent] = 1;
  }

  /** Makes available what `takeAll` removed; false if it removed nothing. */
  recover(agent: number): boolean {
    if (this.taken[agent] === 0) return false;
    this.taken[agent] = 0;
    this.countHeadroom(agent, 1);
    this.openAgent(agent);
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

  openAgent(agent: number): void {
    if (this.openFlag[agent] === CLOSED) this.open.push(agent);
    this.openFlag[agent] = OPEN;
  }

  /** Whether the agent is closed, may be offered, and is not taken. */
  private isClosedCandidate(agent: number): boolean {
    if (this.openFlag[agent] !== CLOSED || this.known[agent] === 0) return false;
    return this.offerable[agent] === 1 && this.taken[agent] === 0;
  }

  /** Whether it also has something. */
  private isIdle(agent: number): boolean {
    return this.isClosedCandidate(agent) && this.hasAnything(agent);
  }

  /** Whether a stage would skip an agent that has something. */
  hasSkipped(): boolean {
    for (let agent = 0; agent < this.known.length; agent++)
      if (this.isIdle(agent) || this.isOpenForSurplus(agent)) return true;
    return false;
  }

  /** Lists the idle agents that have at least these amounts: all of them, or the named ones. */
  closedWith(least: Float64Array, allAgents: boolean, list: number[]): void {
    const needsAny = least.some((amount) => amount > 0);
    const count = allAgents ? this.findWith(least) : this.named.length;
    for (let i = 0; i < count; i++) {
      const agent = allAgents ? this.found[i]! : this.named[i]!;
      if (!this.isClosedCandidate(agent)) continue;
      if (needsAny ? this.hasAtLeast(agent, least) : this.hasAnything(agent)) list.push(agent);
    }
  }

  /** Fills `found` with the agents that have enough of the first kind that is needed; returns their number. */
  private findWith(least: Float64Array): number {
    if (this.found.length < this.known.length) this.found = new Int32Array(this.known.length);
    const { found, known } = this;
    const kind = least.findIndex((amount) => amount > 0);
    const column = this.free[kind < 0 ? 0 : kind] ?? known;
    const amount = kind < 0 ? -Infinity : least[kind]!;
    let count = 0;
    for (let agent = 0; agent < known.length; agent++) {
      // Without a branch: which agents have enough cannot be predicted.
      found[count] = agent;
      count += Number(column[agent]! >= amount);
    }
    return count;
  }

  /** Opens all agents after a change that could let any client accept more. */
  openAll(): void {
    for (let agent = 0; agent < this.known.length; agent++) {
      if (this.known[agent] === 1 && this.openFlag[agent] !== OPEN && this.hasAnything(agent)) this.openAgent(agent);
    }
  }

  /** Opens all agents after the surplus has grown; for stage 1 only those where it has reduced an offer. */
  openForSurplus(): void {
    for (let agent = 0; agent < this.known.length; agent++) {
      if (this.heldInStage1[agent] === 1 && this.known[agent] === 1) {
        this.heldInStage1[agent] = 0;
        this.openAgent(agent);
      } else if (this.isIdle(agent)) {
        this.openFlag[agent] = OPEN_FOR_SURPLUS;
        this.open.push(agent);
      }
    }
  }

  isOpen(agent: number): boolean {
    return this.openFlag[agent] !== CLOSED;
  }

  isOpenForSurplus(agent: number): boolean {
    return this.openFlag[agent] === OPEN_FOR_SURPLUS;
  }

  /** Marks the agent closed; `compactOpen` removes it from the list. */
  closeAgent(agent: number): void {
    this.openFlag[agent] = CLOSED;
  }

  compactOpen(): void {
    let length = 0;
    for (const agent of this.open) {
      if (this.openFlag[agent] !== CLOSED) this.open[length++] = agent;
    }
    this.open.length = length;
  }

  nameAgent(agent: number): void {
    if (this.namedFlag[agent] === 1) return;
    this.namedFlag[agent] = 1;
    this.named.push(agent);
  }

  clearNamed(): void {
    for (const agent of this.named) this.namedFlag[agent] = 0;
    this.named.length = 0;
  }
}
