/**
 * The trees of clients, and their DRF order.
 *
 * Clients are paths (`eng/ads`). A path that is both a client and a parent has a virtual leaf named `.` below it. Every
 * node stores the allocations below it by agent, and the number of grants. Shares and orders are computed on demand.
 */
import { MeteError } from '../../src/base/errors.js';
import { compareUtf8 } from '../../src/base/utf8.js';
import { Resources } from '../../src/resources/resources.js';
import { NOTHING, plus, type Amounts } from './amounts.js';
import { NO_WITNESS, type Witness } from './witness.js';

/** The name of the virtual leaf of a client that is also a parent. */
const SELF = '.';

export class SorterNode {
  kind: 'inner' | 'active' | 'inactive';
  children: SorterNode[] = [];
  /** Number of grants to this node and its descendants since its creation. Never decreases. */
  grants = 0;
  /** Allocations of this node and its descendants by agent. */
  held = new Map<string, Resources>();
  /** The path from the root; virtual leaves end with `.`. */
  readonly path: string;
  /** The client of this leaf. */
  readonly client: string;
  /** The sum of `held`, until it changes. */
  private sum: Amounts | null = null;

  constructor(
    readonly name: string,
    readonly parent: SorterNode | null,
    kind: SorterNode['kind'],
  ) {
    this.kind = kind;
    this.path = parent === null || parent.parent === null ? name : `${parent.path}/${name}`;
    this.client = name === SELF && parent !== null ? parent.path : this.path;
  }

  /** The node and all its ancestors, starting with itself. */
  get upwards(): SorterNode[] {
    return this.parent === null ? [this] : [this, ...this.parent.upwards];
  }

  /** Allocated scalars of all agents. Several copies of a shared resource on an agent count once. */
  get quantities(): Amounts {
    this.sum ??= [...this.held.values()].reduce((sum, held) => plus(sum, held.scalarQuantities()), NOTHING);
    return this.sum;
  }

  hold(agentId: string, held: Resources): void {
    this.sum = null;
    if (held.isEmpty) this.held.delete(agentId);
    else this.held.set(agentId, held);
  }

  heldOn(agentId: string): Resources {
    return this.held.get(agentId) ?? Resources.EMPTY;
  }
}

export interface SorterOptions {
  /** Resources that do not count for shares. */
  readonly excludedNames?: readonly string[];
  /** A flat tree: slashes in client names have no meaning. */
  readonly flat?: boolean;
  readonly witness?: Witness;
}

/** Common parts of all sorters: the tree, its clients and allocations, and the totals of agents. */
export abstract class OracleSorter {
  readonly root = new SorterNode('', null, 'inner');
  private readonly weights = new Map<string, number>();
  private readonly agentTotals = new Map<string, Amounts>();
  /** The sum of `agentTotals`, until it changes. */
  private sum: Amounts | null = null;

  protected readonly note: Witness;

  constructor(private readonly options: SorterOptions = {}) {
    this.note = options.witness ?? NO_WITNESS;
  }

  /** Active clients in order. `salt` determines a random order. */
  abstract sort(salt?: number): string[];

  /** Adds an inactive client. */
  add(client: string): void {
    if (this.contains(client)) {
      const reason = 'is a client already';
      throw new MeteError('ALREADY_EXISTS', { field: 'client', value: client, reason, hint: 'add it once' });
    }
    let node = this.root;
    for (const name of this.options.flat === true ? [client] : client.split('/')) {
      if (node.kind !== 'inner') {
        giveOwnLeaf(node);
        this.note('virtual leaf made');
      }
      let child = node.children.find((other) => other.name === name);
      if (child === undefined) {
        child = new SorterNode(name, node, 'inner');
        node.children.push(child);
      }
      node = child;
    }
    if (node.children.length === 0) node.kind = 'inactive';
    else node.children.push(new SorterNode(SELF, node, 'inactive'));
  }

  /** Removes a client and its allocations. */
  remove(client: string): void {
    const leaf = this.leaf(client);
    const held = [...leaf.held];
    if (leaf.kind === 'inactive') this.note('inactive leaf removed');
    if (leaf.grants > 0) this.note('leaf with grants removed');
    for (const node of leaf.upwards) {
      for (const [agentId, resources] of held) node.hold(agentId, node.heldOn(agentId).minus(resources));
      if (node.parent === null) continue;
      if (node === leaf || (node.kind === 'inner' && node.children.length === 0)) {
        node.parent.children = node.parent.children.filter((child) => child !== node);
      } else {
        if (takeBackOwnLeaf(node)) this.note('virtual leaf collapsed');
      }
    }
  }

  activate(client: string): void {
    this.leaf(client).kind = 'active';
  }

  deactivate(client: string): void {
    this.leaf(client).kind = 'inactive';
  }

  /** Sets the weight of a path, which need not exist yet. */
  updateWeight(path: string, weight: number): void {
    this.weights.set(path, weight);
  }

  /** Adds an allocation and one grant to the client and its ancestors. */
  allocated(client: string, agentId: string, resources: Resources): void {
    for (const node of this.leaf(client).upwards) {
      node.hold(agentId, node.heldOn(agentId).plus(resources));
      node.grants++;
    }
  }

  /** Removes an allocation from the client and its ancestors. The number of grants does not change. */
  unallocated(client: string, agentId: string, resources: Resources): void {
    this.update(client, agentId, resources, Resources.EMPTY);
  }

