/**
 * The sorters: a forest of nodes ordered by weighted dominant share. Tree 0 holds the roles, and each role has another
 * tree for its frameworks. Twin of native/core/sorter_forest.
 *
 * Siblings have a total order: by share, grants, label and node number. Each internal node keeps its active children in
 * an array ordered by the keys stored at the last refresh. A change only marks the child stale; the next refresh moves
 * the stale children (binary search by old key, then by new key), so a change costs O(log n) comparisons and one block
 * move. A walk over the children that is in progress still sees the old order. Keys are never NaN; only shares may be
 * infinite.
 */
import { grown } from './grown.js';
import { HierarchicalShares, ROLES } from './hierarchical-shares.js';
import { NodeState } from './opcodes.js';
import { RadixSort } from './radix-sort.js';
import { compareSiblings, weightedShare } from './share-order.js';

const NO_ORDER = new Int32Array(0);

/** Above this number of children, `subarray` removes the first one faster than `copyWithin` does. */
const LONG_ORDER = 1024;

/** More leaves than this are copied faster as a block than one by one. */
const COPIED_AT_ONCE = 32;

/** The maximum depth of a tree. It is limited because walks over a tree are recursive. */
export const MAX_DEPTH = 1024;

/** For up to this many children, a loop moves them faster than a call of `copyWithin`. */
const SHORT_MOVE = 32;

/** Moves a child to another position, and shifts the children in between by one. */
function move(order: Int32Array, from: number, to: number): void {
  const node = order[from]!;
  const step = to > from ? 1 : -1;
  if (Math.abs(to - from) <= SHORT_MOVE) for (let at = from; at !== to; at += step) order[at] = order[at + step]!;
  else if (to > from) order.copyWithin(from, from + 1, to + 1);
  else order.copyWithin(to + 1, to, from);
  order[to] = node;
}

export class SorterForest {
  readonly kinds: number;
  readonly incremental: boolean;
  sorts = 0;
  parent = new Int32Array(0);
  /** The depth of a node; 0 for a root. */
  depth = new Int32Array(0);
  state = new Uint8Array(0);
  weight = new Float64Array(0);
  label = new Float64Array(0);
  /** The node's past use, which is added to its dominant share. */
  usage = new Float64Array(0);
  share = new Float64Array(0);
  keyGrants = new Float64Array(0);
  private keyLabel = new Float64Array(0);
  grants = new Float64Array(0);
  allocation = new Float64Array(0);
  private ordered = new Uint8Array(0);
  private stale = new Uint8Array(0);
  private order: Int32Array[] = [];
  private orderLength = new Int32Array(0);
  private readonly staleChildren: number[][] = [];
  private sortedAtTotals = new Float64Array(0);
  private childTotal = new Int32Array(0);
  /** The number of children that are not leaves. */
  private internalChildren = new Int32Array(0);
  readonly totals: Float64Array;
  readonly unfairKinds: Uint8Array;
  private totalsVersion = 1;
  private readonly radixSort = new RadixSort();
  /** Incremented when nodes, states, weights or labels change. Shuffles then collect their leaves again. */
  structureVersion = 0;
  /** Computes the shares in the tree of roles if that tree is ordered by H-DRF; otherwise null. */
  private readonly hierarchy: HierarchicalShares | null;

  constructor(kinds: number, incremental: boolean, hierarchical: boolean) {
    this.kinds = kinds;
    this.incremental = incremental;
    this.hierarchy = hierarchical ? new HierarchicalShares(this) : null;
    this.totals = new Float64Array(kinds);
    this.unfairKinds = new Uint8Array(kinds);
  }

  /** All node ids are below the capacity. */
  get capacity(): number {
    return this.parent.length;
  }

  exists(node: number): boolean {
    return node >= 0 && node < this.capacity && this.state[node] !== NodeState.FREE;
  }

  isRoot(node: number): boolean {
    return this.exists(node) && this.parent[node]! < 0;
  }

