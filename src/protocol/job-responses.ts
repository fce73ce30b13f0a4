/** Responses of the HTTP API of jobs. Times are in seconds since 1970. */
import type { FieldChange } from './job-changes.js';
import type { JobSpec } from './messages/job.js';

/** SCHEDULED: it waits for its next run. */
export type JobState =
  'WAITING' | 'SCHEDULED' | 'STARTING' | 'RUNNING' | 'UPDATING' | 'STOPPING' | 'STOPPED' | 'SUCCEEDED' | 'FAILED';

/** SKIPPED: the run before was still running. MISSED: it was too late, as no master was leading. */
export const RUN_STATES = ['RUNNING', 'SUCCEEDED', 'FAILED', 'STOPPED', 'REPLACED', 'SKIPPED', 'MISSED'] as const;
export type RunState = (typeof RUN_STATES)[number];

/** A run of a job with a schedule, or consecutive runs that did not start. */
export interface RunView {
  readonly state: RunState;
  /** When it was due; null if a user started it. */
  readonly scheduled: number | null;
  readonly started: number | null;
  readonly ended: number | null;
  /** More than 1 for consecutive runs that were skipped or missed; `scheduled` is the time of the last one. */
  readonly count: number;
  readonly message: string;
}

export interface JobSummary {
  readonly name: string;
  /** Unique in the cluster; 0 or absent if an older master has accepted the job. */
  readonly number?: number;
  readonly display_name?: string | null;
  readonly state: JobState;
  readonly role: string;
  readonly principal: string | null;
  /** Only in the response to a stop: the indices, such as `3-5`, whose agents have not acknowledged it yet. */
  readonly stop_pending?: string;
  /** Whether its instances always run. */
  readonly service: boolean;
  readonly count: number;
  readonly running: number;
  readonly healthy: number;
  readonly waiting: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly schedule: string | null;
  /** Null without a schedule. */
  readonly timezone: string | null;
  /** Null without a schedule, and if it is stopped. */
  readonly next_run: number | null;
  /** The latest run that has started. */
  readonly last_run: RunView | null;
  /** Counts all changes. */
  readonly version: number;
  /** Seconds since 1970. */
  readonly created: number;
  readonly changed: number;
  /** The tasks since `created` and `changed` have at least these sequence numbers in their ids. Absent until 0.7.0. */
  readonly created_sequence?: number;
  readonly changed_sequence?: number;
  /** Null while it is active. */
  readonly ended?: number | null;
  /** What a user should know: why it does not run, or what happened to it. */
  readonly message: string;
  /** Why the latest change has not taken effect, such as a rollback; else null. */
  readonly change_failure?: string | null;
  /** Set while an instance of a service keeps crashing. Programs match `state`, so that does not say it. */
  readonly failing?: { readonly restarts: number };
  /** Set while a service that has served has no healthy instance. */
  readonly down?: boolean;
  /** Set while a restore has lost its description. */
  readonly description_lost?: true;
  readonly priority?: number;
  /** Seconds since 1970; null if the plan has no start for it. Unless it is `promised`, it is an estimate. */
  readonly planned_start?: number | null;
  readonly promised?: boolean;
  /** Why the empty cluster could not run it; else null. It is a part of `message`, too. */
  readonly warning?: string | null;
  /** Set if the warning is that the cluster is too small for a gang; else null. */
  readonly shortage?: Shortage | null;
  /** Only if the warning is that the quota limit of its role is too small. */
  readonly exceeds_quota?: true;
  /** Only with `GET /jobs?queue`: its position among the waiting work of all users, from 1. */
  readonly position?: number;
  /** Only if it has left the registry. The history has its results, but not its command, files and variables. */
  readonly archived?: true;
}

/** The empty cluster can run only some instances of a gang at the same time. */
export interface Shortage {
  /** `cluster`: the resources of all agents are too few. `max_per_agent`: the suitable agents are. */
  readonly limit: 'cluster' | 'max_per_agent';
  /** The number of instances that this limit allows. */
  readonly room: number;
}

