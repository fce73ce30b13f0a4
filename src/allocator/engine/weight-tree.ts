/**
 * Draws weighted items without replacement, in logarithmic time. Twin of native/core/weight_tree.
 *
 * The specified result (docs/internals/allocator/sorters.md) is that of `walk`: it sums the remaining weights from left
 * to right, takes a random fraction of that sum, and subtracts the weights from it until it is negative. `search` is
 * faster, because it descends a binary tree of sums, but its rounding errors differ. For n items, the errors of both
 * together are below 4 n 2^-53 of the sum. So the result of `search` is used only if the position is more than twice
 * that far from both ends of the item. Otherwise, about once in 10^8 draws, `walk` decides.
 */

/** For up to this many items, `walk` is as fast as `search`, so no tree is built. */
const SMALL = 16;

/** Twice the combined rounding error of `walk` and `search`, per item and relative to the sum. */
const MARGIN = 2 ** -50;

/** Below this sum, floating-point products lose precision, so `walk` is used. */
const MIN_SUM = 2 ** -900;

export class WeightTree {
  /** Node i has the children 2 i and 2 i + 1; item j is node `width + j`. Unused if there are few items. */
  private readonly sums: Float64Array;
  private readonly width: number;
  private readonly isDrawn: Uint8Array;
  private readonly drawn: number[] = [];

  constructor(private readonly weights: readonly number[]) {
    this.width = weights.length > SMALL ? 2 ** Math.ceil(Math.log2(weights.length)) : 0;
    this.sums = new Float64Array(2 * this.width);
    this.isDrawn = new Uint8Array(weights.length);
    if (this.width > 0) this.sumAll();
  }

  private sumAll(): void {
    const { sums, width } = this;
    sums.set(this.weights, width);
    for (let node = width - 1; node > 0; node--) sums[node] = sums[2 * node]! + sums[2 * node + 1]!;
  }

  /**
   * Draws the item at `position`, which is a fraction from 0 to 1 of the remaining weight. Returns -1 if no item is
   * left.
   */
  draw(position: number): number {
    if (this.drawn.length === this.weights.length) return -1;
    let item = this.width > 0 ? this.search(position) : -1;
    if (item < 0) item = this.walk(position);
    this.isDrawn[item] = 1;
    this.drawn.push(item);
    if (this.width > 0) this.setWeight(item, 0);
    return item;
  }

  /** Puts all drawn items back. */
  reset(): void {
    const { drawn, weights } = this;
    for (const item of drawn) this.isDrawn[item] = 0;
    if (this.width > 0) {
      if (drawn.length * SMALL > weights.length) this.sumAll();
      else for (const item of drawn) this.setWeight(item, weights[item]!);
    }
    drawn.length = 0;
  }

  private setWeight(item: number, weight: number): void {
    const { sums } = this;
    let node = this.width + item;
    sums[node] = weight;
    for (node >>= 1; node > 0; node >>= 1) sums[node] = sums[2 * node]! + sums[2 * node + 1]!;
  }

  /**
   * The item at the position, or -1 if the position is so close to another item that rounding could change the result.
   */
  private search(position: number): number {
    const { sums, width } = this;
    const sum = sums[1]!;
    if (!(sum > MIN_SUM)) return -1;
    let rest = position * sum;
    let node = 1;
    while (node < width) {
      node *= 2;
      const left = sums[node]!;
      if (rest >= left) {
        rest -= left;
        node++;
      }
    }
    const margin = this.weights.length * MARGIN * sum;
    return rest > margin && sums[node]! - rest > margin ? node - width : -1;
  }

  private walk(position: number): number {
    const { weights, isDrawn } = this;
    let sum = 0;
    for (let i = 0; i < weights.length; i++) if (isDrawn[i] === 0) sum += weights[i]!;
    let rest = position * sum;
    let last = -1;
    for (let i = 0; i < weights.length; i++) {
      if (isDrawn[i] === 1) continue;
      last = i;
      rest -= weights[i]!;
      if (rest < 0) break;
    }
    return last;
  }
}
