/**
 * Values: resources in flat memory, with their arithmetic. Twin of native/core/values.
 *
 * A value is a block of packed lots (packed-lots.ts), and is identified by a number. A value never changes, so equal
 * agents, their offers and their filters can share one. Values are reference-counted: the caller owns a returned value,
 * and must `drop` it or transfer it. Arguments are only borrowed.
 *
 * A small table remembers recent values by their hashes. If there are few distinct values, as with equal tasks, a new
 * value usually equals a recent one, which is then reused. Such values stay in the processor's cache, and are unpacked
 * only once for all their offers.
 */
import { BlockArena } from './block-arena.js';
import type { DescriptorTable } from './descriptors.js';
import { LotFlag, OUTSIDE_QUOTA } from './opcodes.js';
import { addLots, containsLot, copyLot, lotEnd, subtractLots } from './packed-lots.js';

/** The only value without lots. References to it need not be counted. */
export const EMPTY = 0;

/** Each block starts with this many cells. The value's lots follow them. */
const HEAD = 4;
const REFERENCES = 0;
/** The cell for the mark, with which `GrantList` recognizes a value that it has already written. */
const MARK = 1;
const HASH = 2;
/** The cell for the length of the lots. It is 0 in a free block. */
const LENGTH = 3;

const RECENT_VALUES = 4096;

/** A hash covers at most this many numbers, which is enough for the usual scalars and the first ranges. */
const HASHED_NUMBERS = 16;

const mixed = new Float64Array(1);
const mixedWords = new Int32Array(mixed.buffer);

/** Hashes a list of lots. REQUIRES: the list has an even length, as every valid list does. */
function hashOf(numbers: Float64Array, begin: number, end: number): number {
  let sum = end - begin;
  for (let at = begin; at < end && at < begin + HASHED_NUMBERS; at += 2) {
    sum = sum * 0.7548776662466927 + (numbers[at]! * 0.5698402909980532 + numbers[at + 1]!);
  }

  mixed[0] = sum;
  const hash = Math.imul(mixedWords[0]! ^ mixedWords[1]!, 0x9e3779b1);
  return hash ^ (hash >>> 16);
}

export class ValueStore {
  /** The number of values that exist, besides `EMPTY`. */
  count = 0;
  private readonly arena = new BlockArena(Float64Array);
  /**
   * Each slot has a hash, then a value that had this hash. The table holds no references, so the value may have been
   * freed.
   */
  private readonly recent = new Int32Array(2 * RECENT_VALUES);
  /** A scratch buffer. Results are written here first, because their length is not known in advance. */
  private draft = new Float64Array(64);

  constructor(readonly descriptors: DescriptorTable) {
    this.setMark(this.arena.take(HEAD), -1);
  }

  /** The array with the lots of all values. It may be replaced whenever a value is made. */
  get cells(): Float64Array {
    return this.arena.cells;
  }

  /** The number of cells in all blocks, including the free blocks. */
  get cellCount(): number {
    return this.arena.size;
  }

  /** The position of a value's first lot in `cells`. */
  begin(value: number): number {
    return value + HEAD;
  }

  end(value: number): number {
    return value + HEAD + this.length(value);
  }

  length(value: number): number {
    return this.cells[value + LENGTH]! | 0;
  }

  /** The value's hash. Values with the same lots have the same hash. */
  hash(value: number): number {
    return this.cells[value + HASH]! | 0;
  }

  /** The number that `setMark` has stored for the value; -1 for a new value. */
  mark(value: number): number {
    return this.cells[value + MARK]!;
  }

  setMark(value: number, mark: number): void {
    this.cells[value + MARK] = mark;
  }

  /** Returns a scratch array for `length` numbers, into which the caller writes the lots for `make`. */
  draftFor(length: number): Float64Array {
    if (length > this.draft.length) this.draft = new Float64Array(2 * length);
    return this.draft;
  }

  /** Makes a value from the lots in `source[begin, end)`. REQUIRES: `source` is not `cells`, which may be replaced. */
  make(source: Float64Array, begin: number, end: number): number {
    if (begin === end) return EMPTY;

    const { recent } = this;
    const hash = hashOf(source, begin, end);
    const slot = 2 * (hash & (RECENT_VALUES - 1));
    if (recent[slot] === hash && this.hasLots(recent[slot + 1]!, source, begin, end))
      return this.keep(recent[slot + 1]!);

    const value = this.arena.take(HEAD + end - begin);
    recent[slot] = hash;
    recent[slot + 1] = value;

    const { cells } = this;
    cells[value + REFERENCES] = 1;
    cells[value + MARK] = -1;
    cells[value + HASH] = hash;
    cells[value + LENGTH] = end - begin;
    for (let at = begin, to = value + HEAD; at < end; at++, to++) cells[to] = source[at]!;

    this.count++;
    return value;
  }

  /** Adds a reference to the value. */
  keep(value: number): number {
    this.cells[value + REFERENCES]!++;
    return value;
  }

  /** Removes a reference, and frees the value if that was the last one. */
  drop(value: number): void {
    if (value === EMPTY || --this.cells[value + REFERENCES]! > 0) return;

    this.arena.giveBack(value, HEAD + this.length(value));
    this.cells[value + LENGTH] = 0;
    this.count--;
  }

