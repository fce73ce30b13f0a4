/**
 * Quota headroom during a cycle: the free resources that are required to meet all unmet guarantees, and the surplus,
 * which is what is free beyond them. Twin of native/core/quota_headroom.
 */
import type { AgentTable } from './agent-table.js';
import type { RoleTable } from './role-table.js';

export class QuotaHeadroom {
  /** The sum of all unmet guarantees, by kind. */
  readonly required: Float64Array;
  /** Whether any guarantee is unmet. If none is, headroom does not restrict offers. */
  requiredAny = false;
  /**
   * How often headroom has reduced an offer since all agents were last opened. `isHeld` marks the kinds that it
   * reduced.
   */
  heldBack = 0;
  private readonly isHeld: Uint8Array;
  private readonly surplusAtEnd: Float64Array;
  private requiredAtEnd = false;
  /**
   * Marks the spent kinds of stage 2: those of which limits and headroom leave nothing for any role. Grants only reduce
   * what is left, so a kind stays spent until the end of the cycle.
   */
  private readonly isSpent: Uint8Array;

  constructor(
    private readonly roles: RoleTable,
    private readonly agents: AgentTable,
  ) {
    this.required = new Float64Array(roles.kinds);
    this.surplusAtEnd = new Float64Array(roles.kinds);
    this.isSpent = new Uint8Array(roles.kinds);
    this.isHeld = new Uint8Array(roles.kinds);
  }

  begin(): void {
    this.isSpent.fill(0);
    this.requiredAny = this.roles.requiredHeadroom(this.required);
  }

  /** The free resources of a kind that no guarantee needs. */
  surplus(kind: number): number {
    const surplus = this.agents.headroom[kind]! - this.required[kind]!;
    return surplus > 0 ? surplus : 0;
  }

  /** Records that headroom has reduced an offer's amount of this kind. */
  holdBack(kind: number): void {
    this.heldBack++;
    this.isHeld[kind] = 1;
  }

  /** Forgets which offers headroom has reduced. Call this when all agents have been opened again. */
  forgetHeld(): void {
    this.heldBack = 0;
    this.isHeld.fill(0);
  }

  /** Records that a grant has met this much of a guarantee. */
  meet(kind: number, amount: number): void {
    this.required[kind]! -= amount;
  }

  recount(): void {
    this.requiredAny = false;
    for (const amount of this.required) if (amount > 0) this.requiredAny = true;
  }

  /** Whether the agent has only plain resources, and no role can get any more of their kinds. */
  isAllSpent(agent: number): boolean {
    const { agents, isSpent } = this;
    if (agents.hasLots(agent)) return false;
    for (let k = 0, i = agent * isSpent.length; k < isSpent.length; k++, i++) {
      if (agents.plain[i]! > 0 && isSpent[k] === 0) return false;
    }
    return true;
  }

  /** Marks the kinds of the agent's plain resources as spent, because no role could get any of them. */
  noteSpent(agent: number): void {
    const { agents, isSpent } = this;
    for (let k = 0, i = agent * isSpent.length; k < isSpent.length; k++, i++) {
      if (agents.plain[i]! > 0) isSpent[k] = 1;
    }
  }

  end(): void {
    this.requiredAtEnd = this.requiredAny;
    for (let k = 0; k < this.required.length; k++) this.surplusAtEnd[k] = this.surplus(k);
  }

  /** Whether resources that headroom has held back might be offered now. Call this after `begin`. */
  hasRelaxed(): boolean {
    if (this.heldBack === 0) return false;
    if (this.requiredAtEnd && !this.requiredAny) return true;
    for (let k = 0; k < this.required.length; k++) {
      if (this.isHeld[k] === 1 && this.surplus(k) > this.surplusAtEnd[k]!) return true;
    }
    return false;
  }
}
