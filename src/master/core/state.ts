/**
 * The master's state: frameworks, agents, tasks, executors and offers. The records point to each other, for example a
 * task to its agent and the agent to its tasks. To keep both directions consistent, only one module changes each kind
 * of reference. For tasks, that module is tasks/tasks.ts.
 *
 * A framework or agent is connected while it has a `link`. An active framework can get offers, and an active agent can
 * be offered. A task is in `framework.tasks` and `agent.tasks` until its terminal status is acknowledged.
 */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { OfferRows, PlannedOffer } from '../../allocator/model.js';
import type { LiveAuthorizer } from '../../authorizer/authorizer.js';
import type { LinkId } from '../../base/core.js';
import type { DeviceReport } from '../../protocol/messages/agent.js';
import type { UnavailabilityMessage } from '../../protocol/messages/common.js';
import type { AgentInfo, FrameworkInfo, OfferConstraintsMessage } from '../../protocol/messages/framework.js';
import type { Maintenance } from '../../protocol/messages/maintenance.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { OperatorEvent } from '../../protocol/messages/operator.js';
import type { DrainInfo } from '../../protocol/messages/operator-shapes.js';
import type { VolumeUse } from '../../protocol/messages/volume-use.js';
import type { QuotaEntry } from '../../protocol/stored/registry.js';
import type { OfferMessage, OperationMessage, OperationStatus } from '../../protocol/messages/offer.js';
import type { FieldCache } from '../../protocol/schema/cached-fields.js';
import type { AgentId, ExecutorId, FrameworkId, OfferId, OperationId, TaskId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, KillPolicy, TaskInfo, TaskState, TaskStatus } from '../../protocol/messages/task.js';
import type { Resources } from '../../resources/resources.js';
import type { MasterSettings } from './config.js';
import type { Counters, FrameworkCounters } from './counters.js';
import type { Continuation } from './continuation.js';
import type { DemandChecks } from './demand-checks.js';
import type { History } from './history.js';
import type { AllocatorBatches } from './allocator-batches.js';
import type { RecordOfLink } from './link-record.js';
import type { Flow, OfferHistory, Recipient } from './flow/records.js';
import type { OfferState, OptimisticState } from './optimistic/records.js';
import type { PreemptionState } from './preemption/records.js';
import type { AgentList, Listed } from './agents/agent-list.js';
import type { FrameworkOffers, Positioned } from './offers/framework-offers.js';
import type { Numbered, NumberedOffers } from './offers/numbered-offers.js';
import type { TaskTable } from './tasks/task-table.js';
import type { UpdateUuid } from './tasks/update-uuid.js';
import type { Claimants } from './agents/claimants.js';
import type { AgentIdentity } from '../../protocol/stored/agent-identity.js';

/** The framework or agent at the other end of a connection. */
export type LinkOwner =
  { readonly type: 'framework'; readonly framework: Framework } | { readonly type: 'agent'; readonly agent: Agent };

export type LinkRecord = RecordOfLink<LinkOwner>;

