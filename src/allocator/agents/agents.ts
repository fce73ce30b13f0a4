/** Updates and removes agents, and applies the whitelist and maintenance windows. */
import { invalid } from '../../base/errors.js';
import type { Attribute } from '../../resources/attributes.js';
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { agentIndexOf, agentOf, checkResources } from '../checks/checks.js';
import { dropPiece } from '../demand/gangs.js';
import { sendConstraintsOn } from '../filters/exclusion-masks.js';
import type { AgentUpdate, Unavailability, Used } from '../model.js';
import { checkSum } from '../offers/held-resources.js';
import { bookUsed } from '../offers/holdings.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { barsOf, isOfferable, sendAgent, sendAgents } from '../program/send.js';
import { untrackClient } from '../roles/clients.js';
import type { AllocatorState } from '../state.js';
import { triggerAgent, triggerAgents } from '../triggers.js';
import { copyAttributes, copyDomain, maintenanceOf } from './agent-fields.js';
import type { AgentProfile, AgentRecord } from './agent-record.js';
import { scalarsOf } from './totals.js';

export { addAgent } from './new-agents.js';

/** Capabilities of an agent that lists none: all those of Mesos 1.11. */
const ALL_CAPABILITIES: ReadonlySet<string> = new Set([
  'MULTI_ROLE',
  'HIERARCHICAL_ROLE',
  'RESERVATION_REFINEMENT',
  'RESOURCE_PROVIDER',
  'RESIZE_VOLUME',
  'AGENT_OPERATION_FEEDBACK',
  'AGENT_DRAINING',
  'TASK_RESOURCE_LIMITS',
]);

export function removeAgent(state: AllocatorState, id: string): void {
  const agent = agentOf(state, id);
  dropPiece(state, agent);
  const { holders } = agent;
  state.roleTree.untrackReservations(agent.total);
  state.totals.change(agent.total.scalarQuantities(), NO_QUANTITIES);
  state.families.groups.noteChanges([agent.index]);
  for (const entry of agent.unclaimed) state.unclaimed.get(entry.frameworkId)?.delete(agent);
  dropFiltersOf(state, agent);
  state.program.removeAgent(agent.index);
  state.ledger.noteChange(agent.index);
  for (const client of holders) if (!client.framework.roles.has(client.role.name)) untrackClient(state, client);
  state.agents.remove(agent.index);
  state.agentIds.giveBack(agent.index);
  state.pendingAgents.delete(agent.index);
  state.inMaintenance.delete(agent);
  state.scheduler.forget(agent.index);
}

function dropFiltersOf(state: AllocatorState, agent: AgentRecord): void {
  state.filters.dropAgent(agent);
  for (const framework of state.frameworks.values()) framework.inverseFilters.delete(agent.id);
}

/** Replaces the agent's total resources and keeps its holdings. Returns whether the total changed. */
export function replaceTotal(state: AllocatorState, index: number, total: Resources): boolean {
  const before = state.agents.profiles[index]!;
  if (before.total.equals(total)) return false;

  state.agents.setTotal(index, total);
  countNewTotal(state, [index], before);
  return true;
}

/**
 * Updates reservations, cluster totals, engine and scheduler after the total of some agents has changed. The agents had
 * the profile `before`, and now all share one new profile.
 */
function countNewTotal(state: AllocatorState, indexes: readonly number[], before: AgentProfile): void {
  const after = state.agents.profiles[indexes[0]!]!;
  const { total } = after;
  const reserved = total.reserved().minus(before.total);
  const unreserved = before.total.reserved().minus(total);
  for (let i = 0; !(reserved.isEmpty && unreserved.isEmpty) && i < indexes.length; i++) {
    state.roleTree.trackReservations(reserved);
    state.roleTree.untrackReservations(unreserved);
  }

  state.totals.change(scalarsOf([[before.total, indexes.length]]), scalarsOf([[total, indexes.length]]));
  state.families.groups.noteChanges(indexes);
  if (barsOf(state, before) !== barsOf(state, after)) sendAgents(state, indexes);
  state.ledger.setTotals(indexes, total);
  state.scheduler.touchAgents(indexes, 0, indexes.length);
}

function sameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Compares attributes as Mesos does: the lists have the same length and the same attributes, in any order. */
function sameAttributes(a: readonly Attribute[], b: readonly Attribute[]): boolean {
  const keys = (list: readonly Attribute[]): Set<string> => new Set(list.map(attributeKey));
  return a.length === b.length && sameNames(keys(a), keys(b));
}

function attributeKey(attribute: Attribute): string {
  const { name, type } = attribute;
  if (type === 'TEXT') return JSON.stringify([name, type, attribute.text]);
  return JSON.stringify([name, type, type === 'SCALAR' ? attribute.value : attribute.ranges]);
}

function sameNames(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size === b.size && [...a].every((name) => b.has(name));
}

function sameCapabilities(agent: AgentRecord, capabilities: readonly string[]): boolean {
  const before = agent.capabilities === 'all' ? ALL_CAPABILITIES : agent.capabilities;
  return sameNames(before, new Set(capabilities));
}

/**
 * Looks up the numbers of agents. It first tries the next number, as callers often list agents in order of addition.
 */
function indexesOf(state: AllocatorState, ids: readonly string[], field: string): number[] {
  const indexes = new Array<number>(ids.length);
  for (let at = 0, last = -1; at < ids.length; at++) {
    last = agentIndexOf(state, ids[at]!, field, last + 1);
    indexes[at] = last;
  }
  return indexes;
}

