/**
 * The data of the scheduler (docs/internals/scheduler.md). Amounts are thousandths. A **kind** is the number of a
 * resource's name; a vector of a row has one amount for each of its pools and each kind.
 */
import type { AgentProfile, AgentRecord } from '../agents/agent-record.js';
import type { Client, RequestRecord, RoleClients, Unavailability } from '../model.js';

/** The values of `--plan-order`. */
export const PLAN_ORDERS = ['fair', 'short-first', 'fifo'] as const;
export type PlanOrder = (typeof PLAN_ORDERS)[number];

/** A start is promised for this time after the last end that it waits for: tasks take a while to be killed. */
export const START_MARGIN_MS = 10_000;

/** The longest duration of a job to which a claim lends its resources. */
export const LONGEST_LOAN_MS = 3_600_000;

/** Resources of an agent that become free at a known time. */
export interface RowEnd {
  readonly endMs: number;
  /** No limit enforces it. */
  readonly isEstimate: boolean;
  readonly amounts: readonly number[];
  /** The quota that they count against. */
  readonly quota: QuotaUse | null;
}

/** A GPU as its agent has reported it. `model` is as in the attribute `gpus.model`. */
export interface Gpu {
  readonly model: string;
  readonly isFree: boolean;
}

/** An agent. Its row lasts as long as it is registered. */
export interface Row {
  readonly agent: AgentRecord;
  /** Its position in `Board.rows`, the order in which rows are tried (cluster/ranks.ts). */
  rank: number;
  /** What the row was read from; a change of these can change who may use it. */
  profile: AgentProfile;
  hostname: string;
  /** It orders rows that are equally scarce. */
  sortKey: string;
  maintenance: Unavailability | null;
  isOfferable: boolean;
  /** The capabilities that it requires of frameworks. */
  bars: number;
  /** The unreserved pool comes first. */
  pools: readonly string[];
  total: readonly number[];
  /** What services use, by kind. */
  services: readonly number[];
  /** Null unless it has GPUs of several models. */
  gpus: readonly Gpu[] | null;
  free: number[];
  /** The earliest first. */
  ends: RowEnd[];
  /** What counts against quotas, by kind. */
  uses: readonly { readonly quota: QuotaUse; readonly amounts: number[] }[];
  parts: ClaimPart[];
}

/** The quota of a top-level role, without its reservations; by kind. */
export interface QuotaUse {
  guarantees: readonly number[];
  limits: readonly number[];
  readonly used: number[];
}

/** How tasks take agents if their amounts do not say it all (cluster/needs.ts). */
export interface Layout {
  /** By the kinds of the shape: they take all of it that services leave. */
  readonly isWhole: readonly boolean[];
  /** The number of agents that the tasks of a gang share. Null: each task has an agent to itself. */
  readonly agents: { readonly min: number; readonly max: number } | null;
  /** What a start takes at least, as computed in a round (cluster/quotas.ts). */
  start: { readonly round: number; readonly amounts: readonly number[] } | null;
}

/** So many tasks on an agent. */
export interface Placement {
  readonly row: Row;
  readonly tasks: number;
}

/** What each of some equal tasks needs. */
export interface Shape {
  readonly client: Client;
  /** One of the requests; it has the constraints. */
  readonly sample: RequestRecord;
  /** The kinds that a task needs, and its amount of each. Null if no agent has ever had one of its resources. */
  readonly kinds: readonly number[] | null;
  readonly amounts: readonly number[];
  /** The least that its tasks take on an agent. Without a layout these are the `amounts`; with one, either may be 0. */
  readonly least: readonly number[];
  readonly layout: Layout | null;
  /** Only GPUs of this model count. */
  readonly gpuModel: string | null;
  /** The numbers that some of its ports must have. */
  readonly ports: readonly number[];
  /** Infinity: a task may run for ever. */
  readonly durationMs: number;
  /** The tasks that must start together; 1 unless it is a gang. */
  readonly together: number;
  readonly maxPerAgent: number;
  readonly isService: boolean;
  /** Its tasks may not be preemptible from their start on. */
  readonly isProtected: boolean;
  /** The capabilities that its framework lacks. */
  readonly lacks: number;
  /** The top-level role. */
  readonly quotaRole: string;
}

/** Waiting requests of one user and tier with equal shapes, in their order. Only the first, its head, is examined. */
export interface Lane extends Shape {
  readonly key: string;
  /** The cache key of `kinds` and `least`. Lanes of different users can share it. */
  readonly sizeKey: string;
  readonly line: Line;
  /** Never empty. */
  readonly entries: Entry[];
  /** The ids of agents that it must not use, and of those that it uses only if no other could run it. */
  excluded: ReadonlySet<string>;
  avoided: ReadonlySet<string>;
  /** Which agents it avoids depends on the rest of the cluster. */
  mayAvoid: boolean;
  /** Its tasks by the id of their agent, for a service or with `maxPerAgent`; otherwise null. */
  running: Map<string, number> | null;
  /** Whether agents could run it beside their services; null until that is needed. */
  hasRoom: boolean | null;
  /** It may fit on any agent. Other lanes can fit only on agents that have changed. */
  isFresh: boolean;
  /** Where its search of this round continues. `extend` adds a row, if there are more. */
  search: { readonly round: number; readonly rows: readonly Row[]; at: number; extend(): boolean } | null;
}

