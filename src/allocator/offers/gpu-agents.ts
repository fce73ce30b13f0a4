/** An index of the agents with GPUs. It is rebuilt when an agent is added, or the number of GPUs changes. */
import { AgentSet } from '../engine/agent-set.js';
import type { AllocatorState } from '../state.js';

export class GpuAgents {
  private readonly indexed = new AgentSet();
  private gpusMilli = 0;
  private nextOrdinal = 0;

  of({ agents, totals, nextOrdinal }: AllocatorState): AgentSet {
    const gpusMilli = totals.amounts().get('gpus') ?? 0;
    if (gpusMilli === this.gpusMilli && nextOrdinal === this.nextOrdinal) return this.indexed;

    this.gpusMilli = gpusMilli;
    this.nextOrdinal = nextOrdinal;
    this.indexed.clear();
    for (const index of agents.indexes()) if (agents.profiles[index]!.total.get('gpus') > 0) this.indexed.add(index);
    return this.indexed;
  }
}
