/** Settings of `mete master`. Limits of ping settings are Mesos'. */
import { join } from 'node:path';
import { PLAN_ORDERS } from '../../allocator/scheduler/model.js';
import { MIB } from '../../base/size.js';
import { DEFAULT_JOB_BUDGET } from '../../jobs/shell/budget.js';
import { MASTER_DEFAULTS } from '../../master/core/config.js';
import { MASTER_ACCESS } from './access-settings.js';
import type { Config } from './config.js';
import {
  ELECTION_SETTINGS,
  ENGINE_SETTINGS,
  EXTERNAL_LOG_SETTINGS,
  LISTEN_SETTINGS,
  LOG_SETTINGS,
  TRANSPORT_SETTINGS,
  portSetting,
} from './common-settings.js';
import { DOMAIN, ENSEMBLE, QUANTITY_SETS, WEIGHTS } from './cluster-types.js';
import { FLOW_DEFAULTS, OFFER_FLOWS } from './offer-flow.js';
import { PREEMPTION_SETTINGS } from './preemption-settings.js';
import { PRICES } from '../../platform/settings/prices.js';
import {
  bytes,
  duration,
  DURATION_OR_UNLIMITED,
  FLAG,
  integer,
  LIST,
  number,
  oneOf,
  PATH,
  TEXT,
} from '../../platform/settings/value-types.js';
import { REGISTRY_SETTINGS } from './registry-settings.js';
import { SORTER_TYPES } from './sorters.js';
import { STORE_SETTINGS } from './store-settings.js';
import { RATE, SHARE } from './rate-types.js';
import { optional, setting } from '../../platform/settings/setting.js';
import { MIN_HALF_LIFE_MS, MAX_HALF_LIFE_MS } from '../../allocator/state.js';
import { MAX_FIRST_OFFERS } from '../../allocator/filters/windows.js';
import { quantitiesFromRecord } from '../../resources/quantities.js';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const DAY = 24 * 60 * MINUTE;
const COUNT = integer({ min: 0, max: 1_000_000 });
const POSITIVE_TIME = duration({ min: 1 });

const ALLOCATION = {
  allocationIntervalMs: setting(POSITIVE_TIME, SECOND, 'interval between allocation cycles', 'allocation_interval'),
  offerFlow: setting(
    oneOf(OFFER_FLOWS),
    FLOW_DEFAULTS.offerFlow,
    'with mesos, each allocation cycle offers all free agents, and a framework keeps an offer until it responds; ' +
      '--reoffer-interval, --first-offers and --offer-budget are then ignored',
  ),
  reofferIntervalMs: setting(
    duration(),
    FLOW_DEFAULTS.reofferIntervalMs,
    'minimum time between an allocation and the next offer of freed resources; with 1secs they wait for the next ' +
      'allocation cycle, as in Mesos',
  ),
  firstOffers: setting(
    integer({ min: 0, max: MAX_FIRST_OFFERS }),
    FLOW_DEFAULTS.firstOffers,
    'agents in the first offers after a framework revives offers; the rest follow after its response; 0: all at once, ' +
      'and no --offer-budget',
  ),
  offerBudget: optional(
    COUNT,
    'offers a second that no framework has asked for or earned by using offers; 0: no limit; default: 1000, ' +
      'and up to 8 more for each framework',
  ),
  roleSorter: setting(
    SORTER_TYPES.roleSorter,
    'drf',
    'sorter for roles: dominant resource fairness (drf), hierarchical DRF (hdrf), DRF with past use (usage), ' +
      'weighted random (random), or a module of your own (docs/tools/sorters.md)',
    'role_sorter',
  ),
  usageHalfLifeMs: setting(
    duration({ min: MIN_HALF_LIFE_MS, max: MAX_HALF_LIFE_MS }),
    24 * 60 * MINUTE,
    'with --role-sorter usage: the time after which past use counts half',
  ),
  planOrder: setting(
    oneOf(PLAN_ORDERS),
    'fair',
    "order of one user's jobs with equal priority: short and old ones first (fair), short ones " +
      'first (short-first), or by arrival (fifo)',
  ),
  frameworkSorter: setting(
    SORTER_TYPES.frameworkSorter,
    'drf',
    'sorter for frameworks within a role',
    'framework_sorter',
  ),
  minAllocatableResources: setting(
    QUANTITY_SETS,
    [quantitiesFromRecord({ cpus: 0.01 }), quantitiesFromRecord({ mem: 32 })],
    'minimum resources to offer; any one of the alternatives is enough',
    'min_allocatable_resources',
  ),
  fairSharingExcludedResourceNames: setting(
    LIST,
    [],
    'resources to ignore in fair sharing',
    'fair_sharing_excluded_resource_names',
  ),
  filterGpuResources: setting(
    FLAG,
    true,
    'offer agents with GPUs only to frameworks with the GPU_RESOURCES capability',
    'filter_gpu_resources',
  ),
  agentRecoveryFactor: setting(
    number({ min: 0, max: 1 }),
    0.8,
    'with quota, after a failover: fraction of known agents that must reregister before allocation resumes',
    'allocator_agent_recovery_factor',
  ),
  allocatorRecoveryTimeoutMs: setting(
    duration(),
    10 * MINUTE,
    'with quota, after a failover: maximum wait for agents before allocation resumes',
    'allocator_recovery_timeout',
  ),
  offerConstraintsRe2MaxProgramSize: setting(
    integer({ min: 1 }),
    100,
    'maximum program size (cost) of a regular expression in offer constraints',
    'offer_constraints_re2_max_program_size',
  ),
  offerTimeoutMs: optional(
    POSITIVE_TIME,
    'rescind offers after this time; default: after 10secs they are also offered to others, and rescinded if taken',
    'offer_timeout',
  ),
  whitelist: optional(PATH, 'file with the hostnames of the agents to offer, one per line; default: all', 'whitelist'),
};

