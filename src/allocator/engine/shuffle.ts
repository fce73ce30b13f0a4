/**
 * Weighted shuffle of the active leaves of a tree, as in Mesos' random sorter: each draw picks one of the remaining
 * leaves with probability proportional to the product of normalised weights on the leaf's path. Draws are lazy and
 * depend only on the salt. Twin of native/core/shuffle.
 */
import { uniform } from '../../base/mix32.js';
import { NodeState } from './opcodes.js';
import type { SorterForest } from './sorter-forest.js';
import { WeightTree } from './weight-tree.js';

/** The shuffle of one tree. */
export class Shuffle {
  readonly version: number;
  private readonly nodes: number[] = [];
  private readonly weights: WeightTree;
  private salt = 0;
  private drawn = 0;

  constructor(forest: SorterForest, root: number) {
    this.version = forest.structureVersion;
    const weights: number[] = [];
    collect(forest, root, 1, this.nodes, weights);
    this.weights = new WeightTree(weights);
  }

  /** Restarts the shuffle with all leaves. */
  start(salt: number): void {
    if (this.drawn > 0) this.weights.reset();
    this.salt = salt;
    this.drawn = 0;
  }

  /** The next leaf, or -1 when all are drawn. */
  next(): number {
    const { nodes, drawn } = this;
    if (drawn === nodes.length) return -1;
    this.drawn++;
    // A single leaf needs no random number. This case is common, because most roles have one framework.
    return nodes[nodes.length === 1 ? 0 : this.weights.draw(uniform(this.salt, drawn))]!;
  }
}

/** Keeps the shuffle of each root until the forest's structure changes. */
export class Shuffles {
  private readonly byRoot = new Map<number, Shuffle>();

  /** Starts a shuffle of the root's leaves. This ends any shuffle of the same root that is in progress. */
  start(forest: SorterForest, root: number, salt: number): Shuffle {
    let shuffle = this.byRoot.get(root);
    if (shuffle?.version !== forest.structureVersion) {
      shuffle = new Shuffle(forest, root);
      this.byRoot.set(root, shuffle);
    }
    shuffle.start(salt);
    return shuffle;
  }
}

function hasActiveLeaf(forest: SorterForest, node: number): boolean {
  if (forest.state[node] !== NodeState.INTERNAL) return forest.state[node] === NodeState.ACTIVE;
  const children = forest.children(node);
  const count = forest.childCount(node);
  for (let i = 0; i < count; i++) if (hasActiveLeaf(forest, children[i]!)) return true;
  return false;
}

/** Lists the active leaves below `parent` with their weights. `relative` is the parent's part of the total weight. */
function collect(forest: SorterForest, parent: number, relative: number, nodes: number[], weights: number[]): void {
  const children = Array.from(forest.children(parent).subarray(0, forest.childCount(parent)));
  const active = children.filter((node) => hasActiveLeaf(forest, node));
  active.sort((a, b) => forest.label[a]! - forest.label[b]! || a - b);
  let sum = 0;
  for (const node of active) sum += forest.weight[node]!;
  for (const node of active) {
    const weight = relative * (forest.weight[node]! / sum);
    if (forest.state[node] === NodeState.INTERNAL) {
      collect(forest, node, weight, nodes, weights);
    } else {
      nodes.push(node);
      weights.push(weight);
    }
  }
}
