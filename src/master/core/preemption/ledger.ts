/**
 * The ledger tracks each role's fair share, and the resources that the role will hold once the running preemptions are
 * complete. A victim search updates the ledger whenever it selects or discards a victim.
 */
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { governed } from '../../../allocator/preemption/loads.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { ShareTree } from '../share-tree.js';
import type { MasterState } from '../state.js';
import type { Outlook } from './outlook.js';

/** A node of the role tree (`ShareTree`), with its demand and its fair share. */
export interface ShareNode {
  readonly id: number;
  readonly children: ShareNode[];
  /** The node's total demand: the resources that it holds plus those that it waits for. */
  wanted: Quantities;
  /** The dominant share that the node deserves: siblings share by weight, but none gets more than it wants. */
  fair: number;
}

function scaled(amounts: Quantities, factor: number): Quantities {
  return new Map([...amounts].map(([name, milli]) => [name, milli * factor]));
}

export class Ledger {
  private readonly kinds: readonly string[];
  private readonly tree: ShareTree;
  private readonly nodes: ShareNode[] = [];
  private readonly chains = new Map<string, readonly ShareNode[]>();
  private readonly consumption = new Map<string, Map<string, number>>();

  /**
   * `waiting` maps each role to the total resources of its waiting tasks, which are needed to compute fair shares. Pass
   * null to skip that computation.
   */
  constructor(
    private readonly state: MasterState,
    outlook: Pick<Outlook, 'released' | 'taken'>,
    waiting: ReadonlyMap<string, Quantities> | null,
  ) {
    const calls = state.allocator.preemption;
    const totals = [...state.counters.total.nonRevocable];
    this.kinds = totals.map(([name]) => name);
    this.tree = new ShareTree(state, this.kinds);
    this.tree.addTotal(totals.map(([, milli]) => milli));
    for (const [role, amounts] of calls.consumption()) this.consumption.set(role, new Map(amounts));
    if (waiting !== null) this.countShares(calls.heldByRoles(), waiting);
    for (const { role, resources } of outlook.taken) this.change(role, resources, 1);
    for (const { role, resources } of outlook.released) this.change(role, resources, -1);
  }

  /** Adds resources to what a role holds, or subtracts them if `sign` is -1. */
  change(role: string, resources: Resources, sign: 1 | -1): void {
    const leaf = this.chainOf(role).at(-1);
    if (leaf !== undefined) this.tree.hold(leaf.id, this.vectorOf(resources.scalarQuantities()), sign);
    const consumed = this.consumption.get(topLevelRole(role));
    if (consumed === undefined) return;
    for (const [name, milli] of governed(resources)) consumed.set(name, (consumed.get(name) ?? 0) + sign * milli);
  }

  /**
   * The unused part of the quota guarantee that applies to this role, for each resource. Guarantees belong to top-level
   * roles. An amount is negative if the usage exceeds the guarantee.
   */
  belowGuarantee(role: string): Quantities {
    const top = topLevelRole(role);
    const consumed = this.consumption.get(top);
    if (!this.state.quotas.has(top)) return NO_QUANTITIES;
    const { guarantees } = this.state.allocator.preemption.quota(top);
    return new Map([...guarantees].map(([name, milli]) => [name, milli - (consumed?.get(name) ?? 0)]));
  }

  /** The path to a role in the tree of shares, top-level role first. Empty if fair-share preemption is off. */
  chainOf(role: string): readonly ShareNode[] {
    return this.chains.get(role) ?? [];
  }

  /** The dominant share of `amounts`: the largest fraction that they make up of any resource in the cluster. */
  share(amounts: Quantities): number {
    return this.tree.shareWith(this.vectorOf(amounts));
  }

  /** The dominant share that a node would have with `factor * more` additional resources. */
  shareOf({ id }: ShareNode, more: Quantities = NO_QUANTITIES, factor = 1): number {
    return this.tree.shareWith(this.vectorOf(more, factor), id);
  }

  weightOf({ id }: ShareNode): number {
    return this.tree.weightOf(id);
  }

  private vectorOf(amounts: Quantities, factor = 1): number[] {
    return this.kinds.map((name) => factor * (amounts.get(name) ?? 0));
  }

  private countShares(held: ReadonlyMap<string, Quantities>, waiting: ReadonlyMap<string, Quantities>): void {
    const tops = new Map<string, ShareNode>();
    for (const [role, amounts] of held) {
      const wanted = addQuantities(amounts, waiting.get(role) ?? NO_QUANTITIES);
      const chain: ShareNode[] = [];
      for (const id of this.tree.pathOf(role)) {
        if (this.nodes[id] === undefined) {
          this.nodes[id] = { id, children: [], wanted: NO_QUANTITIES, fair: 0 };
          chain.at(-1)?.children.push(this.nodes[id]);
        }
        chain.push(this.nodes[id]);
      }
      for (const node of chain) node.wanted = addQuantities(node.wanted, wanted);
      this.tree.hold(chain.at(-1)!.id, this.vectorOf(amounts));
      this.chains.set(role, chain);
      tops.set(topLevelRole(role), chain[0]!);
    }
    for (const role of this.state.quotas.keys()) {
      const node = tops.get(role);
      if (node === undefined) continue;
      const { limits } = this.state.allocator.preemption.quota(role);
      const part = Math.min(1, ...[...limits].map(([name, limit]) => limit / (node.wanted.get(name) ?? 0) || 1));
      node.wanted = scaled(node.wanted, part);
    }
    this.divide([...tops.values()], Math.max(1, this.sumOfShares([...tops.values()])));
  }

  /**
   * The sum of the dominant shares of sibling roles. It can exceed their parent's share, for example if one role mostly
   * uses cpus and another mostly memory.
   */
  private sumOfShares(siblings: readonly ShareNode[]): number {
    return siblings.reduce((sum, node) => sum + this.shareOf(node), 0);
  }

  /** Computes fair shares: divides `capacity` among sibling roles by weighted max-min fairness, then recurses. */
  private divide(siblings: readonly ShareNode[], capacity: number): void {
    const wants = siblings.map((node) => {
      return { node, share: this.share(node.wanted), weight: this.weightOf(node) };
    });
    let weights = wants.reduce((sum, { weight }) => sum + weight, 0);
    wants.sort((a, b) => a.share / a.weight - b.share / b.weight);
    let left = capacity;
    for (const { node, share, weight } of wants) {
      node.fair = Math.min(share, (left * weight) / Math.max(weights, weight));
      left -= node.fair;
      weights -= weight;
      const own = this.shareOf(node);
      this.divide(node.children, own === 0 ? node.fair : (node.fair * this.sumOfShares(node.children)) / own);
    }
  }
}
