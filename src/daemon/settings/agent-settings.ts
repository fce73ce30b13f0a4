/** The settings of `mete agent`. */
import { AGENT_DEFAULTS } from '../../agent/core/config.js';
import { AGENT_ACCESS } from './access-settings.js';
import { ATTRIBUTES, DOMAIN, MASTERS, NAMED_RESOURCES } from './cluster-types.js';
import {
  ELECTION_SETTINGS,
  EXTERNAL_LOG_SETTINGS,
  LISTEN_SETTINGS,
  LOG_SETTINGS,
  TRANSPORT_SETTINGS,
  portSetting,
} from './common-settings.js';
import type { Config } from './config.js';
import { CONTAINER_SETTINGS } from './container-settings.js';
import { IMAGE_SETTINGS } from './image-settings.js';
import { ISOLATION, NUMBERS } from './isolators.js';
import { TASK_UIDS, TASK_USERS } from './task-users.js';
import {
  bytes,
  duration,
  FLAG,
  integer,
  json,
  number,
  oneOf,
  PATH,
  TEXT,
} from '../../platform/settings/value-types.js';
import { optional, rejectValue, setting } from '../../platform/settings/setting.js';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const COUNT = integer({ min: 0, max: 1_000_000 });
const TIME = duration();
const POSITIVE_TIME = duration({ min: 1 });

/** Environment variables: a JSON object of strings. */
const VARIABLES = json((value, source): Readonly<Record<string, string>> => {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  const areTexts = isObject && Object.values(value).every((entry) => typeof entry === 'string');
  if (areTexts) return value as Record<string, string>;
  return rejectValue(source, value, 'it is not an object of strings', 'give {"NAME": "value", …}');
});

const MACHINE = {
  resources: optional(NAMED_RESOURCES, 'resources to offer; unset cpus, mem, disk and ports are detected', 'resources'),
  attributes: setting(ATTRIBUTES, [], 'attributes of the agent, as rack:r1;zone:a', 'attributes'),
  domain: optional(DOMAIN, 'fault domain of the agent', 'domain'),
};

const EXECUTORS = {
  executorRegistrationTimeoutMs: setting(
    POSITIVE_TIME,
    AGENT_DEFAULTS.executorRegistrationTimeoutMs,
    'timeout for a new executor to register',
    'executor_registration_timeout',
  ),
  executorReregistrationTimeoutMs: setting(
    duration({ min: 1, max: 60 * SECOND }),
    AGENT_DEFAULTS.executorReregistrationTimeoutMs,
    'timeout for executors to reregister after the agent restarts',
    'executor_reregistration_timeout',
  ),
  executorShutdownGracePeriodMs: setting(
    TIME,
    AGENT_DEFAULTS.executorShutdownGracePeriodMs,
    'time an executor has to exit after a shutdown request, before it is killed',
    'executor_shutdown_grace_period',
  ),
  executorEnvironmentVariables: setting(
    VARIABLES,
    {},
    'environment variables for all executors; a task may override them',
    'executor_environment_variables',
  ),
  switchUser: setting(
    FLAG,
    AGENT_DEFAULTS.switchUser,
    'run tasks as the user they specify (requires root)',
    'switch_user',
  ),
  defaultTaskUser: optional(
    TEXT,
    'user for tasks of frameworks that run as root, if neither command nor image names one; for example nobody ' +
      '(requires root)',
  ),
  taskUsers: optional(
    TASK_USERS,
    'uids for the same tasks: each principal gets one, or with role: each role, so that they cannot access the ' +
      `processes and files of others (requires root); default: only the work of users gets one, from ${TASK_UIDS}`,
  ),
  httpCommandExecutor: setting(
    FLAG,
    AGENT_DEFAULTS.httpCommandExecutor,
    'value of MESOS_HTTP_COMMAND_EXECUTOR for executors; the built-in executor ignores it',
    'http_command_executor',
  ),
  sharedCommandExecutor: setting(
    FLAG,
    AGENT_DEFAULTS.sharedCommandExecutor,
    'run all command tasks in one executor process',
  ),
  maxCompletedFrameworks: setting(
    COUNT,
    AGENT_DEFAULTS.maxCompletedFrameworks,
    'completed frameworks to keep in memory',
  ),
  maxCompletedExecutorsPerFramework: setting(
    COUNT,
    AGENT_DEFAULTS.maxCompletedExecutorsPerFramework,
    'completed executors to keep in memory per framework',
    'max_completed_executors_per_framework',
  ),
  maxCompletedTasksPerExecutor: setting(
    COUNT,
    AGENT_DEFAULTS.maxCompletedTasksPerExecutor,
    'completed tasks to keep in memory per executor',
  ),
};

