/**
 * What roles will hold once the running preemptions are complete, and their fair shares. A search for victims changes
 * the amounts as it goes.
 */
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { governed } from '../../../allocator/preemption/loads.js';
import { ancestors, topLevelRole } from '../../../resources/role-name.js';
import type { MasterState } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import type { Preemption } from './model.js';

type Amounts = Map<string, number>;

/** A node of the role tree. The clients of a role itself are a leaf below it, as in the role sorter. */
export interface ShareNode {
  readonly weight: number;
  readonly children: ShareNode[];
  readonly held: Amounts;
  /** With the stated demand. */
  wanted: Quantities;
  /** The dominant share that it would have if all nodes got the same by weight, but no more than they want. */
  fair: number;
}

export function scaled(amounts: Quantities, factor: number): Quantities {
  return new Map([...amounts].map(([name, milli]) => [name, milli * factor]));
}

function addTo(sum: Amounts, amounts: Quantities, sign: number): void {
  for (const [name, milli] of amounts) sum.set(name, (sum.get(name) ?? 0) + sign * milli);
}

export class Ledger {
  /** The totals of the resources that count for shares. */
  private readonly totals: Quantities;
  private readonly nodes = new Map<string, ShareNode>();
  private readonly root: ShareNode = { weight: 1, children: [], held: new Map(), wanted: NO_QUANTITIES, fair: 1 };
  private readonly chains = new Map<string, readonly ShareNode[]>();
  private readonly consumption = new Map<string, Amounts>();

  /** `waiting`: what the waiting requests of each role need; null if fair shares are not needed. */
  constructor(
    private readonly state: MasterState,
    running: Iterable<Preemption>,
    waiting: ReadonlyMap<string, Quantities> | null,
  ) {
    const calls = state.allocator.preemption;
    const excluded = state.settings.allocator.fairSharingExcludedResourceNames ?? [];
    const totals = [...state.counters.total.nonRevocable];
    this.totals = new Map(totals.filter(([name, milli]) => milli > 0 && !excluded.includes(name)));
    for (const [role, amounts] of calls.consumption()) this.consumption.set(role, new Map(amounts));
    if (waiting !== null) this.countShares(calls.heldByRoles(), waiting);
    for (const { claim, places, victims } of running) {
      for (const { room, held } of places) this.change(claim.role, room.minus(held), 1);
      for (const task of victims.flatMap(({ tasks }) => tasks)) {
        if (task.agent !== null && !hasReleasedResources(task.state)) this.change(task.role, task.resources, -1);
      }
    }
  }

  /** Adds resources to a role, or subtracts them with -1. */
  change(role: string, resources: Resources, sign: 1 | -1): void {
    for (const { held } of this.chainOf(role)) addTo(held, resources.scalarQuantities(), sign);
    const consumed = this.consumption.get(topLevelRole(role));
    if (consumed !== undefined) addTo(consumed, governed(resources), sign);
  }

  /** By resource: how much the top-level role above this role consumes less than it is guaranteed. */
  belowGuarantee(role: string): Quantities {
    const top = topLevelRole(role);
    const consumed = this.consumption.get(top);
    if (!this.state.quotas.has(top)) return NO_QUANTITIES;
    const { guarantees } = this.state.allocator.preemption.quota(top);
    return new Map([...guarantees].map(([name, milli]) => [name, milli - (consumed?.get(name) ?? 0)]));
  }

  /** The nodes from the top-level role down to the leaf of a role; none without fair shares. */
  chainOf(role: string): readonly ShareNode[] {
    return this.chains.get(role) ?? [];
  }

  /** The dominant share of amounts, after `factor` times `more` are added. */
  share(amounts: Quantities, more: Quantities = NO_QUANTITIES, factor = 1): number {
    let most = 0;
    for (const [name, total] of this.totals) {
      most = Math.max(most, ((amounts.get(name) ?? 0) + factor * (more.get(name) ?? 0)) / total);
    }
    return most;
  }

  private countShares(held: ReadonlyMap<string, Quantities>, waiting: ReadonlyMap<string, Quantities>): void {
    for (const [role, amounts] of held) {
      const wanted = addQuantities(amounts, waiting.get(role) ?? NO_QUANTITIES);
      let parent = this.root;
      const paths = [...ancestors(role).reverse(), role, `${role}/.`];
      const chain = paths.map((path) => (parent = this.nodeAt(path, parent)));
      this.chains.set(role, chain);
      for (const node of chain) {
        addTo(node.held, amounts, 1);
        node.wanted = addQuantities(node.wanted, wanted);
      }
    }
    for (const role of this.state.quotas.keys()) {
      const node = this.nodes.get(role);
      if (node === undefined) continue;
      const { limits } = this.state.allocator.preemption.quota(role);
      const part = Math.min(1, ...[...limits].map(([name, limit]) => limit / (node.wanted.get(name) ?? 0) || 1));
      node.wanted = scaled(node.wanted, part);
    }
    this.divide(this.root, Math.max(1, this.sumOfShares(this.root)));
  }

  private nodeAt(path: string, parent: ShareNode): ShareNode {
    let node = this.nodes.get(path);
    if (node !== undefined) return node;
    const weight = this.state.weights.get(path) ?? 1;
    this.nodes.set(path, (node = { weight, children: [], held: new Map(), wanted: NO_QUANTITIES, fair: 0 }));
    parent.children.push(node);
    return node;
  }

  /** More than the node's own share if its children have different dominant resources. */
  private sumOfShares({ children }: ShareNode): number {
    return children.reduce((sum, { held }) => sum + this.share(held), 0);
  }

  /** Weighted max-min fairness among the children of a node. */
  private divide({ children }: ShareNode, capacity: number): void {
    const wants = children.map((node) => ({ node, share: this.share(node.wanted) }));
    wants.sort((a, b) => a.share / a.node.weight - b.share / b.node.weight);
    let left = capacity;
    let weights = children.reduce((sum, { weight }) => sum + weight, 0);
    for (const { node, share } of wants) {
      node.fair = Math.min(share, (left * node.weight) / Math.max(weights, node.weight));
      left -= node.fair;
      weights -= node.weight;
      const own = this.share(node.held);
      this.divide(node, own === 0 ? node.fair : (node.fair * this.sumOfShares(node)) / own);
    }
  }
}
