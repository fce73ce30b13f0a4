/**
 * Shapes offers: the part of an agent's resources that a client of a role may be offered now. Twin of
 * native/core/offering.
 *
 * Reserved, revocable and non-scalar resources are offered whole. Unreserved non-revocable scalars are cut to the
 * limits and headroom, plain amounts first, then other lots in order; indivisible lots are offered whole or not at all.
 */
import { type AgentTable, type EngineLot, isQuotaLot, piecesOf } from './agent-table.js';
import { LOT_BARS, LotFlag } from './opcodes.js';
import { copyLot, lotEnd } from './packed-lots.js';
import type { QuotaHeadroom } from './quota-headroom.js';
import type { RoleTable } from './role-table.js';
import type { ValueStore } from './values.js';

/** All descriptor numbers are below this bound. */
const DESCRIPTORS = 1 << 24;

export class Offering {
  private readonly roles: RoleTable;
  private readonly agents: AgentTable;
  private readonly headroom: QuotaHeadroom;
  private readonly values: ValueStore;
  private readonly kinds: number;
  /** The shared lots that this cycle has granted, by agent and descriptor. A cycle offers each shared lot only once. */
  readonly grantedShared = new Set<number>();
  /** The shaped offer: plain amounts, and an amount for each lot of the agent. */
  readonly plain: Float64Array;
  lots = new Float64Array(16);
  /** In stage 1, the part of the offer that counts towards the role's guarantee. */
  private readonly guaranteedPlain: Float64Array;
  private guaranteedLots = new Float64Array(16);
  private guaranteed = false;
  /** The scalar amounts of a step of a dry run. `countInDryRun` writes them. */
  readonly allocated: Float64Array;
  private usable = new Uint8Array(16);
  private readonly budget: Float64Array;
  private readonly sums: Float64Array;

  constructor(tables: { roles: RoleTable; agents: AgentTable; headroom: QuotaHeadroom; values: ValueStore }) {
    this.values = tables.values;
    this.roles = tables.roles;
    this.agents = tables.agents;
    this.headroom = tables.headroom;
    this.kinds = tables.roles.kinds;
    this.plain = new Float64Array(this.kinds);
    this.guaranteedPlain = new Float64Array(this.kinds);
    this.allocated = new Float64Array(this.kinds);
    this.budget = new Float64Array(this.kinds);
    this.sums = new Float64Array(this.kinds);
  }

  private reserveLots(count: number): void {
    if (count <= this.lots.length) return;
    const size = Math.max(count, this.lots.length * 2);
    this.lots = new Float64Array(size);
    this.guaranteedLots = new Float64Array(size);
    this.usable = new Uint8Array(size);
  }

  /** Shapes an offer of all available resources of the agent. */
  takeAll(agent: number): void {
    const lots = this.agents.lots(agent);
    this.reserveLots(lots.length);
    this.guaranteed = false;
    const from = agent * this.kinds;
    for (let k = 0; k < this.kinds; k++) this.plain[k] = this.agents.plain[from + k]!;
    for (let l = 0; l < lots.length; l++) this.lots[l] = lots[l]!.amount;
  }

