/**
 * A set of agents by number, in the order in which they were added. A list and a column of places are faster than a
 * Set.
 */
import { grown } from '../engine/grown.js';

const REMOVED = -1;

/** With more than one in so many places taken, all are cleared at once. */
const DENSE = 16;

export class AgentSet {
  size = 0;
  private readonly list: number[] = [];
  /** By the agent's number: its index in the list plus 1; 0 if it is absent. */
  private places = new Int32Array(64);

  has(index: number): boolean {
    return index < this.places.length && this.places[index] !== 0;
  }

  add(index: number): void {
    if (index >= this.places.length) this.places = grown(Int32Array, this.places, 2 * (index + 1));
    if (this.places[index] !== 0) return;
    this.places[index] = this.list.push(index);
    this.size++;
  }

  delete(index: number): void {
    if (!this.has(index)) return;
    this.list[this.places[index]! - 1] = REMOVED;
    this.places[index] = 0;
    if (--this.size === 0) this.list.length = 0;
  }

  clear(): void {
    if (this.list.length * DENSE > this.places.length) this.places.fill(0);
    else for (const index of this.list) if (index !== REMOVED) this.places[index] = 0;
    this.list.length = 0;
    this.size = 0;
  }

  /** The members; valid until the next change. */
  indexes(): readonly number[] {
    return this.size === this.list.length ? this.list : this.list.filter((index) => index !== REMOVED);
  }
}
