/**
 * Ranks a group of agents: numbers them from 0, in the order of their ordinals. Twin of native/core/agent_ranks.
 *
 * Ranks have no gaps, however many agents have left. An engine that is restored from a snapshot computes the same
 * ranks.
 */
import { grown } from './grown.js';

const REMOVED = -1;

export class AgentRanks {
  size = 0;
  /** The agent with each rank, and the rank of each agent. Both are valid from `refresh` until the next change. */
  agentAt = new Int32Array(0);
  rankOf = new Int32Array(0);
  /** The number of used entries in `agentAt`, including those of removed agents. */
  private length = 0;
  private highestOrdinal = -1;
  private isSorted = true;

  add(agent: number, ordinal: number): void {
    if (agent >= this.rankOf.length) this.rankOf = grown(Int32Array, this.rankOf, 2 * agent + 16);
    if (this.length === this.agentAt.length) this.agentAt = grown(Int32Array, this.agentAt, 2 * this.length + 16);
    this.rankOf[agent] = this.length;
    this.agentAt[this.length++] = agent;
    this.size++;

    if (ordinal > this.highestOrdinal) this.highestOrdinal = ordinal;
    else this.isSorted = false;
  }

  remove(agent: number): void {
    this.agentAt[this.rankOf[agent]!] = REMOVED;
    this.size--;
    if (this.length > 2 * this.size) this.renumber();
  }

  /** Brings the ranks up to date. This takes time only if an agent was removed, or was added out of order. */
  refresh(ordinals: Float64Array): void {
    if (this.length > this.size) this.renumber();
    if (this.isSorted) return;

    this.agentAt.subarray(0, this.size).sort((a, b) => ordinals[a]! - ordinals[b]! || a - b);
    this.renumber();
    this.isSorted = true;
  }

  private renumber(): void {
    const { agentAt, rankOf, length } = this;
    this.length = this.size;
    for (let at = 0, rank = 0; at < length; at++) {
      const agent = agentAt[at]!;
      if (agent === REMOVED) continue;
      rankOf[agent] = rank;
      agentAt[rank++] = agent;
    }
  }
}