/** Updates all of the agents, or none if a check fails. `field` is the name of the ids in error messages. */
export function updateAgents(state: AllocatorState, ids: readonly string[], update: AgentUpdate, field: string): void {
  const indexes = indexesOf(state, ids, field);
  const total = update.total === undefined ? undefined : state.sharedValues.of(update.total);
  if (total !== undefined && indexes.length > 0) checkTotal(state, indexes, total);
  const { attributes, hostname, domain, capabilities } = update;
  const isDescribed = (attributes ?? hostname ?? capabilities ?? domain) !== undefined;
  if (!isDescribed && total !== undefined) {
    for (let at = 0; at < indexes.length;) at = replaceTotals(state, indexes, at, total);
    return;
  }
  for (const index of indexes) {
    const agent = { index };
    let updated = isDescribed && applyDescription(state, state.agents.at(index), update);
    if (total !== undefined && replaceTotal(state, index, total)) updated = true;
    if (updated) triggerAgent(state, agent);
  }
}

/**
 * Replaces the total of the agent `indexes[start]`, and of the agents that follow it in the list with the same profile.
 * Returns the position at which the caller continues.
 */
function replaceTotals(state: AllocatorState, indexes: readonly number[], start: number, total: Resources): number {
  const { agents } = state;
  const before = agents.profiles[indexes[start]!]!;
  if (before.total.equals(total)) return start + 1;

  agents.setTotal(indexes[start]!, total);
  const end = agents.copyProfile(indexes, start, before);
  const changed = indexes.slice(start, end);
  countNewTotal(state, changed, before);
  triggerAgents(state, changed);
  return end;
}

/** Checks that giving all these agents this total exceeds no limit. Throws MeteError (LIMIT_EXCEEDED). */
function checkTotal(state: AllocatorState, indexes: readonly number[], total: Resources): void {
  const { profiles } = state.agents;
  const runs: [total: Resources, agents: number][] = [];
  for (let start = 0, end = 0; start < indexes.length; start = end) {
    const before = profiles[indexes[start]!]!.total;
    while (end < indexes.length && profiles[indexes[end]!]!.total === before) end++;
    runs.push([before, end - start]);
  }
  state.totals.check('total', scalarsOf(runs), scalarsOf([[total, indexes.length]]));
  ensureKindsOf(state, 'total', total);
}

/** Applies attributes, hostname, domain and capabilities; returns whether any changed. */
function applyDescription(state: AllocatorState, agent: AgentRecord, update: AgentUpdate): boolean {
  const attributesMoved = update.attributes !== undefined && !sameAttributes(update.attributes, agent.attributes);
  const hostMoved = update.hostname !== undefined && update.hostname !== agent.hostname;
  const domainMoved = update.domain !== undefined && !sameJson(update.domain, agent.domain);
  const capabilitiesMoved = update.capabilities !== undefined && !sameCapabilities(agent, update.capabilities);
  if (!attributesMoved && !hostMoved && !domainMoved && !capabilitiesMoved) return false;
  if (attributesMoved) {
    agent.change({ attributes: copyAttributes(update.attributes) });
    dropPiece(state, agent);
    dropFiltersOf(state, agent);
  }
  if (hostMoved) state.agents.hostnames[agent.index] = update.hostname;
  if (domainMoved) agent.change({ domain: copyDomain(update.domain) });
  if (capabilitiesMoved) agent.change({ capabilities: state.capabilitySets.of(update.capabilities) });
  sendAgent(state, agent);
  sendConstraintsOn(state, agent);
  return true;
}

export function setAgentActive(state: AllocatorState, id: string, active: boolean): void {
  const agent = agentOf(state, id);
  agent.change({ active });
  if (!active) dropPiece(state, agent);
  sendAgent(state, agent);
}

/** Adds a resource provider's resources to an agent, some of them in use. */
export function addResourceProvider(state: AllocatorState, id: string, total: Resources, used: readonly Used[]): void {
  const agent = agentOf(state, id);
  checkResources('total', total);
  const held = agent.holdings.map((resources) => ({ resources }));
  checkSum([...held, ...agent.unclaimed, ...used]);
  const grown = agent.total.plus(total);
  state.totals.check('total', agent.total.scalarQuantities(), grown.scalarQuantities());
  ensureKindsOf(state, 'total', total, [used]);
  replaceTotal(state, agent.index, grown);
  bookUsed(state, [agent.index], [used]);

  // Recompute the free resources, because a port that a client reports a second time is still held only once.
  state.ledger.setTotals([agent.index], agent.total);
  state.scheduler.touchAgent(agent.index);
}

/** Limits offers to the agents with these hostnames, ignoring case. Null allows all agents. */
export function updateWhitelist(state: AllocatorState, hostnames: Iterable<string> | null): void {
  if (typeof hostnames === 'string') {
    throw invalid('whitelist', hostnames, 'it is a string, not a list', 'give a list of hostnames, or null for all');
  }
  state.whitelist = hostnames === null ? null : new Set([...hostnames].map((name) => name.toLowerCase()));
  for (const agent of state.agents.values()) {
    if (!isOfferable(state, agent)) dropPiece(state, agent);
    sendAgent(state, agent);
  }
}

export function updateUnavailability(state: AllocatorState, id: string, unavailability: Unavailability | null): void {
  const agent = agentOf(state, id);
  for (const framework of state.frameworks.values()) framework.inverseFilters.delete(id);
  agent.maintenance = maintenanceOf(unavailability);
  if (unavailability === null) state.inMaintenance.delete(agent);
  else state.inMaintenance.add(agent);
  state.scheduler.touchAgent(agent.index);
  triggerAgent(state, agent);
}
