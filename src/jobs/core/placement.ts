/** What the controller knows of where the instances of jobs should start (demand.ts, failing-agents.ts). */
import type { OperationMessage } from '../../protocol/messages/offer.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { WaitingSet } from './waiting-set.js';

interface JobFailures {
  /** How many tasks have failed at once in a row. */
  readonly inRow: number;
  /** How many of those speak against the agent. For a service: those while it ran well on another one. */
  readonly blamed: number;
  readonly hasSucceededSince: boolean;
  /** When the failures are forgotten. */
  readonly untilMs: number;
}

export interface Placement<Instance> {
  /** The instances that are `ready` or `storing`, by the id of their request. No set is empty. */
  readonly waiting: Map<string, WaitingSet<Instance>>;
  /** The requests that the master has. */
  stated: readonly { readonly role: string; readonly id: string }[];
  /** Agents on which instances have failed, in the order of their latest failures. */
  readonly failures: Map<AgentId, JobFailures>;
  /** Agents whose offers the job could not use, and when it tries again. */
  readonly excluded: Map<AgentId, number>;
  /** The last port of each agent on which another program listened. The next tasks there get higher ones. */
  readonly takenPorts: Map<AgentId, number>;
  /** The agent of the last task that did not fail at once. */
  succeededOn: AgentId | null;
  /** When the timer for `failures` and `excluded` fires. */
  expiryMs: number;
}

export function newPlacement<Instance>(): Placement<Instance> {
  return {
    waiting: new Map(),
    stated: [],
    failures: new Map(),
    excluded: new Map(),
    takenPorts: new Map(),
    succeededOn: null,
    expiryMs: Infinity,
  };
}

/** A task that is placed on an offer. */
export interface Launch {
  readonly task: TaskInfo;
  /** The operations that create its volume. */
  readonly before: readonly OperationMessage[];
}

/** The tasks that have failed at once on an agent since the last one that has not. */
export interface AgentFailures {
  count: number;
  /** Why all jobs avoid the agent now, or empty; and how often they have. */
  reason: string;
  times: number;
}

export interface FailingAgents {
  readonly agents: Map<AgentId, AgentFailures>;
  /** The master does not know the present reasons. */
  isChanged: boolean;
}
