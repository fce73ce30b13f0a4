/**
 * The data model of the scheduler. docs/internals/scheduler.md has an example; glossary.md defines the terms.
 *
 * Amounts are in thousandths. A **kind** is the index of a resource name, such as `cpus`. A **host** (`Host`) is the
 * cached view of one agent. An agent's resources are split into **sections** by reservation. A **section vector** holds
 * one amount for each section and kind, at the index `section * number of kinds + kind`.
 */
import type { AgentProfile, AgentRecord } from '../agents/agent-record.js';
import type { Size, TieredFamily } from '../agents/families.js';
import type { Client, RequestRecord, RoleClients, Unavailability } from '../model.js';

/** The values of `--plan-order`. */
export const PLAN_ORDERS = ['fair', 'short-first', 'fifo'] as const;
export type PlanOrder = (typeof PLAN_ORDERS)[number];

/** A safety margin added to a promised start, because running tasks need time to exit after their time limit. */
export const START_MARGIN_MS = 10_000;

/** A claim lends its idle resources only to jobs with at most this duration (claims/lending.ts). */
export const LONGEST_LOAN_MS = 3_600_000;

/** Resources of an agent that become free at a known time. */
export interface HostEnd {
  readonly endMs: number;
  /** True if `endMs` is a guess, false if a time limit enforces it. */
  readonly isEstimate: boolean;
  readonly amounts: readonly number[];
  /** The quota that these resources count against; null if their role has none. */
  readonly quota: QuotaUse | null;
}

/** A GPU as its agent has reported it. `model` is as in the attribute `gpus.model`. */
export interface Gpu {
  readonly model: string;
  readonly isFree: boolean;
}

/** A host: the scheduler's cached view of one registered agent, like NodeInfo in kube-scheduler. */
export interface Host {
  readonly agent: AgentRecord;
  /** The agent's index in `SchedulerCache.hosts`. Agents are tried in this order (cluster/ranks.ts). */
  rank: number;
  /** An index into `SchedulerCache.families`, if there are any (cluster/families.ts). */
  family: number;
  /**
   * A snapshot of the agent's properties, such as its total resources. If the live properties differ from it, the
   * scheduler checks again which requests can run on the agent.
   */
  profile: AgentProfile;
  hostname: string;
  /** The tie-breaker for sorting agents, built from the hostname and other properties (cluster/ranks.ts). */
  sortKey: string;
  maintenance: Unavailability | null;
  isOfferable: boolean;
  /**
   * A bit mask (`AgentBar`) of the agent's properties that rule out some frameworks. For example, an agent in a remote
   * region is only for frameworks with the capability REGION_AWARE.
   */
  bars: number;
  /** The names of the agent's resource sections (cluster/sections.ts). The unreserved section comes first. */
  sections: readonly string[];
  total: readonly number[];
  /** The resources that running services use on the agent, by kind. */
  services: readonly number[];
  /** The agent's GPUs, if it has several GPU models. Null otherwise, because counting the GPUs is then enough. */
  gpus: readonly Gpu[] | null;
  free: number[];
  /** When the resources in use become free, earliest first. */
  ends: HostEnd[];
  /** The resources in use on the agent that count against a quota, by kind. */
  uses: readonly { readonly quota: QuotaUse; readonly amounts: number[] }[];
  parts: ClaimPart[];
}

/**
 * The quota of a top-level role, and how much of it is used, by kind. All amounts are unreserved resources: the role's
 * reservations have been subtracted from its guarantees and limits.
 */
export interface QuotaUse {
  guarantees: readonly number[];
  limits: readonly number[];
  readonly used: number[];
}

/** Per-agent requirements of a request, as with Slurm's `--nodes` and `--exclusive` (cluster/needs.ts). */
export interface Layout {
  /**
   * For each resource in `Shape.kinds`: whether the request takes the agent's entire amount, apart from the amount used
   * by services. For example, if services use 2 of an agent's 16 cpus, the request takes the other 14.
   */
  readonly isWhole: readonly boolean[];
  /**
   * The minimum and maximum number of agents that the gang may span. Null if each task must run on a different agent.
   */
  readonly agents: { readonly min: number; readonly max: number } | null;
  /**
   * Caches the result of `startAmounts` (cluster/quotas.ts): the resources that the request's next task or gang needs,
   * summed over its agents. Valid only during the scan with the number `scan`.
   */
  start: { readonly scan: number; readonly amounts: readonly number[] } | null;
}

/** A number of tasks assigned to one agent. */
export interface Placement {
  readonly host: Host;
  readonly tasks: number;
}

