/** Machines that claim the id of an agent and do not get it. Each is listed while it retries. */
import type { LinkId } from '../../../base/core.js';
import type { AgentId } from '../../../protocol/schema/schema.js';

export interface Claimant {
  readonly agentId: AgentId;
  readonly hostname: string;
  readonly ip: string;
  readonly port: number;
  /** Agents before 0.4.0 have no tokens. */
  readonly hasTokens: boolean;
  /** The ids of its volumes. */
  readonly volumes: readonly string[];
  /** It has nothing that an operator might want to keep. */
  readonly isDispensable: boolean;
  /**
   * `probing`: the agent has a connection, which may be left from before its restart. `refused` waits for an operator,
   * who makes it `chosen` or `dismissed`.
   */
  stage: 'probing' | 'refused' | 'chosen' | 'dismissed';
  /** While probing: the pongs that prove that the agent was alive after this claim. */
  awaitedPongs: number;
}

export type Claimants = Map<LinkId, Claimant>;

export function claimantsOf(claimants: Claimants, id: AgentId, stage: Claimant['stage']): [LinkId, Claimant][] {
  return [...claimants].filter(([, one]) => one.agentId === id && one.stage === stage);
}

/** Those that wait for an operator. */
export function conflictsIn(claimants: Claimants): Claimant[] {
  return [...claimants.values()].filter(({ stage }) => stage === 'refused');
}