export interface InstanceView {
  readonly index: number;
  readonly state: string;
  /** Of an instance that has ended: those of its last task. */
  readonly task_id: string | null;
  readonly agent_id: string | null;
  /** The framework of that task, if the job has inherited the task from another principal. */
  readonly framework_id?: string;
  /** When that task began to run, and when it ended. */
  readonly started?: number | null;
  readonly ended?: number | null;
  /** Whether `/services/NAME` lists it. */
  readonly healthy: boolean;
  readonly failures: number;
  /** End of the backoff in seconds since 1970; null if there is none. */
  readonly retry: number | null;
  readonly message: string;
  /** How its last command has ended. Both are null if it is not known. */
  readonly exit_code?: number | null;
  readonly signal?: number | null;
  /** The index of the instance whose failure has stopped this one with its gang. */
  readonly failed_with?: number | null;
  /** The revision of the job that its task runs, or has run. Absent without a task, and for archived jobs. */
  readonly revision?: number;
  /** Set while its agent is silent; `healthy` is false then. */
  readonly health_unknown?: boolean;
  /** While an instance of a service has a task, also an unhealthy one. */
  readonly address?: Pick<ServiceInstance, 'hostname' | 'ports'>;
}

export interface VersionView {
  readonly revision: number;
  /** Whether it was ever healthy; of a schedule: whether a run has succeeded. */
  readonly healthy: boolean;
  /** Null for the current one. */
  readonly replaced: number | null;
  /** The fields in which it differs from the current one. */
  readonly fields: readonly string[];
  /** The principal that submitted it, or rolled back to it. Null without authentication. */
  readonly deployed_by?: string | null;
  /** The revision that follows in the list, and what has changed since. Absent for the oldest one. */
  readonly changed_from?: number;
  readonly changes?: readonly FieldChange[];
}

/** The persistent volume of an index. */
export interface VolumeView {
  readonly index: number;
  readonly id: string;
  readonly agent_id: string;
  /** Whether its disk was reserved for it. */
  readonly reserved: boolean;
  /** As in Mesos' v1 API. */
  readonly resource: Readonly<Record<string, unknown>>;
}

/**
 * `create`: a new job. `rerun`: the job starts afresh. `adjust`: only live fields change. `redescribe`: the instances
 * that start later get the new description. `roll`: the instances of a service are replaced. `describe`: a one-time
 * job gets the description back that a restore has lost.
 */
export type ApplyStep = 'describe' | 'none' | 'create' | 'rerun' | 'adjust' | 'redescribe' | 'roll';

/** What `POST /apply` does, or would do, to a job. */
export interface AppliedJob {
  readonly name: string;
  readonly action: 'create' | 'change' | 'unchanged';
  /** After the call; 0 if the job does not exist. */
  readonly version: number;
  readonly fields: readonly string[];
  /** The former description of a job that changes. */
  readonly before: JobSpec | null;
  /** The field `count` afterwards, which may come from `mete scale`. */
  readonly count: number | null;
  readonly stopped: boolean;
  readonly was_stopped: boolean;
  /** It replaces an ended job of another principal, or takes over a job of its team. */
  readonly takes_over?: true;
  /** It lets a job start instances again that had lost a permission, for example by a revocation. */
  readonly unblocks?: true;
  /** Absent from masters before 0.8.0. */
  readonly step?: ApplyStep;
  /** Why the empty cluster could not run it. */
  readonly warning?: string | null;
}

/** A field of a job whose value gives each index a task of its own. */
export type RangeObstacle = Extract<
  keyof JobSpec,
  | 'restart'
  | 'gang'
  | 'module'
  | 'image'
  | 'ports'
  | 'health'
  | 'volume'
  | 'resources'
  | 'specificResources'
  | 'warning'
  | 'requeue'
  | 'timeout'
  | 'duration'
  | 'env'
  | 'secrets'
  | 'files'
  | 'count'
