/** The interfaces through which a master directs an allocation cycle, as a series of visits to sets of agents. */
import type { AgentSet } from '../engine/agent-set.js';
import type { Client } from '../model.js';

/** The callbacks with which a master directs a run. */
export interface Steer {
  direct(cycle: SteeredCycle): void;
  /** Whether the client will get no offer, so that jobs need not leave resources for it. */
  isShutOut(client: Client): boolean;
}

export interface SteeredCycle {
  /** The agents for which the cycle was requested; null: all. */
  readonly candidates: AgentSet | null;
  readonly isBatch: boolean;
  /** The offers of the run so far. */
  readonly offers: { readonly count: number; readonly clients: readonly (Client | null)[] };
  /** Runs the engine on these agents (null: all). */
  visit(agents: AgentSet | null, allowsOverdraft?: boolean): void;
  /** The ids of the agents that the run has offered so far. */
  offeredAgents(): ReadonlySet<string>;
}
