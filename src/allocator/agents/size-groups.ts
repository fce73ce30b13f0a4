/** Counts the agents of each size, so that families can be computed from the few sizes instead of from all agents. */
import type { Resources } from '../../resources/resources.js';
import { AgentSet } from '../engine/agent-set.js';
import type { AgentColumns } from './agent-columns.js';
import type { AgentSize } from './families.js';

/** The agents that have the same size. */
export interface SizeGroup {
  readonly key: string;
  readonly size: AgentSize;
  count: number;
  /** The number of their family in the engine; null for a new group. */
  family: number | null;
}

export class SizeGroups {
  readonly byKey = new Map<string, SizeGroup>();
  /** By agent number; null for a free number. */
  readonly ofAgents: (SizeGroup | null)[] = [];
  /** The agents to count again. Null before the first update, which counts all agents. */
  private changed: AgentSet | null = null;

  /** Call it for agents that were added or removed, or whose total has changed. */
  noteChanges(indexes: readonly number[]): void {
    const { changed } = this;
    if (changed !== null) for (const index of indexes) changed.add(index);
  }

  /** Counts the agents that have changed since the last call, and returns their numbers. It reads no others. */
  update({ all, profiles }: AgentColumns): Int32Array {
    const { ofAgents } = this;
    const indexes = (this.changed ?? all).members();
    (this.changed ??= new AgentSet()).clear();
    while (ofAgents.length < profiles.length) ofAgents.push(null);

    const byTotal = new Map<Resources, SizeGroup>();
    const left = new Set<SizeGroup>();
    for (const index of indexes) {
      const before = ofAgents[index] ?? null;
      if (before !== null && --before.count === 0) left.add(before);
      ofAgents[index] = all.has(index) ? this.join(profiles[index]!.total, byTotal) : null;
    }

    for (const { key, count } of left) if (count === 0) this.byKey.delete(key);
    return indexes;
  }

  /** Equal agents mostly share their total, so `byTotal` saves computing its size again. */
  private join(total: Resources, byTotal: Map<Resources, SizeGroup>): SizeGroup {
    const known = byTotal.get(total);
    const group = known ?? this.groupFor(total);
    if (known === undefined) byTotal.set(total, group);

    group.count++;
    return group;
  }

  /** Revocable cpus and memory are no part of a size, because stated demand never gets those. */
  private groupFor(total: Resources): SizeGroup {
    const firm = total.nonRevocable();
    const size = { cpus: firm.get('cpus'), mem: firm.get('mem'), hasGpus: total.get('gpus') > 0 };
    const key = `${size.cpus} ${size.mem} ${size.hasGpus}`;

    const group = this.byKey.get(key) ?? { key, size, count: 0, family: null };
    this.byKey.set(key, group);
    return group;
  }
}
