/**
 * The registry: the persistent state of the cluster for a new master, and the operations that change it. Masters
 * request operations; the registrar applies them here and returns which ones were rejected. The rules are those of
 * Mesos' registrar. A registry has one owner, and only operations change it; its snapshot is stored
 * (registry-snapshot.ts).
 */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import type { AgentInfo } from '../messages/framework.js';
import {
  type Maintenance,
  noMaintenance,
  setSchedule,
  startMaintenance,
  stopMaintenance,
} from '../messages/maintenance.js';
import type {
  DrainConfig,
  DrainInfo,
  MachineId,
  MaintenanceSchedule,
  quotaConfig,
} from '../messages/operator-shapes.js';
import { applyJobOperation, type JobOperation, type JobRegistry, noJobs } from './jobs.js';
import { type AgentId, integer, longList, number, object, text, timeMs } from '../schema/schema.js';
import type { AgentIdentity } from './agent-identity.js';
import type { Admission, Member, MemberOperation } from './members.js';

export interface Registry {
  /** Null until the first agent registers. */
  clusterId: string | null;
  /** Admitted agents, by id. */
  readonly agents: Map<AgentId, AgentInfo>;
  /** The principals that registered the agents; also of unreachable ones. */
  readonly principals: Map<AgentId, string>;
  /** Of agents with volumes; also of unreachable ones. */
  readonly identities: Map<AgentId, AgentIdentity>;
  /** Agents that became unreachable, with the time. */
  readonly unreachable: Map<AgentId, number>;
  /** The last descriptions of unreachable agents. Masters before 0.4.0 have not kept all. */
  readonly unreachableInfos: Map<AgentId, AgentInfo>;
  /** Agents that were marked gone, with the time. */
  readonly gone: Map<AgentId, number>;
  /** Deactivated agents, including draining ones. */
  readonly deactivated: Set<AgentId>;
  readonly draining: Map<AgentId, DrainInfo>;
  readonly weights: Map<string, number>;
  /** Quotas by role; a role without guarantees and limits has no entry. */
  readonly quotas: Map<string, QuotaEntry>;
  readonly maintenance: Maintenance;
  /** Past use of roles; null if no master with the role sorter `usage` has stored any. */
  roleUsages: RoleUsages | null;
  /** The starts that the scheduler has promised. */
  promises: StoredPromises;
  readonly jobs: JobRegistry;
  /** Ids of revoked certificates. */
  readonly revoked: Set<string>;
  /** Those who have joined with a token, by name; also the removed ones. */
  readonly members: Map<string, Member>;
  /** Null: no master has stored any. */
  admission: Admission | null;
  /** Capabilities that a master needs to take over this registry; unknown names are kept. */
  readonly minimumCapabilities: Set<string>;
}

/** Amounts by resource name; a resource without an entry in `limits` is unlimited. */
export type QuotaEntry = Type.Static<typeof quotaConfig>;

export const roleUsages = object(
  {
    atMs: timeMs('When the master computed them.', 'timestamp'),
    roles: longList(
      object(
        {
          role: text('Role.'),
          usage: number('Average dominant share of the role and those below it.'),
          ownUsage: number('Average dominant share of the role itself.'),
        },
        'A role.',
      ),
      'Roles that have used resources.',
    ),
  },
  'Past use of roles.',
);
export type RoleUsages = Type.Static<typeof roleUsages>;

export const storedPromises = longList(
  object(
    {
      frameworkId: text('The framework of the queue.'),
      role: text('Its role.'),
      request: text('The id of the request.'),
      sinceMs: number('Since when the request waits.'),
      fromMs: number('When its resources are free at the latest.'),
      parts: longList(object({ agentId: text('Id.'), tasks: integer('Tasks there.') }, 'An agent.'), 'Its agents.'),
    },
    'A promised start.',
  ),
  'Promised starts.',
);
export type StoredPromises = Type.Static<typeof storedPromises>;

export const cluster = object({ id: text('Its agents keep it, too.') }, 'The cluster.');

export const revocations = object({ ids: longList(text('Id.'), 'Certificates.') }, 'Revoked certificates.');