/** The requirements of a task: resources, constraints and duration. All tasks of a request have the same shape. */
export interface Shape {
  readonly client: Client;
  /** Any request with this shape; the constraints and the priority are read from it. */
  readonly sample: RequestRecord;
  /** The indexes of the resources that a task needs. Null if it needs a resource that no agent has ever had. */
  readonly kinds: readonly number[] | null;
  /** How much one task needs of each resource in `kinds`. */
  readonly amounts: readonly number[];
  /**
   * The smallest amount of each resource in `kinds` that the request takes on any agent that it uses: the larger of one
   * task's amount and the request's minimum per agent. Without a `layout`, it equals `amounts`.
   *
   * With a `layout`, both arrays may contain zeros. A request for 2 GPUs per agent, but none per task, has 0 in
   * `amounts`. A request for all GPUs of an agent, however many there are, has 0 in both arrays.
   */
  readonly least: readonly number[];
  readonly layout: Layout | null;
  /** The GPU model that the tasks require; null if any model will do. */
  readonly gpuModel: string | null;
  /** The fixed port numbers that each task needs. */
  readonly ports: readonly number[];
  /** The time limit of a task; Infinity if it has none. */
  readonly durationMs: number;
  /** The number of tasks that must start together; 1 unless the request is a gang. */
  readonly gangSize: number;
  readonly maxPerAgent: number;
  readonly isService: boolean;
  /**
   * Whether the tasks count as protected from preemption. A job declares this in advance. Other frameworks declare it
   * only at launch, so their tasks are all assumed to be protected.
   */
  readonly isProtected: boolean;
  /**
   * A bit mask (`AgentBar`) of the agent properties that the request's framework cannot work with, such as a remote
   * region. The request cannot use an agent that has one of these bits in `Host.bars`.
   */
  readonly lacks: number;
  /** The top-level role whose quota applies. */
  readonly quotaRole: string;
}

/**
 * An equivalence class of waiting requests: same user, tier and shape. If the first request (the head) does not fit,
 * neither do the others, so a scan examines only the head.
 */
export interface TaskClass extends Shape {
  readonly key: string;
  /** A key for the resources that one task needs. Classes with the same key share one list of candidate agents. */
  readonly sizeKey: string;
  /** The cpus and the memory of one task. */
  readonly size: Size;
  readonly claimGroup: ClaimGroup;
  /** The requests in scheduling order. Never empty. */
  readonly entries: Entry[];
  /** The ids of the agents on which the tasks must not run. */
  excluded: ReadonlySet<string>;
  /** The ids of the agents that the tasks use only as a last resort. */
  avoided: ReadonlySet<string>;
  /** The ids of the silent agents, if other agents could run the tasks. No task starts there, and no claim begins. */
  silent: ReadonlySet<string>;
  /** The ids of the agents with a nearly full disk that the tasks may use, since no other agent could run them. */
  lastResorts: ReadonlySet<string>;
  /**
   * Whether `avoided`, `silent` or `lastResorts` depend on what other agents could run. If so, they are recomputed
   * whenever agents change.
   */
  mayAvoid: boolean;
  /** The number of running or offered tasks by agent id. Null unless the request is a service or has `maxPerAgent`. */
  running: Map<string, number> | null;
  /** Whether the first request would fit once all batch work has ended. Computed on demand; null until then. */
  hasCapacity: boolean | null;
  /** Whether the next scan must try this class on all agents, rather than only on agents with newly freed resources. */
  needsFullSearch: boolean;
  /**
   * The progress of the search for an agent in the current scan. `hosts` lists the candidate agents found so far, `at`
   * is the index of the next agent to try, and `extend` appends another candidate if there is one.
   */
  search: { readonly scan: number; readonly hosts: readonly Host[]; at: number; extend(): boolean } | null;
}

/** The task classes of one user and tier that compete for the same agents. They have at most one claim at a time. */
export interface ClaimGroup {
  readonly key: string;
  readonly queue: UserQueue;
  classes: number;
  claim: Claim | null;
}

/**
 * One user's waiting requests in one priority tier, grouped into task classes. The classes are sorted by their first
 * request.
 */
export interface UserQueue {
  readonly key: string;
  readonly client: Client;
  /** The user who submitted the jobs; null for the stated demand of a framework. */
  readonly user: string | null;
  /**
   * Identifies the client and user. A user has one queue for each priority tier, and all these queues share this key.
   */
  readonly owner: string;
  readonly tier: number;
  /** Never empty: a queue is removed with its last task class. */
  readonly classes: TaskClass[];
}

/**
 * The scheduler's record of a request. It exists while the request has waiting tasks, or while the resources of an
 * ended task are kept for the request's next task.
 */
export interface Entry {
  readonly serial: number;
  readonly client: Client;
  readonly tier: number;
  readonly sinceMs: number;
  readonly nice: number;
  /** The penalty for long or large requests: it is added to `sinceMs` when requests are sorted (order.ts). */
  readonly delayMs: number;
  record: RequestRecord;
  shape: Shape;
  /** The framework's capabilities when the entry was last updated. */
  capabilities: ReadonlySet<string>;
  /** The number of tasks that have yet to start. */
  left: number;
  /** The task class in which this request waits; null if the request has no task left to start. */
  taskClass: TaskClass | null;
  /**
   * The claims that keep the resources of this request's finished tasks free, so that its next tasks can reuse them.
   */
  places: readonly Claim[];
}

