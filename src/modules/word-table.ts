/**
 * A hash table of word counts with open addressing. Words are arbitrary bytes; no string or object is allocated per
 * word.
 *
 * A slot has four 32-bit integers. Words of up to eight bytes are stored in the slot: [bytes 0–3, bytes 4–7, length,
 * 0], little-endian and padded with zeros. Longer words are stored in an arena: [second hash, length, -1 - offset, 0].
 * A slot whose third integer is 0 is free. Counts are in a separate array of doubles, exact to 2^53. Collisions use
 * linear probing. The table doubles at a load factor of one half, or three quarters for very large tables. Beyond
 * `MAX_WORDS` or `MAX_ARENA_BYTES` it throws.
 */
import { MeteError } from '../base/errors.js';

/** Bytes of a word that fit in its slot. */
export const SHORT_BYTES = 8;
/** Maximum number of distinct words. */
export const MAX_WORDS = 1 << 24;
/** Maximum total bytes of the words longer than `SHORT_BYTES`. */
export const MAX_ARENA_BYTES = 1 << 29;

const SLOT = 4;
const FIRST_SLOTS = 1 << 12;
/** From this size on the higher load factor applies: memory matters more than short probes. */
const LARGE_SLOTS = 1 << 21;
const FIRST_ARENA_BYTES = 1 << 14;

/** The hash of a word of up to eight bytes. Its upper bits are the best distributed ones. */
export function hashShort(low: number, high: number): number {
  const mixed = (Math.imul(low, 0x9e3779b1) + Math.imul(high, 0x85ebca77)) | 0;
  return Math.imul(mixed ^ (mixed >>> 15), 0x2c1b3c6d);
}

/** Both hashes of a longer word, FNV-1a over 32-bit integers. The second is left in `secondHash`. */
let secondHash = 0;
function hashLong(bytes: Uint8Array, from: number, to: number): number {
  let first = 0x811c9dc5 ^ (to - from);
  let second = 0x9e3779b9;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    const four = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    first = Math.imul(first ^ four, 0x01000193);
    first ^= first >>> 15;
    second = Math.imul(second ^ four, 0x85ebca6b);
    second ^= second >>> 13;
  }
  for (; at < to; at++) {
    first = Math.imul(first ^ bytes[at]!, 0x01000193);
    second = Math.imul(second ^ bytes[at]!, 0x85ebca6b);
  }
  secondHash = second;
  return Math.imul(first ^ (first >>> 15), 0x2c1b3c6d);
}

export class WordTable {
  /** Number of distinct words. */
  words = 0;
  /** The scanner reads these arrays to look up short words itself. They are replaced when the table grows. */
  slots = new Int32Array(FIRST_SLOTS * SLOT);
  counts = new Float64Array(FIRST_SLOTS);
  /** The slot of a hash is `hash >>> shift`. */
  shift = 32 - Math.log2(FIRST_SLOTS);
  private arena = new Uint8Array(FIRST_ARENA_BYTES);
  private arenaUsed = 0;

  /** Adds to the count of the word in `bytes` from `from` to `to` (excluded). */
  add(bytes: Uint8Array, from: number, to: number, count: number): void {
    const length = to - from;
    if (length > SHORT_BYTES) return this.addLong(bytes, from, to, count);
    let low = 0;
    let high = 0;
    for (let i = 0; i < length; i++) {
      if (i < 4) low |= bytes[from + i]! << (8 * i);
      else high |= bytes[from + i]! << (8 * i - 32);
    }
    this.addShort(low, high, length, count);
  }

  /** Adds to the count of a word of up to eight bytes, given in slot format. */
  addShort(low: number, high: number, length: number, count: number): void {
    const slots = this.slots;
    const mask = this.counts.length - 1;
    let slot = hashShort(low, high) >>> this.shift;
    for (;;) {
      const at = slot * SLOT;
      const found = slots[at + 2]!;
      if (found === length && slots[at] === low && slots[at + 1] === high) break;
      if (found === 0) {
        slots[at] = low;
        slots[at + 1] = high;
        slots[at + 2] = length;
        this.counts[slot] = count;
        return this.grown();
      }
      slot = (slot + 1) & mask;
    }
    this.counts[slot]! += count;
  }

