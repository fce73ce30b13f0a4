/**
 * The inputs (events) and outputs (effects) of the master's core, which is its logic without I/O. They extend the
 * generic events and effects in base/core.ts.
 */
import type { Acls } from '../../authorizer/acls.js';
import type { AuditEntry } from '../../base/audit.js';
import type { DriverEffect, DriverEvent, LinkId } from '../../base/core.js';
import type { Purpose } from '../../base/peer-certificate.js';
import type { Resource, UnavailabilityMessage } from '../../protocol/messages/common.js';
import type { OperatorEvent } from '../../protocol/messages/operator.js';
import type { MachineId, MaintenanceSchedule } from '../../protocol/messages/operator-shapes.js';
import type {
  AgentCall,
  AgentEvent,
  MessageOf,
  SchedulerCall,
  SchedulerEvent,
} from '../../protocol/messages/messages.js';
import type { InvalidOperation, InvalidTask } from '../../protocol/messages/invalid-call.js';
import type { KillPolicy } from '../../protocol/messages/task.js';
import type { RegistryOperation } from '../../protocol/stored/registry.js';
import type { RegistrySnapshot } from '../../protocol/stored/registry-snapshot.js';
import type { AgentId, ExecutorId, FrameworkId, OfferId, TaskId } from '../../protocol/schema/schema.js';
import type { JobVolume } from '../../protocol/stored/agent-identity.js';

/** Amounts by resource name, in whole units (such as cpus or MB), not in thousandths. */
export type Amounts = Readonly<Record<string, number>>;

export interface QuotaConfig {
  readonly role: string;
  readonly guarantees?: Amounts;
  readonly limits?: Amounts;
}

type FrameworkUpdate = MessageOf<'UPDATE_FRAMEWORK'>;

/** The authenticated principal, if there is one. */
export interface ByPrincipal {
  readonly principal?: string;
}

/** The calls that operators make. Amounts are in whole units (not thousandths), and times are in milliseconds. */
export type OperatorCall =
  | { readonly type: 'TEARDOWN'; readonly frameworkId: FrameworkId }
  /** Kills a task as its framework would; not part of Mesos. */
  | {
      readonly type: 'KILL_TASK';
      readonly frameworkId: FrameworkId;
      readonly taskId: TaskId;
      readonly killPolicy?: KillPolicy;
    }
  | { readonly type: 'UPDATE_WEIGHTS'; readonly weights: readonly { readonly role: string; readonly weight: number }[] }
  | { readonly type: 'UPDATE_QUOTA'; readonly configs: readonly QuotaConfig[]; readonly force?: boolean }
  /** A quota in the format of the older API. */
  | ({
      readonly type: 'SET_QUOTA';
      readonly role: string;
      readonly guarantee: readonly Resource[];
      readonly force?: boolean;
    } & ByPrincipal)
  /** Removes a role's quota. If the role was taken from a URL, `path` is that URL's path, for error messages. */
  | { readonly type: 'REMOVE_QUOTA'; readonly role: string; readonly path?: string }
  | ({
      readonly type: 'RESERVE_RESOURCES';
      readonly agentId: AgentId;
      readonly resources: readonly Resource[];
      readonly source?: readonly Resource[];
    } & ByPrincipal)
  | { readonly type: 'UNRESERVE_RESOURCES'; readonly agentId: AgentId; readonly resources: readonly Resource[] }
  | ({
      readonly type: 'CREATE_VOLUMES';
      readonly agentId: AgentId;
      readonly volumes: readonly Resource[];
    } & ByPrincipal)
  /** With `confirms`, which is not part of Mesos, the response waits for the agent, as that to PROBE_AGENT does. */
  | {
      readonly type: 'DESTROY_VOLUMES';
      readonly agentId: AgentId;
      readonly volumes: readonly Resource[];
      readonly confirms?: boolean;
    }
  /** Asks an agent to confirm that it has stored all operations. This call is not part of Mesos. */
  | { readonly type: 'PROBE_AGENT'; readonly agentId: AgentId }
  | {
      readonly type: 'GROW_VOLUME';
      readonly agentId: AgentId;
      readonly volume: Resource;
      readonly addition: Resource;
    }
  | { readonly type: 'SHRINK_VOLUME'; readonly agentId: AgentId; readonly volume: Resource; readonly subtract: number }
  | { readonly type: 'UPDATE_MAINTENANCE_SCHEDULE'; readonly schedule: MaintenanceSchedule }
  | { readonly type: 'START_MAINTENANCE'; readonly machines: readonly MachineId[] }
  | { readonly type: 'STOP_MAINTENANCE'; readonly machines: readonly MachineId[] }
  | {
      readonly type: 'DRAIN_AGENT';
      readonly agentId: AgentId;
      readonly maxGracePeriodMs?: number;
      readonly markGone?: boolean;
    }
  | { readonly type: 'DEACTIVATE_AGENT'; readonly agentId: AgentId }
  /** As in Mesos, this call is rejected while the agent is draining, unless `cancelsDrain` is set. */
  | { readonly type: 'REACTIVATE_AGENT'; readonly agentId: AgentId; readonly cancelsDrain?: boolean }
  | { readonly type: 'MARK_AGENT_GONE'; readonly agentId: AgentId }
  /**
   * Resolves a conflict between machines that want the same agent id. `keep` names the machine that gets the id, by
   * hostname or IP address, with an optional port. This call is not part of Mesos.
   */
  | {
      readonly type: 'RESOLVE_AGENT';
      readonly agentId: AgentId;
      readonly keep: string;
      readonly force?: boolean;
      /** The cluster takes the id of the kept machine's cluster. */
      readonly takesClusterId?: boolean;
    }
  /** Turns the publishing of operator events on or off. It is on while the operator API has subscribers. */
  | { readonly type: 'WATCH'; readonly watching: boolean }
  /** A framework's UPDATE_FRAMEWORK over the v1 API. It is handled like an operator call, since it needs a response. */
  | { readonly type: 'UPDATE_FRAMEWORK'; readonly frameworkId: FrameworkId; readonly update: FrameworkUpdate }
  /** Reloaded ACLs, and ids of revoked certificates. */
  | { readonly type: 'UPDATE_ACCESS'; readonly acls?: Acls; readonly revoked?: readonly string[] }
  /** Restricts offers to the agents with these hostnames. Null lifts the restriction. */
  | { readonly type: 'UPDATE_WHITELIST'; readonly hostnames: readonly string[] | null }
  /** Sets the maintenance window of an agent. Null removes it. */
  | {
      readonly type: 'UPDATE_UNAVAILABILITY';
      readonly agentId: AgentId;
      readonly unavailability: UnavailabilityMessage | null;
    };