/** Operations that a master can request. The info of an agent has its id; times are in milliseconds since 1970. */
export type RegistryOperation =
  | { readonly type: 'ADMIT_AGENT'; readonly agentInfo: AgentInfo; readonly principal?: string }
  /** An admitted agent reregistered with a changed description or principal. */
  | { readonly type: 'UPDATE_AGENT'; readonly agentInfo: AgentInfo; readonly principal?: string }
  | { readonly type: 'MARK_AGENT_UNREACHABLE'; readonly agentId: AgentId; readonly unreachableTimeMs: number }
  /** An unreachable or unknown agent has reregistered. */
  | { readonly type: 'MARK_AGENT_REACHABLE'; readonly agentInfo: AgentInfo; readonly principal?: string }
  | { readonly type: 'REMOVE_AGENT'; readonly agentId: AgentId }
  | { readonly type: 'SET_AGENT_IDENTITY'; readonly agentId: AgentId; readonly identity: AgentIdentity | null }
  /** Adds an agent as unreachable, of which only the id is known. */
  | { readonly type: 'RECALL_AGENT'; readonly agentId: AgentId; readonly unreachableTimeMs: number }
  /** Removes expired entries of unreachable and gone agents; missing ones are ignored. */
  | {
      readonly type: 'PRUNE_AGENTS';
      readonly unreachable: readonly AgentId[];
      readonly gone: readonly AgentId[];
    }
  | { readonly type: 'MARK_AGENT_GONE'; readonly agentId: AgentId; readonly goneTimeMs: number }
  | { readonly type: 'DRAIN_AGENT'; readonly agentId: AgentId; readonly config: DrainConfig }
  | { readonly type: 'MARK_AGENT_DRAINED'; readonly agentId: AgentId }
  | { readonly type: 'DEACTIVATE_AGENT'; readonly agentId: AgentId }
  | { readonly type: 'REACTIVATE_AGENT'; readonly agentId: AgentId }
  | { readonly type: 'UPDATE_WEIGHTS'; readonly weights: readonly { readonly role: string; readonly weight: number }[] }
  | { readonly type: 'UPDATE_QUOTA'; readonly configs: readonly QuotaEntry[] }
  | { readonly type: 'UPDATE_ROLE_USAGES'; readonly usages: RoleUsages }
  | { readonly type: 'UPDATE_PROMISES'; readonly promises: StoredPromises }
  | { readonly type: 'UPDATE_MAINTENANCE_SCHEDULE'; readonly schedule: MaintenanceSchedule }
  | { readonly type: 'START_MAINTENANCE'; readonly machines: readonly MachineId[] }
  | { readonly type: 'STOP_MAINTENANCE'; readonly machines: readonly MachineId[] }
  | { readonly type: 'REVOKE_CERTIFICATES'; readonly ids: readonly string[] }
  | MemberOperation
  | { readonly type: 'SET_CLUSTER_ID'; readonly clusterId: string }
  | JobOperation;

/** Result of an operation. A rejected operation does not change the registry. */
export type RegistryOutcome =
  { readonly ok: true; readonly changed: boolean } | { readonly ok: false; readonly refusal: string };

const CHANGED: RegistryOutcome = { ok: true, changed: true };
const UNCHANGED: RegistryOutcome = { ok: true, changed: false };
const NOT_ADMITTED: RegistryOutcome = { ok: false, refusal: 'Agent not yet admitted' };
/** A gone id is never reused; the agent must register as a new one. */
const GONE: RegistryOutcome = { ok: false, refusal: 'Agent is gone' };

export function emptyRegistry(): Registry {
  return {
    clusterId: null,
    agents: new Map(),
    principals: new Map(),
    identities: new Map(),
    unreachable: new Map(),
    unreachableInfos: new Map(),
    gone: new Map(),
    deactivated: new Set(),
    draining: new Map(),
    weights: new Map(),
    quotas: new Map(),
    maintenance: noMaintenance(),
    roleUsages: null,
    promises: [],
    jobs: noJobs(),
    revoked: new Set(),
    members: new Map(),
    admission: null,
    minimumCapabilities: new Set(),
  };
}

/** Applies one operation. */
export function applyToRegistry(registry: Registry, operation: RegistryOperation): RegistryOutcome {
  switch (operation.type) {
    case 'ADMIT_AGENT':
      return bound(registry, operation, admit(registry, operation.agentInfo));
    case 'UPDATE_AGENT':
      return bound(registry, operation, update(registry, operation.agentInfo));
    case 'MARK_AGENT_UNREACHABLE':
      return markUnreachable(registry, operation.agentId, operation.unreachableTimeMs);
    case 'MARK_AGENT_REACHABLE':
      return bound(registry, operation, markReachable(registry, operation.agentInfo));
    case 'REMOVE_AGENT':
      return remove(registry, operation.agentId);
    case 'SET_AGENT_IDENTITY':
      return setIdentity(registry, operation.agentId, operation.identity);
    case 'RECALL_AGENT':
      return recall(registry, operation.agentId, operation.unreachableTimeMs);
    case 'PRUNE_AGENTS':
      return prune(registry, operation.unreachable, operation.gone);
    case 'SET_JOB':
    case 'REMOVE_JOB':
    case 'SET_INSTANCES':
    case 'SET_VERSIONS':
    case 'SET_JOB_FRAMEWORK':
    case 'SET_JOB_RESTORE':
    case 'SET_UNREPORTED_AGENTS':
    case 'SET_LEADERSHIP':
    case 'ADD_DELETED_JOBS':
    case 'USE_JOB_NUMBERS':
      return applyJobOperation(registry.jobs, operation) ? CHANGED : UNCHANGED;
    default: {
      const outcome = applyOperators(registry, operation);
      noteCapabilities(registry);
      return outcome;
    }
  }
}