const JOBS = {
  jobs: setting(FLAG, true, 'run the jobs of users (docs/run/services.md) while this master leads'),
  jobsMaxSizeBytes: setting(
    bytes({ min: MIB }),
    DEFAULT_JOB_BUDGET.totalBytes,
    'jobs are refused if the registry would exceed this size, or a fifth of the quota of etcd',
  ),
  jobsMaxSizePerPrincipalBytes: setting(
    bytes({ min: MIB }),
    DEFAULT_JOB_BUDGET.principalBytes,
    'jobs of a principal are refused if they would take more of the registry',
  ),
  notifyHosts: optional(
    LIST,
    'hosts of the webhooks of jobs: host, host:port, *.example.org, or * for all; default: all if --ip is a loopback ' +
      'address, else none',
  ),
};

const ELECTION = {
  zk: optional(ENSEMBLE, 'servers of ZooKeeper or etcd for leader election; default: no standby masters', 'zk'),
  zkTrusted: setting(FLAG, false, 'accept servers of --zk on other machines that need no password or certificate'),
  ...ELECTION_SETTINGS,
  quorum: optional(
    integer({ min: 1, max: 1_000 }),
    'ignored; accepted for compatibility with Mesos (the servers of --zk have their own quorum)',
    'quorum',
  ),
};

const MEMBERS = {
  roles: optional(LIST, 'roles that frameworks may use; default: all', 'roles'),
  weights: setting(WEIGHTS, MASTER_DEFAULTS.weights, 'initial weights of roles', 'weights'),
  rootSubmissions: setting(
    FLAG,
    MASTER_DEFAULTS.rootSubmissions,
    'accept frameworks that run as root',
    'root_submissions',
  ),
  agentPingTimeoutMs: setting(
    duration({ min: SECOND, max: 15 * MINUTE }),
    MASTER_DEFAULTS.agentPingTimeoutMs,
    'timeout of a ping to an agent',
    'agent_ping_timeout',
  ),
  maxAgentPingTimeouts: setting(
    integer({ min: 1, max: 1_000_000 }),
    MASTER_DEFAULTS.maxAgentPingTimeouts,
    'consecutive ping timeouts after which an agent is marked unreachable',
    'max_agent_ping_timeouts',
  ),
  agentReregisterTimeoutMs: setting(
    duration({ min: SECOND }),
    MASTER_DEFAULTS.agentReregisterTimeoutMs,
    'timeout for a disconnected agent to reregister; Mesos requires at least 10mins',
    'agent_reregister_timeout',
  ),
  outageListingTimeoutMs: optional(
    DURATION_OR_UNLIMITED,
    'how long load balancers keep instances on unreachable agents beside healthy ones, if most agents fell silent ' +
      'together; default: twice the time until an agent is unreachable',
  ),
  agentRemovalRate: optional(
    RATE,
    'maximum rate at which agents are marked unreachable, as 1/10mins; default: no limit',
    'agent_removal_rate_limit',
  ),
  recoveryAgentRemovalLimit: setting(
    SHARE,
    MASTER_DEFAULTS.recoveryAgentRemovalLimit,
    'after a failover, exit if more than this share of agents does not reregister in time',
    'recovery_agent_removal_limit',
  ),
  registryGcIntervalMs: setting(
    POSITIVE_TIME,
    MASTER_DEFAULTS.registryGcIntervalMs,
    'interval of registry garbage collection',
    'registry_gc_interval',
  ),
  registryMaxAgentAgeMs: setting(
    POSITIVE_TIME,
    MASTER_DEFAULTS.registryMaxAgentAgeMs,
    'remove unreachable and gone agents from the registry after this time',
    'registry_max_agent_age',
  ),
  registryMaxAgentCount: setting(
    COUNT,
    MASTER_DEFAULTS.registryMaxAgentCount,
    'maximum number of unreachable agents, and of gone agents, in the registry',
    'registry_max_agent_count',
  ),
  maxExecutorsPerAgent: optional(
    integer({ min: 1, max: 1_000_000 }),
    'maximum number of executors on an agent; a full agent is not offered; default: no limit',
    'max_executors_per_agent',
  ),
  requireAgentDomain: setting(
    FLAG,
    MASTER_DEFAULTS.requireAgentDomain,
    'reject agents without a fault domain',
    'require_agent_domain',
  ),
  domain: optional(DOMAIN, 'fault domain of the master', 'domain'),
  cluster: optional(TEXT, 'display name of the cluster', 'cluster'),
};