/** The operator calls that can be made over HTTP. The excluded ones are generated inside the master process. */
export type ExternalCall = Exclude<
  OperatorCall,
  { readonly type: 'UPDATE_ACCESS' | 'UPDATE_FRAMEWORK' | 'UPDATE_UNAVAILABILITY' | 'UPDATE_WHITELIST' | 'WATCH' }
>;

export type MasterEvent =
  | DriverEvent<SchedulerCall | AgentCall>
  /**
   * A connection has passed authentication. This event precedes all of the connection's messages. `principal` is null
   * if authentication is not required.
   */
  | {
      readonly type: 'LinkAuthenticated';
      readonly at: number;
      readonly link: LinkId;
      readonly principal: string | null;
      /**
       * The purposes for which the peer's certificate is valid: master, agent or user. Absent if the certificate names
       * no purpose, or if the peer authenticated without a certificate.
       */
      readonly purposes?: readonly Purpose[];
      /** True for a framework of the v1 API; absent for other peers. */
      readonly isV1?: boolean;
      /** Why the peer is no member of a closed cluster. A later event for its password or token replaces this one. */
      readonly refusal?: string;
    }
  /**
   * Launched tasks could not be sent to their agent: the message exceeds the frame size limit or the agent's version
   * does not support it.
   */
  | {
      readonly type: 'LaunchTooLong';
      readonly at: number;
      readonly link: LinkId;
      readonly frameworkId: FrameworkId;
      readonly taskIds: readonly TaskId[];
      /** The new executor that this launch would have started; null if it would have started none. */
      readonly executorId: ExecutorId | null;
      readonly bytes: number;
      /** The error message, which names the field at fault. Absent in events that older versions have recorded. */
      readonly reason?: string;
    }
  /** A framework's call is delayed by its rate limit. The call itself arrives later, as `MessageReceived`. */
  | { readonly type: 'CallDelayed'; readonly at: number; readonly link: LinkId }
  /**
   * A framework's call does not match its schema. If the call is a partly valid ACCEPT, its valid part arrives
   * afterwards in a separate `MessageReceived` event.
   */
  | {
      readonly type: 'CallRefused';
      readonly at: number;
      readonly link: LinkId;
      readonly call: SchedulerCall['type'];
      /** Names the first invalid field. */
      readonly reason: string;
      /** Invalid tasks of an ACCEPT. */
      readonly tasks: readonly InvalidTask[];
      readonly operations: readonly InvalidOperation[];
      /**
       * The offers that the invalid ACCEPT names, which the master rescinds. Null if their ids could not be parsed: all
       * of the framework's offers are rescinded. If the field is absent, none are.
       */
      readonly offerIds?: readonly OfferId[] | null;
    }
  /** This master was elected and has read the registry. Nothing is served before this event; repeats are ignored. */
  | {
      readonly type: 'RegistryRecovered';
      readonly at: number;
      readonly registry: RegistrySnapshot;
      readonly jobVolumes?: readonly JobVolume[];
    }
  | {
      readonly type: 'RegistryStored';
      readonly at: number;
      readonly store: number;
      readonly ok: boolean;
      /** For a PRUNE_AGENTS write: the agents that stay in the registry after all, because jobs refer to them. */
      readonly kept?: readonly AgentId[];
    }
  /** The process is about to stop (stopping.ts). */
  | { readonly type: 'StopRequested'; readonly at: number }
  | { readonly type: 'OperatorCalled'; readonly at: number; readonly request: number; readonly call: OperatorCall };

export type MasterEffect =
  | DriverEffect<SchedulerEvent | AgentEvent>
  /** Writes to the registry. The result is `RegistryStored`, with `ok` false if an operation could not be applied. */
  | { readonly type: 'StoreRegistry'; readonly store: number; readonly operations: RegistryOperation[] }
  /** The process must exit; no effect follows. */
  | { readonly type: 'Exit'; readonly reason: string; readonly code: number }
  /** An entry of the audit log: a framework or an agent was not authorized. */
  | { readonly type: 'Audit'; readonly entry: AuditEntry }
  /** An event for subscribers of the operator API. */
  | { readonly type: 'Publish'; readonly event: OperatorEvent }
  /** The response to an operator call: HTTP status and one line of text. */
  | { readonly type: 'AnswerOperator'; readonly request: number; readonly status: number; readonly body?: string };
