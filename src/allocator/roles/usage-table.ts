/** The table of past use (usage.ts). */

export interface RoleUsage {
  readonly role: string;
  /** Of the role and all roles below it. */
  readonly usage: number;
  /** Of the role itself. */
  readonly ownUsage: number;
}

export interface UsageTable {
  readonly halfLifeMs: number;
  /** Steps until the clock of the allocator. */
  steps: number;
  readonly roles: Map<string, RoleUsage>;
}

export function newUsageTable(halfLifeMs: number): UsageTable {
  return { halfLifeMs, steps: 0, roles: new Map() };
}
