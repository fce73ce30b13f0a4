/**
 * Snapshots: converts the allocator's state to JSON values and back. A restored allocator continues exactly like the
 * original, with either engine.
 */
import { invalid, MeteError } from '../../base/errors.js';
import { compareUtf8 } from '../../base/utf8.js';
import { limitsFromRecord, limitsToRecord } from '../../resources/limits.js';
import { parseResourcesJson } from '../../resources/parse-json.js';
import { quantitiesFromRecord, quantitiesToRecord } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { updateWhitelist } from '../agents/agents.js';
import { insertAgent } from '../agents/new-agents.js';
import { checkOptions } from '../checks/input-checks.js';
import { trackClient } from '../roles/clients.js';
import { replaceDemand } from '../demand/demand-changes.js';
import { checkDemand } from '../demand/demand-checks.js';
import { setDeclined, stateOf } from '../demand/demand.js';
import { customSorterNames, SORTER_OPTIONS } from '../roles/custom-sorter.js';
import { addFramework } from '../roles/frameworks.js';
import { restoreGangs, takeGangs } from './gang-snapshot.js';
import { restoreOffered, takeOffered } from './offered-snapshot.js';
import { hold, noteUnclaimed } from '../offers/holdings.js';
import type { AgentOptions, FrameworkRecord, RequestRecord, Used } from '../model.js';
import { updateQuota, updateWeights } from '../roles/quota.js';
import { constraintCompiler } from '../filters/offer-constraints.js';
import { restorePlan, takePlan } from '../scheduler/snapshot.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { isDefaultQuota } from '../roles/role-tree.js';
import { checkSnapshot } from './snapshot-checks.js';
import {
  type AgentSnapshot,
  type AllocatorSnapshot,
  type Amounts,
  type FilterSnapshot,
  FORMAT,
  type FrameworkSnapshot,
  type HoldingSnapshot,
  type RequestSnapshot,
  VERSION,
  type WindowSnapshot,
} from './snapshot-format.js';
import { unshared } from './unshared.js';
import type { SorterTree } from '../roles/sorter-tree.js';
import type { AllocatorOptions, AllocatorState } from '../state.js';
import { setUsage, usageOfRoles } from '../roles/usage.js';

/** Sorts by name where the order has no meaning, so that snapshots of equal states are equal. */
function byName<T extends { readonly name: string }>(things: Iterable<T>): T[] {
  return [...things].sort((a, b) => compareUtf8(a.name, b.name));
}

export function takeSnapshot(state: AllocatorState): AllocatorSnapshot {
  state.program.flush();
  const roles = byName(state.roleTree.roles());
  const gangs = unshared(takeGangs(state));
  const plan = unshared(takePlan(state));
  return {
    format: FORMAT,
    version: VERSION,
    clock: {
      clockMs: state.clockMs,
      nextBatchMs: state.nextBatchMs,
      generation: state.generation,
      run: state.run,
      runsMade: state.runsMade,
      nextOrdinal: state.nextOrdinal,
      resumeAtMs: state.resumeAtMs === Infinity ? null : state.resumeAtMs,
      resumeGeneration: state.resumeGeneration,
    },
    paused: state.paused,
    expectedAgents: state.expectedAgents,
    pending: state.pending,
    pendingAll: state.pendingAll,
    pendingAgents: [...state.agents.keys()].filter((id) => state.pendingAgents.has(state.agents.indexOf(id))),
    ...(state.settings.maxHashedAgents === Infinity ? {} : { permutesAgents: true }),
    ...customSorterNames(state.settings),
    whitelist: state.whitelist === null ? null : [...state.whitelist],
    weights: roles.filter((role) => role.weight !== 1).map((role) => ({ role: role.name, weight: role.weight })),
    quotas: roles
      .filter((role) => !isDefaultQuota(role.quota))
      .map((role) => ({
        role: role.name,
        guarantees: quantitiesToRecord(role.quota.guarantees),
        limits: limitsToRecord(role.quota.limits),
      })),
    frameworks: unshared([...state.frameworks.values()].map(frameworkSnapshot)),
    agents: [...state.agents.values()].map(agentSnapshot),
    filters: filterSnapshots(state),
    windows: unshared(windowSnapshots(state)),
    ...(state.usage === null ? {} : { usage: unshared(usageOfRoles(state)) }),
    ...(gangs === undefined ? {} : { gangs }),
    ...(plan === undefined ? {} : { plan }),
    grants: {
      roles: grantsOf(state, state.roleSorter),
      frameworks: Object.fromEntries(byName(state.roles.values()).map((r) => [r.name, grantsOf(state, r.frameworks)])),
    },
  };
}

