/**
 * The configuration of a master. Times are in milliseconds; defaults are those of Mesos 1.11. `createMaster` checks the
 * ranges.
 */
import type { AllocatorOptions } from '../../allocator/state.js';
import type { Acls } from '../../authorizer/acls.js';
import { invalid } from '../../base/errors.js';
import { MAX_PING_TIMEOUTS, PING_TIMEOUT_MS } from '../../base/mesos-defaults.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import type { PreemptionSettings } from './preemption/settings.js';

export interface MasterConfig {
  /** The master's id is the prefix of all ids it generates. */
  readonly masterInfo: MasterInfo;
  readonly allocator: AllocatorOptions;
  readonly startMs: number;
  /** Whether the master waits for the stored registry to be loaded. Otherwise it starts at once, with an empty one. */
  readonly awaitsRegistry?: boolean;
  /** The time after which unanswered offers are rescinded. By default, offers do not expire. */
  readonly offerTimeoutMs?: number;
  /**
   * If set, the end of a task or executor triggers an allocation run, at most once in this interval. If absent, the
   * released resources wait for the next periodic run, as in Mesos.
   */
  readonly reofferIntervalMs?: number;
  /**
   * Enables two changes to the flow of offers (docs/internals/offer-flow.md). The master rate-limits each framework's
   * offers. And when a framework declines an agent, the other frameworks are offered that agent first. Default: true.
   * If false, offers are sent as in Mesos.
   */
  readonly adaptiveOffers?: boolean;
  /**
   * Whether the resources of an unanswered offer may also be offered to other frameworks. Default: true. Set it to
   * false to replay an event journal that was recorded before 0.5.0.
   */
  readonly optimisticOffers?: boolean;
  /**
   * Whether work avoids silent agents, and instances may restart on a nearly full disk. Default: true. Set it to false
   * to replay an event journal that was recorded before 0.6.0.
   */
  readonly agentConditions?: boolean;
  /**
   * Whether a late launch waits for other tasks to end, and tasks outlast a brief disconnect of their agent. Default:
   * true. Set it to false to replay an event journal that was recorded before 0.8.0.
   */
  readonly toleratesPauses?: boolean;
  /**
   * The budget: the maximum number of unsolicited offers per second, for all frameworks together. 0 means no limit. The
   * default grows with the number of clients (flow/budget.ts). Ignored if `allocator.firstOffers` is unlimited, which
   * turns pacing off.
   */
  readonly offerBudget?: number;
  /** The settings of preemption. If they are absent, no task is preempted. */
  readonly preemption?: PreemptionSettings;
  readonly agentPingTimeoutMs?: number;
  /** Number of consecutive missed pings after which an agent is unreachable. */
  readonly maxAgentPingTimeouts?: number;
  /** Timeout for a disconnected agent to reregister; after it the agent is unreachable. */
  readonly agentReregisterTimeoutMs?: number;
  /**
   * During an outage (most agents are silent at once): how long service discovery keeps listing the instances on
   * unreachable agents. The default is twice the total ping timeout.
   */
  readonly outageListingTimeoutMs?: number | 'unlimited';
  /**
   * The largest fraction (0 to 1) of the registry's agents that may fail to reregister after a failover. If more are
   * missing when the reregistration timeout expires, the master exits instead of marking them unreachable.
   */
  readonly recoveryAgentRemovalLimit?: number;
  /** The rate limit for marking agents unreachable. By default there is no limit. */
  readonly agentRemovalRate?: RemovalRate;
  /** How often unreachable and gone agents are garbage-collected from the registry. */
  readonly registryGcIntervalMs?: number;
  /** Agents that are unreachable or gone for this long are garbage-collected, unless they have volumes or jobs. */
  readonly registryMaxAgentAgeMs?: number;
  /** If more agents than this are unreachable, the oldest are garbage-collected. The same applies to gone agents. */
  readonly registryMaxAgentCount?: number;
  /** Agents with this many executors get no offers. By default there is no limit. */
  readonly maxExecutorsPerAgent?: number;
  readonly maxCompletedFrameworks?: number;
  readonly maxCompletedTasksPerFramework?: number;
  readonly maxUnreachableTasksPerFramework?: number;
  /** The maximum total of completed tasks that a new leader collects from its agents. If absent, it collects none. */
  readonly maxReportedTasks?: number;
  readonly heartbeatIntervalMs?: number;
  /** Rejects agents without a fault domain. */
  readonly requireAgentDomain?: boolean;
  /** The v1 APIs send only the fields and enum values of Mesos. */
  readonly strictMesosApi?: boolean;
  /** Whether frameworks may run as root. */
  readonly rootSubmissions?: boolean;
  /** The roles that frameworks may use. By default, all roles are allowed. */
  readonly roles?: readonly string[];
  /** The ACLs for authorization. Without them, everything is allowed. */
  readonly acls?: Acls;
  /** Whether native connections of frameworks and agents must be authenticated. */
  readonly authenticateFrameworks?: boolean;
  readonly authenticateAgents?: boolean;
  /** Whether an agent id may be used only by the principal that first registered it. Default: true. */
  readonly bindAgentIds?: boolean;
  /** Initial weights of roles, used until the registry has weights. */
  readonly weights?: readonly { readonly role: string; readonly weight: number }[];
  /** Name of the cluster, shown by endpoints. */
  readonly cluster?: string;
  readonly flags?: Readonly<Record<string, string>>;
}

