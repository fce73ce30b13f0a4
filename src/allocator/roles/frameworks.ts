/**
 * Frameworks: adding, updating, activating, suppressing and removing them.
 */
import { invalid, MeteError } from '../../base/errors.js';
import type { Quantities } from '../../resources/quantities.js';
import { agentOf, alreadyExists, checkId, checkRoleNames, checkRoles, frameworkOf } from '../checks/checks.js';
import { type PriorHolding, priorHoldingsOf } from '../offers/held-resources.js';
import { activateClient, trackClient, untrackClient } from './clients.js';
import { replaceDemand } from '../demand/demand-changes.js';
import { checkDemand } from '../demand/demand-checks.js';
import { stopGang } from '../demand/gangs.js';
import { releaseAll, setUnclaimed, trackUsed } from '../offers/holdings.js';
import type {
  Client,
  DemandRequest,
  FrameworkOptions,
  FrameworkRecord,
  FrameworkUpdate,
  RequestRecord,
  UsedOnAgent,
} from '../model.js';
import {
  compileOfferConstraints,
  constraintCompiler,
  type OfferConstraintsFilter,
} from '../filters/offer-constraints.js';
import { assignIdentities } from '../scheduler/requests/identities.js';
import { ensureKinds } from '../program/rebuild.js';
import { sendClient } from '../program/send.js';
import type { AllocatorState } from '../state.js';
import { triggerAll } from '../triggers.js';
import type { OfferedResources } from '../demand/new-offers.js';
import { countUnanswered, noteUnanswered } from '../demand/unanswered-offers.js';

/** A checked and compiled update. */
interface CheckedUpdate {
  roles: Set<string>;
  suppressed: Set<string>;
  capabilities: Set<string>;
  minimums: Map<string, readonly Quantities[]>;
  constraints: OfferConstraintsFilter | null;
  constraintsSource: unknown;
}

/** Copies constraints through JSON, as a snapshot does, so that non-JSON values and later changes have no effect. */
function copyOf(constraints: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(constraints));
  } catch (cause) {
    throw new MeteError('INVALID_OFFER_CONSTRAINTS', {
      field: 'offerConstraints',
      value: constraints,
      reason: 'it is not JSON',
      hint: 'give the v1 JSON of OfferConstraints',
      cause,
    });
  }
}

function checkUpdate(state: AllocatorState, update: FrameworkUpdate): CheckedUpdate {
  checkRoles('roles', update.roles);
  const suppressedRoles = update.suppressedRoles ?? [];
  checkRoleNames('suppressedRoles', suppressedRoles);
  const roles = new Set(update.roles);
  const foreign = suppressedRoles.filter((role) => !roles.has(role));
  if (foreign.length > 0) {
    throw invalid('suppressedRoles', foreign, 'the framework has no such role', 'suppress only subscribed roles');
  }
  const minimums = new Map<string, readonly Quantities[]>();
  for (const [role, filters] of Object.entries(update.offerFilters ?? {})) {
    if (filters.minAllocatable !== undefined) minimums.set(role, filters.minAllocatable);
  }
  const source = copyOf(update.offerConstraints ?? null);
  const constraints = source === null ? null : compileOfferConstraints(source, state.settings.offerConstraintLimits);
  for (const role of constraints?.roles ?? []) {
    if (!roles.has(role)) {
      throw invalid('offerConstraints', role, 'the framework has no such role', 'constrain only subscribed roles');
    }
  }
  const capabilities = new Set(update.capabilities ?? []);
  const suppressed = new Set(suppressedRoles);
  return { roles, suppressed, capabilities, minimums, constraints, constraintsSource: source };
}

/** The checked demand of an update, by role. */
function checkDemands(state: AllocatorState, { roles, demand }: FrameworkUpdate): Map<string, RequestRecord[]> {
  const demands = new Map<string, RequestRecord[]>();
  const compile = constraintCompiler(state.settings.offerConstraintLimits);
  if (demand === 'unchanged') return demands;
  for (const [role, requests] of Object.entries(demand ?? {})) {
    if (!roles.includes(role)) {
      throw invalid('demand', role, 'the framework has no such role', 'state demand in subscribed roles');
    }
    demands.set(role, checkDemand(`demand.${role}`, requests, compile));
  }
  return demands;
}

