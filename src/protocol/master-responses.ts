/**
 * Responses of the master over HTTP, except the v1 APIs, whose messages have schemas. The master's views return these
 * types; commands and the web UI read them. `agent-responses.ts` has those of agents. Names are those of Mesos, times
 * are in seconds, mem and disk in MB. Fields that Apache Mesos or older versions omit are optional.
 */
import type { TaskState } from './messages/task.js';

/** Amounts by resource name; ranges and sets are text. */
export type ResourceMap = Readonly<Record<string, number | string>>;

export interface LabelJson {
  readonly key: string;
  readonly value?: string;
}

/** The fields of a task in all lists of masters and agents. */
export interface TaskFields {
  readonly id: string;
  readonly name: string;
  readonly framework_id: string;
  /** '' for a command task; its executor has the id of the task. */
  readonly executor_id: string;
  readonly slave_id: string;
  readonly state: TaskState;
  readonly resources: ResourceMap;
  readonly limits?: Readonly<Record<string, number | 'Infinity'>>;
  readonly role: string;
  readonly statuses: readonly TaskStatusJson[];
  readonly user?: string;
  readonly labels?: readonly LabelJson[];
  readonly discovery?: object;
  readonly container?: ContainerJson;
  readonly health_check?: object;
}

export interface TaskStatusJson {
  readonly state: TaskState;
  readonly timestamp: number;
  readonly labels?: readonly LabelJson[];
  readonly healthy?: boolean;
  readonly container_status?: ContainerStatusJson;
}

export interface ContainerStatusJson {
  readonly container_id?: { readonly value: string };
  readonly network_infos?: readonly NetworkJson[];
}

/** A network of a container; without a name it is that of the agent. */
export interface NetworkJson {
  readonly name?: string;
  readonly ip_addresses?: readonly { readonly ip_address?: string }[];
  readonly port_mappings?: readonly {
    readonly host_port: number;
    readonly container_port: number;
    readonly protocol?: string;
  }[];
}

export interface ContainerJson {
  readonly docker?: { readonly image?: string };
  readonly mesos?: { readonly image?: { readonly docker?: { readonly name?: string } } };
}

/** A task of `/tasks/active`, `/tasks/unreachable` and `/tasks/completed`. */
export interface TaskJson extends TaskFields {
  readonly framework_name: string;
  /** It runs an instance of a job. */
  readonly of_job?: true;
  /** Hostname and port of the agent; '' and 0 if it was removed. */
  readonly hostname: string;
  readonly port: number;
  /** Message, reason (`REASON_COMMAND_EXECUTOR_FAILED`) and source of the latest status update. */
  readonly message?: string;
  readonly reason?: string;
  readonly source?: string;
  /** How its command has ended. Both are null if it is not known. */
  readonly exit_code?: number | null;
  readonly signal?: number | null;
  /** When it was launched, in seconds since 1970. */
  readonly launched?: number;
}

export interface TaskListJson {
  /** Number of tasks that match the search. */
  readonly total: number;
  /** The latest of them. */
  readonly tasks: readonly TaskJson[];
  /** Number of agents that have not reregistered since the failover, so that their tasks are missing; absent: none. */
  readonly awaited_agents?: number;
}

/** The fields of a framework in all lists of the master. */
export interface FrameworkFields {
  readonly id: string;
  readonly name: string;
  readonly user: string;
  readonly hostname: string;
  readonly webui_url: string;
  readonly principal?: string;
  /** It runs the jobs of its principal. */
  readonly runs_jobs?: true;
  /** It has either one role or several. */
  readonly role?: string;
  readonly roles?: readonly string[];
  readonly active: boolean;
  readonly connected: boolean;
  readonly recovered: boolean;
  readonly checkpoint: boolean;
  readonly failover_timeout: number;
  readonly capabilities: readonly string[];
  readonly labels?: readonly LabelJson[];
  readonly registered_time: number;
  readonly reregistered_time?: number;
  /** 0 until it is completed. */
  readonly unregistered_time: number;
  readonly resources: ResourceMap;
  readonly used_resources: ResourceMap;
  readonly offered_resources: ResourceMap;
  readonly offer_constraints: object;
  /** What it waits for; absent if it has not stated that. */
  readonly demand?: readonly DemandJson[];
}

