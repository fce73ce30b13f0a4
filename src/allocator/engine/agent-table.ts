/**
 * The agents of an engine: the resources that they offer, and which of them are worth a visit. Twin of
 * native/core/agent_table.
 *
 * The ledger stores the resources that each agent offers as a value (a list of lots). For fast searches, this table
 * also keeps the amounts of that value by kind. Plain resources (unreserved, non-revocable, without disk information)
 * are one vector per agent; a visit reads the other resources as a list of lots.
 *
 * A visit that grants nothing closes the agent, and a change that may allow a grant opens it again. A cycle visits the
 * open agents. It visits closed agents only for fresh clients, which may accept more than in the last cycle. `headroom`
 * is the sum over all agents of unreserved non-revocable scalars that are neither offered nor allocated.
 *
 * Invariant between cycles: each of `openInStage1`, `open`, `stocked` and `all` is a subset of the next.
 */
import { AgentRanks } from './agent-ranks.js';
import { AgentSet } from './agent-set.js';
import type { EngineRequest } from './request.js';
import { FamilyTable } from './family-table.js';
import { grown } from './grown.js';
import { AgentBar, LotFlag, OUTSIDE_QUOTA } from './opcodes.js';
import { countItems, lotEnd } from './packed-lots.js';
import { EMPTY, type ValueStore } from './values.js';

/**
 * A lot that is not plain, in the form that a visit reads. Each copy of an indivisible lot has its own entry, but a
 * shared lot has only one.
 */
export interface EngineLot {
  identity: number;
  kind: number;
  flags: number;
  role: number;
  /** The amount in thousandths. Ranges and sets count 1000 for each item. */
  amount: number;
}

/** The number of groups of agents. A stage visits the agents without GPUs first, then those with GPUs. */
export const GROUPS = 2;

const NO_AGENT = -1;

/** If a lot has one of these flags, the agent's offer depends on the role or the client that gets it. */
const NOT_UNIFORM = LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/** Whether a lot is an unreserved non-revocable scalar. Quota limits and headroom apply only to such lots. */
export function isQuotaLot(lot: EngineLot): boolean {
  return (lot.flags & OUTSIDE_QUOTA) === 0;
}

/** The number of `EngineLot` entries into which a packed lot with these flags and this amount is unpacked. */
export function piecesOf(flags: number, amount: number): number {
  return (flags & (LotFlag.INDIVISIBLE | LotFlag.SHARED | LotFlag.NON_SCALAR)) === LotFlag.INDIVISIBLE ? amount : 1;
}

