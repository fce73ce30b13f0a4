/**
 * Explains why a framework is not offered agents, with one reason for each agent. The reasons are the engine's
 * decisions on a fork that contains only this framework (framework-fork.ts). If quota may be the cause, the evaluation
 * is repeated without limits, and then without any quota, to tell limits from guarantees.
 */
import { NO_LIMITS } from '../../resources/limits.js';
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { isSelfOrAncestor, topLevelRole } from '../../resources/role-name.js';
import { amountFor, isPlain } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { Reason, Verdict } from '../engine/explaining-visit.js';
import { AgentBar } from '../engine/opcodes.js';
import { queuedOf, quotaLoadOf, tryFramework, type Waiting } from './framework-fork.js';
import { findPlaces } from '../demand/gang-places.js';
import type { Client, FrameworkRecord, RequestRecord } from '../model.js';
import { attributeValue } from '../filters/exclusion-masks.js';
import type { FilterRecord } from '../filters/offer-filters.js';
import { heldForPlans } from '../scheduler/views/view.js';
import type { Quota } from '../roles/role-tree.js';
import { barsOf, isOfferable, lacksOf } from '../program/send.js';
import type { AllocatorState } from '../state.js';

/** Number of agents after which an explanation lets its caller pause. */
const AGENTS_PER_STEP = 250;

/**
 * From the closest to an offer to the farthest.
 * - `next`: its free resources will be offered in the next allocation, to the client with the smallest share.
 * - `gang`: it waits for tasks that are offered together, and they do not all fit.
 * - `planned`: its free resources are held for a planned start.
 * - `refused`: an offer filter of the framework covers them.
 * - `minimum`: less is free than the minimum of an offer.
 * - `demand`: none of the tasks that it waits for fits.
 * - `limit`: the quota limit of the role leaves nothing, or less than the minimum.
 * - `guarantees`: the rest is held back for guarantees of other roles.
 * - `reserved`: everything free is reserved for other roles.
 * - `constraints`: the framework's offer constraints, or those of its queued requests, exclude the agent.
 * - `capability`: the framework or the agent lacks a capability.
 * - `met`: it waits for no more tasks.
 * - `used`: nothing is free.
 * - `inactive`: the agent is deactivated or not whitelisted.
 */
export const WAIT_REASONS = [
  'next',
  'gang',
  'planned',
  'refused',
  'minimum',
  'demand',
  'limit',
  'guarantees',
  'reserved',
  'constraints',
  'capability',
  'met',
  'used',
  'inactive',
] as const;
export type WaitReason = (typeof WAIT_REASONS)[number];

/** The reason why one agent is not offered to the framework. */
export interface WaitVerdict {
  readonly agentId: string;
  /** The role that is closest to an offer. */
  readonly role: string;
  readonly reason: WaitReason;
  /** With the reason `refused`: when the filters that cover the free resources expire. */
  readonly untilMs: number | null;
  /** With the reason `capability`: the name of the missing capability. */
  readonly capability: string | null;
  /** The free resources that the role may use. */
  readonly free: Resources;
}

/**
 * Yields one verdict for each agent, in order of addition and in chunks, so that the caller can pause between them.
 * Ends early if the framework is removed. REQUIRES: the framework is a client of each of the roles.
 */
export function* explainWaiting(
  state: AllocatorState,
  framework: FrameworkRecord,
  roles: readonly string[],
  atMs: number,
  requestId?: string,
): Generator<readonly WaitVerdict[]> {
  const all = [...state.agents.values()];
  let load = quotaLoadOf(state);
  for (let from = 0; from < all.length; from += AGENTS_PER_STEP) {
    if (load !== null && load.encoding !== state.encoding) load = quotaLoadOf(state);
    const clients = roles.flatMap((role) => framework.clients.get(role) ?? []);
    if (clients.length === 0 || state.frameworks.get(framework.id) !== framework) return;
    const agents = all.slice(from, from + AGENTS_PER_STEP).filter((agent) => state.agents.get(agent.id) === agent);
    // A batch that is late still sees the filters of the time at which it was due.
    yield verdictsOf(state, { clients, agents, atMs: Math.min(atMs, state.nextBatchMs), load, requestId });
  }
}

