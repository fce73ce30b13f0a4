/** The fairness index of a simulation. Weights divide resources among siblings, so only siblings are compared. */
import { dominantShare } from '../../allocator/engine/share-order.js';
import { ownValue } from '../../base/fields.js';
import type { SimulatedFramework } from './model/framework-state.js';
import { type UsageLedger, waitingNeeds } from './usage-ledger.js';

/** Jain's index: 1 if all shares are equal, 1/n if one has everything. */
function jainsIndex(shares: readonly number[]): number {
  const sum = shares.reduce((all, share) => all + share, 0);
  const squares = shares.reduce((all, share) => all + share * share, 0);
  return squares === 0 ? 1 : (sum * sum) / (shares.length * squares);
}

/** A role with those below it; or only the role's own frameworks, which compete with its children at weight 1. */
interface Branch {
  readonly weight: number;
  readonly roles: readonly string[];
}

export class Fairness {
  private readonly siblings: (readonly Branch[])[] = [];

  constructor(
    private readonly ledger: Pick<UsageLedger, 'total' | 'byRole'>,
    private readonly weights: Readonly<Record<string, number>> | undefined,
  ) {
    this.addChildren('', [...ledger.byRole.keys()], 1);
  }

  /** The lowest index among siblings with waiting tasks; null if no two compete. */
  index(frameworks: readonly SimulatedFramework[]): number | null {
    const withBacklog = frameworks.filter(({ backlog }) => backlog.count > 0);
    const waiting = Map.groupBy(withBacklog, ({ plan }) => plan.role);

    let lowest: number | null = null;
    for (const branches of this.siblings) {
      const rivals = branches.filter(({ roles }) => roles.some((role) => waiting.has(role)));
      if (rivals.length < 2) continue;

      const shares = rivals.map(({ roles, weight }) => this.shareOf(roles, waiting) / weight);
      lowest = Math.min(lowest ?? 1, jainsIndex(shares));
    }
    return lowest;
  }

  private addChildren(parent: string, below: readonly string[], depth: number): void {
    const branches: Branch[] = [];
    for (const [path, roles] of Map.groupBy(below, (role) => role.split('/', depth).join('/'))) {
      const weight = path === parent ? 1 : (ownValue(this.weights, path) ?? 1);
      branches.push({ weight, roles });
      if (roles.length > 1) this.addChildren(path, roles, depth + 1);
    }
    this.siblings.push(branches);
  }

  /**
   * A role without waiting tasks counts only with the resources for which its branch waits. Otherwise the cpus of one
   * child would hide that another child gets no GPUs.
   */
  private shareOf(roles: readonly string[], waiting: ReadonlyMap<string, readonly SimulatedFramework[]>): number {
    const { total, byRole } = this.ledger;
    const needs = roles.every((role) => waiting.has(role))
      ? []
      : roles.flatMap((role) => waitingNeeds(waiting.get(role) ?? []));

    const held = total.map((_, kind) => {
      const isNeeded = needs.some((need) => need[kind]! > 0);
      return roles.reduce((sum, role) => (isNeeded || waiting.has(role) ? sum + byRole.get(role)![kind]! : sum), 0);
    });
    return dominantShare(held, total);
  }
}
