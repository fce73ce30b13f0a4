/** Counts the agents of each size, so that families can be computed from the few sizes instead of from all agents. */
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns } from './agent-columns.js';
import type { AgentSize } from './families.js';

/** The agents that have the same size. */
export interface SizeGroup {
  readonly key: string;
  readonly size: AgentSize;
  count: number;
  /** The number of their family in the engine. */
  family: number;
}

export class SizeGroups {
  readonly byKey = new Map<string, SizeGroup>();
  /** By agent number; null for a free number. */
  readonly ofAgents: (SizeGroup | null)[] = [];
  /** The totals that `ofAgents` was computed from. */
  private readonly totals: (Resources | null)[] = [];

  /** Follows the changes of the agents since the last call. An unchanged agent costs one comparison. */
  update({ all, profiles }: AgentColumns): void {
    const { ofAgents, totals } = this;
    const end = Math.max(profiles.length, totals.length);
    for (let index = 0; index < end; index++) {
      const total = all.has(index) ? profiles[index]!.total : null;
      if (totals[index] === total) continue;

      this.leave(ofAgents[index] ?? null);
      totals[index] = total;
      ofAgents[index] = total === null ? null : this.join(index, total);
    }
  }

  private leave(group: SizeGroup | null): void {
    if (group !== null && --group.count === 0) this.byKey.delete(group.key);
  }

  /** Agents are often added in batches that share their total, so the previous agent is tried first. */
  private join(index: number, total: Resources): SizeGroup {
    const group = index > 0 && this.totals[index - 1] === total ? this.ofAgents[index - 1]! : this.groupFor(total);
    group.count++;
    return group;
  }

  /** Revocable cpus and memory are no part of a size, because stated demand never gets those. */
  private groupFor(total: Resources): SizeGroup {
    const firm = total.nonRevocable();
    const size = { cpus: firm.get('cpus'), mem: firm.get('mem'), hasGpus: total.get('gpus') > 0 };
    const key = `${size.cpus} ${size.mem} ${size.hasGpus}`;

    const group = this.byKey.get(key) ?? { key, size, count: 0, family: 0 };
    this.byKey.set(key, group);
    return group;
  }
}
