/**
 * A mutable copy of the role tree, for forecasts and preemption. It tracks the resources that each node holds, and
 * checks the quotas of top-level roles. Two clients are ordered by the shares of the nodes at which their paths split:
 * for clients in `eng/ads/eu` and `eng/web`, the tree compares `eng/ads` with `eng/web`.
 */
import { compareSiblings, dominantShare, weightedShare } from '../../allocator/engine/share-order.js';
import { ancestors, topLevelRole } from '../../resources/role-name.js';
import { allocatorQuota } from './allocator-quota.js';
import type { Framework, MasterState } from './state.js';

/** Resource amounts in thousandths, with one element for each name in `ShareTree.kinds`. */
export type Amounts = Float64Array;

interface TopRole {
  readonly node: number;
  readonly guarantees: Amounts;
  readonly limits: Amounts;
}

/** The amounts that each node holds, at the index `node * number of kinds + kind`. */
export type HeldByNode = Float64Array;

export class ShareTree {
  /** For each leaf node: the path of nodes from its top-level role down to the leaf. */
  private readonly paths: (readonly number[])[] = [];
  private readonly nodes = new Map<string, number>();
  private readonly leaves = new Map<Framework, Map<string, number>>();
  private readonly weights: number[] = [];
  /** Each node's past resource usage. With the `usage` role sorter, this value is added to the node's share. */
  private readonly usages: number[] = [];
  private readonly usageOf = new Map<string, number>();
  private readonly held: number[] = [];
  private readonly tops: TopRole[] = [];
  /** The cluster's total of each resource; 0 for resources that are excluded from fair sharing. */
  private readonly totals: Amounts;

  /**
   * `pastUse` lists each role's past resource usage, which the `usage` sorter adds to the role's share. The tree treats
   * these values as constant, since they change too slowly to affect a forecast.
   */
  constructor(
    private readonly state: MasterState,
    private readonly kinds: readonly string[],
    pastUse: Iterable<{ readonly role: string; readonly usage: number; readonly ownUsage: number }> = [],
  ) {
    this.totals = new Float64Array(kinds.length);
    for (const { role, usage, ownUsage } of pastUse) this.usageOf.set(role, usage).set(ownNodeOf(role), ownUsage);
    for (const entry of state.quotas.values()) {
      const { guarantees, limits } = allocatorQuota(entry);
      this.tops.push({
        node: this.nodeOf(entry.role),
        guarantees: Float64Array.from(kinds, (kind) => guarantees.get(kind) ?? 0),
        limits: Float64Array.from(kinds, (kind) => limits.get(kind) ?? Infinity),
      });
    }
  }

  addTotal(amounts: ArrayLike<number>): void {
    const { fairSharingExcludedResourceNames: excluded = [] } = this.state.settings.allocator;
    this.kinds.forEach((name, kind) => (this.totals[kind]! += excluded.includes(name) ? 0 : amounts[kind]!));
  }

  /**
   * The nodes from the top-level role down to a role's frameworks. For `eng/ads`, these are `eng`, `eng/ads` and
   * `eng/ads/.`. The last is a virtual node that separates the role's own frameworks from its child roles.
   */
  pathOf(role: string): readonly number[] {
    const path = [...ancestors(role).reverse(), role, ownNodeOf(role)].map((name) => this.nodeOf(name));
    this.paths[path.at(-1)!] = path;
    return path;
  }

  /** The node of a framework in a role. */
  leafOf(framework: Framework, role: string): number {
    let leaves = this.leaves.get(framework);
    if (leaves === undefined) this.leaves.set(framework, (leaves = new Map<string, number>()));
    let leaf = leaves.get(role);
    if (leaf !== undefined) return leaf;
    leaf = this.addNode(1);
    this.paths[leaf] = [...this.pathOf(role), leaf];
    leaves.set(role, leaf);
    return leaf;
  }

  hold(leaf: number, amounts: ArrayLike<number>, sign = 1): void {
    this.move(this.held, leaf, amounts, sign);
  }

