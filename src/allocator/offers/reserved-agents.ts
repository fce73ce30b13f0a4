/** An index of the agents with volumes or reservations, by role. It is rebuilt when reservations change. */
import { AgentSet } from '../engine/agent-set.js';
import type { AllocatorState } from '../state.js';

interface OfRole {
  readonly withVolumes: AgentSet;
  readonly all: AgentSet;
}

export class ReservedAgents {
  private readonly byRole = new Map<string, OfRole>();
  private version = 0;

  /**
   * Returns two sets for the role and for each ancestor: the agents with its volumes, then those with its reservations.
   * Empty sets, and sets with more than half of all agents, are left out.
   */
  of(state: AllocatorState, role: string): AgentSet[] {
    if (this.version !== state.roleTree.reservationChanges) this.build(state);
    if (this.byRole.size === 0) return [];

    const sets: AgentSet[] = [];
    for (let at = state.roleTree.get(role) ?? null; at !== null; at = at.parent) {
      const own = this.byRole.get(at.name);
      if (own !== undefined) sets.push(own.withVolumes, own.all);
    }
    return sets.filter(({ size }) => size > 0 && 2 * size <= state.agents.size);
  }

  private build({ agents, roleTree }: AllocatorState): void {
    this.version = roleTree.reservationChanges;
    this.byRole.clear();

    for (const index of agents.indexes()) {
      for (const { descriptor } of agents.profiles[index]!.total.lots) {
        if (descriptor.reservedRole === null) continue;

        const own = this.byRole.get(descriptor.reservedRole) ?? { withVolumes: new AgentSet(), all: new AgentSet() };
        this.byRole.set(descriptor.reservedRole, own);
        own.all.add(index);
        if (descriptor.disk?.persistence != null) own.withVolumes.add(index);
      }
    }
  }
}