/** All live filters, in an order that depends on the filters only. */
function filterSnapshots(state: AllocatorState): FilterSnapshot[] {
  const snapshots = [...state.filters.records()].map((record) => {
    const client = state.clients.records[record.client]!;
    const { deadlineMs, generation } = record;
    const agentId = record.agent.id;
    const resources = record.resources.toJSON();
    return { frameworkId: client.framework.id, role: client.role.name, agentId, resources, deadlineMs, generation };
  });
  const key = (filter: FilterSnapshot): string => JSON.stringify(filter);
  return snapshots
    .map((filter) => [filter.deadlineMs, key(filter), filter] as const)
    .sort((a, b) => a[0] - b[0] || (a[1] < b[1] ? -1 : 1))
    .map(([, , filter]) => filter);
}

function windowSnapshots({ windows }: AllocatorState): WindowSnapshot[] {
  return [...windows.growing.keys(), ...windows.fresh].map((client) => {
    const { framework, role, windowSize: size, room } = client;
    return { frameworkId: framework.id, role: role.name, size, room, growing: windows.growing.get(client) ?? null };
  });
}

function frameworkSnapshot(framework: FrameworkRecord): FrameworkSnapshot {
  const declined = [...framework.clients.values()]
    .filter(({ hasDeclined }) => hasDeclined)
    .map(({ role }) => role.name);
  const demand = [...framework.clients.values()].flatMap(({ role, demand: requests }) => {
    return requests === null ? [] : [[role.name, requests.map(requestSnapshot)] as const];
  });
  const offered = [...framework.clients.values()].flatMap((client) => {
    return client.offered === null ? [] : [[client.role.name, takeOffered(client.offered)] as const];
  });
  const minimums = [...framework.minimums].map(([role, sets]) => [role, sets.map((set) => quantitiesToRecord(set))]);
  return {
    id: framework.id,
    active: framework.active,
    roles: [...framework.roles],
    clients: [...framework.clients.keys()].sort(compareUtf8),
    suppressed: [...framework.suppressed],
    capabilities: [...framework.capabilities],
    minimums: Object.fromEntries(minimums) as Record<string, Amounts[]>,
    constraints: framework.constraintsSource,
    ...(demand.length === 0 ? {} : { demand: Object.fromEntries(demand) }),
    ...(offered.length === 0 ? {} : { offered: Object.fromEntries(offered) }),
    ...(declined.length === 0 ? {} : { declined }),
    inverseFilters: Object.fromEntries(framework.inverseFilters),
  };
}

function requestSnapshot(request: RequestRecord): RequestSnapshot {
  const ticket = request.identity === undefined ? {} : { ticket: { ...request.identity } };
  return { ...stateOf(request), resources: quantitiesToRecord(request.resources), ...ticket };
}

function agentSnapshot(agent: AgentRecord): AgentSnapshot {
  const holding = (frameworkId: string, role: string, resources: Resources): HoldingSnapshot => ({
    frameworkId,
    role,
    resources: resources.toJSON(),
  });
  const { maintenance } = agent;
  return {
    id: agent.id,
    ordinal: agent.ordinal,
    hostname: agent.hostname,
    attributes: unshared(agent.attributes),
    capabilities: agent.capabilities === 'all' ? null : [...agent.capabilities],
    domain: unshared(agent.domain),
    active: agent.active,
    total: agent.total.toJSON(),
    held: agent.holders.map((c, i) => holding(c.framework.id, c.role.name, agent.holdings[i]!)),
    unclaimed: agent.unclaimed.map((used) => holding(used.frameworkId, used.role, used.resources)),
    maintenance:
      maintenance === null
        ? null
        : {
            unavailability: unshared(maintenance.unavailability),
            outstanding: [...maintenance.outstanding],
            statuses: Object.fromEntries(maintenance.statuses),
          },
  };
}