  private reserve(node: number): void {
    const old = this.capacity;
    if (node < old) return;
    const size = Math.max(16, old * 2, node + 1);
    this.parent = grown(Int32Array, this.parent, size);
    this.depth = grown(Int32Array, this.depth, size);
    this.state = grown(Uint8Array, this.state, size);
    this.weight = grown(Float64Array, this.weight, size);
    this.label = grown(Float64Array, this.label, size);
    this.usage = grown(Float64Array, this.usage, size);
    this.share = grown(Float64Array, this.share, size);
    this.keyGrants = grown(Float64Array, this.keyGrants, size);
    this.keyLabel = grown(Float64Array, this.keyLabel, size);
    this.grants = grown(Float64Array, this.grants, size);
    this.allocation = grown(Float64Array, this.allocation, size * this.kinds);
    this.ordered = grown(Uint8Array, this.ordered, size);
    this.stale = grown(Uint8Array, this.stale, size);
    this.orderLength = grown(Int32Array, this.orderLength, size);
    this.childTotal = grown(Int32Array, this.childTotal, size);
    this.internalChildren = grown(Int32Array, this.internalChildren, size);
    this.sortedAtTotals = grown(Float64Array, this.sortedAtTotals, size);
    for (let i = old; i < size; i++) {
      this.order.push(NO_ORDER);
      this.staleChildren.push([]);
    }
    this.hierarchy?.reserve(size);
  }

  totalsChanged(): void {
    this.totalsVersion++;
    this.hierarchy?.invalidateAll();
  }

  addNode(node: number, parent: number, label: number, state: number, weight: number): void {
    this.reserve(node);
    this.parent[node] = parent;
    this.depth[node] = parent < 0 ? 0 : this.depth[parent]! + 1;
    this.state[node] = state;
    this.weight[node] = weight;
    this.label[node] = label;
    this.usage[node] = 0;
    this.share[node] = 0;
    this.keyGrants[node] = 0;
    this.keyLabel[node] = label;
    this.grants[node] = 0;
    this.allocation.fill(0, node * this.kinds, (node + 1) * this.kinds);
    this.ordered[node] = 0;
    this.stale[node] = 0;
    this.orderLength[node] = 0;
    this.staleChildren[node]!.length = 0;
    this.sortedAtTotals[node] = 0;
    this.childTotal[node] = 0;
    this.hierarchy?.add(node, parent);
    this.structureVersion++;
    if (parent < 0) return;
    this.childTotal[parent]!++;
    this.countInternal(node, 1);
    this.touch(node);
  }

  private countInternal(node: number, sign: number): void {
    const parent = this.parent[node]!;
    if (parent >= 0 && this.state[node] === NodeState.INTERNAL) this.internalChildren[parent]! += sign;
  }

  removeNode(node: number): void {
    const parent = this.parent[node]!;
    if (parent >= 0) {
      this.childTotal[parent]!--;
      this.countInternal(node, -1);
      this.invalidateAncestors(node);
      if (this.ordered[node] === 1) this.takeOut(parent, node);
      if (this.stale[node] === 1) {
        const list = this.staleChildren[parent]!;
        list.splice(list.indexOf(node), 1);
        this.stale[node] = 0;
      }
    }
    this.hierarchy?.remove(node, parent);
    this.structureVersion++;
    this.state[node] = NodeState.FREE;
    this.order[node] = NO_ORDER;
    this.orderLength[node] = 0;
  }

  setState(node: number, state: number): void {
    if (this.state[node] === state) return;
    this.countInternal(node, -1);
    this.state[node] = state;
    this.countInternal(node, 1);
    this.structureVersion++;
    if (this.parent[node]! >= 0) this.touch(node);
  }

  setWeight(node: number, weight: number): void {
    this.weight[node] = weight;
    this.structureVersion++;
    if (this.parent[node]! >= 0) this.touch(node);
  }

  setLabel(node: number, label: number): void {
    this.label[node] = label;
    this.structureVersion++;
    if (this.parent[node]! >= 0) this.touch(node);
  }

  setUsage(node: number, usage: number): void {
    this.usage[node] = usage;
    if (this.parent[node]! >= 0) this.touch(node);
  }

  /** The number of a node's children, whether active or not. */
  childrenOf(node: number): number {
    return this.childTotal[node]!;
  }

  /** Marks a node whose key or state may have changed since the last refresh of its parent. */
  touch(node: number): void {
    this.markStale(node);
    this.invalidateAncestors(node);
  }

  private markStale(node: number): void {
    if (this.stale[node] === 1) return;
    this.stale[node] = 1;
    this.staleChildren[this.parent[node]!]!.push(node);
  }

  /**
   * Invalidates the shares of the node's ancestors under H-DRF, where a node's share depends on all its descendants.
   */
  private invalidateAncestors(node: number): void {
    if (this.hierarchy?.has(node) !== true) return;
    for (let above = this.parent[node]!; above >= 0 && this.hierarchy.invalidate(above); above = this.parent[above]!) {
      if (this.parent[above]! >= 0) this.markStale(above);
    }
  }