type AgentOperation =
  | 'ADMIT_AGENT'
  | 'UPDATE_AGENT'
  | 'MARK_AGENT_UNREACHABLE'
  | 'MARK_AGENT_REACHABLE'
  | 'REMOVE_AGENT'
  | 'SET_AGENT_IDENTITY'
  | 'RECALL_AGENT'
  | 'PRUNE_AGENTS';
type OperatorOperation = Exclude<RegistryOperation, JobOperation | { readonly type: AgentOperation }>;

/** Applies operations of operators. */
function applyOperators(registry: Registry, operation: OperatorOperation): RegistryOutcome {
  const { deactivated, draining, maintenance } = registry;
  switch (operation.type) {
    case 'MARK_AGENT_GONE':
      return markGone(registry, operation.agentId, operation.goneTimeMs);
    case 'DRAIN_AGENT':
      if (!isKnown(registry, operation.agentId)) return NOT_ADMITTED;
      draining.set(operation.agentId, { state: 'DRAINING', config: operation.config });
      deactivated.add(operation.agentId);
      return CHANGED;
    case 'MARK_AGENT_DRAINED': {
      const info = draining.get(operation.agentId);
      if (info === undefined) return UNCHANGED;
      draining.set(operation.agentId, { ...info, state: 'DRAINED' });
      return CHANGED;
    }
    case 'DEACTIVATE_AGENT':
      if (!isKnown(registry, operation.agentId)) return NOT_ADMITTED;
      deactivated.add(operation.agentId);
      return CHANGED;
    case 'REACTIVATE_AGENT':
      draining.delete(operation.agentId);
      return deactivated.delete(operation.agentId) ? CHANGED : UNCHANGED;
    case 'REVOKE_CERTIFICATES':
      for (const id of operation.ids) registry.revoked.add(id);
      return CHANGED;
    case 'SET_MEMBER':
      registry.members.set(operation.member.name, operation.member);
      return CHANGED;
    case 'SET_ADMISSION':
      registry.admission = operation.admission;
      return CHANGED;
    case 'SET_CLUSTER_ID':
      registry.clusterId = operation.clusterId;
      return CHANGED;
    case 'UPDATE_WEIGHTS':
      for (const { role, weight } of operation.weights) registry.weights.set(role, weight);
      return CHANGED;
    case 'UPDATE_QUOTA':
      for (const config of operation.configs) setQuota(registry.quotas, config);
      return CHANGED;
    case 'UPDATE_ROLE_USAGES':
      registry.roleUsages = operation.usages;
      return CHANGED;
    case 'UPDATE_PROMISES':
      registry.promises = operation.promises;
      return CHANGED;
    case 'UPDATE_MAINTENANCE_SCHEDULE':
      setSchedule(maintenance, operation.schedule);
      return CHANGED;
    case 'START_MAINTENANCE':
      startMaintenance(maintenance, operation.machines);
      return CHANGED;
    case 'STOP_MAINTENANCE':
      stopMaintenance(maintenance, operation.machines);
      return CHANGED;
  }
}

/** Whether a quota has neither guarantees nor limits. */
function isDefaultQuota({ guarantees = {}, limits = {} }: QuotaEntry): boolean {
  return Object.values(guarantees).every((amount) => amount === 0) && Object.keys(limits).length === 0;
}

/** Sets the quota of a role, or removes it if the new one is empty. */
export function setQuota(quotas: Map<string, QuotaEntry>, config: QuotaEntry): void {
  if (isDefaultQuota(config)) quotas.delete(config.role);
  else quotas.set(config.role, config);
}

/** Updates the capabilities that a master needs, after operations of operators. */
function noteCapabilities({ deactivated, draining, quotas, minimumCapabilities }: Registry): void {
  const needs = (capability: string, isNeeded: boolean): void => {
    if (isNeeded) minimumCapabilities.add(capability);
    else minimumCapabilities.delete(capability);
  };
  needs('AGENT_DRAINING', deactivated.size + draining.size > 0);
  needs('QUOTA_V2', quotas.size > 0);
}