export interface Framework {
  readonly id: FrameworkId;
  /** The framework's description. Its `id` is always set. */
  info: FrameworkInfo;
  roles: ReadonlySet<string>;
  capabilities: ReadonlySet<string>;
  suppressedRoles: ReadonlySet<string>;
  offerConstraints: OfferConstraintsMessage | null;
  /** The roles in which the framework has stated its demand, that is, told the master which tasks it wants to run. */
  readonly demandRoles: Set<string>;
  /** By role: the positions of the stated requests whose count is only an upper bound. */
  readonly upperBounds: Map<string, readonly number[]>;
  /** Whether the framework submits its work as a queue of requests, as job controllers do. */
  usesQueue: boolean;
  /** The new time limit of each job whose limit was changed after its tasks had started. The key is the job's name. */
  readonly movedLimits: Map<string, number>;
  /** The framework's connection. Null while it is disconnected; it is then inactive and has no offers. */
  link: LinkId | null;
  /**
   * Whether the framework can get offers: it is connected, has not stopped answering offers (offers/silence.ts), and is
   * not being removed. Only frameworks/frameworks.ts changes this.
   */
  active: boolean;
  /** Whether the framework is known only from an agent's report, and has not yet subscribed to this master. */
  recovered: boolean;
  /** Of a recovered framework of jobs: the subscribed one that stands in for it (frameworks/job-frameworks.ts). */
  successor: Framework | null;
  /** The frameworks whose `successor` this is. */
  predecessors: readonly Framework[];
  registeredMs: number;
  reregisteredMs: number;
  /** When the framework was removed; null until then. */
  unregisteredMs: number | null;
  /**
   * Whether the master only assumes that the framework has completed, because all it knows of the framework are ended
   * tasks that agents have reported. Unlike a framework that was really removed, it may still subscribe.
   */
  isPresumedCompleted: boolean;
  /** The framework's tasks by id. No id is in both `tasks` and `unreachableTasks`. */
  readonly tasks: TaskTable<Task>;
  readonly unreachableTasks: Map<TaskId, Task>;
  readonly completedTasks: History<Task>;
  readonly losses: Losses;
  readonly executors: Set<Executor>;
  /** The messages of its executors that wait for its next subscription, oldest first (tasks/executor-messages.ts). */
  keptMessages: { readonly messages: MessageOf<'EXECUTOR_TO_FRAMEWORK'>[]; bytes: number; hasOverflowed: boolean };
  /** The unanswered offers that are exclusive: no other framework can take their resources. */
  readonly offers: FrameworkOffers<Offer>;
  readonly optimisticOffers: Set<Offer>;
  /** When the framework last got an offer; null if this master has made it none. */
  lastOfferMs: number | null;
  readonly offerHistory: OfferHistory;
  readonly offerState: OfferState<Offer>;
  /**
   * The state that rate-limits offers to the framework, by role (flow/recipients.ts). A role has no entry if the
   * framework has stated its demand there.
   */
  readonly recipients: Map<string, Recipient>;
  /** When the framework's latest call arrived. */
  lastCallMs: number;
  /** How many of the framework's calls the rate limit is currently delaying. */
  delayedCalls: number;
  /**
   * When the master next checks whether the framework has stopped answering offers; Infinity if no check is scheduled.
   */
  silenceAtMs: number;
  readonly inverseOffers: Set<InverseOffer>;
  /** The operations for which the framework has requested feedback, until it acknowledges their terminal status. */
  readonly operations: Map<OperationId, FeedbackOperation>;
  readonly counters: FrameworkCounters;
  /** The resources of the framework's latest task. The next task reuses this object if its resources are equal. */
  latestResources: Resources | null;
}

/** The tasks of a framework that the master has reported as TASK_LOST (tasks/lost-tasks.ts). */
export interface Losses {
  /** The number of the framework's ACCEPT calls with launches. */
  accepts: number;
  /** For each of them: `accepts` at the time of the report, or -1 after a KILL. The oldest are evicted. */
  readonly reported: Map<TaskId, number>;
  /** Those that have returned, and run until the framework's next launch. */
  readonly returned: Set<Task>;
  /** Those that the master has killed, each with the time from which it counts as ignoring the kill. */
  readonly killDeadlines: Map<Task, number>;
}