/** A rate limit: at most `count` agents are marked unreachable in `perMs` milliseconds. */
export interface RemovalRate {
  readonly count: number;
  readonly perMs: number;
}

type Optional =
  | 'offerTimeoutMs'
  | 'offerBudget'
  | 'reofferIntervalMs'
  | 'preemption'
  | 'roles'
  | 'acls'
  | 'cluster'
  | 'agentRemovalRate'
  | 'outageListingTimeoutMs'
  | 'maxReportedTasks'
  | 'maxExecutorsPerAgent';
export type MasterSettings = Required<Omit<MasterConfig, Optional>> & Pick<MasterConfig, Optional>;

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const WEEK = 7 * 24 * 60 * MINUTE;

/** The default configuration. The flags of `mete master` use the same defaults. */
export const MASTER_DEFAULTS = {
  awaitsRegistry: false,
  adaptiveOffers: true,
  optimisticOffers: true,
  agentConditions: true,
  toleratesPauses: true,
  agentPingTimeoutMs: PING_TIMEOUT_MS,
  maxAgentPingTimeouts: MAX_PING_TIMEOUTS,
  agentReregisterTimeoutMs: 10 * MINUTE,
  recoveryAgentRemovalLimit: 1,
  registryGcIntervalMs: 15 * MINUTE,
  registryMaxAgentAgeMs: 2 * WEEK,
  registryMaxAgentCount: 100 * 1024,
  maxCompletedFrameworks: 50,
  maxCompletedTasksPerFramework: 1000,
  maxUnreachableTasksPerFramework: 1000,
  heartbeatIntervalMs: 15 * SECOND,
  requireAgentDomain: false,
  strictMesosApi: false,
  rootSubmissions: true,
  authenticateFrameworks: false,
  authenticateAgents: false,
  bindAgentIds: true,
  weights: [],
  flags: {},
} satisfies Partial<MasterConfig>;

function checkRange(field: string, value: number, least: number, most: number): void {
  if (value >= least && value <= most) return;
  throw invalid(field, value, 'it is out of range', `use a value from ${least} to ${most}`);
}

function checkCount(field: string, value: number, least: number): void {
  if (Number.isInteger(value)) checkRange(field, value, least, 2 ** 31 - 1);
  else checkRange(field, NaN, least, 2 ** 31 - 1);
}

/** Adds the defaults and checks the ranges. Throws MeteError (INVALID_ARGUMENT). */
export function settingsOf(config: MasterConfig): MasterSettings {
  const settings: MasterSettings = { ...MASTER_DEFAULTS, ...config };
  checkRange('agentPingTimeoutMs', settings.agentPingTimeoutMs, SECOND, 15 * MINUTE);
  checkCount('maxAgentPingTimeouts', settings.maxAgentPingTimeouts, 1);
  checkRange('agentReregisterTimeoutMs', settings.agentReregisterTimeoutMs, SECOND, 1e15);
  checkRecovery(settings);
  if (settings.offerBudget !== undefined) checkCount('offerBudget', settings.offerBudget, 0);
  checkRange('heartbeatIntervalMs', settings.heartbeatIntervalMs, 1, 1e15);
  if (settings.offerTimeoutMs !== undefined) checkRange('offerTimeoutMs', settings.offerTimeoutMs, 1, 1e15);
  if (settings.reofferIntervalMs !== undefined) checkRange('reofferIntervalMs', settings.reofferIntervalMs, 0, 1e15);
  for (const field of ['maxCompletedFrameworks', 'maxCompletedTasksPerFramework'] as const) {
    checkCount(field, settings[field], 0);
  }
  checkCount('maxUnreachableTasksPerFramework', settings.maxUnreachableTasksPerFramework, 0);
  if (settings.maxReportedTasks !== undefined) checkCount('maxReportedTasks', settings.maxReportedTasks, 0);
  return settings;
}

function checkRecovery(settings: MasterSettings): void {
  const { agentRemovalRate: rate, maxExecutorsPerAgent } = settings;
  checkRange('recoveryAgentRemovalLimit', settings.recoveryAgentRemovalLimit, 0, 1);
  checkRange('registryGcIntervalMs', settings.registryGcIntervalMs, 1, 1e15);
  checkRange('registryMaxAgentAgeMs', settings.registryMaxAgentAgeMs, 1, 1e15);
  checkCount('registryMaxAgentCount', settings.registryMaxAgentCount, 0);
  if (maxExecutorsPerAgent !== undefined) checkCount('maxExecutorsPerAgent', maxExecutorsPerAgent, 1);
  if (rate === undefined) return;
  checkCount('agentRemovalRate.count', rate.count, 1);
  checkRange('agentRemovalRate.perMs', rate.perMs, 1, 1e15);
}
