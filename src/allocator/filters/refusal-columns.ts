/**
 * Refusals: resources on an agent that clients declined, in columns by number. Thousands are read in scattered order
 * when offers are declined, and columns stay in cache.
 */
import type { Resources } from '../../resources/resources.js';
import { grown } from '../engine/grown.js';

const NONE = -1;

export class RefusalColumns {
  private agents = new Int32Array(0);
  private readonly values: (Resources | undefined)[] = [];
  /** The first row in the chain of filters of each refusal, or -1; and the number of those that have not ended. */
  firstFilter = new Int32Array(0);
  filters = new Int32Array(0);
  /** The next refusal of the same agent, and the first one of each agent; -1 is the end. */
  private next = new Int32Array(0);
  private ofAgent = new Int32Array(0);

  /** Numbers are below it. */
  get capacity(): number {
    return this.values.length;
  }

  exists(refusal: number): boolean {
    return this.values[refusal] !== undefined;
  }

  /** The number of the agent. REQUIRES: the refusal exists. */
  agent(refusal: number): number {
    return this.agents[refusal]!;
  }

  /** REQUIRES: the refusal exists. */
  resources(refusal: number): Resources {
    return this.values[refusal]!;
  }

  /** The refusal of these resources on the agent with this number; -1 if there is none. */
  find(index: number, resources: Resources): number {
    if (index >= this.ofAgent.length) return NONE;
    const first = this.ofAgent[index]!;
    for (let at = first; at >= 0; at = this.next[at]!) if (this.values[at] === resources) return at;
    for (let at = first; at >= 0; at = this.next[at]!) if (this.values[at]!.equals(resources)) return at;
    return NONE;
  }

  add(refusal: number, index: number, resources: Resources): void {
    if (refusal >= this.next.length) {
      const size = Math.max(64, this.next.length * 2, refusal + 1);
      this.agents = grown(Int32Array, this.agents, size);
      this.next = grown(Int32Array, this.next, size);
      this.firstFilter = grown(Int32Array, this.firstFilter, size);
      this.filters = grown(Int32Array, this.filters, size);
    }
    const before = this.ofAgent.length;
    if (index >= before) {
      this.ofAgent = grown(Int32Array, this.ofAgent, Math.max(64, before * 2, index + 1)).fill(NONE, before);
    }
    this.agents[refusal] = index;
    this.values[refusal] = resources;
    this.firstFilter[refusal] = NONE;
    this.filters[refusal] = 0;
    this.next[refusal] = this.ofAgent[index]!;
    this.ofAgent[index] = refusal;
  }

  remove(refusal: number): void {
    const index = this.agents[refusal]!;
    if (this.ofAgent[index] === refusal) {
      this.ofAgent[index] = this.next[refusal]!;
    } else {
      let at = this.ofAgent[index]!;
      while (this.next[at] !== refusal) at = this.next[at]!;
      this.next[at] = this.next[refusal]!;
    }
    this.values[refusal] = undefined;
  }

  /** The refusals of an agent. */
  listOf(index: number): number[] {
    const list: number[] = [];
    for (let at = this.ofAgent[index] ?? NONE; at >= 0; at = this.next[at]!) list.push(at);
    return list;
  }
}
