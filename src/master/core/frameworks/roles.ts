/** Resource usage by role: allocated, offered and reserved. It uses running sums, and does not iterate over tasks. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { ancestors } from '../../../resources/role-name.js';
import { ResourceSum } from '../resource-sums.js';
import type { MasterState } from '../state.js';
import { disjointOffersOf } from '../offers/offer-table.js';

/** The usage of a role and its subroles. */
export interface RoleUsage {
  /** Used by tasks and executors. */
  readonly allocated: Quantities;
  readonly offered: Quantities;
  readonly reserved: Quantities;
  /**
   * The resources that count against the role's quota: its reservations, plus its allocated resources that are
   * unreserved and non-revocable.
   */
  readonly consumed: Quantities;
}

class SumsByRole {
  private readonly sums = new Map<string, ResourceSum>();

  add(role: string, resources: Resources): void {
    let sum = this.sums.get(role);
    if (sum === undefined) this.sums.set(role, (sum = new ResourceSum()));
    sum.add(resources);
  }

  totalOf(role: string): Resources {
    return this.sums.get(role)?.total() ?? Resources.EMPTY;
  }
}

/** What each framework uses in each role. */
export function* allocationsIn({ frameworks }: MasterState): Generator<[role: string, resources: Resources]> {
  for (const { counters } of frameworks.values()) {
    for (const [role, sum] of counters.usedByRole) yield [role, sum.total()];
  }
}

/** The offered quantities of each role, including its subroles. */
function offeredByRole(state: MasterState): Map<string, Quantities> {
  const own = new Map<string, Map<string, number>>();
  for (const { role, resources } of disjointOffersOf(state)) {
    let amounts = own.get(role);
    if (amounts === undefined) own.set(role, (amounts = new Map<string, number>()));
    for (const [name, milli] of resources.scalarQuantities()) amounts.set(name, (amounts.get(name) ?? 0) + milli);
  }

  const offered = new Map<string, Quantities>();
  for (const [role, amounts] of own) {
    for (const name of [role, ...ancestors(role)]) {
      offered.set(name, addQuantities(offered.get(name) ?? NO_QUANTITIES, amounts));
    }
  }
  return offered;
}

/** Sums up the current allocations and offers of all roles. */
export function countUsage(state: MasterState): (role: string) => RoleUsage {
  const offered = offeredByRole(state);
  const allocated = new SumsByRole();
  for (const [role, resources] of allocationsIn(state)) {
    for (const name of [role, ...ancestors(role)]) allocated.add(name, resources);
  }

  return (role) => {
    const all = allocated.totalOf(role);
    const { reserved } = state.allocator.role(role);
    const consumed = addQuantities(reserved, all.unreserved().nonRevocable().scalarQuantities());
    return { allocated: all.scalarQuantities(), offered: offered.get(role) ?? NO_QUANTITIES, reserved, consumed };
  };
}

export function usageOfRole(state: MasterState, role: string): RoleUsage {
  return countUsage(state)(role);
}

/** Resources allocated and offered in each role, without subroles. */
export function countHeldResources(state: MasterState): (role: string) => Resources {
  const held = new SumsByRole();
  for (const [role, resources] of allocationsIn(state)) held.add(role, resources);
  for (const { role, resources } of disjointOffersOf(state)) held.add(role, resources);
  return (role) => held.totalOf(role);
}

/** The frameworks that are subscribed to each role. */
export function frameworksByRole({ frameworks }: MasterState): (role: string) => FrameworkId[] {
  const ids = new Map<string, FrameworkId[]>();
  for (const { id, roles } of frameworks.values()) {
    for (const role of roles) {
      if (!ids.has(role)) ids.set(role, []);
      ids.get(role)!.push(id);
    }
  }
  return (role) => ids.get(role) ?? [];
}

/** All roles used by frameworks, weights, quotas or reservations. */
export function knownRoles(state: MasterState): string[] {
  const names = new Set(state.allocator.list().roles);
  for (const { roles } of state.frameworks.values()) for (const role of roles) names.add(role);
  return [...names].sort();
}
