/** Counts the agents of each size, so that families can be computed from the few sizes instead of from all agents. */
import type { Resources } from '../../resources/resources.js';
import type { AgentColumns } from './agent-columns.js';
import type { AgentSize } from './families.js';

/** The agents that have the same size. */
export interface SizeGroup {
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
    const byTotal = new Map<Resources, SizeGroup>();

    for (let index = 0; index < Math.max(profiles.length, totals.length); index++) {
      const total = all.has(index) ? profiles[index]!.total : null;
      if (totals[index] === total) continue;

      const before = ofAgents[index] ?? null;
      if (before !== null) before.count--;
      totals[index] = total;
      ofAgents[index] = total === null ? null : this.join(total, byTotal);
    }

    for (const [key, { count }] of this.byKey) if (count === 0) this.byKey.delete(key);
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

    const group = this.byKey.get(key) ?? { size, count: 0, family: 0 };
    this.byKey.set(key, group);
    return group;
  }
}
