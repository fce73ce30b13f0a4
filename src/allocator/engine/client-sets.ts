/**
 * A multiset of clients for each refusal. Twin of native/core/client_sets.
 *
 * A set is stored as a list if a bitset would take more than `WORDS_PER_CLIENT` words for each member. Memory therefore
 * grows with the number of members, not with the number of all clients. Lists and bitsets are blocks, whose lengths are
 * powers of two. Most sets have few members, so the smallest block is part of the set's own record.
 */
import { grown } from './grown.js';

const WORDS_PER_CLIENT = 8;
const SMALLEST_BLOCK = 4;

/**
 * Each set has four integers: the start of its block, the block's length, the number of distinct members, and 1 if the
 * block is a bitset. Its own block follows them.
 */
const OWN = 4;
const FIELDS = OWN + SMALLEST_BLOCK;
const ROOM = 1;
const SIZE = 2;
const IS_BITS = 3;

function powerOfTwoFor(count: number): number {
  return 1 << (32 - Math.clz32(count - 1));
}

export class ClientSets {
  private sets = new Int32Array(0);
  private words = new Int32Array(1024);
  /** The number of words in all larger blocks, including the free ones. */
  wordCount = 0;
  /** The starts of free blocks, by their length. */
  private readonly free = new Map<number, number[]>();
  /** For each set and client, how many more times the client was added after the first time. */
  private readonly repetitions = new Map<number, Map<number, number>>();

  /** Adds empty sets until there are `count`. */
  reserve(count: number): void {
    const before = this.sets.length;
    this.sets = grown(Int32Array, this.sets, count * FIELDS);
    for (let at = before; at < this.sets.length; at += FIELDS) this.reset(at);
  }

  /** The array that has the set's block. */
  private wordsOf(at: number): Int32Array {
    return this.sets[at + ROOM] === SMALLEST_BLOCK ? this.sets : this.words;
  }

  has(set: number, client: number): boolean {
    const { sets } = this;
    const at = set * FIELDS;
    const words = this.wordsOf(at);
    const start = sets[at]!;
    if (sets[at + IS_BITS] === 1) {
      const word = client >>> 5;
      return word < sets[at + ROOM]! && ((words[start + word]! >>> (client & 31)) & 1) === 1;
    }
    for (let i = start, end = start + sets[at + SIZE]!; i < end; i++) if (words[i] === client) return true;
    return false;
  }

  isEmpty(set: number): boolean {
    return this.sets[set * FIELDS + SIZE] === 0;
  }

  /** A client that is added twice must be removed twice. */
  add(set: number, client: number): void {
    if (this.has(set, client)) {
      const counts = this.repetitions.get(set) ?? new Map<number, number>();
      this.repetitions.set(set, counts.set(client, (counts.get(client) ?? 0) + 1));
      return;
    }
    const { sets } = this;
    const at = set * FIELDS;
    const word = sets[at + IS_BITS] === 1 ? client >>> 5 : sets[at + SIZE]!;
    if (word >= sets[at + ROOM]!) this.grow(at, client);
    this.insert(at, client);
  }

  /** REQUIRES: the block has room for the client, which is not a member. */
  private insert(at: number, client: number): void {
    const { sets } = this;
    const words = this.wordsOf(at);
    if (sets[at + IS_BITS] === 1) words[sets[at]! + (client >>> 5)]! |= 1 << (client & 31);
    else words[sets[at]! + sets[at + SIZE]!] = client;
    sets[at + SIZE]!++;
  }

  private membersOf(at: number): number[] {
    const { sets } = this;
    const words = this.wordsOf(at);
    const start = sets[at]!;
    const members: number[] = [];
    for (let i = 0; members.length < sets[at + SIZE]!; i++) {
      let bits = words[start + i]!;
      if (sets[at + IS_BITS] === 0) members.push(bits);
      else for (; bits !== 0; bits &= bits - 1) members.push(i * 32 + 31 - Math.clz32(bits & -bits));
    }
    return members;
  }

  /** Moves the members of a set to a block that also has room for `client`. The new block is a list or a bitset. */
  private grow(at: number, client: number): void {
    const members = this.membersOf(at);
    const size = members.length + 1;
    const bitWords = powerOfTwoFor((members.reduce((a, b) => Math.max(a, b), client) >>> 5) + 1);
    const isBits = size > SMALLEST_BLOCK && bitWords <= size * WORDS_PER_CLIENT;
    const room = Math.max(SMALLEST_BLOCK, isBits ? bitWords : powerOfTwoFor(size));
    this.release(at);
    if (room > SMALLEST_BLOCK) this.sets[at] = this.takeBlock(room);
    this.sets[at + ROOM] = room;
    this.sets[at + IS_BITS] = isBits ? 1 : 0;
    for (const member of members) this.insert(at, member);
  }

  /** Allocates a block filled with zeros, and returns its start. */
  private takeBlock(room: number): number {
    const start = this.free.get(room)?.pop();
    if (start !== undefined) {
      for (let word = start; word < start + room; word++) this.words[word] = 0;
      return start;
    }
    this.wordCount += room;
    if (this.wordCount > this.words.length) this.words = grown(Int32Array, this.words, 2 * this.wordCount);
    return this.wordCount - room;
  }

  private release(at: number): void {
    const { sets, free } = this;
    const room = sets[at + ROOM]!;
    if (room > SMALLEST_BLOCK) {
      if (!free.has(room)) free.set(room, []);
      free.get(room)!.push(sets[at]!);
    }
    this.reset(at);
  }

  /** Makes the set an empty list in its own block. */
  private reset(at: number): void {
    const { sets } = this;
    for (let field = at; field < at + FIELDS; field++) sets[field] = 0;
    sets[at] = at + OWN;
    sets[at + ROOM] = SMALLEST_BLOCK;
  }

  remove(set: number, client: number): void {
    if (!this.has(set, client) || this.removeRepetition(set, client)) return;
    const { sets } = this;
    const at = set * FIELDS;
    const words = this.wordsOf(at);
    const start = sets[at]!;
    const size = --sets[at + SIZE]!;
    if (sets[at + IS_BITS] === 1) words[start + (client >>> 5)]! &= ~(1 << (client & 31));
    else words[words.indexOf(client, start)] = words[start + size]!;
  }

  /** Removes one repetition of the client from the set. Returns false if the client was added only once. */
  private removeRepetition(set: number, client: number): boolean {
    if (this.repetitions.size === 0) return false;

    const counts = this.repetitions.get(set);
    const count = counts?.get(client);
    if (counts === undefined || count === undefined) return false;
    if (count === 1) counts.delete(client);
    else counts.set(client, count - 1);
    return true;
  }

  clear(set: number): void {
    this.release(set * FIELDS);
    if (this.repetitions.size > 0) this.repetitions.delete(set);
  }
}