/** Removes entries of agents, also from the deactivated and draining ones. */
function prune(registry: Registry, unreachable: readonly AgentId[], gone: readonly AgentId[]): RegistryOutcome {
  let changed = false;
  for (const id of unreachable) {
    if (!forgetUnreachable(registry, id)) continue;
    changed = true;
    forgetAgent(registry, id);
  }
  for (const id of gone) if (registry.gone.delete(id)) changed = true;
  noteCapabilities(registry);
  return changed ? CHANGED : UNCHANGED;
}

/** Deletes the parts of an agent's record that it has in every state. */
function forgetAgent({ principals, identities, deactivated, draining }: Registry, id: AgentId): void {
  for (const part of [principals, identities, deactivated, draining]) part.delete(id);
}

function setIdentity(registry: Registry, id: AgentId, identity: AgentIdentity | null): RegistryOutcome {
  if (!isKnown(registry, id)) return NOT_ADMITTED;

  if (identity === null) registry.identities.delete(id);
  else registry.identities.set(id, identity);
  return CHANGED;
}

function recall(registry: Registry, id: AgentId, sinceMs: number): RegistryOutcome {
  if (isKnown(registry, id) || registry.gone.has(id)) return UNCHANGED;

  registry.unreachable.set(id, sinceMs);
  return CHANGED;
}

function isKnown({ agents, unreachable }: Registry, id: AgentId): boolean {
  return agents.has(id) || unreachable.has(id);
}

function remove(registry: Registry, id: AgentId): RegistryOutcome {
  if (!registry.agents.delete(id)) return NOT_ADMITTED;
  forgetAgent(registry, id);
  noteCapabilities(registry);
  return CHANGED;
}

function markUnreachable(registry: Registry, id: AgentId, sinceMs: number): RegistryOutcome {
  const info = registry.agents.get(id);
  if (info === undefined) return NOT_ADMITTED;

  registry.agents.delete(id);
  registry.unreachable.set(id, sinceMs);
  registry.unreachableInfos.set(id, info);
  return CHANGED;
}

/** Returns whether the agent was unreachable. */
function forgetUnreachable({ unreachable, unreachableInfos }: Registry, id: AgentId): boolean {
  unreachableInfos.delete(id);
  return unreachable.delete(id);
}

function markGone(registry: Registry, id: AgentId, goneTimeMs: number): RegistryOutcome {
  if (registry.gone.has(id)) return { ok: false, refusal: 'Agent already marked as gone' };
  if (!isKnown(registry, id)) return { ok: false, refusal: 'Agent to be marked gone is not known' };
  registry.agents.delete(id);
  forgetUnreachable(registry, id);
  forgetAgent(registry, id);
  registry.gone.set(id, goneTimeMs);
  return CHANGED;
}

function idOf(info: AgentInfo): AgentId {
  if (info.id !== undefined) return info.id;
  const hint = 'give the agent an id first';
  throw new MeteError('INTERNAL', { field: 'agentInfo.id', value: info.id, reason: 'it is missing', hint });
}

/** Stores the principal of an agent with the outcome of its operation. */
function bound(
  { principals }: Registry,
  { agentInfo: info, principal }: { readonly agentInfo: AgentInfo; readonly principal?: string },
  outcome: RegistryOutcome,
): RegistryOutcome {
  const id = idOf(info);
  if (!outcome.ok || principal === undefined || principals.get(id) === principal) return outcome;
  principals.set(id, principal);
  return CHANGED;
}

function admit(registry: Registry, info: AgentInfo): RegistryOutcome {
  const id = idOf(info);
  if (registry.agents.has(id)) return { ok: false, refusal: 'Agent already admitted' };
  if (registry.gone.has(id)) return GONE;
  forgetUnreachable(registry, id);
  registry.agents.set(id, info);
  return CHANGED;
}

function update(registry: Registry, info: AgentInfo): RegistryOutcome {
  const id = idOf(info);
  const before = registry.agents.get(id);
  if (before === undefined) return NOT_ADMITTED;
  if (JSON.stringify(before) === JSON.stringify(info)) return UNCHANGED;
  registry.agents.set(id, info);
  return CHANGED;
}

/** Unknown agents are accepted too: the entry of an unreachable agent may have expired. */
function markReachable(registry: Registry, info: AgentInfo): RegistryOutcome {
  const id = idOf(info);
  if (registry.agents.has(id)) return UNCHANGED;
  if (registry.gone.has(id)) return GONE;
  forgetUnreachable(registry, id);
  registry.agents.set(id, info);
  return CHANGED;
}
