/**
 * A set of agent ids, stored as a bitset. Twin of native/core/agent_set.
 *
 * A second bitset, the summary, has one bit for each word that may contain members. Listing a small set therefore reads
 * only one word for every 1,024 agents.
 */
import { grown } from './grown.js';

export const WORD_BITS = 32;

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits);
}

function countBits(bits: number): number {
  const pairs = (bits - ((bits >>> 1) & 0x55555555)) | 0;
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

export class AgentSet {
  size = 0;
  private words = new Int32Array(WORD_BITS);
  private summary = new Int32Array(1);

  has(agent: number): boolean {
    return (this.wordAt(agent >> 5) & (1 << agent)) !== 0;
  }

  add(agent: number): void {
    if (this.has(agent)) return;
    this.setBits(agent >> 5, 1 << agent);
    this.size++;
  }

  delete(agent: number): void {
    if (!this.has(agent)) return;
    this.words[agent >> 5]! ^= 1 << agent;
    this.size--;
  }

  /** Adds the agent `32 * word + i` for each bit i that is set in `bits`. */
  addWord(word: number, bits: number): void {
    const added = bits & ~this.wordAt(word);
    if (added === 0) return;
    this.setBits(word, added);
    this.size += countBits(added);
  }

  /** Adds the members of `others`, but not those of `except`. */
  addAll(others: AgentSet, except?: AgentSet): void {
    others.forEachWord((word, bits) => this.addWord(word, bits & ~(except?.wordAt(word) ?? 0)));
  }

  /** Replaces the members by those of another set. */
  assign({ words, summary, size }: AgentSet): void {
    if (words.length !== this.words.length) {
      this.words = new Int32Array(words.length);
      this.summary = new Int32Array(summary.length);
    }
    this.words.set(words);
    this.summary.set(summary);
    this.size = size;
  }

  clear(): void {
    if (this.size === 0) return;
    this.words.fill(0);
    this.summary.fill(0);
    this.size = 0;
  }

  /** Calls `use` for the words with members, in ascending order. Drops empty words from the summary. */
  forEachWord(use: (word: number, bits: number) => void): void {
    if (this.size === 0) return;

    const { words, summary } = this;
    for (let at = 0; at < summary.length; at++) {
      for (let rest = summary[at]!; rest !== 0; rest &= rest - 1) {
        const word = at * WORD_BITS + lowestBit(rest);
        if (words[word] === 0) summary[at]! ^= 1 << word;
        else use(word, words[word]!);
      }
    }
  }

  /**
   * Writes the members into `list` from the index `start` on, in ascending order. Returns the index after the last one.
   * REQUIRES: `list` is long enough.
   */
  writeTo(list: Int32Array, start: number): number {
    let end = start;
    this.forEachWord((word, bits) => {
      for (let rest = bits; rest !== 0; rest &= rest - 1) list[end++] = word * WORD_BITS + lowestBit(rest);
    });
    return end;
  }

  members(): Int32Array {
    const list = new Int32Array(this.size);
    this.writeTo(list, 0);
    return list;
  }

  private wordAt(word: number): number {
    return word < this.words.length ? this.words[word]! : 0;
  }

  private setBits(word: number, bits: number): void {
    if (word >= this.words.length) this.grow(word);
    this.words[word]! |= bits;
    this.summary[word >> 5]! |= 1 << word;
  }

  private grow(word: number): void {
    const length = Math.max(2 * this.summary.length, (word >> 5) + 1);
    this.summary = grown(Int32Array, this.summary, length);
    this.words = grown(Int32Array, this.words, length * WORD_BITS);
  }
}