export interface Agent {
  readonly id: AgentId;
  info: AgentInfo;
  link: LinkId | null;
  /** Remote IP address of the connection. */
  ip: string;
  /** The version of Mesos with which the agent is compatible. */
  version: string;
  /** The release of mete that the agent runs; undefined for agents other than mete's. */
  release: string | undefined;
  /** The devices, such as GPUs, that the agent has reported since it last registered. */
  devices?: readonly DeviceReport[] | undefined;
  capabilities: ReadonlySet<string>;
  /** Total resources, including dynamic reservations and persistent volumes. */
  total: Resources;
  /** Dynamic reservations and persistent volumes. */
  checkpointed: Resources;
  /** What has last used the volumes of jobs, by their id. */
  readonly volumeUses: Map<string, VolumeUse>;
  resourceVersion: string | undefined;
  /** The Unix users that this agent substitutes for root as a task's default user, in order of preference. */
  defaultUsers: readonly string[];
  /** Whether the agent can run tasks as the task users of principals. Otherwise it runs only the work of operators. */
  confines: boolean;
  /** Whether the agent's disk is nearly full. The agent is then not active. */
  hasDiskPressure: boolean;
  /** Whether only its disk keeps it inactive. It is then offered for instances that can run nowhere else. */
  isLastResort: boolean;
  /**
   * Whether the agent rejects new tasks because it was sent DRAIN. Even if the drain is cancelled, the agent keeps
   * rejecting them until all its current tasks have ended.
   */
  rejectsTasks: boolean;
  /** Whether it came to this master with complete records, so that a task that it has not reported never reached it. */
  readonly hasAllTasks: boolean;
  /**
   * Whether the agent can be offered: it is connected, has no disk pressure, and no operator has deactivated it. Only
   * agents/agents.ts changes this.
   */
  active: boolean;
  registeredMs: number;
  reregisteredMs: number | null;
  unavailability: UnavailabilityMessage | null;
  readonly tasks: AgentList<Task>;
  readonly executors: Map<FrameworkId, Map<ExecutorId, Executor>>;
  /** The unanswered offers that are exclusive: no other framework can take their resources. */
  readonly offers: AgentList<Offer>;
  readonly optimisticOffers: Set<Offer>;
  readonly inverseOffers: Set<InverseOffer>;
  /** Operations by uuid in hexadecimal. */
  readonly operations: Map<string, FeedbackOperation>;
  /** The uuids of the operations whose status operators await, by request (operations/confirmations.ts). */
  readonly confirmations: Map<number, Uint8Array>;
  /** The number of consecutive pings that the agent has missed. */
  pingTimeouts: number;
  /** Whether the latest ping is still unanswered. */
  pinged: boolean;
  /** The number of unanswered pings on the agent's current connection. */
  openPings: number;
  /** Computed on first use. Reset it to null when `info` or `ip` changes. */
  offerFields: AgentFields | null;
  /** The resources of the latest decline in the agent's rotation (flow/rotations.ts). */
  lastDeclined: Resources;
}

/** What all offers of an agent have in common, and its encodings. */
export interface AgentFields {
  readonly hostname: string;
  readonly url: NonNullable<OfferMessage['url']>;
  readonly domain: OfferMessage['domain'];
  readonly attributes: OfferMessage['attributes'];
  readonly cache: FieldCache;
}

/**
 * An operation on offered resources, such as RESERVE, for which the framework gets status updates. A framework asks for
 * these updates by giving the operation an id. `Framework.operations` and `Agent.operations` either both list the
 * operation, or neither does. Only operations/feedback.ts changes those maps.
 */
export interface FeedbackOperation {
  readonly id: OperationId;
  readonly uuid: Uint8Array;
  readonly framework: Framework;
  readonly agent: Agent;
  readonly info: OperationMessage;
  latestStatus: OperationStatus;
}

export interface Executor {
  /** The executor's description. Its `frameworkId` is always set. */
  readonly info: ExecutorInfo;
  /** The ExecutorInfo exactly as the framework sent it. */
  readonly given: ExecutorInfo;
  readonly framework: Framework;
  readonly agent: Agent;
  /** The role to which the resources are allocated. */
  readonly role: string;
  readonly resources: Resources;
}

export interface Offer extends Numbered, Positioned, Listed<Offer> {
  readonly frameworkId: FrameworkId;
  readonly agentId: AgentId;
  readonly framework: Framework;
  readonly agent: Agent;
  /**
   * The table of all offers from the allocation run that produced this offer. The master uses it to return declined
   * offers to the allocator in bulk. Null if the master has offered fewer resources than the table lists for this
   * offer.
   */
  readonly rows: OfferRows | null;
  /** The offer's index in `rows`. */
  readonly row: number;
  readonly madeMs: number;
  /** Whether the framework asked for this offer, by stating what it needs or by queueing a job's request. */
  readonly isForDemand: boolean;
  /**
   * Whether the offer is optimistic: its resources are also offered to others. Its framework and agent then list it in
   * `optimisticOffers`, and not in `offers`.
   */
  isOptimistic: boolean;
  /** The gang to which the offer belongs; null if it can be accepted alone. */
  readonly gang: Gang | null;
  /**
   * The request that the offer serves, and when its tasks should end. Set only on offers for work that the scheduler
   * places: jobs, and requests with a duration.
   */
  readonly planned?: PlannedOffer | undefined;
}