/** All resource names that an update or its uses mention. */
function kindNamesOf(used: readonly UsedOnAgent[], checked: CheckedUpdate): string[] {
  const lots = used.flatMap((entry) => entry.resources.lots.map((lot) => lot.descriptor.name));
  return [...lots, ...[...checked.minimums.values()].flat().flatMap((quantities) => [...quantities.keys()])];
}

export function addFramework(state: AllocatorState, options: FrameworkOptions): void {
  checkId('id', options.id);
  if (state.frameworks.has(options.id)) throw alreadyExists('id', options.id);
  const used = options.used ?? [];
  const checked = checkUpdate(state, options);
  const demands = checkDemands(state, options);
  const holdings = priorHoldingsOf(state, options.id, used);
  ensureKinds(state, 'used', kindNamesOf(used, checked));
  const framework: FrameworkRecord = {
    id: options.id,
    active: options.active ?? true,
    clients: new Map(),
    usualClient: -1,
    inverseFilters: new Map(),
    // The spread comes last, because V8 stores the fields after it apart from the object, which costs a cache miss.
    ...checked,
  };
  state.frameworks.set(framework.id, framework);
  for (const role of framework.roles) {
    const client = trackClient(state, framework, role);
    replaceDemand(state, client, demands.get(role) ?? null);
  }
  trackHoldings(state, framework, holdings);
  if (framework.active) triggerAll(state);
}

/** Tracks the holdings of a new framework; they are no longer unclaimed. */
function trackHoldings(state: AllocatorState, framework: FrameworkRecord, holdings: readonly PriorHolding[]): void {
  for (const agent of state.unclaimed.get(framework.id) ?? []) {
    const others = agent.unclaimed.filter((used) => used.frameworkId !== framework.id);
    setUnclaimed(state, agent, others);
  }
  state.unclaimed.delete(framework.id);

  for (const { agent, role, resources } of holdings) {
    trackUsed(state, framework, agent, { frameworkId: framework.id, role, resources });
    state.scheduler.touchAgent(agent.index); // also for empty resources, which `trackUsed` skips
  }
}

export function removeFramework(state: AllocatorState, id: string): void {
  const framework = frameworkOf(state, id);
  for (const client of framework.clients.values()) replaceDemand(state, client, null);
  framework.roles = new Set();
  for (const client of framework.clients.values()) releaseAll(state, client);
  for (const agent of state.inMaintenance) {
    agent.maintenance?.outstanding.delete(id);
    agent.maintenance?.statuses.delete(id);
  }
  for (const client of [...framework.clients.values()]) untrackClient(state, client);
  state.frameworks.delete(id);
}

export function activateFramework(state: AllocatorState, id: string): void {
  const framework = frameworkOf(state, id);
  framework.active = true;
  for (const client of framework.clients.values()) activateClient(state, client);
  triggerAll(state);
}

export function deactivateFramework(state: AllocatorState, id: string): void {
  const framework = frameworkOf(state, id);
  framework.active = false;
  for (const client of framework.clients.values()) {
    if (client.gang !== null) stopGang(state, client.gang);
    activateClient(state, client);
    state.filters.dropClient(client);
  }
  framework.inverseFilters.clear();
}

/** Checks an update, except its demand. */
export function checkFramework(state: AllocatorState, update: FrameworkUpdate): CheckedUpdate {
  const checked = checkUpdate(state, update);
  ensureKinds(state, 'offerFilters', kindNamesOf([], checked));
  return checked;
}

