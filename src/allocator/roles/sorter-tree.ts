/**
 * Maps the paths of a sorter's clients to a tree of nodes in the engine.
 *
 * A path `a/b` is a leaf below an internal node `a`. A client that is also a parent has a virtual leaf named `.` below
 * its own node, so that it competes with its children; when the children are removed, the leaf merges back. The engine
 * orders siblings by numeric labels, which follow the byte order of their names. Labels have gaps, so that adding a
 * sibling rarely renumbers the others.
 */
import { insertionPoint } from '../../base/insertion-point.js';
import { compareUtf8 } from '../../base/utf8.js';
import { NodeState } from '../engine/opcodes.js';
import type { EngineProgram } from '../program/program.js';

const LABEL_GAP = 2 ** 32;
const RUN_PARTS = 16;
export const VIRTUAL_LEAF = '.';

export interface TreeNode {
  id: number;
  readonly name: string;
  readonly parent: TreeNode | null;
  /** Sorted by the bytes of the names. */
  readonly children: TreeNode[];
  state: number;
  label: number;
}

/** An engine accepts a new id that is at least this far beyond the ids it already knows. */
const KNOWN_AT_ONCE = 4096;

/** Allocates small integers and reuses released ones. */
export class Ids {
  private readonly free: number[] = [];
  private next = 0;

  take(): number {
    return this.free.pop() ?? this.next++;
  }

  /**
   * Takes `count` ids. It avoids `map`, whose arrays change their V8 element kind once it is optimized, which forces
   * all loops over them to be compiled again.
   */
  takeMany(count: number): number[] {
    const ids = new Array<number>(count);
    for (let i = 0; i < count; i++) ids[i] = this.take();
    return ids;
  }

  giveBack(id: number): void {
    this.free.push(id);
  }

  /**
   * Prepares a new engine for these ids. An engine rejects an id far beyond those it knows, which can happen if many
   * smaller ids are free. So this steps up through the range; `useOnce` must add and remove an object with the given
   * id.
   */
  makeKnown(useOnce: (id: number) => void): void {
    for (let id = KNOWN_AT_ONCE - 1; id < this.next; id = 2 * id + KNOWN_AT_ONCE) useOnce(id);
  }
}

export class SorterTree {
  readonly root: TreeNode;
  /** A counter that increases whenever a leaf is added or removed, or a weight is set. */
  version = 0;
  /** The largest weight that a node has ever had. */
  largestWeight = 1;
  private readonly leaves = new Map<string, TreeNode>();
  private lastAdded: TreeNode | null = null;
  private readonly weights = new Map<string, number>();

  constructor(
    private program: EngineProgram,
    private readonly ids: Ids,
    private readonly hierarchical: boolean,
  ) {
    this.root = { id: ids.take(), name: '', parent: null, children: [], state: NodeState.INTERNAL, label: 0 };
    program.addNode(this.root.id, -1, 0, NodeState.INTERNAL, 1);
  }

  /** Adds an inactive leaf. REQUIRES: there is no leaf for this path. */
  add(path: string): TreeNode {
    this.version++;
    const slash = this.hierarchical && path.includes('/') ? path.lastIndexOf('/') : -1;
    const parent = slash < 0 ? this.root : this.addParents(path.slice(0, slash));
    const name = path.slice(slash + 1);

    const at = this.placeOf(parent.children, name);
    const next = parent.children[at];
    const leaf =
      next?.name === name
        ? this.addChild(next, VIRTUAL_LEAF, null, NodeState.INACTIVE)
        : this.addChild(parent, name, path, NodeState.INACTIVE, at);
    this.leaves.set(path, leaf);
    return leaf;
  }

  /** Makes a path and all its ancestors internal nodes, creating them if needed. Returns the node of the path. */
  private addParents(path: string): TreeNode {
    let node = this.root;
    let prefix = '';
    for (const name of path.split('/')) {
      prefix = prefix === '' ? name : `${prefix}/${name}`;
      const child = this.childOf(node, name);
      if (child === undefined) node = this.addChild(node, name, prefix, NodeState.INTERNAL);
      else node = this.makeParent(child, prefix);
    }
    return node;
  }

  /** Turns a leaf into an internal node, with a virtual leaf for its client. */
  private makeParent(node: TreeNode, path: string): TreeNode {
    if (node.state === NodeState.INTERNAL) return node;
    const { state } = node;
    node.state = NodeState.INTERNAL;
    this.program.setNodeState(node.id, NodeState.INTERNAL);
    const virtual = this.addChild(node, VIRTUAL_LEAF, null, state);
    this.program.copyNode(node.id, virtual.id);
    this.leaves.set(path, virtual);
    return node;
  }

  /** Removes a leaf and its empty parents. REQUIRES: nothing is allocated to it. */
  remove(path: string): void {
    this.version++;
    let node: TreeNode | null = this.leafOf(path);
    this.leaves.delete(path);
    let at = path;
    while (node !== null && node.parent !== null) {
      const { parent }: TreeNode = node;
      const isVirtual: boolean = node.name === VIRTUAL_LEAF && this.hierarchical;
      if (node.children.length === 0 && (node.state === NodeState.INTERNAL || !this.leaves.has(at))) {
        this.removeChild(parent, node);
      } else if (node.children.length === 1 && node.children[0]!.name === VIRTUAL_LEAF) {
        this.mergeVirtual(node, at);
      }
      if (!isVirtual) at = at.slice(0, Math.max(0, at.lastIndexOf('/')));
      node = parent;
    }
  }

