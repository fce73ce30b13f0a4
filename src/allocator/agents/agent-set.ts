/**
 * A set of agents, in the order in which they were added. Agents have numbers, so a list and a column of places are
 * faster than a Set.
 */
import type { AgentRecord } from './agent-record.js';
import { grown } from '../engine/grown.js';

export class AgentSet {
  size = 0;
  /** Null: removed. */
  private readonly list: (AgentRecord | null)[] = [];
  /** By the agent's number: its index in the list plus 1; 0 if it is absent. */
  private places = new Int32Array(64);

  has({ index }: AgentRecord): boolean {
    return index < this.places.length && this.places[index] !== 0;
  }

  add(agent: AgentRecord): void {
    const { index } = agent;
    if (index >= this.places.length) this.places = grown(Int32Array, this.places, 2 * (index + 1));
    if (this.places[index] !== 0) return;
    this.places[index] = this.list.push(agent);
    this.size++;
  }

  delete(agent: AgentRecord): void {
    if (!this.has(agent)) return;
    this.list[this.places[agent.index]! - 1] = null;
    this.places[agent.index] = 0;
    if (--this.size === 0) this.list.length = 0;
  }

  clear(): void {
    for (const agent of this.list) if (agent !== null) this.places[agent.index] = 0;
    this.list.length = 0;
    this.size = 0;
  }

  *[Symbol.iterator](): Generator<AgentRecord, void> {
    for (const agent of this.list) if (agent !== null) yield agent;
  }
}