/** Offers that are accepted, declined and rescinded together. */
export interface Gang {
  readonly id: string;
  /** The gang's offers that are still unanswered. */
  readonly offers: Set<Offer>;
}

export interface InverseOffer {
  readonly id: OfferId;
  readonly frameworkId: FrameworkId;
  readonly agentId: AgentId;
  readonly framework: Framework;
  readonly agent: Agent;
  readonly unavailability: UnavailabilityMessage;
  readonly madeMs: number;
  /**
   * The details of a preemption notice: the victims' resources, and whether the framework has accepted the notice.
   * Absent if the inverse offer is for maintenance. The allocator tracks only maintenance, so notices are tracked here.
   */
  readonly notice?: { readonly resources: Resources; isAccepted: boolean };
}

/**
 * A status as the master keeps it. `data` and `uuid` are dropped, because they would pin the whole network buffer. The
 * task id is dropped so that equal tasks can share one object.
 */
export type RecordedStatus = Omit<TaskStatus, 'data' | 'uuid' | 'taskId'>;

/** The optional fields of a TaskInfo that the master keeps after the launch. */
export type TaskExtras = Pick<TaskInfo, 'labels' | 'discovery' | 'container' | 'healthCheck' | 'killPolicy' | 'limits'>;

export interface Task extends Listed<Task>, UpdateUuid {
  readonly id: TaskId;
  readonly name: string;
  readonly framework: Framework;
  readonly agentId: AgentId;
  /** Null after the task is removed from its agent. */
  agent: Agent | null;
  readonly executorId: ExecutorId | null;
  readonly role: string;
  readonly resources: Resources;
  readonly user: string | undefined;
  readonly extras: TaskExtras;
  /** When the task was launched. */
  startedMs: number;
  /**
   * When the task released its resources; null until then. The placeholder is null rather than 0 for speed: with 0, V8
   * would store the field as a small integer, and would have to convert all task objects once a timestamp is assigned.
   */
  endedMs: number | null;
  /** How this master learned of the task. Null once the ended task is queued for the task history (`endedTasks`). */
  origin: TaskOrigin | null;
  /** The latest known state; the framework may not have received it yet. */
  state: TaskState;
  /** The task's status for each change of state. Beyond a limit, the oldest are dropped. */
  statuses: readonly RecordedStatus[];
  /**
   * The state in the latest status update for the framework, which may lag behind `state`; null if no update is
   * recorded. Only updates that need an acknowledgement, or that report the task's start, are recorded.
   */
  updateState: TaskState | null;
  /** Set once a kill is requested, so that the master can resend the kill if the agent reregisters. */
  kill: {
    readonly policy: KillPolicy | undefined;
    readonly preemption?: string;
    readonly isOfDrain?: boolean;
  } | null;
  /** When the task's `max_completion_time` expires. Set only while the task holds resources. */
  latestEndMs?: number | undefined;
}

/**
 * How this master learned of a task: by launching it, or from an agent's report. A reported task may already have been
 * written to the task history on disk.
 */
export type TaskOrigin = 'launched' | 'reportedRunning' | 'reportedEnded';

export interface EndedTask {
  readonly task: Task;
  readonly agentInfo: AgentInfo;
  readonly origin: TaskOrigin;
}

/** The progress of fetching completed tasks from the agents after a failover (agents/completed-tasks.ts). */
export interface Reports {
  /** The agents that have yet to be asked for their completed tasks. */
  readonly unrequested: Set<AgentId>;
  /** The agents that were asked, and have yet to respond. They are no longer in `unrequested`. */
  readonly requested: Set<AgentId>;
  /** The completed tasks that agents have sent, waiting to be added to their frameworks' `completedTasks`. */
  readonly received: Map<FrameworkId, { readonly framework: Framework; readonly tasks: Task[] }>;
  /**
   * The completed tasks of jobs that agents have reported, kept until the job controllers fetch them. They are
   * collected only after the registry was restored from a backup; otherwise this is null.
   */
  ofJobs: Task[] | null;
  isTimerSet: boolean;
}

/** A change of an agent's state that takes effect once it is stored in the registry. */
export type AgentTransition = 'REREGISTERING' | 'MARKING_UNREACHABLE' | 'REMOVING' | 'MARKING_GONE';