export function verdictsOf(state: AllocatorState, waiting: Waiting): WaitVerdict[] {
  const queued = new Map(
    waiting.clients.flatMap((client) => {
      const requests = queuedOf(state, client, waiting.requestId) ?? [];
      return requests.length === 0 ? [] : [[client, requests]];
    }),
  );

  // While a job waits, most agents have too few free resources for it. Find those agents without running the engine.
  const [only] = waiting.requestId !== undefined && queued.size === 1 ? queued : [];
  const isLacking = only === undefined ? () => false : lackTest(state, ...only);
  const lacking = waiting.agents.map(isLacking);
  const agents = waiting.agents.filter((agent, at) => !lacking[at]! && !agent.available.isEmpty);
  const found = agents.length === 0 ? [] : reasonsOf(state, { ...waiting, agents });
  const byAgent = new Map(agents.map((agent, at) => [agent, found[at]]));
  const tooLittle: Found | undefined = only && { client: only[0], reason: 'demand' };

  const filters = filtersOf(state, waiting);
  const gangs = new Map(waiting.clients.map((client) => [client, unplacedGang(state, client, waiting.requestId)]));
  const isHeld = heldForPlans(state);
  return waiting.agents.map((agent, at) => {
    // The engine has no decision for an agent if nothing is free on it, or if no client waits for anything.
    const unseen = agent.available.isEmpty ? 'used' : 'met';
    const { client, reason } = (lacking[at]! ? tooLittle : byAgent.get(agent)) ?? {
      client: waiting.clients[0]!,
      reason: unseen,
    };
    const gang = gangs.get(client);
    const delayed = gang !== undefined ? 'gang' : reason === 'next' && isHeld(client, agent) ? 'planned' : reason;
    const shown = reason === 'next' ? delayed : reason;
    const lacksNear = shown === 'gang' && gang?.near !== undefined && attributeValue(agent, gang.near) === null;
    const isExcluded = queued.get(client)?.every(({ excludes }) => excludes?.(agent) === true) === true;
    const suited = isExcluded || lacksNear ? 'constraints' : shown;
    return verdictOf(state, agent, client, isOfferable(state, agent) ? suited : 'inactive', filters);
  });
}

/**
 * Returns a test that is true if the client may use all of an agent's free resources, but no request fits into them.
 */
function lackTest(
  state: AllocatorState,
  { framework, role }: Client,
  requests: readonly RequestRecord[],
): (agent: AgentRecord) => boolean {
  const lacks = lacksOf(framework, role.name);
  const needs = requests.map(({ resources }) => [...resources].map(([name, amount]) => ({ name, amount })));

  return (agent) => {
    const { available } = agent;
    if (available.isEmpty || framework.constraints !== null || (barsOf(state, agent) & lacks) !== 0) return false;
    if (!available.lots.every((lot) => isPlain(lot) && lot.descriptor.reservedRole === null)) return false;

    return needs.every((need) => need.some(({ name, amount }) => amountFor(available, name) < amount));
  };
}

/** The gang that the client waits for first, if it does not fit now. */
function unplacedGang(state: AllocatorState, client: Client, requestId: string | undefined): RequestRecord | undefined {
  const requests = queuedOf(state, client, requestId) ?? client.demand;
  const request = client.gang?.request ?? requests?.find(({ wanted }) => wanted > 0);
  return request?.gang === true && findPlaces(state, client, request, false) === null ? request : undefined;
}

interface Found {
  readonly client: Client;
  readonly reason: WaitReason;
}

const REASONS: Readonly<Record<Reason, WaitReason>> = {
  offered: 'next',
  later: 'next',
  refused: 'refused',
  minimum: 'minimum',
  demand: 'demand',
  met: 'met',
  nothing: 'reserved',
  constraints: 'constraints',
  capabilities: 'capability',
};

/** The reasons that may really be caused by a quota. */
const SHORT: ReadonlySet<WaitReason | undefined> = new Set(['minimum', 'demand', 'reserved']);

