/** Responses of agents over HTTP, like those of the master in `master-responses.ts`. */
import type { AwaitedAgentJson, LabelJson, ResourceMap, TaskFields } from './master-responses.js';

/** An executor in `/state` of its agent. */
export interface AgentExecutorJson {
  readonly id: string;
  readonly name: string;
  readonly source: string;
  readonly container: string;
  readonly directory: string;
  readonly resources: ResourceMap;
  readonly role?: string;
  readonly labels?: readonly LabelJson[];
  readonly type?: string;
  /** The user of its processes; null: that of the agent. */
  readonly runs_as?: string | null;
  readonly tasks: readonly TaskFields[];
  readonly queued_tasks: readonly object[];
  readonly completed_tasks: readonly TaskFields[];
}

export interface AgentFrameworkJson {
  readonly id: string;
  readonly name: string;
  readonly user: string;
  readonly hostname: string;
  readonly principal?: string;
  readonly roles?: readonly string[];
  readonly role?: string;
  readonly checkpoint: boolean;
  readonly failover_timeout: number;
  readonly executors: readonly AgentExecutorJson[];
  readonly completed_executors: readonly AgentExecutorJson[];
}

/** The response of `/state` of an agent, without build information, flags and log paths. */
export interface AgentStateJson extends Pick<AwaitedAgentJson, 'id' | 'hostname' | 'attributes' | 'domain'> {
  readonly version: string;
  readonly start_time: number;
  readonly pid: string;
  readonly capabilities: readonly string[];
  readonly resources: ResourceMap;
  readonly reserved_resources: Readonly<Record<string, ResourceMap>>;
  readonly unreserved_resources: ResourceMap;
  /** Resources in v1 JSON. */
  readonly reserved_resources_full: Readonly<Record<string, readonly unknown[]>>;
  readonly unreserved_resources_full: readonly unknown[];
  readonly reserved_resources_allocated: Readonly<Record<string, ResourceMap>>;
  readonly unreserved_resources_allocated: ResourceMap;
  readonly resource_providers: readonly never[];
  /** The disk of the work directory, as measured. */
  readonly work_disk?: { readonly total_bytes: number; readonly free_bytes: number };
  readonly master_hostname?: string;
  readonly frameworks: readonly AgentFrameworkJson[];
  readonly completed_frameworks: readonly AgentFrameworkJson[];
}

/** A running executor of `/containers`, with its use of resources. */
export interface ContainerUseJson {
  readonly container_id: string;
  readonly executor_id: string;
  readonly framework_id: string;
  readonly statistics: {
    readonly timestamp: number;
    readonly cpus_user_time_secs: number;
    readonly cpus_system_time_secs: number;
    readonly cpus_limit: number;
    readonly mem_rss_bytes: number;
    readonly mem_limit_bytes: number;
    readonly processes: number;
  };
}

/** The limits of `POST /files/outputs`: directories in a request, and bytes of a stream. */
export const MAX_OUTPUT_DIRECTORIES = 128;
export const MAX_SHORT_OUTPUT_BYTES = 32 * 1024;

/** The whole output of a task, in base64. */
export interface ShortOutputJson {
  readonly stdout: string;
  readonly stderr: string;
}

/** In the response of `/files/archive`, the extended attribute of an entry that stands for one that is left out. */
export const SKIPPED_ATTRIBUTE = 'user.mete.skipped';

/** Its values: a link to a folder around it, one whose target is missing or outside, a pipe or socket, or a failure. */
export type SkipCause = 'loop' | 'link' | 'special' | 'unreadable';