  /** Converts allocated resources; this is not a grant. */
  update(client: string, agentId: string, before: Resources, after: Resources): void {
    const leaf = this.leaf(client);
    if (!leaf.heldOn(agentId).contains(before)) {
      const reason = `are not held by ${client} on ${agentId}`;
      throw new MeteError('NOT_HELD', { field: 'resources', value: before.toString(), reason, hint: 'take less' });
    }
    for (const node of leaf.upwards) node.hold(agentId, node.heldOn(agentId).minus(before).plus(after));
  }

  addAgent(agentId: string, scalars: Amounts): void {
    this.agentTotals.set(agentId, scalars);
    this.sum = null;
  }

  removeAgent(agentId: string): void {
    this.agentTotals.delete(agentId);
    this.sum = null;
  }

  contains(client: string): boolean {
    return this.leaves(this.root).some((leaf) => leaf.client === client);
  }

  get count(): number {
    return this.leaves(this.root).length;
  }

  clients(): string[] {
    return this.leaves(this.root).map((leaf) => leaf.client);
  }

  /** The allocation of a client on an agent. */
  allocation(client: string, agentId: string): Resources {
    return this.leaf(client).heldOn(agentId);
  }

  /** The agents with allocations of a client. */
  allocationAgents(client: string): string[] {
    return [...this.leaf(client).held.keys()];
  }

  /** Allocated scalars of a client, or of all clients (null). */
  allocationQuantities(client: string | null): Amounts {
    return client === null ? this.root.quantities : this.leaf(client).quantities;
  }

  /** The dominant share of each client. */
  shares(): Record<string, number> {
    return Object.fromEntries(this.leaves(this.root).map((leaf) => [leaf.client, this.shareOf(leaf)]));
  }

  /** Number of grants of a client. */
  grants(client: string): number {
    return this.leaf(client).grants;
  }

  /** Number of grants of a path and its descendants. */
  grantsBelow(path: string): number {
    return this.nodes(this.root).find((node) => node.path === path)?.grants ?? 0;
  }

  /** The weighted dominant share. */
  shareOf(node: SorterNode): number {
    return this.dominantShareOf(node) / this.weightOf(node);
  }

  /** The largest fraction of any resource allocated to the node and its descendants. */
  protected dominantShareOf(node: SorterNode): number {
    const { totals } = this;
    if (totals.size === 0) this.note('cluster without anything');
    for (const name of node.quantities.keys()) if (!totals.has(name)) this.note('held of a kind without total');
    if (node.kind === 'inner' && this.weightOf(node) !== 1) this.note('weight of an inner node counts');
    return this.largestFraction(node.quantities);
  }

  largestFraction(amounts: Amounts): number {
    let share = 0;
    for (const [name, totalMilli] of this.totals) {
      if (!this.isFair(name)) continue;
      share = Math.max(share, (amounts.get(name) ?? 0) / totalMilli);
    }
    return share;
  }

  weightOf(node: SorterNode): number {
    return this.weights.get(node.path) ?? 1;
  }

  leaf(client: string): SorterNode {
    const leaf = this.leaves(this.root).find((node) => node.client === client);
    if (leaf !== undefined) return leaf;
    throw new MeteError('UNKNOWN_CLIENT', { field: 'client', value: client, reason: 'is no client', hint: 'add it' });
  }

  /** The total of all agents. */
  get totals(): Amounts {
    this.sum ??= [...this.agentTotals.values()].reduce(plus, NOTHING);
    return this.sum;
  }

  /** Whether a kind counts for shares. */
  protected isFair(name: string): boolean {
    return this.options.excludedNames?.includes(name) !== true;
  }

  private leaves(below: SorterNode): SorterNode[] {
    return this.nodes(below).filter((node) => node.kind !== 'inner');
  }

  /** All descendants, each before its own. */
  protected nodes(below: SorterNode, found: SorterNode[] = []): SorterNode[] {
    for (const child of below.children) {
      found.push(child);
      this.nodes(child, found);
    }
    return found;
  }
}

/** Turns a leaf into an inner node with a virtual leaf, which gets its state, allocations and grants. */
function giveOwnLeaf(node: SorterNode): void {
  const own = new SorterNode(SELF, node, node.kind);
  own.held = new Map(node.held);
  own.grants = node.grants;
  node.kind = 'inner';
  node.children = [own];
}

/** Turns an inner node with only a virtual leaf back into a leaf. The grants of the inner node are kept. */
function takeBackOwnLeaf(node: SorterNode): boolean {
  const only = node.children[0];
  if (node.children.length !== 1 || only === undefined || only.name !== SELF) return false;
  node.kind = only.kind;
  node.children = [];
  return true;
}

/** Orders clients by ascending dominant share. */
export class OracleDrfSorter extends OracleSorter {
  /** Siblings are ordered by share, grants and name; inner nodes by their own share. */
  sort(): string[] {
    return this.sortBelow(this.root);
  }

  private compare(a: SorterNode, b: SorterNode): number {
    const share = this.shareOf(a);
    const byShare = share - this.shareOf(b);
    if (byShare !== 0) return byShare;
    this.note('equal shares');
    if (share > 0) this.note('equal shares above zero');
    if (a.grants !== b.grants) return a.grants - b.grants;
    this.note('equal shares and grants');
    return compareUtf8(a.path, b.path);
  }

  private sortBelow(node: SorterNode): string[] {
    if (node.kind === 'active') return [node.client];
    return [...node.children].sort((a, b) => this.compare(a, b)).flatMap((child) => this.sortBelow(child));
  }
}
