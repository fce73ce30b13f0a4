/**
 * The form of a snapshot: JSON values only.
 */
import type { Doubt } from '../demand/offered-tasks.js';
import type { Attribute } from '../../resources/attributes.js';
import type { FaultDomain, InverseOfferResponse, RequestIdentity, Unavailability } from '../model.js';
import type { QueueFields } from '../scheduler/requests/records.js';
import type { RoleUsage } from '../roles/usage-table.js';

export const FORMAT = 'mete-allocator';
export const VERSION = 1;

export type Json = unknown;
export type Amounts = Record<string, number>;

export interface HoldingSnapshot {
  frameworkId: string;
  role: string;
  resources: Json;
}

export interface AgentSnapshot {
  id: string;
  ordinal: number;
  hostname: string;
  attributes: readonly Attribute[];
  capabilities: string[] | null;
  domain: FaultDomain | null;
  active: boolean;
  total: Json;
  held: HoldingSnapshot[];
  unclaimed: HoldingSnapshot[];
  maintenance: null | {
    unavailability: Unavailability;
    outstanding: string[];
    statuses: Record<string, InverseOfferResponse>;
  };
}

export interface RequestSnapshot {
  resources: Amounts;
  count: number;
  constraints?: Json;
  agentId?: string;
  gang?: boolean;
  near?: string;
  priority?: number;
  durationMs?: number;
  id?: string;
  ticket?: RequestIdentity;
  wanted: number;
}

/** The offers of `OfferedTasks`, and the counts of each request. */
export interface OfferedSnapshot {
  launched: number[];
  surplus: number[];
  doubts: Doubt[];
  spare: number[];
  isReported: boolean;
  /** Oldest first. */
  offers: {
    agentId: string;
    resources: Json;
    tasks: number[];
    planned: number | null;
  }[];
}

export interface FrameworkSnapshot {
  id: string;
  active: boolean;
  roles: string[];
  /** All roles in which the framework is a client, because it is subscribed to them or holds resources in them. */
  clients: string[];
  suppressed: string[];
  capabilities: string[];
  minimums: Record<string, Amounts[]>;
  constraints: Json;
  /** The stated requests by role. Absent if the framework states no demand, and in snapshots of earlier versions. */
  demand?: Record<string, RequestSnapshot[]>;
  /** What became of the stated tasks, by role. Absent until one is offered, and in snapshots of earlier versions. */
  offered?: Record<string, OfferedSnapshot>;
  /** The roles in which it has declined an offer for its demand, and has got none since. */
  declined?: string[];
  inverseFilters: Record<string, { deadlineMs: number; generation: number }[]>;
}

export interface FilterSnapshot {
  frameworkId: string;
  role: string;
  agentId: string;
  resources: Json;
  deadlineMs: number;
  generation: number;
}

/** The window of a client that has revived offers. Windows with a timer are listed first, in order of deadline. */
export interface WindowSnapshot {
  frameworkId: string;
  role: string;
  size: number;
  room: number;
  /** The timer at which the window grows, or null if there has been no run since it was opened. */
  growing: { deadlineMs: number; generation: number } | null;
}

export interface GangsSnapshot {
  restUntilMs: number;
  offered: number;
  /** The waiting gangs, in the order in which runs consider them. */
  queue: { frameworkId: string; role: string; isDue: boolean; holdMs: number }[];
  /** The gang that holds pieces. */
  gathering: null | {
    frameworkId: string;
    role: string;
    value: string;
    untilMs: number;
    generation: number;
    pieces: { agentId: string; resources: Json; tasks: number }[];
  };
}

export interface QueueSnapshot {
  frameworkId: string;
  role: string;
  failing: [agentId: string, reason: string][];
  servedMs: [user: string, atMs: number][];
  requests: (RequestSnapshot & {
    id: string;
    ticket: RequestIdentity;
    queued: QueueFields;
    offered: [agentId: string, tasks: number][];
    /** Only in snapshots of 0.1. */
    heldSinceMs?: number | null;
  })[];
}

/** A claim for the next start of the request whose ticket has this `serial`. A time is null if it is unknown. */
export interface ClaimSnapshot {
  serial: number;
  sinceMs: number;
  parts: { agentId: string; tasks: number }[];
  fromMs: number | null;
  isPromised: boolean;
  lacksQuota: boolean;
  revisedMs: number | null;
}

export interface PlanSnapshot {
  /** The claims, in order. This field and the next two are absent in snapshots of 0.1. */
  claims?: ClaimSnapshot[];
  passedMs?: number | null;
  searchesLeft?: number;
  /** Absent if no framework has a queue. */
  queues?: QueueSnapshot[];
  /** The GPUs of the agents that have several GPU models. */
  gpus?: { agentId: string; gpus: readonly { model: string; isFree: boolean }[] }[];
  /** The ids of agents with these conditions; absent if there are none. */
  silent?: string[];
  nearlyFull?: string[];
  nextSerial: number;
  plannedMs: number | null;
  isStale: boolean;
  rests: { role: string; untilMs: number }[];
  ends: (HoldingSnapshot & { agentId: string; resources: Amounts; endMs: number; isEstimate: boolean })[];
  /** The planned starts in snapshots of 0.1; empty in later ones. `serial` is that of a request's ticket. */
  starts: {
    serial: number;
    isPromised: boolean;
    slots: { agentId: string; count: number; startMs: number; reserved?: Amounts }[];
  }[];
}

/** The whole state of an allocator. It contains only JSON values. */
export interface AllocatorSnapshot {
  format: typeof FORMAT;
  version: typeof VERSION;
  clock: {
    clockMs: number;
    nextBatchMs: number;
    generation: number;
    run: number;
    runsMade: number;
    nextOrdinal: number;
    /** When the pause after a failover times out, or null if no such timer is set. */
    resumeAtMs: number | null;
    resumeGeneration: number;
  };
  paused: boolean;
  expectedAgents: number | null;
  pending: boolean;
  pendingAll: boolean;
  pendingAgents: string[];
  /** Absent if all runs use the hashed order of agents, as in 0.2 and earlier. */
  permutesAgents?: boolean;
  /** Absent for built-in sorters. */
  roleSorter?: { readonly name: string; readonly sha256?: string };
  frameworkSorter?: { readonly name: string; readonly sha256?: string };
  whitelist: string[] | null;
  weights: { role: string; weight: number }[];
  quotas: { role: string; guarantees: Amounts; limits: Amounts }[];
  frameworks: FrameworkSnapshot[];
  agents: AgentSnapshot[];
  filters: FilterSnapshot[];
  windows: WindowSnapshot[];
  /** Past use at the time of the clock; only with the role sorter `usage`. */
  usage?: readonly RoleUsage[];
  /** Absent if there was no gang, and in snapshots of earlier versions. */
  gangs?: GangsSnapshot;
  /** Absent if there was no request with a duration and no end is known. */
  plan?: PlanSnapshot;
  /** Grants of every node of the role sorter, and of each role's frameworks, by path. */
  grants: { roles: Amounts; frameworks: Record<string, Amounts> };
}
