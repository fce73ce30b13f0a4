/**
 * Blocks of numbers in one array, with reuse. Twin of native/core/block_arena.
 *
 * A block has a power of two of cells, and is known by its first cell. Free blocks of one size form a chain through
 * their first cells. The array may move whenever a block is taken.
 */
import { grown } from './grown.js';

const NONE = -1;
const FIRST_CELLS = 256;
const CACHE_LINE = 64;

/** Positions must fit 32-bit integers. */
const MAX_CELLS = 2 ** 31 - 1;

/** The logarithm of the size of the smallest block with so many cells. REQUIRES: `count` > 0. */
export function sizeClassOf(count: number): number {
  return 32 - Math.clz32(count - 1);
}

export class BlockArena<Cells extends Int32Array | Float64Array> {
  cells: Cells;
  /** The cells of all blocks, free or not. */
  size = 0;
  private readonly firstFree = new Int32Array(32).fill(NONE);

  constructor(private readonly kind: new (length: number) => Cells) {
    this.cells = new kind(FIRST_CELLS);
  }

  /** A block with room for `count` cells. REQUIRES: `count` > 0. */
  take(count: number): number {
    const sizeClass = sizeClassOf(count);
    const block = this.firstFree[sizeClass]!;
    if (block === NONE) return this.append(2 ** sizeClass);

    this.firstFree[sizeClass] = this.cells[block]!;
    return block;
  }

  /** Frees a block that was taken for `count` cells. */
  giveBack(block: number, count: number): void {
    const sizeClass = sizeClassOf(count);
    this.cells[block] = this.firstFree[sizeClass]!;
    this.firstFree[sizeClass] = block;
  }

  private append(count: number): number {
    // A block spans as few cache lines as possible.
    const alignment = Math.min(count, CACHE_LINE / this.cells.BYTES_PER_ELEMENT);
    const block = Math.ceil(this.size / alignment) * alignment;
    if (block + count > MAX_CELLS) throw new RangeError('the engine ran out of memory');

    this.size = block + count;
    if (this.size > this.cells.length) this.cells = grown(this.kind, this.cells, Math.min(2 * this.size, MAX_CELLS));
    return block;
  }
}