export function updateFramework(state: AllocatorState, id: string, update: FrameworkUpdate): void {
  const framework = frameworkOf(state, id);
  const checked = checkFramework(state, update);
  const demands = checkDemands(state, update);
  // Replace the demand before the roles change, because a gang must release its pieces in its old role.
  for (const client of framework.clients.values()) {
    const isKept = update.demand === 'unchanged' && checked.roles.has(client.role.name);
    if (!isKept) replaceDemand(state, client, demands.get(client.role.name) ?? null);
  }
  const oldRoles = framework.roles;
  const revived = [...framework.suppressed].filter((role) => checked.roles.has(role) && !checked.suppressed.has(role));
  Object.assign(framework, checked);
  for (const role of framework.roles) {
    const isNew = !framework.clients.has(role);
    const client = trackClient(state, framework, role);
    if (isNew) replaceDemand(state, client, demands.get(role) ?? null);
  }
  for (const role of oldRoles) {
    if (framework.roles.has(role)) continue;
    const client = framework.clients.get(role)!;
    state.filters.dropClient(client);
    untrackClient(state, client);
  }
  for (const client of framework.clients.values()) {
    if (framework.suppressed.has(client.role.name) && client.gang !== null) stopGang(state, client.gang);
    sendClient(state, client);
    activateClient(state, client);
  }
  if (revived.length > 0) framework.inverseFilters.clear();
  for (const role of revived) state.filters.dropKind(framework.clients.get(role)!, 'declined');
}

/** Checks that the framework is subscribed to these roles, and returns them. An empty list means all its roles. */
export function rolesOf(framework: FrameworkRecord, roles: readonly string[]): readonly string[] {
  checkRoleNames('roles', roles);
  for (const role of roles) {
    if (!framework.roles.has(role)) {
      throw invalid('roles', role, `framework ${framework.id} is not subscribed to it`, 'pass subscribed roles');
    }
  }
  return [...(roles.length === 0 ? framework.roles : new Set(roles))];
}

/** The client of a framework in one of its roles. */
export function clientOf(state: AllocatorState, id: string, role: string): Client {
  const framework = frameworkOf(state, id);
  return framework.clients.get(rolesOf(framework, [role])[0]!)!;
}

export function suppressOffers(state: AllocatorState, id: string, roles: readonly string[]): void {
  const framework = frameworkOf(state, id);
  for (const role of rolesOf(framework, roles)) {
    const client = framework.clients.get(role)!;
    framework.suppressed.add(role);
    if (client.gang !== null) stopGang(state, client.gang);
    activateClient(state, client);
  }
}

export function reviveOffers(state: AllocatorState, id: string, roles: readonly string[]): void {
  const framework = frameworkOf(state, id);
  const revived = rolesOf(framework, roles);
  framework.inverseFilters.clear();
  for (const role of revived) {
    const client = framework.clients.get(role)!;
    state.filters.dropKind(client, 'declined');
    framework.suppressed.delete(role);
    activateClient(state, client);
    if (framework.active && client.demand === null) state.windows.open(client, state.program);
  }
  triggerAll(state);
}

/** Replaces what a framework waits for in a role. Null means that it states no demand. */
export function setDemand(
  state: AllocatorState,
  id: string,
  role: string,
  requests: readonly DemandRequest[] | null,
  unanswered: readonly OfferedResources[],
): void {
  const framework = frameworkOf(state, id);
  const known = state.clients.of(framework, role);
  const client = known !== undefined && state.clients.isSubscribed(known) ? known : clientOf(state, id, role);
  const compile = constraintCompiler(state.settings.offerConstraintLimits);
  const demand = requests === null ? null : checkDemand('requests', requests, compile);
  assignIdentities(state, client, demand ?? []);
  const cuts = countUnanswered(state, demand ?? [], unanswered);
  if (client.demand === null && demand !== null) state.filters.dropKind(client, 'held');
  replaceDemand(state, client, demand);
  noteUnanswered(state, client, unanswered, cuts);
  if (framework.active) triggerAll(state);
}

/** Checks that the framework and the agents exist, and otherwise ignores the call, as Mesos' allocator does. */
export function requestResources(
  state: AllocatorState,
  frameworkId: string,
  requests: readonly { readonly agentId?: string }[],
): void {
  frameworkOf(state, frameworkId);
  for (const { agentId } of requests) if (agentId !== undefined) agentOf(state, agentId);
}