export interface DemandJson {
  readonly role: string;
  /** Those of one task. */
  readonly resources: ResourceMap;
  readonly count: number;
  /** Tasks without an offer. */
  readonly waiting: number;
  /** Both numbers are only upper bounds. */
  readonly at_most?: boolean;
  readonly constraints?: unknown;
  readonly gang?: boolean;
  readonly near?: string;
  readonly priority?: number;
  readonly duration_secs?: number;
  readonly id?: string;
  /** When its next tasks start by the plan, in seconds since 1970, and whether that is promised. */
  readonly planned_start?: number;
  readonly promised?: boolean;
}

/** A framework of `/overview`. */
export interface FrameworkJson extends FrameworkFields {
  /** Number of tasks by state. */
  readonly tasks: Readonly<Record<TaskState, number>>;
  /** The parts of `used_resources`. Absent from masters before 0.8.0. */
  readonly used_by_role?: Readonly<Record<string, ResourceMap>>;
}

/** An agent that has not reregistered since the last failover. */
export interface AwaitedAgentJson {
  readonly id: string;
  readonly hostname: string;
  readonly port: number;
  readonly attributes: Readonly<Record<string, string | number>>;
  readonly domain?: DomainJson;
  readonly resources?: ResourceMap;
  readonly deactivated?: boolean;
  readonly drain_info?: { readonly state?: string };
  /** Only of agents that are not registered; the others have them in their resources. */
  readonly volumes?: readonly AgentVolumeJson[];
}

export interface DomainJson {
  readonly fault_domain?: Readonly<Record<'region' | 'zone', { readonly name: string }>>;
}

export interface DeviceJson {
  /** The resource that counts it, such as `gpus`. */
  readonly resource: string;
  readonly id: string;
  readonly model: string;
  readonly memory_mb?: number;
  /** `unknown`: it was free when its agent disconnected. */
  readonly state: 'free' | 'used' | 'lost' | 'unknown';
  /** The task or executor that has it, if the caller may view that. */
  readonly framework_id?: string;
  readonly task_id?: string;
  readonly executor_id?: string;
}

export interface AgentJson extends AwaitedAgentJson {
  /** `slave(1)@IP:PORT` */
  readonly pid: string;
  /** The compatible version of Mesos. */
  readonly version: string;
  /** The release of mete; absent for other agents. */
  readonly release?: string;
  /** Absent if it has none. */
  readonly devices?: readonly DeviceJson[];
  readonly capabilities: readonly string[];
  readonly active: boolean;
  readonly connected: boolean;
  readonly deactivated: boolean;
  /** Its disk is nearly full, so it is not active. */
  readonly disk_pressure?: boolean;
  /** It is connected, but has missed its latest ping. */
  readonly silent?: boolean;
  /** Why jobs avoid it; absent if they do not. */
  readonly failing?: string;
  readonly drain_info?: { readonly state?: string };
  readonly estimated_drain_start_time_seconds?: number;
  readonly registered_time: number;
  readonly reregistered_time?: number;
  readonly resources: ResourceMap;
  readonly used_resources: ResourceMap;
  readonly offered_resources: ResourceMap;
  readonly unreserved_resources: ResourceMap;
  readonly reserved_resources: Readonly<Record<string, ResourceMap>>;
  /** Resources in v1 JSON. */
  readonly reserved_resources_full: Readonly<Record<string, readonly unknown[]>>;
  readonly unreserved_resources_full: readonly unknown[];
  readonly used_resources_full: readonly unknown[];
  readonly offered_resources_full: readonly unknown[];
}

export interface AgentVolumeJson {
  readonly id: string;
  readonly role: string;
  readonly size_mb: number;
}

/** A machine that claims the id of an agent with a copy of its work directory. */
export interface AgentConflictJson {
  readonly id: string;
  readonly hostname: string;
  readonly ip: string;
  readonly port: number;
  /** The id of the cluster of its tasks and volumes, if that is not this one. */
  readonly other_cluster?: string;
}

/** The description may be absent if a former leader marked the agent. */
export interface UnreachableAgentJson extends Partial<AwaitedAgentJson> {
  readonly id: string;
  readonly unreachable_time: number;
}

/** The response of `/slaves`. */
export interface AgentListJson {
  readonly slaves: readonly AgentJson[];
  readonly recovered_slaves?: readonly AwaitedAgentJson[];
  readonly unreachable_agents?: readonly UnreachableAgentJson[];
  /** Absent if there are none. */
  readonly conflicts?: readonly AgentConflictJson[];
  /** Only in the response to a search. */
  readonly gone_agents?: readonly { readonly id: string; readonly gone_time: number }[];
}

