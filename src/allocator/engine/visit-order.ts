/**
 * The order in which a stage visits its candidates: ascending `mix32(ordinal ^ salt)`, agents with GPUs after all
 * others. Twin of native/core/visit_order. Distinct ordinals have distinct keys, so a subset of the candidates has the
 * same order as in the whole.
 *
 * Most cycles end after a few agents, so the first ones are sorted at once, the rest only if it is needed.
 */
import { mix32 } from '../../base/mix32.js';
import type { AgentTable } from './agent-table.js';
import { AgentBar } from './opcodes.js';

const RADIX_BITS = 11;
const BUCKETS = 1 << RADIX_BITS;
const PASSES = 3;
/** Up to this number all agents are sorted at once; of more agents, about half this number. */
const SMALL = 64;

export class VisitOrder {
  private keys = new Uint32Array(0);
  private agents = new Int32Array(0);
  private otherKeys = new Uint32Array(0);
  private otherAgents = new Int32Array(0);
  private readonly counts = new Uint32Array(BUCKETS);
  private count = 0;
  private at = 0;
  /** The end of the sorted part. */
  private sorted = 0;
  /** Numbers of agents below and above the limit. */
  private low = 0;
  private high = 0;
  /** Pairs of key and agent of those with GPUs. */
  private readonly last: number[] = [];

  /** Starts the order of `candidates` and `others` together; `next` returns them. */
  start(candidates: readonly number[], others: readonly number[], table: AgentTable, salt: number): void {
    const count = candidates.length + others.length;
    this.at = 0;
    if (this.agents.length < count) {
      const size = Math.max(count, this.agents.length * 2);
      this.keys = new Uint32Array(size);
      this.otherKeys = new Uint32Array(size);
      this.agents = new Int32Array(size);
      this.otherAgents = new Int32Array(size);
    }
    const limit = count <= SMALL ? 2 ** 32 : ((SMALL / 2) * 2 ** 32) / count;
    this.low = 0;
    this.high = 0;
    this.last.length = 0;
    this.split(candidates, table, salt, limit);
    this.split(others, table, salt, limit);
    this.count = this.low + this.high;
    this.insertionSort(this.low);
    this.sorted = this.low;
  }

  /** The next agent, or -1 after the last one. */
  next(): number {
    if (this.at === this.count) {
      if (this.last.length === 0) return -1;
      this.takeLast();
    }
    if (this.at === this.sorted) {
      this.keys.set(this.otherKeys.subarray(0, this.high), this.low);
      this.agents.set(this.otherAgents.subarray(0, this.high), this.low);
      for (let pass = 0; pass < PASSES; pass++) this.radixPass(this.sorted, pass * RADIX_BITS);
      this.sorted = this.count;
    }
    return this.agents[this.at++]!;
  }

  /** The agents with GPUs become the rest. */
  private takeLast(): void {
    const { last } = this;
    this.low = this.count;
    this.high = last.length / 2;
    this.count += this.high;
    for (let i = 0; i < this.high; i++) {
      this.otherKeys[i] = last[2 * i]!;
      this.otherAgents[i] = last[2 * i + 1]!;
    }
    last.length = 0;
    this.sorted = this.at;
  }

  /** Separates agents with keys below the limit, which are sorted first, from the others. */
  private split(list: readonly number[], { ordinal, bars }: AgentTable, salt: number, limit: number): void {
    const { keys, agents, otherKeys, otherAgents } = this;
    for (const agent of list) {
      const key = mix32(ordinal[agent]! ^ salt);
      if ((bars[agent]! & AgentBar.GPU) !== 0) this.last.push(key, agent);
      else if (key < limit) {
        keys[this.low] = key;
        agents[this.low++] = agent;
      } else {
        otherKeys[this.high] = key;
        otherAgents[this.high++] = agent;
      }
    }
  }

  private insertionSort(count: number): void {
    const { keys, agents } = this;
    for (let i = 1; i < count; i++) {
      const key = keys[i]!;
      const agent = agents[i]!;
      let at = i;
      for (; at > 0 && keys[at - 1]! > key; at--) {
        keys[at] = keys[at - 1]!;
        agents[at] = agents[at - 1]!;
      }
      keys[at] = key;
      agents[at] = agent;
    }
  }

  private radixPass(from: number, shift: number): void {
    const { keys, agents, otherKeys, otherAgents, counts, count } = this;
    counts.fill(0);
    for (let i = from; i < count; i++) counts[(keys[i]! >>> shift) & (BUCKETS - 1)]!++;
    let sum = from;
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      const size = counts[bucket]!;
      counts[bucket] = sum;
      sum += size;
    }
    for (let i = from; i < count; i++) {
      const to = counts[(keys[i]! >>> shift) & (BUCKETS - 1)]!++;
      otherKeys[to] = keys[i]!;
      otherAgents[to] = agents[i]!;
    }
    this.keys = otherKeys;
    this.otherKeys = keys;
    this.agents = otherAgents;
    this.otherAgents = agents;
  }
}
