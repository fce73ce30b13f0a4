/**
 * The reach of some clients: the agents on which they may still get a grant in a stage, judged by quota and constraints
 * alone. Without the reach, a client at its limit would be tried on every agent of the cluster. Twin of
 * native/core/reach.
 *
 * The reach may contain agents on which no grant is possible, but never omits an agent on which one is. Grants only
 * reduce what quota leaves, so the reach is valid until the end of the stage.
 */
import { AgentSet } from './agent-set.js';
import type { EngineRequest } from './request.js';
import type { EngineTables } from './tables.js';

export class Reach {
  isEverywhere = true;
  /** The agents in the reach. Ignored if `isEverywhere` is true. */
  readonly agents = new AgentSet();
  private hasSpecial = false;
  /** The constraints whose allowed agents have already been added. */
  private readonly constraints = new Set<number>();
  /**
   * For each kind, the most that a uniform agent could offer to the current client: within the role's limits, and
   * within both the limits and the surplus headroom.
   */
  private readonly withinLimits: Float64Array;
  private readonly withinSurplus: Float64Array;

  constructor(private readonly tables: EngineTables) {
    this.withinLimits = new Float64Array(tables.roles.kinds);
    this.withinSurplus = new Float64Array(tables.roles.kinds);
  }

  has(agent: number): boolean {
    return this.isEverywhere || this.agents.has(agent);
  }

  clear(): void {
    this.isEverywhere = false;
    this.hasSpecial = false;
    this.agents.clear();
    this.constraints.clear();
  }

  addClient(client: number, stage: number): void {
    const { demands, roles } = this.tables;
    if (this.isEverywhere || (stage === 1 && !this.mayServeGuarantee(client))) return;

    this.findBounds(roles.clientRole[client]!, stage);
    if (!demands.states(client)) this.addRequest(client, null);
    for (const request of demands.of(client)) if (request.wanted > 0) this.addRequest(client, request);
  }

  /** Whether the client needs a kind that is free somewhere, and of which its role has less than its guarantee. */
  private mayServeGuarantee(client: number): boolean {
    const { agents, demands, roles } = this.tables;
    for (let k = 0, i = roles.clientRole[client]! * roles.kinds; k < roles.kinds; k++, i++) {
      if (roles.guarantees[i]! > roles.consumed[i]! && agents.headroom[k]! > 0 && demands.takes(client, k)) return true;
    }
    return false;
  }

  private findBounds(role: number, stage: number): void {
    const { agents, headroom, roles } = this.tables;
    const top = roles.topRole[role]!;
    for (let k = 0, i = top * roles.kinds; k < roles.kinds; k++, i++) {
      const limit = stage === 1 && roles.guarantees[i]! > roles.limits[i]! ? roles.guarantees[i]! : roles.limits[i]!;
      const left = limit - roles.consumed[i]!;
      let most = agents.headroom[k]!;
      if (roles.hasLimits[top] === 1 && left < most) most = left > 0 ? left : 0;

      const isGoverned = agents.isNonScalar[k] === 0;
      const isCut = isGoverned && stage === 2 && headroom.requiredAny && headroom.surplus(k) < most;
      this.withinLimits[k] = isGoverned ? most : Infinity;
      this.withinSurplus[k] = isCut ? headroom.surplus(k) : this.withinLimits[k]!;
    }
  }

  /** Adds the agents on which the request may get a grant. `request` is null for a client that states no demand. */
  private addRequest(client: number, request: EngineRequest | null): void {
    const { agents, headroom, roles } = this.tables;
    const { withinLimits, withinSurplus } = this;
    if (this.isEnough(withinSurplus, client, request)) {
      const own = request?.constraint ?? -1;
      this.addAdmitted(own >= 0 ? own : roles.clientConstraint[client]!);
      return;
    }

    // Quota does not restrict reserved, revocable or shared resources, so agents with these stay in the reach.
    if (!this.hasSpecial) this.agents.addAll(agents.special);
    this.hasSpecial = true;

    // If only headroom prevents a grant, record that, so that the skipped agents are opened when the surplus grows.
    if (!this.isEnough(withinLimits, client, request)) return;
    for (let k = 0; k < roles.kinds; k++) if (withinSurplus[k]! < withinLimits[k]!) headroom.holdBack(k);
  }

  private isEnough(amounts: Float64Array, client: number, request: EngineRequest | null): boolean {
    const { roles } = this.tables;
    if (!roles.reachesMinimum(roles.clientMinimum[client]!, amounts, 0)) return false;
    if (request === null) return amounts.some((amount) => amount > 0);
    return request.entries.every(({ kind, amount }) => amounts[kind]! >= amount);
  }

  private addAdmitted(constraint: number): void {
    const { agents, excluded } = this.tables;
    if (constraint < 0 || constraint >= excluded.length) {
      this.isEverywhere = true;
    } else if (!this.constraints.has(constraint)) {
      this.constraints.add(constraint);
      this.agents.addAll(agents.stocked, excluded[constraint]);
    }
  }
}
