/**
 * The order in which a stage visits its candidates (docs/internals/allocator/cycle.md). Twin of
 * native/core/visit_order.
 *
 * Agents with GPUs are visited after all others. Within each of these two groups, one of two orders applies. The hashed
 * order sorts agents by `mix32(ordinal ^ salt)`, so all candidates must be listed first. The permuted order sorts
 * agents by the position of their rank in a permutation, so it can walk from position to position without a list. If
 * few positions have a candidate, it lists the remaining candidates instead, which gives the same order.
 */
import { mix32 } from '../../base/mix32.js';
import { type AgentTable, GROUPS } from './agent-table.js';
import type { Candidates } from './candidates.js';
import { KeyOrder } from './key-order.js';
import { Permutation } from './permutation.js';

/** A walk is faster than a list as long as about one position in this many has a candidate. */
const SPARSE = 32;
/**
 * The longer a list would take to make, the more positions a walk may try without finding a candidate. The walk gets
 * one extra position for this many agents that the list would consider. The first number applies until the walk finds a
 * candidate, the second after that.
 */
const LISTED_PER_FIRST_TRY = 256;
const LISTED_PER_TRY = 48;
/**
 * If a search of many agents has found fewer candidates than this, the cluster is nearly full, so later walks give up
 * early.
 */
const SHORT_LIST = 512;

export class VisitOrder {
  private readonly permutations = Array.from({ length: GROUPS }, () => new Permutation());
  private readonly lists = Array.from({ length: GROUPS }, () => new KeyOrder());
  private salt = 0;
  private isPermuted = false;
  private isWalking = false;
  private group = 0;
  private position = 0;
  /**
   * `credit` is the number of positions that the walk may still try. Finding the next candidate adds `reward` to it.
   */
  private credit = 0;
  private reward = 0;
  /** Whether the last search of many agents found only a few candidates. This affects only the speed, not the order. */
  private wasFull = false;

  constructor(
    private readonly agents: AgentTable,
    private readonly candidates: Candidates,
  ) {}

  start(salt: number, isPermuted: boolean): void {
    const { agents } = this;
    this.salt = salt;
    this.isPermuted = isPermuted;
    this.isWalking = isPermuted;
    this.group = 0;
    this.position = 0;
    if (!isPermuted) return this.listRest();

    for (let group = 0; group < GROUPS; group++) {
      agents.ranks[group]!.refresh(agents.ordinal);
      this.permutations[group]!.choose(agents.ranks[group]!.size, salt);
    }
    this.credit = this.wasFull ? SPARSE / 2 : 2 * SPARSE + Math.floor(this.candidates.atMost() / LISTED_PER_FIRST_TRY);
    this.reward = this.wasFull ? SPARSE : SPARSE + Math.floor(this.candidates.atMost() / LISTED_PER_TRY);
  }

  /** The next candidate, or -1 after the last one. */
  next(): number {
    const { candidates } = this;
    while (this.group < GROUPS) {
      const agent = this.isWalking ? this.walk() : this.lists[this.group]!.next();
      if (agent < 0) {
        this.group++;
        this.position = 0;
      } else if (candidates.has(agent)) {
        return agent;
      } else if (candidates.atMost() === 0) {
        break;
      }
    }
    return -1;
  }

  /** Walks to the next candidate of the current group. Returns -1 if there is none. */
  private walk(): number {
    const { agents, candidates, group } = this;
    const { agentAt, size } = agents.ranks[group]!;
    const permutation = this.permutations[group]!;
    if (candidates.atMost() * SPARSE < size) this.credit = 0;

    for (; this.credit > 0; this.credit--) {
      if (this.position === permutation.length) return -1;
      const rank = permutation.rankAt(this.position++);
      if (rank >= size || !candidates.has(agentAt[rank]!)) continue;

      this.credit += this.reward;
      this.reward = SPARSE;
      return agentAt[rank]!;
    }

    this.listRest();
    return this.lists[group]!.next();
  }

  /** Lists and sorts the candidates that the walk has not passed yet. */
  private listRest(): void {
    const { agents, candidates, lists, salt } = this;
    const count = candidates.list();
    const few = Math.floor(agents.all.size / SPARSE);
    if (candidates.atMost() > few) this.wasFull = count < Math.min(few, SHORT_LIST);

    this.isWalking = false;
    for (let group = 0; group < GROUPS; group++) lists[group]!.start(Math.min(count, agents.ranks[group]!.size));

    for (let at = 0; at < count; at++) {
      const agent = candidates.listed[at]!;
      const group = agents.groupOf(agent);
      if (this.isPermuted) this.addByPosition(agent, group);
      else lists[group]!.add(mix32(agents.ordinal[agent]! ^ salt), agent);
    }
  }

  private addByPosition(agent: number, group: number): void {
    const permutation = this.permutations[group]!;
    const position = permutation.positionOf(this.agents.ranks[group]!.rankOf[agent]!);
    const distance = group === this.group ? position - this.position : position;
    if (distance >= 0) this.lists[group]!.add((distance << (32 - permutation.bits)) >>> 0, agent);
  }
}