  /** Whether two values have exactly the same lots, so that one can replace the other. */
  isSame(a: number, b: number): boolean {
    return a === b || this.hasLots(a, this.cells, this.begin(b), this.end(b));
  }

  private hasLots(value: number, source: Float64Array, begin: number, end: number): boolean {
    if (this.length(value) !== end - begin) return false;

    const { cells } = this;
    for (let at = begin, own = this.begin(value); at < end; at++, own++) if (cells[own] !== source[at]) return false;
    return true;
  }

  contains(whole: number, part: number): boolean {
    if (whole === part) return true;

    const { cells, descriptors } = this;
    const wholeEnd = this.end(whole);
    let i = this.begin(whole);
    for (let j = this.begin(part), partEnd = this.end(part); j < partEnd; j = lotEnd(cells, j)) {
      while (i < wholeEnd && descriptors.compare(cells[i]!, cells[j]!) !== 0) i = lotEnd(cells, i);
      if (i === wholeEnd || !containsLot(cells, i, cells, j)) return false;
    }
    return true;
  }

  /**
   * The sum of two values. If they have different descriptors for the same resource, the sum uses the same one as
   * `Resources.plus`: that of the value with more lots, or that of `a` if both have equally many.
   */
  plus(a: number, b: number): number {
    if (a === EMPTY) return this.keep(b);
    if (b === EMPTY) return this.keep(a);

    const { cells, descriptors } = this;
    const out = this.draftFor(this.length(a) + this.length(b));
    const aEnd = this.end(a);
    const bEnd = this.end(b);
    let i = this.begin(a);
    let j = this.begin(b);
    let to = 0;

    while (i < aEnd || j < bEnd) {
      const order = i === aEnd ? 1 : j === bEnd ? -1 : descriptors.compare(cells[i]!, cells[j]!);
      if (order === 0 && cells[i] !== cells[j] && this.lotCount(a) < this.lotCount(b)) return this.plus(b, a);

      to = order === 0 ? addLots(cells, i, j, out, to) : copyLot(cells, order < 0 ? i : j, out, to);
      if (order <= 0) i = lotEnd(cells, i);
      if (order >= 0) j = lotEnd(cells, j);
    }
    return this.make(out, 0, to);
  }

  private lotCount(value: number): number {
    let count = 0;
    for (let lot = this.begin(value), end = this.end(value); lot < end; lot = lotEnd(this.cells, lot)) count++;
    return count;
  }

  /** Returns `a` minus `b`. An amount never drops below zero. */
  minus(a: number, b: number): number {
    if (a === b || a === EMPTY) return EMPTY;
    if (b === EMPTY) return this.keep(a);

    const { cells, descriptors } = this;
    const out = this.draftFor(this.length(a) + this.length(b));
    const bEnd = this.end(b);
    let j = this.begin(b);
    let to = 0;

    for (let i = this.begin(a), aEnd = this.end(a); i < aEnd; i = lotEnd(cells, i)) {
      let order = -1;
      while (j < bEnd && (order = descriptors.compare(cells[i]!, cells[j]!)) > 0) j = lotEnd(cells, j);

      to = order === 0 ? subtractLots(cells, i, j, out, to) : copyLot(cells, i, out, to);
      if (order === 0) j = lotEnd(cells, j);
    }
    return this.make(out, 0, to);
  }

  /** The value without its shared lots. */
  nonShared(value: number): number {
    const { cells } = this;
    const end = this.end(value);
    let firstShared = this.begin(value);
    while (firstShared < end && !this.isShared(firstShared)) firstShared = lotEnd(cells, firstShared);
    if (firstShared === end) return this.keep(value);

    const out = this.draftFor(this.length(value));
    let to = 0;
    for (let lot = this.begin(value); lot < end; lot = lotEnd(cells, lot)) {
      if (!this.isShared(lot)) to = copyLot(cells, lot, out, to);
    }
    return this.make(out, 0, to);
  }

  private isShared(lot: number): boolean {
    return (this.descriptors.list[this.cells[lot]!]!.flags & LotFlag.SHARED) !== 0;
  }

  /**
   * Writes two vectors by kind, multiplied by `sign`: the value's scalars without shared lots, and the part of them
   * that counts for quota. Returns the union of the flags of the value's lots.
   */
  sum(value: number, sign: number, all: Float64Array, governed: Float64Array): number {
    for (let k = 0; k < all.length; k++) all[k] = governed[k] = 0;

    const { cells } = this;
    let anyFlags = 0;
    for (let lot = this.begin(value), end = this.end(value); lot < end; lot = lotEnd(cells, lot)) {
      const { kind, flags, unit } = this.descriptors.list[cells[lot]!]!;
      anyFlags |= flags;
      if ((flags & (LotFlag.NON_SCALAR | LotFlag.SHARED)) !== 0) continue;

      const amount = sign * unit * cells[lot + 1]!;
      all[kind]! += amount;
      if ((flags & OUTSIDE_QUOTA) === 0) governed[kind]! += amount;
    }
    return anyFlags;
  }
}
