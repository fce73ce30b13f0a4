/** Sorts nodes by their shares. Twin of `sortOrder`, `radixSort` and `sortEqualLevels` in native/core/sorter_forest. */
import { type Before, mergeSort } from './merge-sort.js';

const RADIX_BITS = 8;
const BUCKETS = 1 << RADIX_BITS;
const PASSES = 3;

/** For up to this many nodes, merging is about as fast. */
const MERGED_NODES = 256;

/** Runs of up to this many nodes are sorted by insertion, which needs no second array. */
const SHORT_RUN = 16;

const bits = new DataView(new ArrayBuffer(8));

/** The bits of a share as a number, rounded to a double. It grows with the share, about as its logarithm does. */
function bitsOf(share: number): number {
  bits.setFloat64(0, share);
  return bits.getInt32(0) * 2 ** 32 + bits.getUint32(4);
}

export class RadixSort {
  /** Pairs of a level and a node. */
  private entries = new Int32Array(0);
  private otherEntries = new Int32Array(0);
  private readonly places = new Int32Array(PASSES * BUCKETS);

  /**
   * Sorts `order[0, length)` by level, which is the leading bits of a share, and then each run of equal levels by
   * `before`. REQUIRES: no share is negative, and `before` compares the shares first.
   */
  sort(order: Int32Array, length: number, shares: Float64Array, before: Before): void {
    if (length <= MERGED_NODES) return mergeSort(order, length, before);
    if (isSorted(order, length, before)) return;
    if (!this.writeLevels(order, length, shares)) return mergeSort(order, length, before);

    for (let pass = 0; pass < PASSES; pass++) this.sortByDigit(pass, length);

    const { entries } = this;
    for (let i = 0; i < length; i++) order[i] = entries[2 * i + 1]!;

    for (let begin = 0, end = 0; begin < length; begin = end) {
      while (end < length && entries[2 * end] === entries[2 * begin]) end++;
      if (end - begin > SHORT_RUN) mergeSort(order.subarray(begin, end), end - begin, before);
      else insertionSort(order, begin, end, before);
    }
  }

  /**
   * Spreads the shares above 0 over all levels but the first, which is that of the share 0, and counts their digits.
   * Returns false if these shares are all equal, so that levels would not help.
   */
  private writeLevels(order: Int32Array, length: number, shares: Float64Array): boolean {
    let lowest = Infinity;
    let highest = 0;
    for (let i = 0; i < length; i++) {
      const share = shares[order[i]!]!;
      if (share > 0 && share < lowest) lowest = share;
      if (share > highest) highest = share;
    }
    if (lowest >= highest) return false;

    if (this.entries.length < 2 * length) {
      this.entries = new Int32Array(4 * length);
      this.otherEntries = new Int32Array(4 * length);
    }

    const { entries, places } = this;
    const base = bitsOf(lowest);
    const scale = (BUCKETS ** PASSES - 2) / Math.max(1, bitsOf(highest) - base);
    places.fill(0);
    for (let i = 0; i < length; i++) {
      const share = shares[order[i]!]!;
      const level = share > 0 ? ((bitsOf(share) - base) * scale + 1) | 0 : 0;
      entries[2 * i] = level;
      entries[2 * i + 1] = order[i]!;
      for (let pass = 0; pass < PASSES; pass++) places[bucketOf(level, pass)]!++;
    }
    return true;
  }

  private sortByDigit(pass: number, length: number): void {
    const { entries, otherEntries, places } = this;
    if (places[bucketOf(entries[0]!, pass)] === length) return;

    for (let bucket = pass * BUCKETS, sum = 0; bucket < (pass + 1) * BUCKETS; bucket++) {
      const count = places[bucket]!;
      places[bucket] = sum;
      sum += count;
    }

    for (let from = 0; from < 2 * length; from += 2) {
      const to = 2 * places[bucketOf(entries[from]!, pass)]!++;
      otherEntries[to] = entries[from]!;
      otherEntries[to + 1] = entries[from + 1]!;
    }
    this.entries = otherEntries;
    this.otherEntries = entries;
  }
}

function bucketOf(level: number, pass: number): number {
  return pass * BUCKETS + ((level >> (pass * RADIX_BITS)) & (BUCKETS - 1));
}

function isSorted(order: Int32Array, length: number, before: Before): boolean {
  for (let i = 1; i < length; i++) if (before(order[i]!, order[i - 1]!)) return false;
  return true;
}

function insertionSort(order: Int32Array, begin: number, end: number, before: Before): void {
  for (let next = begin + 1; next < end; next++) {
    const node = order[next]!;
    let to = next;
    for (; to > begin && before(node, order[to - 1]!); to--) order[to] = order[to - 1]!;
    order[to] = node;
  }
}
