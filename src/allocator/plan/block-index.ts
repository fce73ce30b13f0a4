/**
 * The largest free amounts in each block of agents and step, so that a search skips full blocks. Agents of a full
 * cluster have leftovers, some of cpus, others of memory. They do not count if no known task fits into them.
 */

/** Number of agents in a block. */
export const BLOCK = 16;

export class BlockIndex {
  private readonly blocks: number;
  /** By step, block and kind; valid unless the block has changed in that step. */
  private readonly largest: Float64Array;
  /** By step and block. */
  private readonly hasChanged: Uint8Array;
  /** Of each kind the least that a task needs. */
  private readonly least: Float64Array;

  constructor(
    /** By agent, step and kind. */
    private readonly free: Float64Array,
    private readonly steps: number,
    private readonly agents: number,
    private readonly kinds: number,
  ) {
    this.blocks = Math.ceil(agents / BLOCK);
    this.largest = new Float64Array(steps * this.blocks * kinds);
    this.hasChanged = new Uint8Array(steps * this.blocks).fill(1);
    this.least = new Float64Array(kinds).fill(Infinity);
  }

  touch(step: number, agent: number): void {
    this.hasChanged[step * this.blocks + ((agent / BLOCK) | 0)] = 1;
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
    for (let k = 0, at = (agent * this.steps + step) * kinds; k < kinds; k++, at++) {
      if (least[k]! > 0 && free[at]! < least[k]!) return false;
    }
    return true;
  }

  /** The first block from `from` on in which a task may fit from step `first` to `last`; `blocks` if there is none. */
  next(need: Float64Array, first: number, last: number, from: number): number {
    let block = from;
    while (block < this.blocks && !(this.mayFit(need, first, block) && this.mayStay(need, first, last, block))) block++;
    return block;
  }

  private mayStay(need: Float64Array, first: number, last: number, block: number): boolean {
    for (let step = first + 1; step <= last; step++) {
      // An update would take as long as the search in the block.
      if (this.hasChanged[step * this.blocks + block] === 0 && !this.mayFit(need, step, block)) return false;
    }
    return true;
  }

  private mayFit(need: Float64Array, step: number, block: number): boolean {
    const { largest, kinds } = this;
    const at = step * this.blocks + block;
    if (this.hasChanged[at] === 1) this.update(step, block);
    for (let k = 0; k < kinds; k++) if (largest[at * kinds + k]! < need[k]!) return false;
    return true;
  }

  private update(step: number, block: number): void {
    const { free, largest, kinds, agents, steps } = this;
    this.hasChanged[step * this.blocks + block] = 0;
    const to = (step * this.blocks + block) * kinds;
    for (let k = 0; k < kinds; k++) largest[to + k] = 0;
    for (let agent = block * BLOCK, end = Math.min(agents, agent + BLOCK); agent < end; agent++) {
      if (!this.isUseful(step, agent)) continue;
      for (let k = 0, at = (agent * steps + step) * kinds; k < kinds; k++, at++) {
        if (free[at]! > largest[to + k]!) largest[to + k] = free[at]!;
      }
    }
  }
}