  /** Merges a lone virtual leaf back into its node. */
  private mergeVirtual(node: TreeNode, path: string): void {
    const virtual = node.children[0]!;
    this.removeChild(node, virtual);
    node.state = virtual.state;
    this.program.setNodeState(node.id, virtual.state);
    this.leaves.set(path, node);
  }

  private removeChild(parent: TreeNode, child: TreeNode): void {
    parent.children.splice(parent.children.indexOf(child), 1);
    this.program.removeNode(child.id);
    this.ids.giveBack(child.id);
  }

  /**
   * Adds a node. `path` is null for a virtual leaf, whose weight is 1. `place` is its index among siblings, if known.
   */
  private addChild(parent: TreeNode, name: string, path: string | null, state: number, place?: number): TreeNode {
    const siblings = parent.children;
    const at = place ?? this.placeOf(siblings, name);
    const node: TreeNode = { id: this.ids.take(), name, parent, children: [], state, label: 0 };
    siblings.splice(at, 0, node);
    const before = at === 0 ? 0 : siblings[at - 1]!.label;
    const after = at === siblings.length - 1 ? before + 2 * LABEL_GAP : siblings[at + 1]!.label;
    // Names often arrive in ascending order. Halving the gap each time would exhaust it after 50, so take less of it.
    const isInRun = at > 0 && siblings[at - 1] === this.lastAdded;
    node.label = before + (after - before) / (isInRun ? RUN_PARTS : 2);
    this.lastAdded = node;
    const crowded = !(node.label > before && node.label < after) || node.label > 2 ** 50;
    if (crowded) siblings.forEach((sibling, i) => (sibling.label = (i + 1) * LABEL_GAP));
    const weight = path === null ? 1 : (this.weights.get(path) ?? 1);
    this.program.addNode(node.id, parent.id, node.label, state, weight);
    if (crowded) for (const sibling of siblings) this.program.setNodeLabel(sibling.id, sibling.label);
    return node;
  }

  private placeOf(siblings: readonly TreeNode[], name: string): number {
    return insertionPoint(siblings, (sibling) => compareUtf8(sibling.name, name) < 0);
  }

  private childOf(node: TreeNode, name: string): TreeNode | undefined {
    const child = node.children[this.placeOf(node.children, name)];
    return child?.name === name ? child : undefined;
  }

  has(path: string): boolean {
    return this.leaves.has(path);
  }

  get size(): number {
    return this.leaves.size;
  }

  paths(): IterableIterator<string> {
    return this.leaves.keys();
  }

  /** The leaf of a client. REQUIRES: `has(path)`. */
  leafOf(path: string): TreeNode {
    return this.leaves.get(path)!;
  }

  setActive(path: string, active: boolean): void {
    const leaf = this.leafOf(path);
    const state = active ? NodeState.ACTIVE : NodeState.INACTIVE;
    if (leaf.state === state) return;
    leaf.state = state;
    this.program.setNodeState(leaf.id, state);
  }

  isActive(path: string): boolean {
    return this.leafOf(path).state === NodeState.ACTIVE;
  }

  /** Sets the weight of a path relative to its siblings; the path need not exist yet. */
  setWeight(path: string, weight: number): void {
    this.largestWeight = Math.max(this.largestWeight, weight);
    this.version++;
    if (weight === 1) this.weights.delete(path);
    else this.weights.set(path, weight);
    const node = this.nodeAt(path);
    if (node !== null) this.program.setNodeWeight(node.id, weight);
  }

  /** The node of a path, internal or leaf, or null. */
  nodeAt(path: string): TreeNode | null {
    let node = this.root;
    for (const name of this.hierarchical ? path.split('/') : [path]) {
      const child = this.childOf(node, name);
      if (child === undefined) return null;
      node = child;
    }
    return node;
  }

  /** Removes the tree, which must be without leaves. */
  drop(): void {
    this.program.removeNode(this.root.id);
    this.ids.giveBack(this.root.id);
  }

  /** Every node below the root with its full path, parents first; a virtual leaf's path ends in `/.`. */
  *walk(): Generator<[string, TreeNode]> {
    const pending: [string, TreeNode][] = this.root.children.map((child) => [child.name, child]);
    for (let entry = pending.shift(); entry !== undefined; entry = pending.shift()) {
      yield entry;
      for (const child of entry[1].children) pending.push([`${entry[0]}/${child.name}`, child]);
    }
  }

  /** Sends the whole tree to another engine under the same node ids. */
  moveTo(program: EngineProgram): void {
    this.program = program;
    program.addNode(this.root.id, -1, 0, NodeState.INTERNAL, 1);
    for (const [path, node] of this.walk()) {
      const weight = node.name === VIRTUAL_LEAF && this.hierarchical ? 1 : (this.weights.get(path) ?? 1);
      program.addNode(node.id, node.parent!.id, node.label, node.state, weight);
    }
  }
}
