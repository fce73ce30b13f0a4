/** An allocation cycle as a master directs it: several visits of agents, each with its own limits for the clients. */
import type { AgentSet } from '../engine/agent-set.js';
import type { Client } from '../model.js';

/** The master's part in a run. */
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
  /** Limits the further grants of a client; Infinity: no limit. */
  setRoom(client: Client, grants: number): void;
  /** Runs the engine on these agents (null: all), until it has made `most` grants. */
  visit(agents: AgentSet | null, most?: number): void;
  /** The ids of the agents that the run has offered so far. */
  offeredAgents(): ReadonlySet<string>;
}
