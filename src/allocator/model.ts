/** Types of the allocator: arguments, results and records. */
import type { Attribute } from '../resources/attributes.js';
import type { Quantities } from '../resources/quantities.js';
import type { Resources } from '../resources/resources.js';
import type { Need } from './program/program.js';
import type { Doubt, OfferedTasks } from './demand/offered-tasks.js';
import type { ConstrainedAgent, OfferConstraintsFilter } from './filters/offer-constraints.js';
import type { SorterTree, TreeNode } from './roles/sorter-tree.js';
import type { WindowedClient } from './filters/windows.js';

export interface FaultDomain {
  readonly region: string;
  readonly zone: string;
}

/** A maintenance window. */
export interface Unavailability {
  readonly startMs: number;
  readonly durationMs?: number;
}

/** Resources that a framework already holds when a framework or an agent is added. */
export interface Used {
  readonly frameworkId: string;
  readonly role: string;
  readonly resources: Resources;
}

/** Resources that a framework already holds on an agent, reported when the framework is added. */
export interface UsedOnAgent {
  readonly agentId: string;
  readonly role: string;
  readonly resources: Resources;
}

export interface OfferFilterOptions {
  /** Alternatives that replace the allocator's minimum for one role; an empty list switches the minimum off. */
  readonly minAllocatable?: readonly Quantities[];
}

/** Equal tasks that a framework waits for. */
export interface DemandRequest {
  /** What one task needs: scalars by amount, ranges and sets (ports) by the number of their items. Not empty. */
  readonly resources: Quantities;
  /** Number of tasks, from 1. */
  readonly count: number;
  /** Suitable agents: the v1 JSON of OfferConstraints.RoleConstraints. Absent: all. */
  readonly constraints?: unknown;
  /** The only suitable agent. Absent: all. */
  readonly agentId?: string;
  /** All tasks together or none. */
  readonly gang?: boolean;
  /** The name of an attribute, such as `rack`, in which all of the gang's agents must be equal. Only with `gang`. */
  readonly near?: string;
  /** The priority within the role. Requests with a higher priority are met first. Default 0. */
  readonly priority?: number;
  /** The longest time that a task runs. Requests with a duration are planned (docs/run/plan.md). */
  readonly durationMs?: number;
  /** Names a request with a duration. The id must be unique in the demand, and offers for the request carry it. */
  readonly id?: string;
}

/** A `DemandRequest` with plain amounts, such as `{ cpus: 1 }`, or with `Resources`. */
export type PlainDemandRequest = Omit<DemandRequest, 'resources'> & {
  readonly resources: Readonly<Record<string, number>> | Resources;
};

/** A quota whose parts are plain amounts, such as `{ cpus: 6 }`, scalar `Resources`, or maps of thousandths. */
export interface QuotaAmounts {
  readonly guarantees: Readonly<Record<string, number>> | Resources | Quantities;
  /** Absent names are unlimited. `Resources` have no zeros, so give a limit of 0 as a plain amount. */
  readonly limits: Readonly<Record<string, number>> | Resources | Quantities;
}

/** A request, and how much of it is left. */
export interface DemandState extends DemandRequest {
  /** Tasks still to be offered; the others were offered since the demand was stated, and did not come back unused. */
  readonly wanted: number;
}

/** The properties of a framework that can be updated. */
export interface FrameworkUpdate {
  readonly roles: readonly string[];
  /** Mesos' names: MULTI_ROLE, GPU_RESOURCES, SHARED_RESOURCES, REVOCABLE_RESOURCES, RESERVATION_REFINEMENT … */
  readonly capabilities?: readonly string[];
  readonly suppressedRoles?: readonly string[];
  readonly offerFilters?: Readonly<Record<string, OfferFilterOptions>>;
  /** The v1 JSON of OfferConstraints. */
  readonly offerConstraints?: unknown;
  /**
   * What the framework waits for, by role. In roles that are absent it states nothing, and is offered everything. An
   * update can leave it unchanged.
   */
  readonly demand?: Readonly<Record<string, readonly (DemandRequest | PlainDemandRequest)[]>> | 'unchanged';
}

export interface FrameworkOptions extends FrameworkUpdate {
  readonly id: string;
  readonly active?: boolean;
  readonly used?: readonly UsedOnAgent[];
}

export interface AgentUpdate {
  readonly total?: Resources;
  readonly attributes?: readonly Attribute[];
  /** Mesos' names: MULTI_ROLE, HIERARCHICAL_ROLE, RESERVATION_REFINEMENT …; absent: all. */
  readonly capabilities?: readonly string[];
  readonly hostname?: string;
  readonly domain?: FaultDomain | null;
}