export class AgentTable {
  readonly kinds: number;
  /** One more than the highest agent id so far. */
  private idLimit = 0;
  known = new Uint8Array(0);
  ordinal = new Float64Array(0);
  offerable = new Uint8Array(0);
  bars = new Uint8Array(0);
  /** The resources that the agent offers, unless `taken` is set. The table holds a reference to this value. */
  private value = new Int32Array(0);
  plain = new Float64Array(0);
  /**
   * For each kind, the free amount on each agent: its plain amount plus all its lots. Each kind has its own array, so
   * that a search for one kind is fast.
   */
  readonly free: Float64Array[] = [];
  /** The union of the flags of the agent's lots. */
  private lotFlags = new Uint8Array(0);
  /**
   * The number of the last run that made a grant on the agent, or that found tasks of a mixed demand to fit there
   * (`fitsDemand` of the visit). The agent stays open after that run.
   */
  grantedRun = new Float64Array(0);
  /** Whether the agent has an indivisible lot that counts for quota. */
  indivisible = new Uint8Array(0);
  /** Whether the agent has a scalar lot that is not plain. */
  private hasScalarLots = new Uint8Array(0);
  /**
   * Whether one grant took all resources of the agent. The table keeps the amounts anyway, because most offers are
   * declined and the same resources return.
   */
  taken = new Uint8Array(0);
  readonly headroom: Float64Array;
  /** For each kind, whether an agent ever had it as ranges or a set. */
  readonly isNonScalar: Uint8Array;
  readonly all = new AgentSet();
  /** The agents that may be offered and have resources to offer. */
  readonly stocked = new AgentSet();
  readonly open = new AgentSet();
  /**
   * The agents that are open in stage 1. Agents that were opened only because the surplus headroom grew are left out.
   */
  readonly openInStage1 = new AgentSet();
  /** The agents on which headroom has reduced an offer in stage 1, since the surplus headroom last grew. */
  readonly heldInStage1 = new AgentSet();
  /** The agents whose offer depends on the role or the client (see `isUniform`). */
  readonly special = new AgentSet();
  /** The agents that the caller has named. The next cycle considers only these, unless it runs over all agents. */
  readonly named = new AgentSet();
  readonly ranks = Array.from({ length: GROUPS }, () => new AgentRanks());
  readonly families: FamilyTable;
  /** The agents on which the current dry run has booked steps, and the remaining amounts of their lots. */
  private readonly inDryRun: number[] = [];
  private readonly dryRunLots: number[] = [];
  /** For each agent in the dry run, 1 + the index of its first lot in `dryRunLots`. For all other agents, 0. */
  private dryRunAt = new Int32Array(0);
  /** A cache with the lots of `unpackedAgent`. `spareLots` keeps unused lot objects, to avoid allocations. */
  private readonly unpacked: EngineLot[] = [];
  private readonly spareLots: EngineLot[] = [];
  private unpackedAgent = NO_AGENT;

  constructor(
    kinds: number,
    private readonly values: ValueStore,
  ) {
    this.kinds = kinds;
    this.families = new FamilyTable(kinds);
    this.headroom = new Float64Array(kinds);
    this.isNonScalar = new Uint8Array(kinds);
    for (let k = 0; k < kinds; k++) this.free.push(new Float64Array(0));
  }

