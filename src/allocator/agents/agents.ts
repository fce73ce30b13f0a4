/**
 * Agents: adding, updating and removing them, whitelist and maintenance windows.
 */
import type { Attribute } from '../../resources/attributes.js';
import { NO_QUANTITIES } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { copyAttributes, copyDomain, maintenanceOf } from './agent-fields.js';
import { AgentRecord } from './agent-record.js';
import { agentOf, alreadyExists, checkId, checkResources, checkUnavailability, invalid } from '../checks/checks.js';
import { mergeUsed } from '../offers/held-resources.js';
import { untrackClient } from '../roles/clients.js';
import { sendConstraintsOn } from '../filters/constraint-rows.js';
import { dropPiece } from '../demand/gangs.js';
import {
  countHeld, heldBy, noteUnclaimed, recountAvailable, removeHeld, setAvailable, trackUsed,
} from '../offers/holdings.js';
import type { AgentOptions, AgentUpdate, Unavailability, Used } from '../model.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { isOfferable, sendAgent } from '../program/send.js';
import type { AllocatorState } from '../state.js';
import { leaveOut, triggerAgent } from '../triggers.js';

const NOTHING_USED: readonly Used[] = [];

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

export function addAgent(state: AllocatorState, options: AgentOptions): void {
  const used = (options.used ?? NOTHING_USED).map(({ frameworkId, role, resources }) => {
    return { frameworkId, role, resources: state.arithmetic.share(resources) };
  });
  if (used.length > 1) sumOf(used);
  const agent = insertAgent(state, options, used);
  leaveOut(state, agent);
  bookUsed(state, agent, used);
  recountAvailable(state, agent);
  endHoldOffIfEnough(state);
  triggerAgent(state, agent);
}

/** The sum of the used resources. Throws MeteError (LIMIT_EXCEEDED) on overflow. */
function sumOf(used: readonly { readonly resources: Resources }[]): Resources {
  return used.reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);
}

/**
 * Tracks the resources that frameworks use on an agent; those of unknown frameworks wait until the framework is added.
 */
function bookUsed(state: AllocatorState, agent: AgentRecord, used: readonly Used[]): void {
  for (const entry of mergeUsed(used)) {
    const framework = state.frameworks.get(entry.frameworkId);
    if (framework === undefined) noteUnclaimed(state, agent, entry);
    else trackUsed(state, framework, agent, entry);
  }
}

/** Adds an agent without holdings and available resources: the caller recounts what is available. */
export function insertAgent(
  state: AllocatorState,
  options: AgentOptions,
  used: readonly Used[] = NOTHING_USED,
): AgentRecord {
  checkId('id', options.id);
  if (state.agents.has(options.id)) throw alreadyExists('id', options.id);
  checkResources('total', options.total);
  checkUnavailability('unavailability', options.unavailability ?? null);
  const total = state.arithmetic.share(options.total);
  state.totals.check('total', NO_QUANTITIES, total.scalarQuantities());
  ensureKindsOf(state, 'total', total, used);
  const agent = newAgent(state, options, total);
  state.agents.set(agent.id, agent);
  state.agentsByIndex[agent.index] = agent;
  if (agent.maintenance !== null) state.inMaintenance.add(agent);
  state.roleTree.trackReservations(agent.total);
  state.totals.change(NO_QUANTITIES, agent.total.scalarQuantities());
  sendAgent(state, agent);
  sendConstraintsOn(state, agent);
  return agent;
}

function newAgent(state: AllocatorState, options: AgentOptions, total: Resources): AgentRecord {
  const description = {
    index: state.agentIds.take(),
    ordinal: state.nextOrdinal++,
    id: options.id,
    hostname: options.hostname ?? options.id,
    attributes: copyAttributes(options.attributes),
    capabilities: options.capabilities === undefined ? ('all' as const) : state.capabilitySets.of(options.capabilities),
    domain: copyDomain(options.domain ?? null),
    active: options.active ?? true,
    total,
    maintenance: maintenanceOf(options.unavailability ?? null),
  };
  return new AgentRecord(description, state.agentColumns, state.clientsByIndex);
}

/** Ends the wait after a failover when enough agents have reregistered. */
function endHoldOffIfEnough(state: AllocatorState): void {
  if (!state.paused || state.expectedAgents === null || state.agents.size < state.expectedAgents) return;
  state.expectedAgents = null;
  state.resumeAtMs = Infinity;
  state.paused = false;
}

