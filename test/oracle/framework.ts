/** A framework: its roles, capabilities and filters. */
import type { ConstrainedAgent, OfferConstraintsFilter } from '../../src/allocator/filters/offer-constraints.js';
import type { Resources } from '../../src/resources/resources.js';
import type { Amounts } from './amounts.js';
import { demandOf, type OracleDemand } from './demand.js';
import type { Timer } from './timers.js';
import type { FrameworkUpdate } from './types.js';

/** A filter: these resources on this agent, or less, are not offered in this role until the deadline. */
export interface OfferFilter {
  readonly role: string;
  readonly agentId: string;
  readonly resources: Resources;
  readonly timer: Timer;
}

/** A filter of inverse offers for this agent until the deadline. */
export interface InverseOfferFilter {
  readonly agentId: string;
  readonly timer: Timer;
}

export class OracleFramework {
  roles: ReadonlySet<string> = new Set();
  suppressedRoles = new Set<string>();
  active: boolean;
  offerFilters: OfferFilter[] = [];
  inverseOfferFilters: InverseOfferFilter[] = [];
  /** What it waits for, by role; in other roles it states nothing. */
  private stated: ReadonlyMap<string, OracleDemand> = new Map();
  /** The roles in which an offer for its demand came back unused, and it has got none since. */
  readonly declinedRoles = new Set<string>();
  private capabilities: ReadonlySet<string> = new Set();
  /** Minimum offers set by the framework, by role. */
  private minimums: ReadonlyMap<string, readonly Amounts[]> = new Map();
  private constraints: OfferConstraintsFilter | null = null;

  constructor(
    readonly id: string,
    active: boolean,
  ) {
    this.active = active;
  }

  get demands(): ReadonlyMap<string, OracleDemand> {
    return this.stated;
  }

  set demands(demands: ReadonlyMap<string, OracleDemand>) {
    this.stated = demands;
    for (const role of this.declinedRoles) if (!demands.has(role)) this.declinedRoles.delete(role);
  }

  /** Applies an update, except for roles and suppressed roles. */
  describe(info: FrameworkUpdate, constraints: OfferConstraintsFilter | null): void {
    this.capabilities = new Set(info.capabilities ?? []);
    this.minimums = new Map(
      Object.entries(info.offerFilters ?? {}).flatMap(([role, filter]) =>
        filter.minAllocatable === undefined ? [] : [[role, filter.minAllocatable]],
      ),
    );
    this.constraints = constraints;
    this.demands = new Map(Object.entries(info.demand ?? {}).map(([role, requests]) => [role, demandOf(requests)]));
  }

  can(capability: string): boolean {
    return this.capabilities.has(capability);
  }

  /** Whether the framework accepts offers in this role. */
  wantsOffersIn(role: string): boolean {
    return this.active && this.roles.has(role) && !this.suppressedRoles.has(role);
  }

  /** The framework's minimum offer in this role; undefined: that of the allocator. */
  minimumFor(role: string): readonly Amounts[] | undefined {
    return this.minimums.get(role);
  }

  excludes(role: string, agent: ConstrainedAgent): boolean {
    return this.constraints?.isAgentExcluded(role, agent) ?? false;
  }
}