  /** Adds amounts (`vector[at, at + kinds)`) and grants to a node and its ancestors. */
  allocate(leaf: number, vector: Float64Array, at: number, grants: number): void {
    for (let node = leaf; node >= 0; node = this.parent[node]!) this.adjust(node, vector, at, grants);
  }

  /** Adds amounts and grants to one node, not to its ancestors. */
  adjust(node: number, vector: Float64Array, at: number, grants: number): void {
    const { kinds, allocation } = this;
    for (let k = 0, i = node * kinds; k < kinds; k++, i++) allocation[i]! += vector[at + k]!;
    this.grants[node]! += grants;
    if (this.parent[node]! >= 0) this.touch(node);
  }

  /** Copies the amounts and grants of one node to another. */
  copy(from: number, to: number): void {
    const { kinds } = this;
    this.allocation.copyWithin(to * kinds, from * kinds, (from + 1) * kinds);
    this.grants[to] = this.grants[from]!;
    if (this.parent[to]! >= 0) this.touch(to);
  }

  /**
   * Under H-DRF, invalidates all shares if the set of exhausted kinds has changed. It must not be called during a walk,
   * whose order must not change.
   */
  checkSaturation(): void {
    if (this.hierarchy?.updateSaturated() === true) this.totalsVersion++;
  }

  /** Computes the node's weighted dominant share. The stored `share` may differ, because only a refresh updates it. */
  currentShare(node: number): number {
    if (this.hierarchy?.has(node) === true) return this.hierarchy.share(node);
    const { kinds, totals, allocation, unfairKinds } = this;
    let share = 0;
    for (let k = 0, i = node * kinds; k < kinds; k++, i++) {
      const total = totals[k]!;
      if (total > 0 && unfairKinds[k] === 0) {
        const ratio = allocation[i]! / total;
        if (ratio > share) share = ratio;
      }
    }
    return weightedShare(share, this.usage[node]!, this.weight[node]!);
  }

  protected rekey(node: number): void {
    this.share[node] = this.currentShare(node);
    this.keyGrants[node] = this.grants[node]!;
    this.keyLabel[node] = this.label[node]!;
  }

  /** Whether `a` comes before `b`, according to their stored keys. */
  before(a: number, b: number): boolean {
    const { share, keyGrants, keyLabel } = this;
    const order = compareSiblings(share[a]!, keyGrants[a]!, share[b]!, keyGrants[b]!);
    if (order !== 0) return order < 0;
    if (keyLabel[a]! !== keyLabel[b]!) return keyLabel[a]! < keyLabel[b]!;
    return a < b;
  }

  protected readonly inOrder = (a: number, b: number): boolean => this.before(a, b);