/** An agent that is draining or drained. */
export interface Draining {
  readonly info: DrainInfo;
  /** When the drain began on the agent; null if the agent has been disconnected ever since the drain was requested. */
  startedMs: number | null;
  /** Whether the end of the drain is being written to the registry. */
  storing: boolean;
}

/** Agents waiting to be marked unreachable, in order (see `agentRemovalRate`). */
export interface Removals {
  /** Maps each waiting agent to the message to put in its tasks' status updates. */
  readonly waiting: Map<AgentId, string>;
  /** The earliest time at which the rate limit allows the next agent to be marked unreachable. */
  nextAtMs: number;
  timerSet: boolean;
}

export interface StateRecords {
  readonly framework: Framework;
  readonly agent: Agent;
  readonly task: Task;
  readonly offer: Offer;
  readonly inverseOffer: InverseOffer;
}

export interface MasterState {
  readonly settings: MasterSettings;
  /** The allocator. This getter first flushes the changes that are buffered in `batches`. */
  readonly allocator: HierarchicalAllocator;
  readonly batches: AllocatorBatches;
  /** The ACLs in force; null if there are none, and everything is allowed. */
  readonly authorizer: LiveAuthorizer | null;
  /** The ids of revoked certificates. They are sent to the agents, which reject them, too. */
  readonly revokedCertificates: Set<string>;
  /** Time of the current event. */
  nowMs: number;
  /** When this master was elected; null until then. */
  electedMs: number | null;
  /** Whether the registry has been loaded. The master serves no requests until then. */
  isRecovered: boolean;
  /** Whether the core has asked the process to exit. From then on, the core ignores all events. */
  hasExited: boolean;
  /** Whether the process is about to stop (stopping.ts). */
  isStopping: boolean;
  readonly links: Map<LinkId, LinkRecord>;
  readonly frameworks: Map<FrameworkId, Framework>;
  /** The most recently removed frameworks. The list is bounded, so use `isRemovedFramework` to test for removal. */
  readonly completedFrameworks: Map<FrameworkId, Framework>;
  /** The ids of recently removed frameworks. Old ids are evicted, so use `isRemovedFramework` to test for removal. */
  readonly removedFrameworkIds: Set<FrameworkId>;
  /**
   * The registered agents. An agent id is in at most one of `agents`, `recoveredAgents`, `unreachableAgents` and
   * `goneAgents`. Unless a write is pending, the registry lists the same agents, except that it has a single list of
   * admitted agents for both `agents` and `recoveredAgents`.
   */
  readonly agents: Map<AgentId, Agent>;
  /** A cache of `agents` by their numbers in the allocator. Each removal empties it, because numbers are reused. */
  readonly agentsByNumber: (Agent | undefined)[];
  /** Agents by hostname and port. */
  readonly agentsByAddress: Map<string, Agent>;
  /** The agents in the registry that have not reregistered since the failover. */
  readonly recoveredAgents: Map<AgentId, AgentInfo>;
  /** The number of admitted agents in the registry when this master was elected. */
  recoveredCount: number;
  /** The principal that owns each agent id. */
  readonly agentPrincipals: Map<AgentId, string>;
  /**
   * The volumes and identity tokens of each agent that is not marked gone. The tokens are random values that
   * distinguish the agent's work directory from a copy. Only agents/record.ts changes this.
   */
  readonly identities: Map<AgentId, AgentIdentity>;
  /** Grows when the volumes in `identities` may have changed. */
  volumeChanges: number;
  readonly claimants: Claimants;
  /** `id` is null until an agent registers. This leader has made a `new` one, and has taken one from an `agent`. */
  cluster: { readonly id: string | null; readonly source: 'registry' | 'new' | 'agent' | 'operator' };
  /**
   * For each agent whose executors have sent messages: the highest number that has arrived, and the numbers in the
   * `keptMessages` of frameworks. An entry outlives the agent's record, since an unreachable agent may send them again.
   */
  readonly receipts: Map<AgentId, { readonly last: number; readonly kept: Set<number> }>;
  readonly unreachableAgents: Map<AgentId, number>;
  /**
   * The last known AgentInfo of each agent in `unreachableAgents`. It may be missing if a master before 0.4.0 marked
   * the agent unreachable.
   */
  readonly unreachableInfos: Map<AgentId, AgentInfo>;
  /** Frameworks with tasks on unreachable agents. */
  readonly unreachableOwners: Map<AgentId, Set<FrameworkId>>;
  /** The agents that an operator has marked gone, and when each was marked. Old entries are garbage-collected. */
  readonly goneAgents: Map<AgentId, number>;
  /** The agents that operators have deactivated, including draining agents. Excludes agents that are marked gone. */
  readonly deactivatedAgents: Set<AgentId>;
  /** The draining and drained agents. Each is also in `deactivatedAgents`. */
  readonly draining: Map<AgentId, Draining>;
  /**
   * Draining agents that may have no tasks left. The set is checked and cleared after each event that the core handles.
   */
  readonly drainCandidates: Set<Agent>;
  /** Configured weights and quotas; other roles have the defaults. */
  readonly weights: Map<string, number>;
  readonly quotas: Map<string, QuotaEntry>;
  maintenance: Maintenance;
  /**
   * Whether messages may have the forms that save the encoders time: equal launches in columns
   * (src/protocol/codec/columns.ts), and offers with a cache (src/protocol/schema/cached-fields.ts).
   */
  sendsFastForms: boolean;
  /** The seed of the tables of tasks (tasks/task-table.ts). The shell sets a secret one. */
  hashSeed: number;
  /** The events to publish on the operator API once the current input is handled; null without subscribers. */
  changes: OperatorEvent[] | null;
  /** Ended tasks that the shell (the I/O layer) has yet to write to the task history; null if the history is off. */
  endedTasks: EndedTask[] | null;
  readonly reports: Reports;
  /**
   * New agents whose admission is being written to the registry. They have no id yet, so they are keyed by address, or
   * by connection if they report no port.
   */
  readonly registering: Set<LinkId | string>;
  /**
   * Each agent's pending state change, while the registry write is in progress. Only agents/transitions.ts changes
   * this.
   */
  readonly transitions: Map<AgentId, AgentTransition>;
  /** What to do after each write to the registry, in the order of the writes. */
  readonly stores: Map<number, Continuation>;
  /** All unanswered offers that are exclusive (no other framework can take their resources), oldest first. */
  readonly offers: NumberedOffers<Offer>;
  /**
   * The frameworks that hold an exclusive offer that they did not ask for (`Offer.isForDemand` is false). A framework
   * stays in the set until it holds no exclusive offer at all.
   */
  readonly offered: Set<Framework>;
  readonly optimistic: OptimisticState<Agent, Framework, Offer>;
  readonly inverseOffers: Map<OfferId, InverseOffer>;
  readonly flow: Flow;
  readonly counters: Counters;
  readonly demandChecks: DemandChecks<Framework>;
  /** The state of preemption; null if preemption is off. */
  readonly preemption: PreemptionState<StateRecords> | null;
  nextStore: number;
  nextFramework: number;
  nextAgent: number;
  nextOperation: number;
  readonly removals: Removals;
  /** Whether the timer for the registry's garbage collection is set. */
  isRegistryGcScheduled: boolean;
  /** When the timer for the next allocation run fires. */
  allocateAtMs: number;
  /** When the roles' historical resource usage was last written to the registry. */
  usagesStoredMs: number;
  /**
   * The state of saving jobs' promised start times to the registry (promises.ts). `storedJson` is the last value
   * written, and `nextMs` is the earliest time of the next write.
   */
  readonly promises: { storedJson: string; nextMs: number; isTimerSet: boolean };
  /** When an extra allocation run will offer newly released resources; Infinity if no such run is scheduled. */
  reofferAtMs: number;
  /** Time of the last allocation. */
  allocatedMs: number;
  /** When the timer for offer timeouts fires; Infinity if it is not set. */
  offersAtMs: number;
  /** The deadlines and offers that the master tracks for the scheduler, the part of the allocator that places jobs. */
  readonly scheduled: {
    /** The next time at which a backfill offer must be rescinded, because a waiting request needs its resources. */
    gapsEndMs: number;
    /** When the end times of running tasks are next estimated. */
    expectEndsAtMs: number;
    /** The unanswered offers that the scheduler has made, by the serial number of their request. No set is empty. */
    readonly offers: Map<number, Set<Offer>>;
  };
}