  weightOf(node: number): number {
    return this.weights[node]!;
  }

  /** The dominant share of `amounts`. If `node` is given, the node's resources are added first. */
  shareWith(amounts: readonly number[], node?: number): number {
    if (node === undefined) return dominantShare(amounts, this.totals);
    return dominantShare(
      amounts.map((amount, kind) => this.held[node * amounts.length + kind]! + amount),
      this.totals,
    );
  }

  /** Copies the amounts that each node holds, so that a simulation can modify them. */
  copyHeld(): HeldByNode {
    return Float64Array.from(this.held);
  }

  /** Adds `amounts` to the entries of `held` for a leaf and all its ancestors, or subtracts them if `sign` is -1. */
  move(held: HeldByNode | number[], leaf: number, amounts: ArrayLike<number>, sign: number): void {
    const { length } = this.kinds;
    for (const node of this.paths[leaf]!) {
      for (let kind = 0; kind < length; kind++) held[node * length + kind]! += sign * amounts[kind]!;
    }
  }

  /**
   * Whether the framework at leaf `a` of the tree is served before the one at leaf `b`. The smaller share comes first.
   * In a tie, the one that was allocated resources fewer times (`grantsA`, `grantsB`) comes first.
   */
  isBefore(held: HeldByNode, a: number, grantsA: number, b: number, grantsB: number): boolean {
    const one = this.paths[a]!;
    const other = this.paths[b]!;
    let level = 0;
    while (level < one.length - 1 && one[level] === other[level]) level++;
    return compareSiblings(this.shareOf(held, one[level]!), grantsA, this.shareOf(held, other[level]!), grantsB) < 0;
  }

  /** Whether quota allows the client to start a task of the size `need`. `free` has the cluster's unused resources. */
  allows(held: HeldByNode, leaf: number, need: Amounts, free: Amounts): boolean {
    if (this.tops.length === 0) return true;
    const { length } = this.kinds;
    const [top] = this.paths[leaf]!;
    const own = this.tops.find(({ node }) => node === top);
    for (let kind = 0; kind < length; kind++) {
      if (need[kind] === 0) continue;
      const after = held[top! * length + kind]! + need[kind]!;
      if (own !== undefined && after > own.limits[kind]!) return false;
      if (own !== undefined && after <= own.guarantees[kind]!) continue;
      let kept = 0;
      for (const { node, guarantees } of this.tops) {
        if (node !== top) kept += Math.max(0, guarantees[kind]! - held[node * length + kind]!);
      }
      if (free[kind]! - need[kind]! < kept) return false;
    }
    return true;
  }

  /** If a single task of size `need` already exceeds the role's quota limit for a resource, returns that resource. */
  forbidden(role: string, need: Amounts): string | undefined {
    const own = this.tops.find(({ node }) => node === this.nodes.get(topLevelRole(role)));
    return own === undefined ? undefined : this.kinds.find((_, kind) => need[kind]! > own.limits[kind]!);
  }

  private shareOf(held: HeldByNode, node: number): number {
    const dominant = dominantShare(held, this.totals, node * this.kinds.length);
    return weightedShare(dominant, this.usages[node]!, this.weights[node]!);
  }

  private nodeOf(name: string): number {
    const known = this.nodes.get(name);
    if (known !== undefined) return known;
    const node = this.addNode(this.state.weights.get(name) ?? 1, this.usageOf.get(name));
    this.nodes.set(name, node);
    return node;
  }

  private addNode(weight: number, usage = 0): number {
    this.kinds.forEach(() => this.held.push(0));
    this.usages.push(usage);
    return this.weights.push(weight) - 1;
  }
}

/**
 * The name of the virtual child node that holds a role's own frameworks. For example, the frameworks directly in `eng`
 * form the node `eng/.`, which competes for resources with child roles such as `eng/ads`.
 */
function ownNodeOf(role: string): string {
  return `${role}/.`;
}
