/**
 * The largest free amounts in each block of agents, and in each group of blocks, so that a search skips those that are
 * full. Agents of a full cluster have leftovers, some of cpus, others of memory. They do not count if no known task
 * fits into them.
 */

/** Number of agents in a block. */
export const BLOCK = 16;

/** Number of blocks in a group. */
const GROUP = 16;

export class BlockIndex {
  private readonly blocks: number;
  /** The cells of a step are its blocks, then its groups. */
  private readonly cells: number;
  /** By step, cell and kind; valid unless the cell has changed in that step. */
  private readonly largest: Float64Array;
  /** By step and cell. */
  private readonly hasChanged: Uint8Array;
  /** Of each kind the least that a task needs. */
  private readonly least: Float64Array;

  constructor(
    /** By agent, step and kind; `stride` numbers for each agent. */
    private readonly free: Float64Array,
    private readonly stride: number,
    steps: number,
    private readonly agents: number,
    private readonly kinds: number,
  ) {
    this.blocks = Math.ceil(agents / BLOCK);
    this.cells = this.blocks + Math.ceil(this.blocks / GROUP);
    this.largest = new Float64Array(steps * this.cells * kinds);
    this.hasChanged = new Uint8Array(steps * this.cells).fill(1);
    this.least = new Float64Array(kinds).fill(Infinity);
  }

  /** Takes over the known tasks and the last steps of an index with the same kinds. */
  inherit(former: BlockIndex, steps: number): void {
    const { cells, kinds, largest, hasChanged } = this;
    this.least.set(former.least);
    if (steps === 0 || former.cells !== cells) return;
    largest.set(former.largest.subarray(-steps * cells * kinds), largest.length - steps * cells * kinds);
    hasChanged.set(former.hasChanged.subarray(-steps * cells), hasChanged.length - steps * cells);
  }

  /** Updates the first steps of an agent's block. */
  refresh(agent: number, steps: number): void {
    for (let step = 0; step < steps; step++) this.updateBlock(step, (agent / BLOCK) | 0);
  }

  touch(step: number, agent: number): void {
    const { hasChanged, blocks, cells } = this;
    hasChanged[step * cells + ((agent / BLOCK) | 0)] = 1;
    hasChanged[step * cells + blocks + ((agent / (BLOCK * GROUP)) | 0)] = 1;
  }

  /** Makes the need of a task known. */
  admit(need: Float64Array): void {
    for (let k = 0; k < need.length; k++) {
      if (need[k]! >= this.least[k]!) continue;
      this.least[k] = need[k]!;
      this.hasChanged.fill(1);
    }
  }

  /** Whether a known task may fit on the agent in this step. */
  isUseful(step: number, agent: number): boolean {
    const { free, least, kinds } = this;
    for (let k = 0, at = agent * this.stride + step * kinds; k < kinds; k++, at++) {
      if (least[k]! > 0 && free[at]! < least[k]!) return false;
    }
    return true;
  }

  /** The first block from `from` on in which a task may fit from step `first` to `last`; `blocks` if there is none. */
  next(need: Float64Array, first: number, last: number, from: number): number {
    const { blocks } = this;
    for (let block = from; block < blocks;) {
      if (block % GROUP === 0 && !this.mayFit(need, first, blocks + block / GROUP)) block += GROUP;
      else if (this.mayFit(need, first, block) && this.mayStay(need, first, last, block)) return block;
      else block++;
    }
    return blocks;
  }

  private mayStay(need: Float64Array, first: number, last: number, block: number): boolean {
    for (let step = first + 1; step <= last; step++) {
      // An update would take as long as the search in the block.
      if (this.hasChanged[step * this.cells + block] === 0 && !this.mayFit(need, step, block)) return false;
    }
    return true;
  }

  private mayFit(need: Float64Array, step: number, cell: number): boolean {
    const { largest, kinds } = this;
    const at = step * this.cells + cell;
    if (this.hasChanged[at] === 1) {
      if (cell < this.blocks) this.updateBlock(step, cell);
      else this.updateGroup(step, cell - this.blocks);
    }
    for (let k = 0; k < kinds; k++) if (largest[at * kinds + k]! < need[k]!) return false;
    return true;
  }

  private updateBlock(step: number, block: number): void {
    const to = this.clear(step, block);
    for (let agent = block * BLOCK, end = Math.min(this.agents, agent + BLOCK); agent < end; agent++) {
      if (this.isUseful(step, agent)) this.raise(to, this.free, agent * this.stride + step * this.kinds);
    }
  }

  private updateGroup(step: number, group: number): void {
    const to = this.clear(step, this.blocks + group);
    for (let block = group * GROUP, end = Math.min(this.blocks, block + GROUP); block < end; block++) {
      const at = step * this.cells + block;
      if (this.hasChanged[at] === 1) this.updateBlock(step, block);
      this.raise(to, this.largest, at * this.kinds);
    }
  }

  /** Begins the update of a cell; returns the place of its amounts. */
  private clear(step: number, cell: number): number {
    const at = step * this.cells + cell;
    this.hasChanged[at] = 0;
    for (let k = 0; k < this.kinds; k++) this.largest[at * this.kinds + k] = 0;
    return at * this.kinds;
  }

  private raise(to: number, amounts: Float64Array, from: number): void {
    const { largest, kinds } = this;
    for (let k = 0; k < kinds; k++) if (amounts[from + k]! > largest[to + k]!) largest[to + k] = amounts[from + k]!;
  }
}
