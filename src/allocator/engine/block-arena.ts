/**
 * Allocates blocks of numbers within one array, and reuses freed blocks. Twin of native/core/block_arena.
 *
 * The size of a block is a power of two, and a block is identified by the index of its first cell. The free blocks of
 * each size form a stack, linked through their first cells. The array may be reallocated whenever a block is taken.
 */
import { grown } from './grown.js';

const NONE = -1;
const FIRST_CELLS = 256;
const CACHE_LINE = 64;

/** The index of each cell must fit into a 32-bit integer. */
const MAX_CELLS = 2 ** 31 - 1;

/** The binary logarithm of the smallest block size that holds `count` cells. REQUIRES: `count` > 0. */
export function sizeClassOf(count: number): number {
  return 32 - Math.clz32(count - 1);
}

export class BlockArena<Cells extends Int32Array | Float64Array> {
  cells: Cells;
  /** The number of cells in all blocks, including the free blocks. */
  size = 0;
  private readonly firstFree = new Int32Array(32).fill(NONE);

  constructor(private readonly kind: new (length: number) => Cells) {
    this.cells = new kind(FIRST_CELLS);
  }

  /** Allocates a block with at least `count` cells, and returns its start. REQUIRES: `count` > 0. */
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
    // Align the block, so that it spans as few cache lines as possible.
    const alignment = Math.min(count, CACHE_LINE / this.cells.BYTES_PER_ELEMENT);
    const block = Math.ceil(this.size / alignment) * alignment;
    if (block + count > MAX_CELLS) throw new RangeError('the engine ran out of memory');

    this.size = block + count;
    if (this.size > this.cells.length) this.cells = grown(this.kind, this.cells, Math.min(2 * this.size, MAX_CELLS));
    return block;
  }
}