function grantsOf(state: AllocatorState, tree: SorterTree): Amounts {
  const { engine } = state.program;
  const nodeValues = new Float64Array(2 + engine.kinds);
  const grants: [path: string, count: number][] = [];
  for (const [path, node] of tree.walk()) {
    engine.readNode(node.id, nodeValues);
    if (nodeValues[1] !== 0) grants.push([path, nodeValues[1]!]);
  }
  return Object.fromEntries(grants);
}

function checkFormat(snapshot: AllocatorSnapshot): void {
  const seen = snapshot as { format?: unknown; version?: unknown } | null;
  if (seen?.format === FORMAT && seen.version === VERSION) return;
  throw new MeteError('INVALID_SNAPSHOT', {
    field: 'snapshot',
    value: `${String(seen?.format)} version ${String(seen?.version)}`,
    reason: `it is not a ${FORMAT} snapshot of version ${VERSION}`,
    hint: 'pass the result of snapshot() of this version of mete',
  });
}

/**
 * Returns the options for restoring a snapshot. A snapshot of 0.2 or earlier keeps the hashed order of agents, unless
 * the options set `maxHashedAgents`.
 */
export function optionsFor(snapshot: AllocatorSnapshot, options: AllocatorOptions): AllocatorOptions {
  checkOptions(options);
  checkFormat(snapshot);
  for (const option of SORTER_OPTIONS) {
    const name = snapshot[option]?.name;
    if (name === undefined || options[option] !== undefined) continue;
    throw invalid(option, undefined, `the snapshot was taken with the sorter ${name}`, 'give that sorter, or another');
  }

  if (snapshot.permutesAgents === true) return options;
  return { ...options, maxHashedAgents: options.maxHashedAgents ?? Infinity };
}

/** Fills an empty state. Throws MeteError (INVALID_SNAPSHOT) if the snapshot is incomplete. */
export function restoreInto(state: AllocatorState, snapshot: AllocatorSnapshot): void {
  try {
    checkSnapshot(snapshot);
    restoreContent(state, snapshot);
  } catch (error) {
    throw new MeteError('INVALID_SNAPSHOT', {
      field: 'snapshot',
      value: error instanceof Error ? error.message : error,
      reason: 'it does not describe a possible state',
      hint: 'take a new one',
      cause: error,
    });
  }
}

function restoreContent(state: AllocatorState, snapshot: AllocatorSnapshot): void {
  updateWeights(state, snapshot.weights);
  for (const { role, guarantees, limits } of snapshot.quotas) {
    updateQuota(state, role, {
      guarantees: quantitiesFromRecord(guarantees, 'guarantees'),
      limits: limitsFromRecord(limits, 'limits'),
    });
  }
  for (const framework of snapshot.frameworks) restoreFramework(state, framework);
  for (const agent of snapshot.agents) restoreAgent(state, agent);
  updateWhitelist(state, snapshot.whitelist);
  for (const filter of snapshot.filters) restoreFilter(state, filter);
  for (const { frameworkId, role, size, room, growing } of snapshot.windows) {
    const client = state.frameworks.get(frameworkId)!.clients.get(role)!;
    state.windows.restore(client, size, room, unshared(growing), state.program);
  }
  if (snapshot.gangs !== undefined) restoreGangs(state, unshared(snapshot.gangs));
  restoreGrants(state, state.roleSorter, snapshot.grants.roles);
  const grants = new Map(Object.entries(snapshot.grants.frameworks));
  for (const role of state.roles.values()) restoreGrants(state, role.frameworks, grants.get(role.name) ?? {});
  const { clock } = snapshot;
  Object.assign(state, clock, { resumeAtMs: clock.resumeAtMs ?? Infinity });
  setUsage(state, state.clockMs, unshared(snapshot.usage ?? []));
  if (snapshot.plan !== undefined) restorePlan(state, unshared(snapshot.plan));
  state.paused = snapshot.paused;
  state.expectedAgents = snapshot.expectedAgents;
  state.pending = snapshot.pending;
  state.pendingAll = snapshot.pendingAll;
  state.pendingAgents.clear();
  for (const id of snapshot.pendingAgents) state.pendingAgents.add(state.agents.indexOf(id));
}