  /** All agent ids are below the capacity. */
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
    this.idLimit = Math.max(this.idLimit, agent + 1);
    if (agent < old) return;
    const size = Math.max(64, old * 2, agent + 1);
    this.known = grown(Uint8Array, this.known, size);
    this.ordinal = grown(Float64Array, this.ordinal, size);
    this.offerable = grown(Uint8Array, this.offerable, size);
    this.bars = grown(Uint8Array, this.bars, size);
    this.value = grown(Int32Array, this.value, size);
    this.lotFlags = grown(Uint8Array, this.lotFlags, size);
    this.plain = grown(Float64Array, this.plain, size * this.kinds);
    this.free.forEach((column, k) => (this.free[k] = grown(Float64Array, column, size)));
    this.grantedRun = grown(Float64Array, this.grantedRun, size);
    this.indivisible = grown(Uint8Array, this.indivisible, size);
    this.hasScalarLots = grown(Uint8Array, this.hasScalarLots, size);
    this.taken = grown(Uint8Array, this.taken, size);
    this.dryRunAt = grown(Int32Array, this.dryRunAt, size);
  }

  setAgent(agent: number, ordinal: number, offerable: number, bars: number): void {
    this.reserve(agent);
    const isKnown = this.known[agent] === 1;
    const keepsRank = isKnown && this.ordinal[agent] === ordinal && ((this.bars[agent]! ^ bars) & AgentBar.GPU) === 0;
    if (isKnown && !keepsRank) this.ranks[this.groupOf(agent)]!.remove(agent);

    if (!isKnown) {
      this.known[agent] = 1;
      this.grantedRun[agent] = 0;
      this.all.add(agent);
    }
    this.ordinal[agent] = ordinal;
    this.offerable[agent] = offerable;
    this.bars[agent] = bars;

    if (!keepsRank) this.ranks[this.groupOf(agent)]!.add(agent, ordinal);
    this.restock(agent);
  }

  /** REQUIRES: the agent offers no resources. */
  removeAgent(agent: number): void {
    this.known[agent] = 0;
    this.ranks[this.groupOf(agent)]!.remove(agent);
    this.all.delete(agent);
    this.heldInStage1.delete(agent);
  }

  /** The resources that the agent offers. The caller gets no reference to the value. */
  available(agent: number): number {
    return this.taken[agent] === 1 ? EMPTY : this.value[agent]!;
  }

  /**
   * Replaces the resources that the agent offers, and opens the agent. Takes over the caller's reference to the value.
   */
  setAvailable(agent: number, value: number): void {
    this.replace(agent, value);
    this.restock(agent);
  }

  /**
   * Replaces the agent's resources by the rest that a grant has left. Unlike `setAvailable`, it does not open the
   * agent.
   */
  shrink(agent: number, rest: number): void {
    this.replace(agent, rest);
    if (rest === EMPTY) this.unstock(agent);
  }

  /** Records that a grant took all resources of the agent. The effect is that of `shrink` with an empty rest. */
  takeAll(agent: number): void {
    this.countHeadroom(agent, -1);
    this.taken[agent] = 1;
    this.unstock(agent);
  }

  private replace(agent: number, value: number): void {
    const before = this.value[agent]!;
    if (this.taken[agent] === 0) this.countHeadroom(agent, -1);

    this.value[agent] = value;
    this.taken[agent] = 0;
    if (value !== before) this.readAmounts(agent);
    this.values.drop(before);
    this.countHeadroom(agent, 1);
  }

  /** Derives the agent's amounts and flags from its value. */
  private readAmounts(agent: number): void {
    const { kinds, plain, values } = this;
    for (let k = 0; k < kinds; k++) plain[agent * kinds + k] = this.free[k]![agent] = 0;
    this.indivisible[agent] = this.hasScalarLots[agent] = 0;

    const { cells } = values;
    const value = this.value[agent]!;
    let anyFlags = 0;
    for (let lot = values.begin(value), end = values.end(value); lot < end; lot = lotEnd(cells, lot)) {
      const { kind, flags } = values.descriptors.list[cells[lot]!]!;
      const amount = this.amountOf(lot);
      this.free[kind]![agent]! += amount;
      anyFlags |= flags;

      if (flags === 0) plain[agent * kinds + kind]! += amount;
      else if ((flags & LotFlag.NON_SCALAR) === 0) this.hasScalarLots[agent] = 1;
      else this.isNonScalar[kind] = 1;
      if ((flags & (OUTSIDE_QUOTA | LotFlag.INDIVISIBLE)) === LotFlag.INDIVISIBLE) this.indivisible[agent] = 1;
    }

    this.lotFlags[agent] = anyFlags;
    if (this.isUniform(agent)) this.special.delete(agent);
    else this.special.add(agent);
    if (agent === this.unpackedAgent) this.unpackedAgent = NO_AGENT;
  }

  /**
   * The amount that a packed lot adds to its kind: the thousandths of a scalar, or 1000 for each item of ranges or a
   * set. A shared lot counts as one copy.
   */
  private amountOf(lot: number): number {
    const { cells, descriptors } = this.values;
    const { flags, unit } = descriptors.list[cells[lot]!]!;
    if ((flags & LotFlag.NON_SCALAR) !== 0) return 1000 * countItems(cells, lot);
    return (flags & LotFlag.SHARED) === 0 ? unit * cells[lot + 1]! : unit;
  }

  private countHeadroom(agent: number, sign: number): void {
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) this.headroom[k]! += sign * this.plain[i]!;
    if (this.hasScalarLots[agent] === 0) return;

    const { values } = this;
    const value = this.value[agent]!;
    for (let lot = values.begin(value), end = values.end(value); lot < end; lot = lotEnd(values.cells, lot)) {
      const { kind, flags } = values.descriptors.list[values.cells[lot]!]!;
      if (flags !== 0 && (flags & OUTSIDE_QUOTA) === 0) this.headroom[kind]! += sign * this.amountOf(lot);
    }
  }

  /**
   * The agent's lots that are not plain, in order. The list is valid until the agent's value changes, or the lots of
   * another agent are read.
   */
  lots(agent: number): readonly EngineLot[] {
    if (agent !== this.unpackedAgent) this.unpack(agent);
    return this.unpacked;
  }

  private unpack(agent: number): void {
    const { spareLots, unpacked, values } = this;
    const { cells } = values;
    const value = this.value[agent]!;
    this.unpackedAgent = agent;
    while (unpacked.length > 0) spareLots.push(unpacked.pop()!);

    for (let lot = values.begin(value), end = values.end(value); lot < end; lot = lotEnd(cells, lot)) {
      const { identity, kind, flags, role } = values.descriptors.list[cells[lot]!]!;
      const pieces = flags === 0 ? 0 : piecesOf(flags, cells[lot + 1]!);
      for (let count = 0; count < pieces; count++) {
        const piece = spareLots.pop() ?? { identity, kind, flags, role, amount: 0 };
        piece.identity = identity;
        piece.kind = kind;
        piece.flags = flags;
        piece.role = role;
        piece.amount = this.amountOf(lot) / pieces;
        unpacked.push(piece);
      }
    }

    const first = this.dryRunAt[agent]! - 1;
    for (let l = 0; first >= 0 && l < unpacked.length; l++) unpacked[l]!.amount = this.dryRunLots[first + l]!;
  }

  /**
   * Subtracts a step of a dry run from the agent's amounts and from the headroom. The step consists of plain amounts
   * and an amount for each lot. The agent's value does not change, so `endDryRun` can restore the amounts from it.
   */
  takeInDryRun(agent: number, plain: Float64Array, lotAmounts: Float64Array): void {
    let isAnyLeft = false;
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      this.plain[i]! -= plain[k]!;
      this.free[k]![agent]! -= plain[k]!;
      this.headroom[k]! -= plain[k]!;
      if (this.plain[i]! > 0) isAnyLeft = true;
    }

    const lots = this.lots(agent);
    if (!this.isInDryRun(agent)) {
      this.inDryRun.push(agent);
      this.dryRunAt[agent] = 1 + this.dryRunLots.length;
    }

    for (let l = 0; l < lots.length; l++) {
      const lot = lots[l]!;
      lot.amount -= lotAmounts[l]!;
      this.dryRunLots[this.dryRunAt[agent]! - 1 + l] = lot.amount;
      this.free[lot.kind]![agent]! -= lotAmounts[l]!;
      if (isQuotaLot(lot)) this.headroom[lot.kind]! -= lotAmounts[l]!;
      if (lot.amount > 0) isAnyLeft = true;
    }
    if (!isAnyLeft) this.taken[agent] = 1;
  }

  isInDryRun(agent: number): boolean {
    return this.dryRunAt[agent]! > 0;
  }

  /** Undoes a dry run. `headroom` is the headroom from before the dry run. */
  endDryRun(headroom: Float64Array): void {
    while (this.inDryRun.length > 0) {
      const agent = this.inDryRun.pop()!;
      this.taken[agent] = 0;
      this.dryRunAt[agent] = 0;
      this.readAmounts(agent);
    }
    while (this.dryRunLots.length > 0) this.dryRunLots.pop();
    this.headroom.set(headroom);
  }

  /** Works like `ValueStore.sum`. For the agent's own value it copies the amounts, since the lots may miss the cache. */
  sum(agent: number, value: number, sign: number, all: Float64Array, governed: Float64Array): number {
    const { kinds, plain } = this;
    if (value !== this.value[agent] || this.hasScalarLots[agent] === 1)
      return this.values.sum(value, sign, all, governed);

    for (let k = 0; k < kinds; k++) all[k] = governed[k] = sign * plain[agent * kinds + k]!;
    return this.lotFlags[agent]!;
  }

  /** The agent's amount of a kind, without the lots that have one of these flags. */
  amountWithout(agent: number, kind: number, flags: number): number {
    if ((this.lotFlags[agent]! & flags) === 0) return this.free[kind]![agent]!;

    let amount = this.plain[agent * this.kinds + kind]!;
    for (const lot of this.lots(agent)) if (lot.kind === kind && (lot.flags & flags) === 0) amount += lot.amount;
    return amount;
  }

  /**
   * Whether the agent has a lot that is not plain. Only the flags are read, because reading the value would cause a
   * cache miss.
   */
  hasLots(agent: number): boolean {
    return this.lotFlags[agent] !== 0;
  }

  /** Whether the agent's offer would be the same for every client of every role. */
  isUniform(agent: number): boolean {
    return (this.lotFlags[agent]! & NOT_UNIFORM) === 0;
  }

  hasAnything(agent: number): boolean {
    return this.available(agent) !== EMPTY;
  }

  hasAtLeast(agent: number, least: Float64Array, from = 0): boolean {
    for (let k = 0; k < this.kinds; k++)
      if (least[from + k]! > 0 && this.free[k]![agent]! < least[from + k]!) return false;
    return true;
  }

  /** A quick test of whether a task of the request may fit on the agent. If it returns false, the task cannot fit. */
  hasRoomFor(agent: number, { entries }: EngineRequest): boolean {
    for (const { kind, amount } of entries) if (this.free[kind]![agent]! < amount) return false;
    return true;
  }

  /**
   * Recomputes each family's upper bounds on free resources from what its agents have now.
   * REQUIRES: no dry run is in progress.
   */
  renewFamilyBounds(): void {
    this.families.forgetFree();
    for (const agent of this.stocked.members()) this.families.noteFree(agent, this.free);
  }

  /**
   * The scalar kind for which the cluster's headroom holds the fewest multiples of `least`; -1 if `least` needs no
   * scalar.
   */
  scarcestKind(least: Float64Array): number {
    const { headroom } = this;
    let scarcest = -1;
    for (let k = 0; k < this.kinds; k++) {
      if (least[k]! <= 0 || this.isNonScalar[k] === 1) continue;
      if (scarcest < 0 || headroom[k]! / least[k]! < headroom[scarcest]! / least[scarcest]!) scarcest = k;
    }
    return scarcest;
  }

  /**
   * Finds the agents that have at least this amount of a kind, and writes them into `found` from the index `start` on.
   * Returns the index after the last one.
   */
  findWith(kind: number, amount: number, found: Int32Array, start: number): number {
    const { idLimit } = this;
    const column = this.free[kind]!;
    let end = start;
    for (let agent = 0; agent < idLimit; agent++) {
      // This avoids a branch, because the processor cannot predict which agents have enough.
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

  /** Whether an agent with resources to offer is closed, in stage 1 or in both stages. */
  hasSkipped(): boolean {
    return this.openInStage1.size < this.stocked.size;
  }

  /** Opens all agents after a change that could let any client accept more. */
  openAll(): void {
    if (this.open.size < this.stocked.size) this.open.assign(this.stocked);
    if (this.hasSkipped()) this.openInStage1.assign(this.stocked);
  }

  /**
   * Opens agents after the surplus headroom has grown: all of them for stage 2, and for stage 1 those on which headroom
   * had reduced an offer.
   */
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

  /** Opens an agent after a change if it has something to offer, and closes it otherwise. */
  private restock(agent: number): void {
    if (this.offerable[agent] === 0 || !this.hasAnything(agent)) return this.unstock(agent);
    if (this.families.list.length > 0) this.families.noteFree(agent, this.free);
    this.stocked.add(agent);
    this.openAgent(agent);
  }

  private unstock(agent: number): void {
    this.stocked.delete(agent);
    this.closeAgent(agent);
  }
}