/**
 * Resources that are kept free for a request (the `owner`), like a backfill reservation in Slurm. `parts` lists the
 * claimed agents. `kind` says what the resources are for:
 *
 * - `start`: a waiting task or gang. The claim has no agents while older claims hold all suitable ones.
 * - `place`: the restart of a service instance that has ended.
 * - `successor`: the task that will replace a finished task, in a job that limits how many tasks run at once. The claim
 *   lasts until the job controller requests the replacement. Until then no task of that job may use it either.
 */
export interface Claim {
  readonly kind: 'start' | 'place' | 'successor';
  readonly owner: Entry;
  readonly sinceMs: number;
  parts: readonly ClaimPart[];
  /**
   * The time at which all claimed resources will be free, or Infinity if that is unknown. Other tasks may use the
   * resources meanwhile if they end by this time (backfill).
   */
  fromMs: number;
  /** Whether `fromMs` relies only on enforced time limits, and on no estimate. */
  isPromised: boolean;
  /** Whether quota currently keeps the request from starting. */
  lacksQuota: boolean;
  /**
   * Whether short jobs may borrow the claimed resources. They may while the claim waits for a task without a known end
   * time, since the resources could otherwise stay idle indefinitely.
   */
  isLending: boolean;
  /**
   * Which tasks may borrow the claimed resources: `any`, or only tasks that the claim's owner could preempt. The set
   * names those tasks by priority and role (`priorityClassOf`). Null until `updateLending` has run; null allows any
   * task.
   */
  borrowers: 'any' | ReadonlySet<string> | null;
  /** Whether the claim was recovered after a failover, and some of its agents have yet to reregister. */
  awaitsAgents: boolean;
  /** When the claim's agents were last chosen. */
  revisedMs: number;
}

export interface ClaimPart extends Placement {
  readonly claim: Claim;
  /** How much of the agent's free resources is set aside for this claim. Indexed like `Host.free`. */
  kept: readonly number[];
}

/** When the first tasks of a request are expected to start. */
export interface Estimate {
  readonly startMs: number;
  readonly tasks: number;
  readonly hosts: readonly Host[];
  /** Whether other waiting requests are expected to start before this request, on the agents in `hosts`. */
  readonly isAfterOthers: boolean;
}

/**
 * The scheduler's view of the agents and the waiting requests, which is updated incrementally. Everything except the
 * claims can be rebuilt from the allocator's state.
 */
export interface SchedulerCache {
  /** The resource names, such as `cpus`. An index into this array is called a kind. */
  readonly names: readonly string[];
  /**
   * Whether each resource is special, meaning that only some tasks need it. GPUs and ports are special; cpus and memory
   * are not.
   */
  readonly isSpecial: readonly boolean[];
  /** All hosts, in the order in which agents are tried. */
  hosts: readonly Host[];
  /** The cached state of each agent. The key is the agent's index in the allocator. */
  readonly hostOf: Map<number, Host>;
  /** The number of agents with reservations. */
  reservedHosts: number;
  /** The unreserved resources of the whole cluster, by kind. */
  readonly total: number[];
  readonly free: number[];
  /** The reserved resources of the whole cluster, by kind. */
  readonly reservedTotal: number[];
  readonly reservedFree: number[];
  /** The families of agents; none if all agents have about the same ratio of memory to cpus. */
  families: readonly TieredFamily[];
  /** Whether tasks prefer the nearest family: there are several, and both cpus and memory are scarce. */
  usesFamilies: boolean;
  /** The quotas by the name of their top-level role. */
  readonly quotas: Map<string, QuotaUse>;
  readonly entries: Map<number, Entry>;
  /** The cached requests that frameworks have made directly (their stated demand). Queued jobs are not included. */
  readonly stated: Map<Client, readonly Entry[]>;
  readonly classes: Map<string, TaskClass>;
  readonly claimGroups: Map<string, ClaimGroup>;
  readonly queues: Map<string, UserQueue>;
  readonly queuesOf: Map<RoleClients, Set<UserQueue>>;
  /**
   * The claims for waiting requests, in the order in which they choose agents. Claims for restarts are not listed here.
   */
  readonly claims: Set<Claim>;
  /** The claims for which agents must be chosen, or chosen again, before the next scan. */
  readonly unassigned: Set<Claim>;
  /**
   * The agents on which resources have become free since the last scan. A request that did not fit in that scan is
   * retried only on these agents.
   */
  opened: Set<Host>;
  /** The agents whose free resources must be divided among their claims again. Empty after `updateCache`. */
  readonly staleKept: Set<Host>;
  /**
   * The agents whose claimed amounts may have changed. The amounts withheld from offers must be recomputed for these
   * agents (pass/withheld.ts).
   */
  readonly staleWithheld: Set<Host>;
  scan: number;
  /** The most recent start time estimates, keyed by the request's serial number (views/estimates.ts). */
  estimates: { readonly atMs: number; readonly scan: number; readonly starts: ReadonlyMap<number, Estimate> } | null;
}