  /**
   * For stage 2: whether the agent has only plain resources, and limits or headroom leave none of them for the role.
   */
  isPointless(agent: number, role: number): boolean {
    if (this.agents.hasLots(agent)) return false;
    const top = this.roles.topRole[role]! * this.kinds;
    const { limits, consumed } = this.roles;
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      if (this.agents.plain[i]! <= 0 || limits[top + k]! <= consumed[top + k]!) continue;
      if (!this.headroom.requiredAny || this.headroom.surplus(k) > 0) return false;
      this.headroom.holdBack(k);
    }
    return true;
  }

  /** Finds the agent's lots that the role may use. Returns false if the agent has nothing left for the role. */
  beginRole(agent: number, role: number): boolean {
    if (this.agents.taken[agent] === 1) return false;
    const lots = this.agents.lots(agent);
    this.reserveLots(lots.length);
    let any = false;
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) if (this.agents.plain[i]! > 0) any = true;
    for (let l = 0; l < lots.length; l++) {
      const lot = lots[l]!;
      const isShared = (lot.flags & LotFlag.SHARED) !== 0;
      const spent = lot.amount <= 0 || (isShared && this.grantedShared.has(agent * DESCRIPTORS + lot.identity));
      const usable = !spent && (lot.role < 0 || this.roles.mayUse(role, lot.role));
      this.usable[l] = usable ? 1 : 0;
      if (usable) any = true;
    }
    return any;
  }

  /** Sets the offer to the resources that the role may use and that the client's capabilities (`can`) allow. */
  private readable(agent: number, can: number): void {
    const lots = this.agents.lots(agent);
    const from = agent * this.kinds;
    for (let k = 0; k < this.kinds; k++) this.plain[k] = this.agents.plain[from + k]!;
    for (let l = 0; l < lots.length; l++) {
      const lot = lots[l]!;
      const readable = this.usable[l] === 1 && (lot.flags & LOT_BARS & ~can) === 0;
      this.lots[l] = readable ? lot.amount : 0;
    }
  }

  /**
   * Reduces the amounts that count for quota to the budget, and subtracts them from the budget. If `isHeadroom` is
   * true, each reduction is recorded as caused by headroom.
   */
  private cut(agentLots: readonly EngineLot[], plain: Float64Array, lots: Float64Array, isHeadroom = false): void {
    const { budget } = this;
    for (let k = 0; k < this.kinds; k++) {
      if (plain[k]! > budget[k]!) {
        plain[k] = budget[k]!;
        if (isHeadroom) this.headroom.holdBack(k);
      }
      budget[k]! -= plain[k]!;
    }
    for (let l = 0; l < agentLots.length; l++) {
      const lot = agentLots[l]!;
      if (lots[l]! <= 0 || !isQuotaLot(lot)) continue;
      if (lots[l]! > budget[lot.kind]!) {
        lots[l] = (lot.flags & LotFlag.INDIVISIBLE) !== 0 ? 0 : budget[lot.kind]!;
        if (isHeadroom) this.headroom.holdBack(lot.kind);
      }
      budget[lot.kind]! -= lots[l]!;
    }
  }

  private budgetFromLimits(top: number): void {
    const { limits, consumed } = this.roles;
    for (let k = 0, i = top * this.kinds; k < this.kinds; k++, i++) {
      const rest = limits[i]! - consumed[i]!;
      this.budget[k] = rest > 0 ? rest : 0;
    }
  }

  private cutToHeadroom(lots: readonly EngineLot[]): void {
    if (!this.headroom.requiredAny) return;
    for (let k = 0; k < this.kinds; k++) this.budget[k] = this.headroom.surplus(k);
    this.cut(lots, this.plain, this.lots, true);
  }

  /**
   * For stage 2: whether headroom leaves too little of the agent for any client. Too little means less than `least`, if
   * that is given, or less than every minimum.
   * REQUIRES: the agent has no indivisible lots. Only then is this the most that a client can get.
   */
  isWithheld(agent: number, least: Float64Array | null): boolean {
    const { roles, sums } = this;
    this.takeAll(agent);
    this.cutToHeadroom(this.agents.lots(agent));
    this.sumUp(agent);

    for (let k = 0; least !== null && k < this.kinds; k++) if (sums[k]! < least[k]!) return true;
    for (let minimum = 0; minimum < roles.minimums.length; minimum++) {
      if (roles.reachesMinimum(minimum, sums)) return false;
    }
    return true;
  }

  /** Shapes the client's offer in stage 2. Returns false if the offer is empty. */
  shape(agent: number, role: number, can: number): boolean {
    const lots = this.agents.lots(agent);
    this.guaranteed = false;
    this.readable(agent, can);
    const top = this.roles.topRole[role]!;
    if (this.roles.hasLimits[top] === 1) {
      this.budgetFromLimits(top);
      this.cut(lots, this.plain, this.lots);
    }
    this.cutToHeadroom(lots);
    return this.isSomething(lots.length);
  }

  /**
   * Shapes the client's offer in stage 1: the resources that count towards the role's unmet guarantee, and the
   * additional resources that are offered with them. Returns false if nothing counts towards the guarantee.
   */
  shapeGuarantee(agent: number, role: number, can: number): boolean {
    const lots = this.agents.lots(agent);
    const { kinds, plain, budget, guaranteedPlain, guaranteedLots } = this;
    this.readable(agent, can);
    this.guaranteed = true;
    const { guarantees, consumed } = this.roles;
    for (let k = 0, i = role * kinds; k < kinds; k++, i++) {
      const unmet = guarantees[i]! - consumed[i]!;
      budget[k] = unmet > 0 ? unmet : 0;
      guaranteedPlain[k] = plain[k]!;
    }
    for (let l = 0; l < lots.length; l++) guaranteedLots[l] = isQuotaLot(lots[l]!) ? this.lots[l]! : 0;
    this.cut(lots, guaranteedPlain, guaranteedLots);
    let progress = false;
    for (let k = 0; k < kinds; k++) {
      if (guaranteedPlain[k]! > 0) progress = true;
      plain[k]! -= guaranteedPlain[k]!;
    }
    for (let l = 0; l < lots.length; l++) {
      if (guaranteedLots[l]! > 0) progress = true;
      this.lots[l]! -= guaranteedLots[l]!;
    }
    if (!progress) return false;
    this.cutAdditional(lots, role);
    for (let k = 0; k < kinds; k++) plain[k]! += guaranteedPlain[k]!;
    for (let l = 0; l < lots.length; l++) this.lots[l]! += guaranteedLots[l]!;
    return true;
  }

  /**
   * Cuts the resources that are offered in addition to a guarantee to the role's limits and to the surplus headroom.
   */
  private cutAdditional(lots: readonly EngineLot[], role: number): void {
    const { budget } = this;
    if (this.roles.hasLimits[role] === 1) {
      this.budgetFromLimits(role);
      for (let k = 0; k < this.kinds; k++) budget[k]! -= this.guaranteedPlain[k]!;
      for (let l = 0; l < lots.length; l++) budget[lots[l]!.kind]! -= this.guaranteedLots[l]!;
      for (let k = 0; k < this.kinds; k++) if (budget[k]! < 0) budget[k] = 0;
      this.cut(lots, this.plain, this.lots);
    }
    this.cutToHeadroom(lots);
  }

  /**
   * After the shaped offer was reduced, reduces the part that counts towards the guarantee to match. Returns false if
   * the offer is for a guarantee and nothing of that part remains.
   */
  trimGuarantee(agent: number): boolean {
    if (!this.guaranteed) return true;
    const { guaranteedPlain, guaranteedLots, plain, lots } = this;
    let progress = false;
    for (let k = 0; k < this.kinds; k++) {
      if (guaranteedPlain[k]! > plain[k]!) guaranteedPlain[k] = plain[k]!;
      if (guaranteedPlain[k]! > 0) progress = true;
    }
    for (let l = 0; l < this.agents.lots(agent).length; l++) {
      if (guaranteedLots[l]! > lots[l]!) guaranteedLots[l] = lots[l]!;
      if (guaranteedLots[l]! > 0) progress = true;
    }
    return progress;
  }

  private isSomething(lotCount: number): boolean {
    for (let k = 0; k < this.kinds; k++) if (this.plain[k]! > 0) return true;
    for (let l = 0; l < lotCount; l++) if (this.lots[l]! > 0) return true;
    return false;
  }

  /** Whether the shaped offer reaches the client's minimum; ranges and sets count by their items. */
  reachesMinimum(agent: number, minimum: number): boolean {
    this.sumUp(agent);
    return this.roles.reachesMinimum(minimum, this.sums);
  }

  /** Writes the shaped offer's amount of each kind into `sums`. */
  private sumUp(agent: number): void {
    const lots = this.agents.lots(agent);
    for (let k = 0; k < this.kinds; k++) this.sums[k] = this.plain[k]!;
    for (let l = 0; l < lots.length; l++) this.sums[lots[l]!.kind]! += this.lots[l]!;
  }

  /** Whether the shaped offer is all that the agent has left, and contains no shared lots. */
  isWhole(agent: number): boolean {
    for (let k = 0, i = agent * this.kinds; k < this.kinds; k++, i++) {
      if (this.plain[k]! !== this.agents.plain[i]!) return false;
    }
    const lots = this.agents.lots(agent);
    for (let l = 0; l < lots.length; l++) {
      if (this.lots[l]! !== lots[l]!.amount || (lots[l]!.flags & LotFlag.SHARED) !== 0) return false;
    }
    return true;
  }

  /**
   * Returns the shaped offer as a value, and gives the caller a reference to it. Ranges and sets are included whole.
   */
  toValue(agent: number): number {
    const { values } = this;
    const { cells } = values;
    const available = this.agents.available(agent);
    const out = values.draftFor(values.length(available));
    let to = 0;
    let l = 0;

    for (let lot = values.begin(available), end = values.end(available); lot < end; lot = lotEnd(cells, lot)) {
      const { kind, flags } = values.descriptors.list[cells[lot]!]!;
      const isCounted = (flags & (LotFlag.INDIVISIBLE | LotFlag.SHARED)) !== 0;
      let amount = flags === 0 ? this.plain[kind]! : 0;
      for (let pieces = flags === 0 ? 0 : piecesOf(flags, cells[lot + 1]!); pieces > 0; pieces--, l++) {
        amount += isCounted ? Number(this.lots[l]! > 0) : this.lots[l]!;
      }
      if (!(amount > 0)) continue;

      copyLot(cells, lot, out, to);
      if ((flags & LotFlag.NON_SCALAR) === 0) out[to + 1] = amount;
      to = lotEnd(out, to);
    }
    return values.make(out, 0, to);
  }

  /** Removes shared lots from the shaped offer. A dry run cannot book them, and no task needs them. */
  dropShared(agent: number): void {
    const lots = this.agents.lots(agent);
    for (let l = 0; l < lots.length; l++) if ((lots[l]!.flags & LotFlag.SHARED) !== 0) this.lots[l] = 0;
  }

  /** Records that the cycle has placed the shaped offer: what it meets of a guarantee, and its shared lots. */
  settle(agent: number): void {
    for (let k = 0; this.guaranteed && k < this.kinds; k++) this.headroom.meet(k, this.guaranteedPlain[k]!);

    const lots = this.agents.lots(agent);
    for (let l = 0; l < lots.length; l++) {
      if (this.lots[l]! <= 0) continue;

      const lot = lots[l]!;
      if ((lot.flags & LotFlag.SHARED) !== 0) this.grantedShared.add(agent * DESCRIPTORS + lot.identity);
      else if (this.guaranteed && isQuotaLot(lot)) this.headroom.meet(lot.kind, this.guaranteedLots[l]!);
    }
  }

  /**
   * Counts the shaped offer in the quota of a top-level role, and writes `allocated`. Only a dry run needs this,
   * because the ledger counts real grants. REQUIRES: the offer has no shared lots.
   */
  countInDryRun(agent: number, top: number): void {
    const { kinds, allocated, roles } = this;
    for (let k = 0; k < kinds; k++) {
      allocated[k] = this.plain[k]!;
      roles.consumed[top * kinds + k]! += this.plain[k]!;
    }

    const lots = this.agents.lots(agent);
    for (let l = 0; l < lots.length; l++) {
      const lot = lots[l]!;
      if ((lot.flags & LotFlag.NON_SCALAR) === 0) allocated[lot.kind]! += this.lots[l]!;
      if (isQuotaLot(lot)) roles.consumed[top * kinds + lot.kind]! += this.lots[l]!;
    }
  }
}