  private addLong(bytes: Uint8Array, from: number, to: number, count: number): void {
    const slots = this.slots;
    const mask = this.counts.length - 1;
    let slot = hashLong(bytes, from, to) >>> this.shift;
    const second = secondHash;
    for (;;) {
      const at = slot * SLOT;
      const found = slots[at + 2]!;
      if (found === 0) {
        slots[at] = second;
        slots[at + 1] = to - from;
        slots[at + 2] = -1 - this.keep(bytes, from, to);
        this.counts[slot] = count;
        return this.grown();
      }
      const alike = found < 0 && slots[at] === second && slots[at + 1] === to - from;
      if (alike && this.same(-1 - found, bytes, from, to)) break;
      slot = (slot + 1) & mask;
    }
    this.counts[slot]! += count;
  }

  /** Visits all words in undefined order. The bytes are valid only during the visit. */
  each(visit: (bytes: Uint8Array, from: number, to: number, count: number) => void): void {
    const { slots, counts, arena } = this;
    const short = new Uint8Array(SHORT_BYTES);
    for (let slot = 0; slot < counts.length; slot++) {
      const at = slot * SLOT;
      const found = slots[at + 2]!;
      if (found < 0) visit(arena, -1 - found, -1 - found + slots[at + 1]!, counts[slot]!);
      else if (found > 0) {
        const low = slots[at]!;
        const high = slots[at + 1]!;
        for (let i = 0; i < 4; i++) {
          short[i] = low >>> (8 * i);
          short[i + 4] = high >>> (8 * i);
        }
        visit(short, 0, found, counts[slot]!);
      }
    }
  }

  /** Total bytes of the distinct words. */
  wordBytes(): number {
    let bytes = this.arenaUsed;
    for (let at = 2; at < this.slots.length; at += SLOT) if (this.slots[at]! > 0) bytes += this.slots[at]!;
    return bytes;
  }

  private same(offset: number, bytes: Uint8Array, from: number, to: number): boolean {
    for (let at = from, own = offset; at < to; at++, own++) if (bytes[at] !== this.arena[own]) return false;
    return true;
  }

  /** Copies a word into the arena and returns its offset there. */
  private keep(bytes: Uint8Array, from: number, to: number): number {
    const offset = this.arenaUsed;
    const needed = offset + to - from;
    if (needed > this.arena.length) {
      if (needed > MAX_ARENA_BYTES) throw tooMuch('bytes of different words', needed, MAX_ARENA_BYTES);
      const larger = new Uint8Array(Math.min(MAX_ARENA_BYTES, Math.max(needed, this.arena.length * 2)));
      larger.set(this.arena);
      this.arena = larger;
    }
    for (let at = from, own = offset; at < to; at++, own++) this.arena[own] = bytes[at]!;
    this.arenaUsed = needed;
    return offset;
  }

  /**
   * Grows the table for so many new words. Call it before adding the words of another table in its order: that is the
   * order of their hashes, and in a table that is too small they would form ever longer clusters.
   */
  reserve(words: number): void {
    while (this.words + words > this.capacity()) this.double();
  }

  private capacity(): number {
    const { length } = this.counts;
    return length < LARGE_SLOTS ? length / 2 : (length / 4) * 3;
  }

  /** Counts a new word and grows the table if it is full. */
  private grown(): void {
    this.words++;
    if (this.words <= this.capacity()) return;
    if (this.words > MAX_WORDS) throw tooMuch('different words', this.words, MAX_WORDS);
    this.double();
  }

  private double(): void {
    const { slots, counts, arena } = this;
    const mask = counts.length * 2 - 1;
    this.shift--;
    this.slots = new Int32Array(slots.length * 2);
    this.counts = new Float64Array(counts.length * 2);
    for (let from = 0; from < counts.length; from++) {
      const found = slots[from * SLOT + 2]!;
      if (found === 0) continue;
      const low = slots[from * SLOT]!;
      const high = slots[from * SLOT + 1]!;
      const hash = found > 0 ? hashShort(low, high) : hashLong(arena, -1 - found, -1 - found + high);
      let slot = hash >>> this.shift;
      while (this.slots[slot * SLOT + 2] !== 0) slot = (slot + 1) & mask;
      this.slots[slot * SLOT] = low;
      this.slots[slot * SLOT + 1] = high;
      this.slots[slot * SLOT + 2] = found;
      this.counts[slot] = counts[from]!;
    }
  }
}

function tooMuch(field: string, value: number, limit: number): MeteError {
  return new MeteError('LIMIT_EXCEEDED', {
    field,
    value,
    reason: `a word table holds at most ${limit}`,
    hint: 'count fewer files in one run',
  });
}
