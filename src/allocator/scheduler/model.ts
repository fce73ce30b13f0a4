/**
 * The data model of the scheduler. docs/internals/scheduler.md has an example; glossary.md defines the terms.
 *
 * Amounts are in thousandths. A **kind** is the index of a resource name, such as `cpus`. An **agent row** (`Row`) is
 * the cached view of one agent. A **pool vector** has one amount for each pool and kind of an agent, at the index `pool
 * * number of kinds + kind`.
 */
import type { AgentProfile, AgentRecord } from '../agents/agent-record.js';
import type { Client, RequestRecord, RoleClients, Unavailability } from '../model.js';

/** The values of `--plan-order`. */
export const PLAN_ORDERS = ['fair', 'short-first', 'fifo'] as const;
export type PlanOrder = (typeof PLAN_ORDERS)[number];

/** A safety margin added to a promised start, because running tasks need time to exit after their time limit. */
export const START_MARGIN_MS = 10_000;

/** A claim lends its idle resources only to jobs with at most this duration (claims/lending.ts). */
export const LONGEST_LOAN_MS = 3_600_000;

/** Resources of an agent that become free at a known time. */
export interface RowEnd {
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

/** An agent row: the scheduler's cached view of one registered agent, like NodeInfo in kube-scheduler. */
export interface Row {
  readonly agent: AgentRecord;
  /** The agent's index in `SchedulerCache.rows`. Agents are tried in this order (cluster/ranks.ts). */
  rank: number;
  /**
   * The agent's properties when they were last cached. They are compared to detect a change, which may alter the set of
   * requests that can run on the agent.
   */
  profile: AgentProfile;
  hostname: string;
  /** Breaks ties when agents are sorted by how much they have of scarce resources (cluster/ranks.ts). */
  sortKey: string;
  maintenance: Unavailability | null;
  isOfferable: boolean;
  /** The capabilities that a framework needs to use the agent, as `AgentBar` bits. */
  bars: number;
  /** The names of the agent's resource pools (cluster/pools.ts). The unreserved pool comes first. */
  pools: readonly string[];
  total: readonly number[];
  /** The resources that running services use on the agent, by kind. */
  services: readonly number[];
  /** The agent's GPUs; null unless they are of several models. */
  gpus: readonly Gpu[] | null;
  free: number[];
  /** When the resources in use become free, earliest first. */
  ends: RowEnd[];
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
   * For each resource in `Shape.kinds`: whether the tasks take all that the agent has, except the part that services
   * use.
   */
  readonly isWhole: readonly boolean[];
  /** The number of agents that the tasks of a gang share. Null: each task has an agent to itself. */
  readonly agents: { readonly min: number; readonly max: number } | null;
  /** The total resources of the next task or gang (`startAmounts` in cluster/quotas.ts), cached for one scan. */
  start: { readonly scan: number; readonly amounts: readonly number[] } | null;
}

/** A number of tasks assigned to one agent. */
export interface Placement {
  readonly row: Row;
  readonly tasks: number;
}

/** The requirements of a task: resources, constraints and duration. All tasks of a request have the same shape. */
export interface Shape {
  readonly client: Client;
  /** Any request with this shape; the constraints and the priority are read from it. */
  readonly sample: RequestRecord;
  /**
   * The resources that a task needs (`kinds`), and how much of each (`amounts`). `kinds` is null if the task needs a
   * resource that no agent has ever had.
   */
  readonly kinds: readonly number[] | null;
  readonly amounts: readonly number[];
  /**
   * For each of `kinds`: the minimum that the request takes on any agent that it uses. Without a layout, this equals
   * `amounts`. With a layout, elements of `least` and of `amounts` may be 0.
   */
  readonly least: readonly number[];
  readonly layout: Layout | null;
  /** The required GPU model; null: any. */
  readonly gpuModel: string | null;
  /** The fixed port numbers that each task needs. */
  readonly ports: readonly number[];
  /** The time limit of a task; Infinity if it has none. */
  readonly durationMs: number;
  /** The number of tasks that must start together; 1 unless the request is a gang. */
  readonly gangSize: number;
  readonly maxPerAgent: number;
  readonly isService: boolean;
  /** Whether the tasks may be protected from preemption when they start. */
  readonly isProtected: boolean;
  /** The capabilities that the request's framework lacks, as `AgentBar` bits. */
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
  readonly claimGroup: ClaimGroup;
  /** The requests in scheduling order. Never empty. */
  readonly entries: Entry[];
  /** Agent ids. An `excluded` agent is never used; an `avoided` agent only if no other agent could run the tasks. */
  excluded: ReadonlySet<string>;
  avoided: ReadonlySet<string>;
  /** Whether `avoided` must be recomputed when agents change: an agent is avoided only while an alternative exists. */
  mayAvoid: boolean;
  /** The number of running or offered tasks by agent id. Null unless the request is a service or has `maxPerAgent`. */
  running: Map<string, number> | null;
  /** Whether the first request would fit once all batch work has ended. Computed on demand; null until then. */
  hasCapacity: boolean | null;
  /** Whether the next scan must try all agents. Otherwise it tries only those in `SchedulerCache.opened`. */
  needsFullSearch: boolean;
  /**
   * The progress of the search for an agent in the current scan. `rows` lists the candidate agents found so far, `at`
   * is the index of the next agent to try, and `extend` appends another candidate if there is one.
   */
  search: { readonly scan: number; readonly rows: readonly Row[]; at: number; extend(): boolean } | null;
}

/** The task classes of one user and tier that compete for the same agents. They have at most one claim at a time. */
export interface ClaimGroup {
  readonly key: string;
  readonly queue: UserQueue;
  classes: number;
  claim: Claim | null;
}

/** The task classes of one user and tier, sorted by their first requests. */
export interface UserQueue {
  readonly key: string;
  readonly client: Client;
  /** The user who submitted the jobs; null for the stated demand of a framework. */
  readonly user: string | null;
  /** Identifies the client and user. It is the same for all tiers of that user. */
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
  /** The class in which the request waits; null if `left` is 0. */
  taskClass: TaskClass | null;
  /** The claims that keep the resources of ended tasks for this request (kinds `place` and `successor`). */
  places: readonly Claim[];
}

/**
 * Resources that are kept free for a request, like a backfill reservation in Slurm. There are three kinds:
 *
 * - `start`: for the request's next task or gang. It has no `parts` while older claims hold all suitable agents.
 * - `place`: for an instance of a service that has ended and will restart.
 * - `successor`: for the task that may start because another has ended, until the job controller has requested it.
 *   Until then, not even the claim's own request may use the resources.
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
  /** Whether short jobs may borrow the resources, because the claim waits for a task without a known end. */
  isLending: boolean;
  /**
   * Which tasks may borrow the claimed resources. `any` means no restriction. A set admits only preemptible tasks whose
   * priority and role are listed in it (see `priorityClassOf`). Null until `updateLending` first sets the field.
   */
  borrowers: 'any' | ReadonlySet<string> | null;
  /** Whether the claim was recovered after a failover, and some of its agents have yet to reregister. */
  awaitsAgents: boolean;
  /** When the claim's agents were last chosen. */
  revisedMs: number;
}

