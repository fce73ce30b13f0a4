/**
 * A random permutation of the numbers below a power of two. It is computed for one number at a time, in either
 * direction, so it needs no table. Twin of native/core/permutation.h.
 *
 * Each round adds a key, multiplies by an odd number, and folds the upper half of the bits into the lower half. Each of
 * these steps can be undone.
 */
import { mix32 } from '../../base/mix32.js';

const ROUNDS = 4;
const FACTOR = 0x85ebca6b;
/** The inverse of `FACTOR`: their product is 1, modulo any power of two up to 2^32. */
const INVERSE_FACTOR = 0xa5cb9243;

export class Permutation {
  bits = 1;
  private mask = 1;
  private half = 1;
  private readonly keys = new Int32Array(ROUNDS);

  /** The number of positions. */
  get length(): number {
    return this.mask + 1;
  }

  /** Selects a permutation with at least `count` positions. The salt determines which one. */
  choose(count: number, salt: number): void {
    this.bits = 32 - Math.clz32(Math.max(count, 2) - 1);
    this.mask = (1 << this.bits) - 1;
    this.half = (this.bits + 1) >> 1;
    for (let round = 0; round < ROUNDS; round++) this.keys[round] = mix32(salt + round);
  }

  positionOf(rank: number): number {
    const { keys, mask, half } = this;
    let value = rank;
    for (let round = 0; round < ROUNDS; round++) {
      value = Math.imul(value + keys[round]!, FACTOR) & mask;
      value ^= value >> half;
    }
    return value;
  }

  rankAt(position: number): number {
    const { keys, mask, half } = this;
    let value = position;
    for (let round = ROUNDS - 1; round >= 0; round--) {
      value ^= value >> half;
      value = (Math.imul(value, INVERSE_FACTOR) - keys[round]!) & mask;
    }
    return value;
  }
}
