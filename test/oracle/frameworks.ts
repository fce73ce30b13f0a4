/** Adding, updating and removing frameworks, and SUPPRESS and REVIVE. */
import {
  compileOfferConstraints,
  type OfferConstraintLimits,
  type OfferConstraintsFilter,
} from '../../src/allocator/filters/offer-constraints.js';
import type { Lot } from '../../src/resources/lot.js';
import { Resources } from '../../src/resources/resources.js';
import type { OracleAgent } from './agent.js';
import { checkId, checkRoles, checkSubscribed, knownFramework, refuse } from './checks.js';
import { demandOf } from './demand.js';
import { OracleFramework } from './framework.js';
import { refresh, stopInactive } from './gangs.js';
import type { OracleState } from './state.js';
import type { DemandRequest, FrameworkUpdate, NewFramework } from './types.js';

/**
 * Allocations reported by known agents count from now on. Uses reported here for known agents, but not by the agents,
 * must be free and are allocated now. Uses on unknown agents are reported by the agents later.
 */
export function addFramework(state: OracleState, info: NewFramework, limits: OfferConstraintLimits): void {
  checkId('id', info.id);
  if (state.frameworks.has(info.id)) refuse('ALREADY_EXISTS', 'id', info.id, 'is a framework already');
  const constraints = checkInfo(info, limits);
  for (const { role } of info.used ?? []) checkRoles([role], []);
  for (const agent of state.agents.values()) checkFree(agent, extrasOn(agent, info));
  if (state.agentsInOrder().some(({ holdings }) => holdings.some(({ frameworkId }) => frameworkId === info.id))) {
    state.note('framework added after agents reported its uses');
  }

  const framework = new OracleFramework(info.id, info.active ?? true);
  state.frameworks.set(info.id, framework);
  framework.describe(info, constraints);
  framework.roles = new Set(info.roles);
  framework.suppressedRoles = new Set(info.suppressedRoles ?? []);
  for (const role of framework.roles) state.track(framework, role);
  for (const agent of state.agents.values()) {
    for (const { role, resources } of extrasOn(agent, info)) {
      if (!resources.isEmpty) state.note('framework reports more uses than agents');
      agent.setHeldBy(info.id, role, agent.heldBy(info.id, role).plus(resources));
    }
  }
  for (const agent of state.agentsInOrder()) {
    for (const { frameworkId, role, resources } of agent.holdings) {
      if (frameworkId === info.id) state.enterInSorters(agent.id, info.id, role, resources);
    }
  }
  for (const role of framework.roles) refresh(state, framework, role);
  state.refreshActivity(framework);
  if (framework.active) state.trigger(state.agents.keys());
}

interface Extra {
  readonly role: string;
  readonly resources: Resources;
}

/** Uses reported by the framework on an agent beyond those reported by the agent, by role. */
function extrasOn(agent: OracleAgent, info: NewFramework): Extra[] {
  const said = (info.used ?? []).filter(({ agentId }) => agentId === agent.id);
  const roles = [...new Set(said.map(({ role }) => role))];
  return roles.map((role) => {
    const own = said.filter((use) => use.role === role);
    const sum = own.reduce((all, { resources }) => all.plus(resources), Resources.EMPTY);
    return { role, resources: sum.minus(agent.heldBy(info.id, role)) };
  });
}

/** All of it must be free; one copy of a shared volume is enough for all uses. */
function checkFree(agent: OracleAgent, extras: readonly Extra[]): void {
  const all = extras.reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);
  const volumes = all.sharedOnly().lots.every((lot) => hasVolume(agent, lot));
  if (volumes && agent.available.contains(all.nonShared())) return;
  refuse('INVALID_ARGUMENT', 'used', all.toString(), 'are neither held by the framework nor free');
}

function hasVolume(agent: OracleAgent, { descriptor, amountMilli }: Lot): boolean {
  return agent.total.lots.some((lot) => lot.descriptor.key === descriptor.key && lot.amountMilli === amountMilli);
}