export interface AgentOptions extends AgentUpdate {
  readonly id: string;
  readonly total: Resources;
  readonly unavailability?: Unavailability | null;
  readonly used?: readonly Used[];
  /** If false, the agent is not offered until it is activated. */
  readonly active?: boolean;
}

/** Agents that differ only in their names, their attributes, and in what frameworks hold on them. */
export interface AgentBatch {
  readonly ids: readonly string[];
  /** One hostname for each id. If absent, the ids are the hostnames. */
  readonly hostnames?: readonly string[] | undefined;
  /** The resources in use, as one list for each id. Agents may share a list. */
  readonly used?: readonly (readonly Used[])[] | undefined;
  /** The attributes, as one list for each id. Replaces `attributes`. */
  readonly attributeLists?: readonly (readonly Attribute[])[] | undefined;
  /** The total of each agent. This field and the following ones mean the same as in `AgentOptions`. */
  readonly total: Resources;
  readonly attributes?: readonly Attribute[] | undefined;
  readonly capabilities?: readonly string[] | undefined;
  readonly domain?: FaultDomain | null | undefined;
  readonly unavailability?: Unavailability | null | undefined;
  readonly active?: boolean | undefined;
}

/** A short name for `AllocatorOffer`, used in the allocator's own code. */
export type Offer = AllocatorOffer;

/** What an allocator offers. The callbacks of a framework get an `OfferMessage`. */
export interface AllocatorOffer {
  readonly frameworkId: string;
  readonly role: string;
  readonly agentId: string;
  resources: Resources;
  readonly unavailability: Unavailability | null;
  /** The offers of one gang have the same number: their tasks are launched together or not at all. */
  readonly gang?: number;
  /** Only in offers for a request with a duration. */
  readonly planned?: PlannedOffer | undefined;
}

/** Describes the request that a planned offer is for. Such an offer serves only one request. */
export interface PlannedOffer {
  /** The allocator's serial number for the request. The field `request` has the request's `id`. */
  readonly serial: number;
  readonly request?: string;
  readonly durationMs: number;
  /** The plan expects the resources back at this time. */
  readonly endMs: number;
  /** Set if the resources are lent until a promised start: the tasks must end before this time. */
  readonly untilMs?: number;
}

/** Resources that a framework holds. */
export type HeldResources = Pick<AllocatorOffer, 'frameworkId' | 'agentId' | 'role' | 'resources'>;

/** When a task without a limit is likely to end. */
export type ExpectedEnd = HeldResources & { readonly endMs: number };

/** A declined offer, or the unused part of an accepted one. */
export type ReturnedOffer = HeldResources & Pick<AllocatorOffer, 'planned'>;

export interface InverseOffer {
  readonly frameworkId: string;
  readonly agentId: string;
  readonly unavailability: Unavailability;
}

/** The offers of one call of `run` or `allocate`, in order of allocation. */
export interface Allocation {
  readonly offers: AllocatorOffer[];
  readonly inverseOffers: InverseOffer[];
}

/**
 * The offers of one call as a table, with rows numbered from 0 to `count - 1`. Only `resources` and `offer` create
 * objects, and the table does not change. An invalid row number throws INVALID_ARGUMENT.
 */
export interface OfferRows {
  readonly count: number;
  readonly inverseOffers: readonly InverseOffer[];
  frameworkId(row: number): string;
  role(row: number): string;
  agentId(row: number): string;
  /** Equal offers usually have the same object, so it can be the key of a cache. */
  resources(row: number): Resources;
  /** Whether the offer has these resources, and this unreserved port (-1: none). */
  contains(row: number, resources: Resources, port?: number): boolean;
  gang(row: number): number | undefined;
  planned(row: number): PlannedOffer | undefined;
  /** A new object with all fields. */
  offer(row: number): AllocatorOffer;
}

/** Tasks in columns, with one entry for each task. */
export interface TaskColumns {
  /** Tasks of one size can share one object. */
  readonly resources: ArrayLike<Resources>;
  /** An unreserved port that each task takes in addition to its resources, or -1 for none. */
  readonly ports?: ArrayLike<number> | undefined;
}

/** Tasks that are launched on rows of offers. Several tasks may use the same row. */
export interface LaunchedTasks extends TaskColumns {
  readonly rows: ArrayLike<number>;
}

