/**
 * The form in which a frame writer keeps a run of cached fields (schema/cached-fields.ts). The ids of records differ
 * between frames, so a run has the kind of each record, and bytes only between them:
 *
 *     kinds, piece, schema, mask, piece, schema, mask, …, piece, END
 *
 * `kinds` is the number of different kinds, and a piece is its length in bytes, followed by these bytes. All are 32-bit
 * words in a slab that runs share. With an object for each part, copying a run would mostly wait for the memory.
 */
import type { FieldCache } from '../schema/cached-fields.js';

export const END = -1;

/** The positions that a run takes in a cache: its slab, and its start there. */
export const RUN_SLOTS = 2;

const SLAB_WORDS = 2048;

let slab = new Int32Array(0);
let slabUsed = 0;

export class RunBuilder {
  private readonly words = [0];
  private readonly kinds = new Set<string>();

  /** Adds the bytes before a record, and the kind of that record. */
  addRecord(before: Uint8Array, schema: number, mask: number): void {
    this.addPiece(before);
    this.words.push(schema, mask);
    this.kinds.add(`${schema} ${mask}`);
  }

  /** Adds the last bytes, and stores the run. */
  finish(last: Uint8Array, cache: FieldCache, slot: number): void {
    const { words } = this;
    this.addPiece(last);
    words.push(END);
    words[0] = this.kinds.size;

    if (slabUsed + words.length > slab.length) {
      slab = new Int32Array(Math.max(SLAB_WORDS, words.length));
      slabUsed = 0;
    }

    slab.set(words, slabUsed);
    cache[slot] = slab;
    cache[slot + 1] = slabUsed;
    slabUsed += words.length;
  }

  private addPiece(bytes: Uint8Array): void {
    const byteAt = (at: number): number => bytes[at] ?? 0;
    this.words.push(bytes.length);

    for (let at = 0; at < bytes.length; at += 4) {
      this.words.push(byteAt(at) | (byteAt(at + 1) << 8) | (byteAt(at + 2) << 16) | (byteAt(at + 3) << 24));
    }
  }
}
