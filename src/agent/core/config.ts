/**
 * The configuration of an agent, with Mesos' defaults. Times are in milliseconds; `max…` limits the size of histories.
 */
import { hostPort } from '../../base/host-port.js';
import type { AgentCapability, AgentInfo } from '../../protocol/messages/framework.js';
import type { Device } from '../../resources/devices.js';
import type { Resources } from '../../resources/resources.js';

/** Permitted changes of resources and attributes after a restart. */
export type ReconfigurationPolicy = 'equal' | 'additive' | 'any';

/** What to do with the executors of a former run. */
export type RecoverMode = 'reconnect' | 'cleanup';

/** Whose tasks share a user. */
export type TaskUsersBy = 'principal' | 'role';

export interface AgentConfig {
  /**
   * The identity of the agent. `id` is set if it was registered before; `resources` is filled in from `resources`
   * below.
   */
  readonly agentInfo: AgentInfo;
  readonly resources: Resources;
  /** The version of Mesos it is compatible with. */
  readonly version: string;
  /** The release of mete; null: not stated. */
  readonly release?: string | null;
  /** Absolute path of the work directory. The core only uses the string. */
  readonly workDir: string;
  /** Random seed of backoff and ids. It must differ between runs of an agent. */
  readonly seed: number;
  /** Address of the agent for executors; default: host name and port of `agentInfo`. */
  readonly endpoint?: string;
  /** Address at which others reach the agent; absent: that from which it connects to the master. */
  readonly advertisedIp?: string | null;
  readonly capabilities?: readonly string[];
  /** Variables for every executor; all others override them. */
  readonly executorEnvironment?: Readonly<Record<string, string>>;
  /** Whether executors run as the user of their task or framework. */
  readonly switchUser?: boolean;
  /** Whether the agent runs as root. Otherwise it runs jobs that name no user as its own user. */
  readonly isRoot?: boolean;
  /** Whether it can run tasks as the task users of principals, which the work of users needs. */
  readonly confines?: boolean;
  /** The user of tasks that would run as root without naming it; null: root. */
  readonly defaultTaskUser?: string | null;
  /** Whether such tasks have a user for each principal or role instead; null: no. */
  readonly taskUsersBy?: TaskUsersBy | null;
  /** Whether containers have cgroups, which must be resized when tasks start or end. */
  readonly isolates?: boolean;
  /** Those of the machine; `resources` counts the ones that are not withheld. */
  readonly devices?: readonly Device[];
  /** Whether cgroups deny containers without an image the devices of others. */
  readonly deniesDevices?: boolean;
  /** The id of this boot, if the machine has rebooted since the agent last registered; otherwise null. */
  readonly newBootId?: string | null;
  /** Passed on to executors. */
  readonly httpCommandExecutor?: boolean;
  /** Whether new command tasks share one executor process, which the first release cannot recover. */
  readonly sharedCommandExecutor?: boolean;
  readonly executorRegistrationTimeoutMs?: number;
  readonly executorReregistrationTimeoutMs?: number;
  readonly executorShutdownGracePeriodMs?: number;
  readonly recoveryTimeoutMs?: number;
  readonly statusUpdateRetryMinMs?: number;
  readonly statusUpdateRetryMaxMs?: number;
  readonly registrationBackoffMs?: number;
  readonly registrationBackoffMaxMs?: number;
  readonly maxCompletedFrameworks?: number;
  readonly maxCompletedExecutorsPerFramework?: number;
  readonly maxCompletedTasksPerExecutor?: number;
  readonly reconfigurationPolicy?: ReconfigurationPolicy;
  /** Reconnects with the executors of a former run, or kills them and exits. */
  readonly recover?: RecoverMode;
  /** Start time of the process; 0 if unused. */
  readonly startMs?: number;
}

export type ResolvedConfig = Required<AgentConfig>;

/** The supported capabilities. Mesos requires the first three of every agent. */
export const CAPABILITIES: readonly AgentCapability[] = [
  'MULTI_ROLE',
  'HIERARCHICAL_ROLE',
  'RESERVATION_REFINEMENT',
  'RESOURCE_PROVIDER',
  'RESIZE_VOLUME',
  'AGENT_OPERATION_FEEDBACK',
  'AGENT_DRAINING',
  'TASK_RESOURCE_LIMITS',
];

/** Also the defaults of the flags of `mete agent`. */
export const AGENT_DEFAULTS = {
  capabilities: CAPABILITIES,
  executorEnvironment: {},
  switchUser: true,
  isRoot: true,
  defaultTaskUser: null,
  taskUsersBy: null,
  confines: false,
  isolates: false,
  devices: [],
  deniesDevices: false,
  newBootId: null,
  httpCommandExecutor: false,
  sharedCommandExecutor: true,
  executorRegistrationTimeoutMs: 60_000,
  // Mesos has 2 s, but the executors of PyMesos pause for up to 15 s between their attempts.
  executorReregistrationTimeoutMs: 20_000,
  executorShutdownGracePeriodMs: 5_000,
  recoveryTimeoutMs: 900_000,
  statusUpdateRetryMinMs: 10_000,
  statusUpdateRetryMaxMs: 600_000,
  registrationBackoffMs: 1_000,
  registrationBackoffMaxMs: 60_000,
  maxCompletedFrameworks: 50,
  maxCompletedExecutorsPerFramework: 150,
  maxCompletedTasksPerExecutor: 200,
  reconfigurationPolicy: 'equal',
  recover: 'reconnect',
  startMs: 0,
  advertisedIp: null,
  release: null,
} as const satisfies Partial<AgentConfig>;

/** The default port of Mesos agents. */
export const DEFAULT_PORT = 5051;

/** The configuration with every default filled in. */
export function resolveConfig(config: AgentConfig): ResolvedConfig {
  const { hostname, port } = config.agentInfo;
  return { ...AGENT_DEFAULTS, endpoint: hostPort(hostname, port ?? DEFAULT_PORT), ...config };
}