export interface ClaimPart extends Placement {
  readonly claim: Claim;
  /** The free resources of the agent that the claim keeps from other work, as a pool vector. */
  kept: readonly number[];
}

/** When the first tasks of a request are expected to start. */
export interface Estimate {
  readonly startMs: number;
  readonly tasks: number;
  readonly rows: readonly Row[];
  /** Whether other waiting requests are expected to start on these agents first. */
  readonly isAfterOthers: boolean;
}

/**
 * The scheduler's view of the agents and the waiting requests, which is updated incrementally. Everything except the
 * claims can be rebuilt from the allocator's state.
 */
export interface SchedulerCache {
  /** The resource name of each kind. */
  readonly names: readonly string[];
  /** For each kind: whether only some tasks need it, as with GPUs and ports. False for cpus and memory. */
  readonly isSpecial: readonly boolean[];
  /** All agent rows, in the order in which agents are tried. `rowOf` has the same objects by agent index. */
  rows: readonly Row[];
  readonly rowOf: Map<number, Row>;
  /** The number of agents with reservations. */
  reservedRows: number;
  /** The unreserved resources of the whole cluster, by kind. */
  readonly total: number[];
  readonly free: number[];
  /** The quotas by the name of their top-level role. */
  readonly quotas: Map<string, QuotaUse>;
  readonly entries: Map<number, Entry>;
  /** The entries that come from the stated demand of frameworks, as opposed to queued jobs. */
  readonly stated: Map<Client, readonly Entry[]>;
  readonly classes: Map<string, TaskClass>;
  readonly claimGroups: Map<string, ClaimGroup>;
  readonly queues: Map<string, UserQueue>;
  readonly queuesOf: Map<RoleClients, Set<UserQueue>>;
  /** The claims of the kind `start`, in the order in which they choose their agents. */
  readonly claims: Set<Claim>;
  /** The claims that must choose their agents, again or for the first time, before the next scan. */
  readonly unassigned: Set<Claim>;
  /** The agents on which something has become free since the last scan. Requests that did not fit retry only these. */
  opened: Set<Row>;
  /** The agents whose free resources must be divided among their claims again. Empty after `updateCache`. */
  readonly staleKept: Set<Row>;
  /** The agents whose withheld resources must be recomputed (pass/withheld.ts). */
  readonly staleWithheld: Set<Row>;
  scan: number;
  /** The latest estimated starts, by the serial number of their request (views/estimates.ts). */
  estimates: { readonly atMs: number; readonly scan: number; readonly starts: ReadonlyMap<number, Estimate> } | null;
}