>;

export interface JobView extends JobSummary {
  readonly framework_id: string | null;
  /** After a takeover: the frameworks of its former principals, which have the tasks that started before. */
  readonly former_framework_ids?: readonly string[];
  /** Names its request in the demand of that framework, for `/why`. */
  readonly request_id: string;
  readonly spec: JobSpec;
  /** Only with `?applied`, if the client may read secrets: the description that `POST /apply` leaves unchanged. */
  readonly applied?: JobSpec;
  /** Where a rollback leads. */
  readonly previous: JobSpec | null;
  /** The current version and the last ten before it. */
  readonly versions?: readonly VersionView[];
  readonly volumes?: readonly VolumeView[];
  /** Other volumes that may have the latest data of an index. The job is held until a user chooses. */
  readonly rival_volumes?: readonly VolumeView[];
  /** Whether the ACLs let the client destroy these volumes. */
  readonly may_delete_volumes?: boolean;
  /** Whether the ACLs show the client its tasks and their history. */
  readonly may_view_tasks?: boolean;
  /** The first ones, those that have succeeded last; `instances_total` counts all. */
  readonly instances: readonly InstanceView[];
  readonly instances_total: number;
  /** Only with `?search`: the number of all matching instances. */
  readonly instances_found?: number;
  /** The number of instances that `mete retry` would run now. Absent for archived jobs. */
  readonly retry_count?: number;
  /** The last runs of a job with a schedule, the latest first. */
  readonly runs: readonly RunView[];
  /** The field that keeps its indices from sharing tasks; null if none does. */
  readonly range_obstacle?: RangeObstacle | null;
  /** The most indices that its next task runs. */
  readonly range_size?: number;
}

export interface ServiceInstance {
  readonly index: number;
  readonly task_id: string;
  readonly hostname: string;
  /** Ports by name. */
  readonly ports: Readonly<Record<string, number>>;
  /** Absent from masters before 0.7.0. */
  readonly agent_id?: string;
}

/** The healthy instances of a service. */
export interface ServiceView {
  readonly name: string;
  readonly instances: readonly ServiceInstance[];
}

/** A service in `GET /services`. */
export interface ListedService extends ServiceView {
  /** Names of its ports. */
  readonly ports: readonly string[];
}

/** A task on an agent that is drained, or may be. */
export interface DrainedTask {
  readonly task_id: string;
  readonly name: string;
  readonly framework_id: string;
  /** Null: it is not an instance of a job. */
  readonly job: string | null;
  /**
   * MOVES: it is replaced as in an update. RESTARTS: it is killed, and starts again elsewhere. LOST: it is
   * killed; only its framework can start it again.
   */
  readonly fate: 'MOVES' | 'RESTARTS' | 'LOST';
}

/** What a drain does to the tasks that are on an agent now. */
export interface DrainView {
  readonly agent_id: string;
  /** Null: no drain was requested. */
  readonly state: 'DRAINING' | 'DRAINED' | null;
  /** When tasks that have not moved are killed; null unless it is DRAINING. */
  readonly deadline: number | null;
  readonly tasks: readonly DrainedTask[];
}

/** The body of a request to the webhook of a job. */
export interface JobNotification {
  /** The same in repeated deliveries. */
  readonly id: string;
  readonly job: string;
  readonly event: 'succeeded' | 'stopped' | 'failed' | 'failing' | 'rolled-back' | 'missed' | 'skipped' | 'replaced';
  readonly time: number;
  /** Instances: wanted, succeeded and failed. */
  readonly count: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly message: string;
  /** One line, which chat services display. */
  readonly text: string;
}

/** The warning for a response with `stop_pending`; null for others. */
export function pendingStopText({ name, stop_pending: indices }: JobSummary): string | null {
  return indices === undefined
    ? null
    : `the stop of ${name}.${indices} is stored, but pending: it may run until its agent responds`;
}