function restoreFramework(state: AllocatorState, from: FrameworkSnapshot): void {
  const filters = Object.entries(from.minimums).map(([role, sets]) => [
    role,
    { minAllocatable: sets.map((set) => quantitiesFromRecord(set, 'minimums')) },
  ]);
  addFramework(state, {
    id: from.id,
    roles: from.roles,
    capabilities: from.capabilities,
    suppressedRoles: from.suppressed,
    active: from.active,
    offerFilters: Object.fromEntries(filters) as Record<string, object>,
    offerConstraints: from.constraints,
  });
  const framework = state.frameworks.get(from.id)!;
  for (const role of from.clients) trackClient(state, framework, role);
  for (const [role, requests] of Object.entries(from.demand ?? {})) restoreDemand(state, framework, role, requests);
  for (const [role, offered] of Object.entries(from.offered ?? {})) {
    restoreOffered(state, framework.clients.get(role)!, offered);
  }
  for (const role of from.declined ?? []) setDeclined(state, framework.clients.get(role)!, true);
  for (const [id, list] of Object.entries(from.inverseFilters)) framework.inverseFilters.set(id, unshared([...list]));
}

function restoreDemand(
  state: AllocatorState,
  framework: FrameworkRecord,
  role: string,
  requests: readonly RequestSnapshot[],
): void {
  const plain = requests.map(({ wanted: _wanted, ticket: _ticket, resources, ...request }) => {
    return { ...request, resources: quantitiesFromRecord(resources, 'demand') };
  });
  const demand = checkDemand('demand', plain, constraintCompiler(state.settings.offerConstraintLimits));
  requests.forEach(({ wanted, ticket }, i) => {
    const request = demand[i]!;
    request.wanted = wanted;
    if (ticket !== undefined && request.durationMs !== undefined) request.identity = { ...ticket };
  });
  replaceDemand(state, framework.clients.get(role)!, demand);
}

function restoreAgent(state: AllocatorState, from: AgentSnapshot): void {
  const parse = ({ resources, ...holder }: HoldingSnapshot): Used => {
    return { ...holder, resources: parseResourcesJson(resources) };
  };
  const held = from.held.map(parse);
  const unclaimed = from.unclaimed.map(parse);
  state.nextOrdinal = from.ordinal;
  const options: AgentOptions = {
    id: from.id,
    hostname: from.hostname,
    attributes: from.attributes,
    ...(from.capabilities === null ? {} : { capabilities: from.capabilities }),
    domain: from.domain,
    total: parseResourcesJson(from.total),
    unavailability: from.maintenance?.unavailability ?? null,
    active: from.active,
  };
  const agent = insertAgent(state, options, [...held, ...unclaimed]);
  for (const { frameworkId, role, resources } of held) {
    const client = trackClient(state, state.frameworks.get(frameworkId)!, role);
    hold(state, client, agent, resources, 0);
  }
  for (const used of unclaimed) noteUnclaimed(state, agent, used);
  for (const id of from.maintenance?.outstanding ?? []) agent.maintenance!.outstanding.add(id);
  for (const [id, status] of Object.entries(from.maintenance?.statuses ?? {})) {
    agent.maintenance!.statuses.set(id, status);
  }
}

function restoreFilter(state: AllocatorState, from: FilterSnapshot): void {
  const agent = state.agents.get(from.agentId)!;
  const client = state.frameworks.get(from.frameworkId)!.clients.get(from.role)!;
  const refused = parseResourcesJson(from.resources);
  ensureKindsOf(state, 'filters', refused);
  state.filters.add(client, agent, refused, from.deadlineMs, from.generation);
}

function restoreGrants(state: AllocatorState, tree: SorterTree, grants: Amounts): void {
  const counts = new Map(Object.entries(grants));
  for (const [path, node] of tree.walk()) {
    const count = counts.get(path) ?? 0;
    if (count !== 0) state.program.adjustNode(node.id, count, []);
  }
}