/** The lanes of a user and tier that compete for the same agents. One of their requests at a time has a claim. */
export interface Line {
  readonly key: string;
  readonly queue: UserQueue;
  lanes: number;
  claim: Claim | null;
}

/** The lanes of one user and tier, in the order of their heads. */
export interface UserQueue {
  readonly key: string;
  readonly client: Client;
  /** Null: the requests are those of a stated demand. */
  readonly user: string | null;
  /** The key of its client and user. */
  readonly owner: string;
  readonly tier: number;
  /** Never empty. */
  readonly lanes: Lane[];
}

/** A request that waits, or keeps a place. */
export interface Entry {
  readonly serial: number;
  readonly client: Client;
  readonly tier: number;
  readonly sinceMs: number;
  readonly nice: number;
  /** How much later than its arrival it counts in the order, because of its duration. */
  readonly delayMs: number;
  record: RequestRecord;
  shape: Shape;
  /** Those of the framework when the entry was last updated. */
  capabilities: ReadonlySet<string>;
  /** The tasks that still have to start. */
  left: number;
  /** Null if `left` is 0. */
  lane: Lane | null;
  /** Its claims of the kinds `place` and `turn`. */
  places: readonly Claim[];
}

/**
 * Resources that are kept free for a request.
 *
 * - `start`: for its next start. It has no parts while older claims have all agents that it could use.
 * - `place`: where an instance of a service will start again.
 * - `turn`: where an instance has ended, until the next one waits. It binds its own request, too.
 */
export interface Claim {
  readonly kind: 'start' | 'place' | 'turn';
  readonly owner: Entry;
  readonly sinceMs: number;
  parts: readonly ClaimPart[];
  /** When the resources are free at the latest; Infinity: unknown. Tasks that end by then may use them. */
  fromMs: number;
  /** Limits enforce all ends that `fromMs` relies on. */
  isPromised: boolean;
  /** The quota of its role leaves too little for it now. */
  lacksQuota: boolean;
  /** Short jobs may use its resources, since a task without a known end is in its way (claims/lending.ts). */
  isLending: boolean;
  /**
   * Who may use its resources before its start: `any` work, or unprotected work with one of these `classOf`. Null until
   * `updateLending` has seen the claim.
   */
  borrowers: 'any' | ReadonlySet<string> | null;
  /** It is a promise of the former leader, and some of its agents are not back (claims/promises.ts). */
  awaitsAgents: boolean;
  /** When its agents were last chosen. */
  revisedMs: number;
}

export interface ClaimPart extends Placement {
  readonly claim: Claim;
  /** The part of the row's free amounts that it keeps. */
  kept: readonly number[];
}

/** When the first tasks of a request are expected to start. */
export interface Estimate {
  readonly startMs: number;
  readonly tasks: number;
  readonly rows: readonly Row[];
  /** Other requests start on these agents before it. */
  readonly isAfterOthers: boolean;
}

/** The cluster and its waiting requests. Except for the claims, it can be made again from the allocator's records. */
export interface Board {
  /** The names of the kinds. */
  readonly names: readonly string[];
  /** The kinds that not every task needs, such as GPUs and ports. */
  readonly isSpecial: readonly boolean[];
  /** In ascending rank; and by the index of the agent. */
  rows: readonly Row[];
  readonly rowOf: Map<number, Row>;
  /** The number of rows with reservations. */
  reservedRows: number;
  /** The unreserved amounts of all rows, by kind. */
  readonly total: number[];
  readonly free: number[];
  /** By top-level role. */
  readonly quotas: Map<string, QuotaUse>;
  readonly entries: Map<number, Entry>;
  /** The entries of stated demands. */
  readonly stated: Map<Client, readonly Entry[]>;
  readonly lanes: Map<string, Lane>;
  readonly lines: Map<string, Line>;
  readonly queues: Map<string, UserQueue>;
  readonly queuesOf: Map<RoleClients, Set<UserQueue>>;
  /** The claims of the kind `start`, in the order in which they choose their agents. */
  readonly claims: Set<Claim>;
  /** Those of them that must choose their agents before the next round. */
  readonly unchosen: Set<Claim>;
  /** Rows on which a lane that is not fresh may fit. */
  opened: Set<Row>;
  /** Rows whose free amounts must be divided among their claims again. It is empty after an update. */
  readonly undivided: Set<Row>;
  /** Rows of which the withheld resources must be computed again. */
  readonly unsettled: Set<Row>;
  round: number;
  /** The estimates that were last asked for, by serial number. */
  estimates: { readonly atMs: number; readonly round: number; readonly starts: ReadonlyMap<number, Estimate> } | null;
}
