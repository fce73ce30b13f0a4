/** The table of past use (usage.ts). */

export interface RoleUsage {
  readonly role: string;
  /** The past use of the role and all roles below it. */
  readonly usage: number;
  /** The past use of the role itself, without the roles below it. */
  readonly ownUsage: number;
}

export interface UsageTable {
  readonly halfLifeMs: number;
  /** The time up to which the usages have been updated, counted in steps. */
  steps: number;
  readonly roles: Map<string, RoleUsage>;
}

export function newUsageTable(halfLifeMs: number): UsageTable {
  return { halfLifeMs, steps: 0, roles: new Map() };
}
