/**
 * Sends agents, clients and roles to the engine. Each function sends one whole record, so that updates and rebuilds use
 * the same code.
 */
import type { Limits } from '../../resources/limits.js';
import type { Quantities } from '../../resources/quantities.js';
import type { AgentRef } from '../agents/agent-columns.js';
import type { AgentProfile } from '../agents/agent-record.js';
import { maskOfClient } from '../filters/exclusion-masks.js';
import { sendDemand } from '../demand/demand.js';
import { AgentBar, LotFlag } from '../engine/opcodes.js';
import type { Client, FrameworkRecord } from '../model.js';
import { type AllocatorState, sendMinimum } from '../state.js';

export function agentCan(agent: AgentProfile, capability: string): boolean {
  return agent.capabilities === 'all' || agent.capabilities.has(capability);
}

/** Whether the agent is in another region than the master. False if either has no fault domain. */
function isRemote(state: AllocatorState, agent: AgentProfile): boolean {
  const home = state.settings.domain;
  return agent.domain !== null && home !== null && agent.domain.region !== home.region;
}

export function isWhitelisted(state: AllocatorState, { index }: AgentRef): boolean {
  return allowsHostname(state, state.agents.hostnames[index]!);
}

export function allowsHostname({ whitelist }: AllocatorState, hostname: string): boolean {
  return whitelist === null || whitelist.has(hostname.toLowerCase());
}

/** Whether the agent is activated and whitelisted. */
export function isOfferable(state: AllocatorState, agent: AgentRef): boolean {
  return state.agents.profiles[agent.index]!.active && isWhitelisted(state, agent);
}

/** Returns the `AgentBar` flags of an agent: the properties that bar some clients from its offers. */
export function barsOf(state: AllocatorState, agent: AgentProfile): number {
  let bars = 0;
  if (state.settings.filterGpuResources && agent.total.get('gpus') > 0) bars |= AgentBar.GPU;
  if (isRemote(state, agent)) bars |= AgentBar.REMOTE_REGION;
  if (!agentCan(agent, 'MULTI_ROLE')) bars |= AgentBar.NOT_MULTI_ROLE;
  if (!agentCan(agent, 'HIERARCHICAL_ROLE')) bars |= AgentBar.NOT_HIERARCHICAL;
  return bars;
}

export function sendAgent(state: AllocatorState, agent: AgentRef): void {
  sendAgents(state, [agent.index]);
}

/** REQUIRES: the agents have the same profile. */
export function sendAgents(state: AllocatorState, indexes: readonly number[]): void {
  const {
    agents: { ordinals, profiles },
    program,
    whitelist,
  } = state;
  const profile = profiles[indexes[0]!]!;
  const bars = barsOf(state, profile);
  state.scheduler.touchAgents(indexes, 0, indexes.length);
  if (whitelist === null) program.setAgents(indexes, ordinals, profile.active, bars);
  else for (const index of indexes) program.setAgent(index, ordinals[index]!, isOfferable(state, { index }), bars);
}

/** Sends the totals of the cluster if they changed. */
export function sendTotals({ encoding, families, program, totals }: AllocatorState): void {
  if (!totals.changed) return;
  program.setTotals(encoding.vector(totals.amounts()));
  totals.changed = false;
  families.isStale = true;
}

/** Returns the `AgentBar` flags that this client cannot accept. It is not offered agents with any of them. */
export function lacksOf(framework: FrameworkRecord, role: string): number {
  let lacks = 0;
  if (!framework.capabilities.has('GPU_RESOURCES')) lacks |= AgentBar.GPU;
  if (!framework.capabilities.has('REGION_AWARE')) lacks |= AgentBar.REMOTE_REGION;
  if (framework.capabilities.has('MULTI_ROLE')) lacks |= AgentBar.NOT_MULTI_ROLE;
  if (role.includes('/')) lacks |= AgentBar.NOT_HIERARCHICAL;
  return lacks;
}

export function canOf(framework: FrameworkRecord): number {
  let can = 0;
  if (framework.capabilities.has('REVOCABLE_RESOURCES')) can |= LotFlag.REVOCABLE;
  if (framework.capabilities.has('SHARED_RESOURCES')) can |= LotFlag.SHARED;
  if (framework.capabilities.has('RESERVATION_REFINEMENT')) can |= LotFlag.REFINED;
  return can;
}

/** The engine's number of the client's minimum set; 0 is the default of the allocator. */
export function minimumOf(state: AllocatorState, client: Client): number {
  const own = client.framework.minimums.get(client.role.name);
  if (own === undefined) return 0;
  const key = JSON.stringify(own.map((quantities) => [...quantities].sort()));
  const known = state.minimums.numbers.get(key);
  if (known !== undefined) return known;
  const number = state.minimums.sets.push(own) - 1;
  state.minimums.numbers.set(key, number);
  sendMinimum(state, number);
  return number;
}

export function sendClient(state: AllocatorState, client: Client): void {
  const { framework, role } = client;
  const constraint = maskOfClient(state, client);
  state.program.setClient(
    client.index,
    client.node.id,
    state.encoding.role(role.name),
    lacksOf(framework, role.name),
    canOf(framework),
    minimumOf(state, client),
    constraint,
  );
  state.windows.send(client, state.program);
  if (client.demand !== null) sendDemand(state, client);
  if (client.hasDeclined) state.program.setDeclined(client.index, true);
}

/** Sends the quota of a top-level role. */
export function sendQuota(state: AllocatorState, role: string, guarantees: Quantities, limits: Limits): void {
  const { encoding, program } = state;
  program.setQuota(encoding.role(role), encoding.vector(guarantees), encoding.limitVector(limits));
}

/** The consumption of each top-level role; a vector has the kinds of `state.encoding`. */
export type Consumption = ReadonlyMap<string, Float64Array>;

/** Sends quota and consumption of the top-level roles. */
export function sendQuotas(state: AllocatorState, consumed: Consumption): void {
  for (const role of state.roleTree.roles()) {
    if (role.parent === null) sendQuota(state, role.name, role.quota.guarantees, role.quota.limits);
  }
  for (const [role, vector] of consumed) state.program.consume(state.encoding.role(role), vector);
}