export interface EndedTasks extends TaskColumns {
  readonly frameworkIds: ArrayLike<string>;
  readonly agentIds: ArrayLike<string>;
  readonly roles: ArrayLike<string>;
}

export interface Filters {
  /** Seconds; absent: 5. Negative values mean the default too; more than 365 days is cut to 365 days. */
  readonly refuseSeconds?: number;
}

export type InverseOfferResponse = 'ACCEPT' | 'DECLINE';

/** A checked request of a client. */
export interface RequestRecord extends DemandState {
  /** Whether its constraints exclude an agent; null without constraints. */
  readonly excludes: ((agent: ConstrainedAgent & { readonly id: string }) => boolean) | null;
  /** The entries of `resources`, which are faster to read than the map. */
  readonly needs: readonly Need[];
  wanted: number;
  /** The reported launches. */
  launched: number;
  /** How many more tasks are offered than wait, because some were launched on other offers. */
  surplus: number;
  /** See demand/alike-requests.ts. */
  doubt: Doubt;
  /** The tasks that are offered beyond `count`, because its launches may have been those of another request. */
  spare: number;
  /** Only requests with a duration have an identity. */
  identity?: RequestIdentity;
}

/** What a request with a duration keeps when its demand is stated again. */
export interface RequestIdentity {
  readonly serial: number;
  /** The time at which the request began to wait. */
  readonly sinceMs: number;
  /** The time at which the request was last promised a start. */
  promisedMs: number | null;
  /** The latest end of the tasks that were last offered. */
  servedUntilMs: number | null;
}

/** A request whose tasks are offered together; see gangs.ts. */
export interface Gang {
  readonly client: Client;
  readonly request: RequestRecord;
  /** Whether the next run over all agents considers the gang. */
  isDue: boolean;
  /** Whether the engine currently grants tasks to the gang. */
  collects: boolean;
  /** The value of the `near` attribute on whose agents the gang collects. */
  value: string;
  /** How long the gang may gather pieces on its next attempt. */
  holdMs: number;
  /** The resources that were granted to the gang but not yet offered, by agent id. */
  readonly pieces: Map<string, { readonly resources: Resources; readonly tasks: number }>;
  /** The number of tasks in all pieces. They count neither as wanted nor as offered. */
  heldTasks: number;
}

/** A framework in a role: sorters order clients, and offers go to them. `ClientColumns` has more fields. */
export interface Client extends WindowedClient {
  readonly index: number;
  readonly framework: FrameworkRecord;
  readonly role: RoleClients;
  readonly node: TreeNode;
  /** The requests that the client waits for, or null if it states no demand. */
  demand: readonly RequestRecord[] | null;
  /** The open offers for `demand`; null until a task is offered. */
  offered: OfferedTasks<RequestRecord> | null;
  /** Whether an offer for its demand came back unused, and it has got none since. */
  hasDeclined: boolean;
  /** The first request with wanted tasks, if it is a gang. */
  gang: Gang | null;
  /** The client's priority within its role. It is 0 without stated demand. */
  priority: number;
  /** The number of distinct higher priorities in the role, as last sent to the engine. */
  rank: number;
  /** How many grants the client may get beyond its grant limit, in cycles that allow overdrafts. */
  overdraft: number;
}

/** A role that has clients: its leaf in the role sorter and its own framework sorter. */
export interface RoleClients {
  /** How many of the clients are active. */
  activeClients: number;
  /** Whether any client of the role has a priority other than 0. */
  hasPriorities: boolean;
  readonly name: string;
  readonly frameworks: SorterTree;
  readonly clients: Set<Client>;
}

export interface InverseFilter {
  readonly deadlineMs: number;
  readonly generation: number;
}

export interface FrameworkRecord {
  readonly id: string;
  roles: Set<string>;
  suppressed: Set<string>;
  capabilities: Set<string>;
  active: boolean;
  minimums: Map<string, readonly Quantities[]>;
  constraints: OfferConstraintsFilter | null;
  /** The JSON the constraints came from, for snapshots. */
  constraintsSource: unknown;
  readonly clients: Map<string, Client>;
  /** The number of one of the framework's clients, or -1. It saves a map lookup, as most have only one role. */
  usualClient: number;
  readonly inverseFilters: Map<string, InverseFilter[]>;
}

export interface Maintenance {
  readonly unavailability: Unavailability;
  readonly outstanding: Set<string>;
  readonly statuses: Map<string, InverseOfferResponse>;
}