function reasonsOf(state: AllocatorState, waiting: Waiting): (Found | undefined)[] {
  const found = closest(waiting, tryFramework(state, waiting));
  const isShort = (one: Found | undefined): boolean => SHORT.has(one?.reason);
  if (waiting.load === null || !found.some(isShort)) return found;
  const tops = new Set(waiting.clients.map(({ role }) => topLevelRole(role.name)));
  const unlimited = (quota: Quota, role: string): Quota => (tops.has(role) ? { ...quota, limits: NO_LIMITS } : quota);
  const withoutLimits = closest(waiting, tryFramework(state, waiting, unlimited));
  const free = (): Quota => ({ guarantees: NO_QUANTITIES, limits: NO_LIMITS });
  const withoutQuota = closest(waiting, tryFramework(state, waiting, free));
  return found.map((one, at) => {
    if (one === undefined || !isShort(one)) return one;
    if (!isShort(withoutLimits[at])) return { client: withoutLimits[at]!.client, reason: 'limit' };
    if (!isShort(withoutQuota[at])) return { client: withoutQuota[at]!.client, reason: 'guarantees' };
    return withoutQuota[at];
  });
}

/** Returns for each agent the client that is closest to an offer, with its reason. */
function closest({ clients, agents }: Waiting, verdicts: readonly Verdict[]): (Found | undefined)[] {
  const best = new Array<Found | undefined>(agents.length).fill(undefined);
  for (const verdict of verdicts) {
    const reason = REASONS[verdict.reason];
    const known = best[verdict.agent];
    if (known !== undefined && WAIT_REASONS.indexOf(known.reason) <= WAIT_REASONS.indexOf(reason)) continue;
    best[verdict.agent] = { client: clients[verdict.client]!, reason };
  }
  return best;
}

function verdictOf(
  state: AllocatorState,
  agent: AgentRecord,
  client: Client,
  reason: WaitReason,
  filters: Filters,
): WaitVerdict {
  const role = client.role.name;
  const free = agent.available.filter(({ descriptor: { reservedRole } }) => {
    return reservedRole === null || isSelfOrAncestor(reservedRole, role);
  });
  const verdict = { agentId: agent.id, role, reason, untilMs: null, capability: null, free };
  if (reason === 'refused') {
    return { ...verdict, untilMs: refusedUntil(filters.get(client)?.get(agent) ?? [], free) };
  }
  if (reason === 'capability') return { ...verdict, capability: missingCapability(state, agent, client) };
  if (reason !== 'reserved' || free.isEmpty) return verdict;
  // There are resources for the role, but in a form that the framework does not support.
  return { ...verdict, reason: 'capability', capability: missingForLots(client.framework, free) };
}

/** The live filters of each client, by agent. */
type Filters = ReadonlyMap<Client, ReadonlyMap<AgentRecord, readonly FilterRecord[]>>;

function filtersOf({ filters }: AllocatorState, { clients, atMs }: Waiting): Filters {
  return new Map(
    clients.map((client) => {
      const live = [...filters.ofClient(client)].filter(({ deadlineMs }) => deadlineMs >= atMs);
      return [client, Map.groupBy(live, ({ agent }) => agent)];
    }),
  );
}

/**
 * Returns when the last filter that covers the free resources expires. If none covers them all, all filters count,
 * because a quota may have reduced the offer to a part of them.
 */
function refusedUntil(filters: readonly FilterRecord[], free: Resources): number | null {
  if (filters.length === 0) return null;
  const covering = filters.filter(({ resources }) => resources.contains(free));
  return Math.max(...(covering.length > 0 ? covering : filters).map(({ deadlineMs }) => deadlineMs));
}

const CAPABILITIES = [
  [AgentBar.GPU, 'GPU_RESOURCES'],
  [AgentBar.REMOTE_REGION, 'REGION_AWARE'],
  [AgentBar.NOT_MULTI_ROLE, 'MULTI_ROLE'],
  [AgentBar.NOT_HIERARCHICAL, 'HIERARCHICAL_ROLE'],
] as const;

function missingCapability(state: AllocatorState, agent: AgentRecord, { framework, role }: Client): string | null {
  const missing = barsOf(state, agent) & lacksOf(framework, role.name);
  return CAPABILITIES.find(([bar]) => (bar & missing) !== 0)?.[1] ?? null;
}

function missingForLots({ capabilities }: FrameworkRecord, free: Resources): string | null {
  for (const { descriptor } of free.lots) {
    if (descriptor.revocable && !capabilities.has('REVOCABLE_RESOURCES')) return 'REVOCABLE_RESOURCES';
    if (descriptor.shared && !capabilities.has('SHARED_RESOURCES')) return 'SHARED_RESOURCES';
    if (descriptor.refined && !capabilities.has('RESERVATION_REFINEMENT')) return 'RESERVATION_REFINEMENT';
  }
  return null;
}