const HISTORY = {
  maxCompletedFrameworks: setting(
    COUNT,
    MASTER_DEFAULTS.maxCompletedFrameworks,
    'completed frameworks to keep in memory',
    'max_completed_frameworks',
  ),
  maxCompletedTasksPerFramework: setting(
    COUNT,
    MASTER_DEFAULTS.maxCompletedTasksPerFramework,
    'completed tasks to keep in memory per framework',
    'max_completed_tasks_per_framework',
  ),
  maxUnreachableTasksPerFramework: setting(
    COUNT,
    MASTER_DEFAULTS.maxUnreachableTasksPerFramework,
    'unreachable tasks to keep in memory per framework',
    'max_unreachable_tasks_per_framework',
  ),
  maxReportedTasks: setting(COUNT, 100_000, 'completed tasks that all agents together report after a failover'),
  history: setting(FLAG, true, 'record ended tasks on disk, for mete history (docs/run/history.md)'),
  historyDir: optional(PATH, 'directory of the history, which all masters may share; default: history in --work-dir'),
  historyMaxSizeBytes: setting(bytes({ min: MIB }), 1024 * MIB, 'beyond this size, the oldest tasks become totals'),
  historyTaskAgeMs: setting(duration({ min: MINUTE }), 90 * DAY, 'after this time, tasks in the history become totals'),
  historyMaxAgeMs: setting(duration({ min: 60 * MINUTE }), 730 * DAY, 'after this time, totals are removed, too'),
  historyPrices: optional(PRICES, "prices per hour in the history, as 'cpus:0.04;mem:0.005;gpus:2.5' (mem: 1 GB)"),
};

export const MASTER_SETTINGS = {
  ...LISTEN_SETTINGS,
  port: portSetting(5050),
  workDir: optional(
    PATH,
    'directory for the registry, the history and files of jobs; default: below /var/lib/mete (root) or ~/.local/state/mete',
    'work_dir',
  ),
  ...JOBS,
  ...STORE_SETTINGS,
  ...ELECTION,
  ...REGISTRY_SETTINGS,
  ...MASTER_ACCESS,
  ...ALLOCATION,
  ...PREEMPTION_SETTINGS,
  ...MEMBERS,
  ...HISTORY,
  heartbeatIntervalMs: setting(
    duration({ min: 100 }),
    MASTER_DEFAULTS.heartbeatIntervalMs,
    'interval of heartbeats to frameworks',
  ),
  maxOperatorEventStreamSubscribers: setting(
    integer({ min: 1, max: 1_000_000 }),
    1_000,
    'maximum number of operator event streams; a further one disconnects the oldest',
    'max_operator_event_stream_subscribers',
  ),
  strictMesosApi: setting(
    FLAG,
    MASTER_DEFAULTS.strictMesosApi,
    'send only the fields of Mesos 1.11 in the v1 scheduler and operator APIs (docs/mesos/compatibility.md)',
  ),
  webuiDir: optional(PATH, 'directory of the web UI; default: the built-in one', 'webui_dir'),
  journal: optional(PATH, 'record all events in this file, for mete replay; the former one becomes PATH.1'),
  ...ENGINE_SETTINGS,
  ...TRANSPORT_SETTINGS,
  ...LOG_SETTINGS,
  ...EXTERNAL_LOG_SETTINGS,
};

export type MasterConfiguration = Config<typeof MASTER_SETTINGS>;

/** Undefined if a master with these settings keeps no history. */
export function historyDirOf({
  history,
  historyDir,
  workDir,
}: Pick<MasterConfiguration, 'history' | 'historyDir' | 'workDir'>): string | undefined {
  if (!history) return undefined;
  return historyDir ?? (workDir === undefined ? undefined : join(workDir, 'history'));
}