  /** Index of the first of `order[low, high)` that does not come before `node`; `high` if all do. */
  private lowerBound(order: Int32Array, low: number, high: number, node: number): number {
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.before(order[middle]!, node)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * The position of a child in its parent's order. The first position is tested first, because that child changes most
   * often.
   */
  placeOf(parent: number, node: number): number {
    const order = this.order[parent]!;
    return order[0] === node ? 0 : this.lowerBound(order, 1, this.orderLength[parent]!, node);
  }

  private takeOut(parent: number, node: number): void {
    const order = this.order[parent]!;
    const length = this.orderLength[parent]!;
    const at = this.placeOf(parent, node);
    if (at === 0 && length > LONG_ORDER) this.order[parent] = order.subarray(1);
    else order.copyWithin(at, at + 1, length);
    this.orderLength[parent] = length - 1;
    this.ordered[node] = 0;
  }

  private putIn(parent: number, node: number): void {
    const length = this.orderLength[parent]!;
    let order = this.order[parent]!;
    if (order.length === length) this.order[parent] = order = grown(Int32Array, order, length * 2 || 4);
    const at = this.lowerBound(order, 0, length, node);
    order.copyWithin(at + 1, at, length);
    order[at] = node;
    this.orderLength[parent] = length + 1;
    this.ordered[node] = 1;
  }

  /** Moves a child to the position of its new key, with one block move. */
  private reposition(parent: number, node: number): void {
    const order = this.order[parent]!;
    const length = this.orderLength[parent]!;
    const from = this.placeOf(parent, node);
    this.rekey(node);
    if (from === 0 && length > LONG_ORDER && this.before(order[length >> 1]!, node)) {
      this.takeOut(parent, node);
      this.putIn(parent, node);
    } else if (from + 1 < length && this.before(order[from + 1]!, node)) {
      // A node often moves to the last position, for example when equal frameworks are offered equal agents in turn.
      const isLast = this.before(order[length - 1]!, node);
      const to = isLast ? length - 1 : this.lowerBound(order, from + 1, length, node) - 1;
      move(order, from, to);
    } else {
      if (from === 0 || this.before(order[from - 1]!, node)) return;
      move(order, from, this.lowerBound(order, 0, from, node));
    }
  }

  /** Brings the parent's order up to date. REQUIRES: no walk over this parent's children is in progress. */
  private refresh(parent: number): void {
    if (parent === ROLES) this.checkSaturation();
    const stale = this.staleChildren[parent]!;
    const totalsMoved = this.sortedAtTotals[parent] !== this.totalsVersion;
    if (!totalsMoved && stale.length === 0 && this.incremental) return;
    if (this.isOnlyChild(parent, stale)) {
      // An only child needs no sorting; usually it is the single role of a cluster after a grant. Its key may stay out
      // of date, because a second child causes a complete sort.
      this.sorts++;
      this.stale[stale.pop()!] = 0;
      this.sortedAtTotals[parent] = this.totalsVersion;
      return;
    }
    if (totalsMoved || !this.incremental || stale.length * 8 > this.orderLength[parent]!) {
      this.resort(parent);
      return;
    }
    for (const node of stale) {
      this.stale[node] = 0;
      const listed = this.state[node] !== NodeState.INACTIVE;
      if (this.ordered[node] === 1 && listed) {
        this.reposition(parent, node);
      } else if (this.ordered[node] === 1) {
        this.takeOut(parent, node);
      } else if (listed) {
        this.rekey(node);
        this.putIn(parent, node);
      }
    }
    // Pop the entries, because setting the length to 0 would free the array's storage.
    while (stale.length > 0) stale.pop();
  }

  /** Whether the parent has one ordered child, and nothing but that child's key has changed. */
  private isOnlyChild(parent: number, stale: readonly number[]): boolean {
    if (this.orderLength[parent] !== 1 || stale.length !== 1 || this.hierarchy !== null) return false;
    return this.ordered[stale[0]!] === 1 && this.state[stale[0]!] !== NodeState.INACTIVE;
  }

  /** Recomputes every key of a parent's children and sorts them. */
  private resort(parent: number): void {
    this.sorts++;
    const stale = this.staleChildren[parent]!;
    const needed = this.orderLength[parent]! + stale.length;
    if (this.order[parent]!.length < needed) this.order[parent] = grown(Int32Array, this.order[parent]!, needed);
    const order = this.order[parent]!;
    let length = 0;
    for (let i = 0; i < this.orderLength[parent]!; i++) {
      const node = order[i]!;
      if (this.state[node] === NodeState.INACTIVE) this.ordered[node] = 0;
      else order[length++] = node;
    }
    for (const node of stale) {
      this.stale[node] = 0;
      if (this.ordered[node] === 0 && this.state[node] !== NodeState.INACTIVE) {
        this.ordered[node] = 1;
        order[length++] = node;
      }
    }
    stale.length = 0;
    this.orderLength[parent] = length;
    this.sortedAtTotals[parent] = this.totalsVersion;
    for (let i = 0; i < length; i++) this.rekey(order[i]!);
    this.sortOrder(order, length);
  }

  /** Sorts nodes by their stored keys. The order is total, so all algorithms have the same result. */
  protected sortOrder(order: Int32Array, length: number): void {
    this.radixSort.sort(order, length, this.share, this.inOrder);
  }

  /**
   * Refreshes the parent's order, and returns its active children. The first `childCount(parent)` entries are valid,
   * until the next refresh.
   */
  children(parent: number): Int32Array {
    this.refresh(parent);
    return this.order[parent]!;
  }

  childCount(parent: number): number {
    return this.orderLength[parent]!;
  }

  /** Writes the active leaves below `root` in order into `out` from `length` on; returns the new length. */
  listLeaves(root: number, out: Int32Array, length: number): number {
    const children = this.children(root);
    const count = this.childCount(root);
    if (this.internalChildren[root] === 0 && count > COPIED_AT_ONCE && length + count <= out.length) {
      out.set(children.subarray(0, count), length);
      return length + count;
    }

    for (let i = 0; i < count; i++) {
      const node = children[i]!;
      if (this.state[node] === NodeState.ACTIVE) out[length++] = node;
      else length = this.listLeaves(node, out, length);
    }
    return length;
  }
}