/** The fields of an executor in all lists of the master. */
export interface ExecutorFields {
  readonly executor_id: string;
  readonly name: string;
  readonly framework_id: string;
  readonly slave_id: string;
  readonly command: object;
  readonly resources: ResourceMap;
  readonly role?: string;
  readonly labels?: readonly LabelJson[];
  readonly type?: string;
}

/** An executor of `/executors`, with the address of its agent. */
export interface ExecutorJson extends ExecutorFields {
  readonly hostname: string;
  readonly port: number;
}

/** The fields of an offer in all lists of the master. */
export interface OfferFields {
  readonly id: string;
  readonly framework_id: string;
  readonly slave_id: string;
  readonly allocation_info?: { readonly role: string };
  readonly resources: ResourceMap;
}

/** An offer of `/offers`, with the address of its agent. */
export interface OfferJson extends OfferFields {
  readonly framework_name: string;
  readonly hostname: string;
  readonly port: number;
  readonly made_time: number;
}

/** A role of `/roles`. */
export interface RoleJson {
  readonly name: string;
  readonly weight: number;
  /** Average share in the past; only with the role sorter `usage`. */
  readonly usage?: number;
  readonly quota: Readonly<Record<'guarantee' | 'limit' | 'consumed', ResourceMap>> & { readonly role?: string };
  /** Allocated and offered ones. */
  readonly resources: ResourceMap;
  readonly allocated: ResourceMap;
  readonly offered: ResourceMap;
  readonly reserved: ResourceMap;
  /** Ids. */
  readonly frameworks: readonly string[];
}

export interface AmountsJson {
  readonly total: number;
  readonly allocated: number;
  readonly offered: number;
}

/** The fields of `/overview` without its lists. */
export interface OverviewFields {
  /** Only if a journal is replayed. */
  readonly journal?: Pick<JournalEventJson, 'event' | 'events'>;
  readonly now: number;
  readonly cluster?: string;
  readonly id: string;
  /** The compatible version of Mesos. */
  readonly version: string;
  readonly mete_version: string;
  readonly hostname: string;
  readonly port: number;
  readonly pid: string;
  readonly start_time: number;
  readonly elected_time: number;
  readonly agents: Readonly<Record<'active' | 'inactive' | 'draining' | 'unreachable' | 'awaited', number>>;
  /** Number of agents that get no new work because their disk is nearly full; absent: none. */
  readonly disk_pressure_agents?: number;
  /** Number of registered agents that are disconnected or have missed a ping; absent: none. */
  readonly silent_agents?: number;
  readonly tasks: Readonly<Record<TaskState, number>>;
  readonly resources: Readonly<Record<string, AmountsJson>>;
  readonly offers: number;
}

export interface OverviewJson extends OverviewFields {
  readonly frameworks: readonly FrameworkJson[];
  readonly completed_frameworks: readonly FrameworkJson[];
}

/** An event of a journal that is replayed. */
export interface JournalEventJson {
  readonly event: number;
  readonly events: number;
  /** Whether the replay has not reached the wanted event yet. */
  readonly is_moving: boolean;
  readonly time: number;
  readonly start_time: number;
  readonly end_time: number;
  /** The event, its effects, and what it changed. */
  readonly lines: readonly string[];
}

/** The response of `/history`: the last hour. Each list has a value for each time. */
export interface HistoryJson {
  readonly times: readonly number[];
  readonly cpus: {
    readonly total: readonly number[];
    readonly roles: readonly { readonly name: string; readonly used: readonly number[] }[];
    readonly others: readonly number[];
  };
  readonly waiting_frameworks: readonly number[];
  /** Only of frameworks that state their demand. */
  readonly waiting_tasks: readonly number[];
  /** These are per second. */
  readonly offers: readonly number[];
  readonly ended_tasks: readonly number[];
  readonly failed_tasks: readonly number[];
}

export interface MachineJson {
  readonly hostname?: string;
  readonly ip?: string;
}

/** The response of `/maintenance/schedule`. */
export interface MaintenanceScheduleJson {
  readonly windows?: readonly MaintenanceWindowJson[];
}