/** Replaces everything except id, activity and allocations. Roles that are no longer suppressed are revived. */
export function updateFramework(
  state: OracleState,
  frameworkId: string,
  info: FrameworkUpdate,
  limits: OfferConstraintLimits,
): void {
  const framework = knownFramework(state, frameworkId);
  const constraints = checkInfo(info, limits);
  const rolesBefore = framework.roles;
  const suppressedBefore = framework.suppressedRoles;

  framework.describe(info, constraints);
  for (const role of new Set([...rolesBefore, ...info.roles])) refresh(state, framework, role);
  framework.roles = new Set(info.roles);
  framework.suppressedRoles = new Set(info.suppressedRoles ?? []);
  for (const role of framework.roles) state.track(framework, role);
  for (const role of rolesBefore) {
    const left = !framework.roles.has(role);
    const wokenUp = !left && suppressedBefore.has(role) && !framework.suppressedRoles.has(role);
    if (left || wokenUp) state.dropFilters(framework, { role });
    if (wokenUp) state.dropInverseFilters(framework, {});
    state.untrackIfIdle(framework, role);
  }
  state.refreshActivity(framework);
}

export function removeFramework(state: OracleState, frameworkId: string): void {
  const framework = knownFramework(state, frameworkId);
  const { roles } = framework;
  framework.demands = new Map();
  for (const role of roles) refresh(state, framework, role);
  framework.roles = new Set();
  state.windows.refresh(framework);
  for (const agent of state.agentsInOrder()) {
    for (const holding of agent.holdings) {
      if (holding.frameworkId === frameworkId) state.takeBack(agent, frameworkId, holding.role, holding.resources);
    }
    agent.maintenance?.outstanding.delete(frameworkId);
    agent.maintenance?.statuses.delete(frameworkId);
  }
  for (const role of roles) state.untrackIfIdle(framework, role);
  state.dropFilters(framework, {});
  state.dropInverseFilters(framework, {});
  state.frameworks.delete(frameworkId);
}

export function activateFramework(state: OracleState, frameworkId: string): void {
  const framework = knownFramework(state, frameworkId);
  framework.active = true;
  state.refreshActivity(framework);
  state.trigger(state.agents.keys());
}

export function deactivateFramework(state: OracleState, frameworkId: string): void {
  const framework = knownFramework(state, frameworkId);
  framework.active = false;
  stopInactive(state, framework);
  state.refreshActivity(framework);
  state.dropFilters(framework, {});
  state.dropInverseFilters(framework, {});
}

/** Without roles it applies to all roles. Filters remain. */
export function suppressOffers(state: OracleState, frameworkId: string, roles: readonly string[]): void {
  const framework = knownFramework(state, frameworkId);
  checkSubscribed(framework, roles);
  for (const role of roles.length === 0 ? framework.roles : roles) framework.suppressedRoles.add(role);
  stopInactive(state, framework);
  state.refreshActivity(framework);
}

/** Without roles it applies to all roles. Inverse offers have no roles, so all their filters are removed. */
export function reviveOffers(state: OracleState, frameworkId: string, roles: readonly string[]): void {
  const framework = knownFramework(state, frameworkId);
  checkSubscribed(framework, roles);
  for (const role of roles.length === 0 ? framework.roles : roles) {
    framework.suppressedRoles.delete(role);
    state.dropFilters(framework, { role });
    if (framework.wantsOffersIn(role) && !framework.demands.has(role)) state.windows.open(framework, role);
  }
  state.dropInverseFilters(framework, {});
  state.refreshActivity(framework);
  state.trigger(state.agents.keys());
}

/** Null: the framework states nothing in the role. */
export function setDemand(
  state: OracleState,
  frameworkId: string,
  role: string,
  requests: readonly DemandRequest[] | null,
): void {
  const framework = knownFramework(state, frameworkId);
  checkSubscribed(framework, [role]);
  const others = [...framework.demands].filter(([other]) => other !== role);
  const demand = demandOf(requests ?? []);
  framework.demands = new Map(requests === null ? others : [...others, [role, demand]]);
  refresh(state, framework, role);
  state.refreshActivity(framework);
  if (framework.active) state.trigger(state.agents.keys());
}

function checkInfo(info: FrameworkUpdate, limits: OfferConstraintLimits): OfferConstraintsFilter | null {
  checkRoles(info.roles, info.suppressedRoles ?? []);
  if (info.offerConstraints === undefined) return null;
  const constraints = compileOfferConstraints(info.offerConstraints, limits);
  for (const role of constraints.roles) {
    if (info.roles.includes(role)) continue;
    refuse('INVALID_OFFER_CONSTRAINTS', 'offerConstraints', role, 'is not one of the roles');
  }
  return constraints;
}