const ISOLATORS = {
  isolation: setting(
    ISOLATION,
    ['posix/cpu', 'posix/mem'],
    'isolators: posix measures cpus and memory; cgroups enforces them, and cgroups/cpuset confines tasks to certain ' +
      'CPUs (both require root); network/ports watches ports',
    'isolation',
  ),
  cgroupsRoot: setting(PATH, 'mete', 'root cgroup, relative to the cgroup mount point', 'cgroups_root'),
  cpusetCpus: optional(
    NUMBERS,
    'the CPUs for containers with an image, and with cgroups/cpuset for all tasks; default: those of the root cgroup',
  ),
  cpusetMems: optional(NUMBERS, 'memory nodes (NUMA) for the same tasks; default: those of the root cgroup'),
  cgroupsEnableCfs: setting(
    FLAG,
    false,
    'with cgroups/cpu: hard CPU limit (CFS quota), even if other CPUs are idle',
    'cgroups_enable_cfs',
  ),
  cgroupsLimitSwap: setting(FLAG, false, 'with cgroups/mem: count swap towards the memory limit', 'cgroups_limit_swap'),
};

const REGISTRATION = {
  master: optional(MASTERS, 'addresses of the masters, or of the ZooKeeper or etcd servers that elect it', 'master'),
  ...ELECTION_SETTINGS,
  registrationBackoffFactorMs: setting(
    duration({ min: 1, max: MINUTE }),
    AGENT_DEFAULTS.registrationBackoffMs,
    'maximum backoff before the first registration attempt; doubles with each retry, up to 1mins, or 5secs while the master is down',
    'registration_backoff_factor',
  ),
  reconfigurationPolicy: setting(
    oneOf(['equal', 'additive', 'any']),
    AGENT_DEFAULTS.reconfigurationPolicy,
    'changes of the agent allowed after a restart without a reboot: only more of the detected resources (equal), additions (additive) or any',
    'reconfiguration_policy',
  ),
  statusUpdateRetryMinMs: setting(
    POSITIVE_TIME,
    AGENT_DEFAULTS.statusUpdateRetryMinMs,
    'initial backoff for resending an unacknowledged status update',
  ),
  statusUpdateRetryMaxMs: setting(
    POSITIVE_TIME,
    AGENT_DEFAULTS.statusUpdateRetryMaxMs,
    'maximum backoff for resending a status update',
  ),
};

const RECOVERY = {
  recover: setting(
    oneOf(['reconnect', 'cleanup', 'none']),
    AGENT_DEFAULTS.recover,
    'after an agent restart: reconnect to running executors, kill them and exit (cleanup), or ' +
      'kill them and register as a new agent, unless it has volumes (none)',
    'recover',
  ),
  recoveryTimeoutMs: setting(
    POSITIVE_TIME,
    AGENT_DEFAULTS.recoveryTimeoutMs,
    'how long executors of checkpointing frameworks wait for a restarted agent before they exit',
    'recovery_timeout',
  ),
  strict: setting(
    FLAG,
    true,
    'fail recovery if a checkpoint is corrupted; otherwise skip the corrupted part',
    'strict',
  ),
};

const DISK = {
  fetcherCacheSizeBytes: setting(
    bytes(),
    2 * 2 ** 30,
    'size of the cache for files of jobs, and for URIs with cache',
    'fetcher_cache_size',
  ),
  gcDelayMs: setting(
    TIME,
    7 * 24 * 60 * MINUTE,
    'time to keep the sandbox of a completed executor, unless the disk needs the room',
    'gc_delay',
  ),
  gcDiskHeadroom: optional(
    number({ min: 0, max: 1 }),
    'shorten --gc-delay as the disk fills, to nothing when only this fraction is free',
    'gc_disk_headroom',
  ),
  minFreeDiskBytes: optional(
    bytes(),
    'with less free space in --work-dir, the agent gets no new tasks; 0: no check; default: 5%, at most 2GB',
  ),
  diskWatchIntervalMs: setting(POSITIVE_TIME, MINUTE, 'interval between checks of disk usage', 'disk_watch_interval'),
};

export const AGENT_SETTINGS = {
  ...LISTEN_SETTINGS,
  port: portSetting(5051),
  ...REGISTRATION,
  workDir: optional(
    PATH,
    'directory for sandboxes, volumes and checkpoints; default: below /var/lib/mete (root) or ~/.local/state/mete',
    'work_dir',
  ),
  runtimeDir: optional(
    PATH,
    'directory for state that must not survive a reboot; default: /var/run/mete, or a temporary directory if that is ' +
      'not writable',
    'runtime_dir',
  ),
  ...MACHINE,
  ...EXECUTORS,
  ...ISOLATORS,
  ...CONTAINER_SETTINGS,
  ...IMAGE_SETTINGS,
  ...RECOVERY,
  ...DISK,
  ...AGENT_ACCESS,
  ...TRANSPORT_SETTINGS,
  ...LOG_SETTINGS,
  ...EXTERNAL_LOG_SETTINGS,
};

export type AgentConfiguration = Config<typeof AGENT_SETTINGS>;

/** The configuration of an agent that has chosen its work directory. */
export type PlacedAgentConfiguration = AgentConfiguration & { readonly workDir: string };