export interface MaintenanceWindowJson {
  readonly machine_ids: readonly MachineJson[];
  readonly unavailability: {
    readonly start: { readonly nanoseconds: number };
    readonly duration?: { readonly nanoseconds: number };
  };
}

/** The response of `/maintenance/status`. */
export interface MaintenanceStatusJson {
  readonly draining_machines?: readonly {
    readonly id: MachineJson;
    readonly statuses?: readonly { readonly status?: string; readonly framework_id?: { readonly value?: string } }[];
  }[];
  readonly down_machines?: readonly MachineJson[];
}

/** The response of `/why`: why a framework, task or role waits for offers. */
export interface ExplanationJson {
  readonly summary: string;
  /** What was asked about, or the framework that waits for it. */
  readonly task?: Pick<TaskFields, 'id' | 'framework_id' | 'slave_id' | 'state'>;
  readonly role?: Pick<RoleJson, 'name'> & { readonly share: number; readonly quota: object };
  readonly framework?: Pick<FrameworkFields, 'id' | 'name'>;
  /** Those of the role. */
  readonly frameworks?: readonly (Pick<FrameworkFields, 'id' | 'name'> & { readonly last_offer_time?: number })[];
  /** When the task reached its state. */
  readonly since?: number;
  readonly last_offer_time?: number;
  readonly needs?: ResourceMap;
  readonly demand?: readonly DemandJson[];
  /** Absent if it does not wait. */
  /** Instead of a forecast, if the tasks have a duration. */
  readonly plan?: PlanJson;
  readonly forecast?: ForecastJson;
  readonly reasons: readonly ReasonJson[];
  /** The agents that are closest to an offer. */
  readonly agents: readonly {
    readonly id: string;
    readonly hostname: string;
    readonly free: ResourceMap;
    readonly reason: string;
    readonly text: string;
  }[];
}

/** When a framework likely gets enough for a task. */
export interface ForecastJson {
  readonly text: string;
  readonly from?: number;
  readonly to?: number;
  readonly needs: readonly ResourceMap[];
  readonly needs_source: string;
}

/** The planned start of a request with a duration. */
export interface PlanJson {
  readonly role: string;
  /** The id of the request, if it has one. */
  readonly request?: string;
  /** `in 11m at the latest (promised)` */
  readonly text: string;
  /** Seconds since 1970; absent if the plan has no start. */
  readonly start?: number;
  readonly promised: boolean;
  /** The ids of the first 10 agents. */
  readonly agents: readonly string[];
  /** Clauses: what it waits for, and when it would start after a change. */
  readonly waits_for: readonly string[];
  readonly earlier: readonly string[];
}

export interface ReasonJson {
  readonly reason: string;
  readonly text: string;
  /** Number of agents. */
  readonly agents?: number;
  readonly role?: string;
  readonly capability?: string;
  readonly since?: number;
  readonly until?: number;
}

/** A file of `/files/browse`. */
export interface FileJson {
  readonly path: string;
  readonly nlink: number;
  readonly size: number;
  readonly mtime: number;
  /** `drwxr-xr-x` */
  readonly mode: string;
  readonly uid: string;
  readonly gid: string;
}

/** The response of `/masters`. */
export interface MasterListJson {
  readonly masters: readonly MasterJson[];
  /** The members of etcd, as the leader reaches them. */
  readonly election_servers?: readonly { readonly address: string; readonly up: boolean }[];
}

/** An entry of `/masters`. */
export interface MasterJson {
  readonly address: string;
  readonly hostname: string;
  /** `missing`: it has left the election within the last day. */
  readonly state: 'leading' | 'standby' | 'missing';
  /** Null: it has not responded. */
  readonly release: string | null;
  /** Whether it has the ACLs of the leader. Null: it has not responded. */
  readonly same_acls: boolean | null;
  /** Only of the leader. Without ACLs everything is allowed. */
  readonly has_acls?: boolean;
  /** When it was last in the election. */
  readonly seen_time: number;
}

export interface SorterJson {
  /** Of a built-in sorter, or the path of a module. */
  readonly name: string;
  /** Of the code of a module. */
  readonly sha256?: string;
  /** How often its key has failed, so that DRF decided. */
  readonly failures: number;
  /** The last failure. */
  readonly error?: string;
}

/** `GET /sorters` */
export interface SortersJson {
  readonly roles: SorterJson;
  readonly frameworks: SorterJson;
}
