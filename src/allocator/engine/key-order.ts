/**
 * Sorts agents by random 32-bit keys. Agents with equal keys keep their order. Twin of native/core/key_order.
 *
 * Most stages end after a few agents. So the agents with the lowest keys are sorted first, and the rest only if they
 * are needed.
 */
import { grown } from './grown.js';

const RADIX_BITS = 11;
const BUCKETS = 1 << RADIX_BITS;
const PASSES = 3;
/** Up to this many agents are all sorted at once. If there are more, the first sorted part has about half this many. */
const FEW_AGENTS = 64;

/** Pairs of key and agent. */
class Entries {
  pairs = new Uint32Array(0);
  end = 0;

  reserve(length: number): void {
    if (this.pairs.length < length) this.pairs = grown(Uint32Array, this.pairs, 2 * length);
  }

  push(key: number, agent: number): void {
    this.reserve(this.end + 2);
    this.pairs[this.end++] = key;
    this.pairs[this.end++] = agent;
  }
}

export class KeyOrder {
  /** `sorted` has the part that `next` is reading. `rest` has the agents after that part, not yet sorted. */
  private sorted = new Entries();
  private rest = new Entries();
  private at = 0;
  /** Agents with keys below this limit belong to the part that is sorted first. */
  private limit = 0;
  private counts: Uint32Array | null = null;

  /** Empties the order, and prepares it for at most `count` agents. */
  start(count: number): void {
    this.sorted.end = 0;
    this.rest.end = 0;
    this.at = 0;
    this.limit = count <= FEW_AGENTS ? 2 ** 32 : ((FEW_AGENTS / 2) * 2 ** 32) / count;
  }

  /** REQUIRES: no call of `next` since `start`. */
  add(key: number, agent: number): void {
    if (key < this.limit) this.insert(key, agent);
    else this.rest.push(key, agent);
  }

  /** The next agent, or -1 after the last one. */
  next(): number {
    if (this.at === this.sorted.end) {
      if (this.rest.end === 0) return -1;
      this.sortRest();
    }
    this.at += 2;
    return this.sorted.pairs[this.at - 1]! | 0;
  }

  private insert(key: number, agent: number): void {
    let at = this.sorted.end;
    this.sorted.push(key, agent);

    const { pairs } = this.sorted;
    for (; at > 0 && pairs[at - 2]! > key; at -= 2) {
      pairs[at] = pairs[at - 2]!;
      pairs[at + 1] = pairs[at - 1]!;
    }
    pairs[at] = key;
    pairs[at + 1] = agent;
  }

  /** Sorts the remaining agents with a radix sort, and makes them the part that `next` reads. */
  private sortRest(): void {
    const { end } = this.rest;
    this.sorted.reserve(end);
    for (let pass = 0; pass < PASSES; pass++) {
      if (pass > 0) [this.rest, this.sorted] = [this.sorted, this.rest];
      this.radixPass(this.rest.pairs, this.sorted.pairs, end, pass * RADIX_BITS);
    }
    this.sorted.end = end;
    this.rest.end = 0;
    this.at = 0;
  }

  private radixPass(from: Uint32Array, to: Uint32Array, end: number, shift: number): void {
    const counts = (this.counts ??= new Uint32Array(BUCKETS)).fill(0);
    for (let at = 0; at < end; at += 2) counts[(from[at]! >>> shift) & (BUCKETS - 1)]!++;

    for (let bucket = 0, sum = 0; bucket < BUCKETS; bucket++) {
      const size = counts[bucket]!;
      counts[bucket] = sum;
      sum += size;
    }

    for (let at = 0; at < end; at += 2) {
      const place = 2 * counts[(from[at]! >>> shift) & (BUCKETS - 1)]!++;
      to[place] = from[at]!;
      to[place + 1] = from[at + 1]!;
    }
  }
}
