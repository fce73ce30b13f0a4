/**
 * State of a scheduler: its subscription, the offers that are neither accepted nor declined, and the tasks that have
 * not ended. Offers are void when the connection is lost; tasks are not.
 */
import type { LinkId } from '../../../base/core.js';
import { mix32, uniform } from '../../../base/mix32.js';
import type { DemandMessage } from '../../../protocol/messages/demand.js';
import { hasCapability } from '../../../protocol/messages/framework-capabilities.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../../../protocol/messages/framework.js';
import type { SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../../../protocol/schema/schema.js';

export interface SchedulerConfig {
  /** The framework. With an id it resubscribes as that framework. */
  readonly frameworkInfo: FrameworkInfo;
  /** `host:port` of the masters, tried in turn. Empty: `MasterDetected` gives the address. */
  readonly masters: readonly string[];
  /** Random seed of the backoff. */
  readonly seed: number;
  readonly offerConstraints?: OfferConstraintsMessage;
  readonly suppressedRoles?: readonly string[];
  /** What it waits for, by role; in other roles it is offered everything. */
  readonly demand?: DemandMessage;
  /** Backoff between connection attempts: a random delay up to this value, which doubles up to `backoffMaxMs`. */
  readonly backoffMs?: number;
  readonly backoffMaxMs?: number;
}

const DEFAULTS = { backoffMs: 500, backoffMaxMs: 5000 } as const;

export type Phase = 'DISCONNECTED' | 'CONNECTING' | 'SUBSCRIBING' | 'SUBSCRIBED' | 'STOPPED';

/** A task that has not ended. */
export interface LaunchedTask {
  readonly agentId: AgentId;
  /** Time of the last status, at first of the launch. */
  lastStatusMs: number;
}

export interface SchedulerState {
  readonly config: SchedulerConfig & Readonly<Record<keyof typeof DEFAULTS, number>>;
  /** Time of the latest event. */
  nowMs: number;
  phase: Phase;
  /** The connection that is subscribed or subscribing. */
  link: LinkId | null;
  frameworkId: FrameworkId | null;
  /** The framework after its latest UPDATE_FRAMEWORK. SUBSCRIBE repeats it. */
  frameworkInfo: FrameworkInfo;
  /** The latest offer constraints. SUBSCRIBE repeats them. */
  offerConstraints: OfferConstraintsMessage | null;
  /** Suppressed roles. SUBSCRIBE repeats them. */
  suppressedRoles: readonly string[];
  /** The latest stated demand by role. SUBSCRIBE repeats it. */
  demand: ReadonlyMap<string, DemandMessage[string]>;
  /** Calls that changed the above after SUBSCRIBE was sent. They are sent after SUBSCRIBED. */
  deferred: SchedulerCall[];
  /** The leading master, as reported by `MasterDetected`. */
  detectedMaster: string | null;
  /** Index of the next master to try. */
  nextMaster: number;
  backoffMs: number;
  /** Connection attempts since the last subscription. */
  attempts: number;
  /** Why it is not connected, as last warned of since the last subscription. */
  warnedReason: string | null;
  lastMessageMs: number;
  subscribedMs: number;
  /** Delay until the next reconciliation. */
  reconcileRetryMs: number;
  /** 0: the master sends no heartbeats. */
  heartbeatMs: number;
  draws: number;
  readonly offers: Map<OfferId, OfferMessage>;
  readonly tasks: Map<TaskId, LaunchedTask>;
}

export const TIMERS = {
  connect: 'connect',
  subscribe: 'subscribe',
  heartbeat: 'heartbeat',
  reconcile: 'reconcile-tasks',
  reconcileAll: 'reconcile-all',
} as const;

export function createScheduler(config: SchedulerConfig): SchedulerState {
  const resolved = { ...DEFAULTS, ...config };
  return {
    config: resolved,
    nowMs: 0,
    phase: 'DISCONNECTED',
    link: null,
    frameworkId: config.frameworkInfo.id ?? null,
    frameworkInfo: config.frameworkInfo,
    offerConstraints: config.offerConstraints ?? null,
    suppressedRoles: config.suppressedRoles ?? [],
    demand: new Map(Object.entries(config.demand ?? {})),
    deferred: [],
    detectedMaster: null,
    nextMaster: 0,
    backoffMs: resolved.backoffMs,
    warnedReason: null,
    attempts: 0,
    lastMessageMs: 0,
    subscribedMs: 0,
    reconcileRetryMs: 0,
    heartbeatMs: 0,
    draws: 0,
    offers: new Map(),
    tasks: new Map(),
  };
}

/** A random number in [0, 1), derived from the seed and the number of earlier draws. */
export function draw(state: SchedulerState): number {
  return uniform(mix32(state.config.seed), state.draws++);
}

/** The roles of a framework. Without the capability MULTI_ROLE it has one, by default `*`. */
export function rolesOf(info: FrameworkInfo): readonly string[] {
  const { role = '*', roles = [] } = info;
  return roles.length > 0 || hasCapability(info, 'MULTI_ROLE') ? roles : [role];
}
