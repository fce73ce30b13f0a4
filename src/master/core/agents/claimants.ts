/**
 * A claimant is a machine that tries to register with an agent id that might belong to another machine, for example
 * after a disk was cloned, or with the tasks or volumes of another cluster. The master remembers the claimant until the
 * claimant stops retrying.
 */
import type { LinkId } from '../../../base/core.js';
import type { AgentId } from '../../../protocol/schema/schema.js';

export interface Claimant {
  readonly agentId: AgentId;
  readonly hostname: string;
  readonly ip: string;
  readonly port: number;
  /** The ids of the claimant's persistent volumes. */
  readonly volumes: readonly string[];
  /** The id of the claimant's cluster, if that is not this one. */
  readonly otherCluster: string | undefined;
  /** Whether the claimant can give up the id without an operator's decision, since it would lose no tasks or data. */
  readonly isDispensable: boolean;
  /**
   * `probing`: the master pings the agent that holds the id, because that agent's connection may be dead. `refused`:
   * the claimant waits for an operator's decision. `chosen`: the claimant gets the id. `dismissed`: the claimant must
   * give up the id.
   */
  stage: 'probing' | 'refused' | 'chosen' | 'dismissed';
  /**
   * How many more pongs the agent that holds the id must send to prove that it is alive. The last of them answers the
   * ping that was sent when the claimant arrived. Used only in the stage `probing`.
   */
  awaitedPongs: number;
}

export type Claimants = Map<LinkId, Claimant>;

export function claimantsOf(claimants: Claimants, id: AgentId, stage: Claimant['stage']): [LinkId, Claimant][] {
  return [...claimants].filter(([, one]) => one.agentId === id && one.stage === stage);
}

/** The claimants that wait for an operator to decide who gets the agent id. */
export function conflictsIn(claimants: Claimants): Claimant[] {
  return [...claimants.values()].filter(({ stage }) => stage === 'refused');
}