export function removeAgent(state: AllocatorState, id: string): void {
  const agent = agentOf(state, id);
  dropPiece(state, agent);
  for (const client of [...agent.holders]) {
    const held = heldBy(agent, client)!;
    removeHeld(agent, client, held);
    countHeld(state, client, agent, held, -1, 0);
    if (!client.framework.roles.has(client.role.name)) untrackClient(state, client);
  }
  state.roleTree.untrackReservations(agent.total);
  state.totals.change(agent.total.scalarQuantities(), NO_QUANTITIES);
  for (const entry of agent.unclaimed) state.unclaimed.get(entry.frameworkId)?.delete(agent);
  dropFiltersOf(state, agent);
  state.program.removeAgent(agent.index);
  state.agents.delete(id);
  state.agentsByIndex[agent.index] = undefined;
  state.agentIds.giveBack(agent.index);
  state.pendingAgents.delete(agent);
  state.inMaintenance.delete(agent);
  state.plan.forget(agent.index);
}

function dropFiltersOf(state: AllocatorState, agent: AgentRecord): void {
  state.filters.dropAgent(agent);
  for (const framework of state.frameworks.values()) framework.inverseFilters.delete(agent.id);
}

/** Replaces the agent's total; holdings stay. Returns whether it changed. */
export function replaceTotal(state: AllocatorState, agent: AgentRecord, total: Resources): boolean {
  if (agent.total.equals(total)) return false;
  const before = agent.total;
  state.roleTree.trackReservations(total.minus(before));
  state.roleTree.untrackReservations(before.minus(total));
  state.totals.change(before.scalarQuantities(), total.scalarQuantities());
  agent.total = total;
  sendAgent(state, agent);
  const { arithmetic } = state;
  const grew = !agent.overcommitted && arithmetic.minus(total, before).isContained;
  if (grew) setAvailable(state, agent, arithmetic.plus(agent.available, arithmetic.minus(total, before).left));
  else recountAvailable(state, agent);
  return true;
}

function sameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Equality as in Mesos: the same number, and each attribute is in the other list. */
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

export function updateAgent(state: AllocatorState, id: string, update: AgentUpdate): void {
  const agent = agentOf(state, id);
  const total = update.total === undefined ? agent.total : state.arithmetic.share(update.total);
  if (total !== agent.total) {
    state.totals.check('total', agent.total.scalarQuantities(), total.scalarQuantities());
    ensureKindsOf(state, 'total', total);
  }
  let updated = applyDescription(state, agent, update);
  if (replaceTotal(state, agent, total)) updated = true;
  if (updated) triggerAgent(state, agent);
}

/** Applies attributes, hostname, domain and capabilities; returns whether any changed. */
function applyDescription(state: AllocatorState, agent: AgentRecord, update: AgentUpdate): boolean {
  const attributesMoved = update.attributes !== undefined && !sameAttributes(update.attributes, agent.attributes);
  const hostMoved = update.hostname !== undefined && update.hostname !== agent.hostname;
  const domainMoved = update.domain !== undefined && !sameJson(update.domain, agent.domain);
  const capabilitiesMoved = update.capabilities !== undefined && !sameCapabilities(agent, update.capabilities);
  if (!attributesMoved && !hostMoved && !domainMoved && !capabilitiesMoved) return false;
  if (attributesMoved) {
    agent.attributes = copyAttributes(update.attributes);
    dropPiece(state, agent);
    dropFiltersOf(state, agent);
  }
  if (hostMoved) agent.hostname = update.hostname;
  if (domainMoved) agent.domain = copyDomain(update.domain);
  if (capabilitiesMoved) agent.capabilities = state.capabilitySets.of(update.capabilities);
  sendAgent(state, agent);
  sendConstraintsOn(state, agent);
  return true;
}

export function setAgentActive(state: AllocatorState, id: string, active: boolean): void {
  const agent = agentOf(state, id);
  agent.active = active;
  if (!active) dropPiece(state, agent);
  sendAgent(state, agent);
}

/** Adds a resource provider's resources to an agent, some of them in use. */
export function addResourceProvider(state: AllocatorState, id: string, total: Resources, used: readonly Used[]): void {
  const agent = agentOf(state, id);
  checkResources('total', total);
  const held = agent.holdings.map((resources) => ({ resources }));
  sumOf([...held, ...agent.unclaimed, ...used]);
  const grown = agent.total.plus(total);
  state.totals.check('total', agent.total.scalarQuantities(), grown.scalarQuantities());
  ensureKindsOf(state, 'total', total, used);
  replaceTotal(state, agent, grown);
  bookUsed(state, agent, used);
  recountAvailable(state, agent);
}

/** Null: offer all agents; otherwise only those with these hostnames, in upper or lower case. */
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
  checkUnavailability('unavailability', unavailability);
  for (const framework of state.frameworks.values()) framework.inverseFilters.delete(id);
  agent.maintenance = maintenanceOf(unavailability);
  if (unavailability === null) state.inMaintenance.delete(agent);
  else state.inMaintenance.add(agent);
  triggerAgent(state, agent);
}
