/**
 * Holdings: moves resources between the available part of an agent and its clients, and updates sorters, quota and
 * headroom. Available is the total minus all holdings; shared lots stay available.
 */
import { MeteError } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import { copyUsed } from '../agents/agent-fields.js';
import type { AgentRef } from '../agents/agent-columns.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { mergeUsed } from './held-resources.js';
import { trackClient, untrackClient } from '../roles/clients.js';
import type { Client, FrameworkRecord, Used } from '../model.js';
import { trimEnds } from '../scheduler/cluster/ends.js';
import { sendAvailable } from '../program/send.js';
import type { AllocatorState } from '../state.js';

/** Counts `sign` times `resources` for a client in sorters and quota, with `grants` more grants. */
export function countHeld(
  state: AllocatorState,
  client: Client,
  agent: AgentRef,
  resources: Resources,
  sign: 1 | -1,
  grants: number,
): void {
  const { encoding, program } = state;
  const sent = state.agents.sent[agent.index] ?? null;
  const isSent = sent !== null && sent.resources === resources && sent.by === encoding;
  const { all, governed, sharedPart } = isSent ? sent : encoding.sums(resources);
  program.hold(client.index, grants, sign, all, governed);
  if (sharedPart.isEmpty) return;
  for (const lot of resources.lots) {
    if (!lot.descriptor.shared) continue;
    program.holdShared(client.index, agent.index, encoding.encodeLot(lot), sign * lot.copies);
  }
}

/** Whether a client holds resources on an agent, without what its gang holds back; fast for the last grant. */
export function holds(agent: AgentRecord, client: Client, resources: Resources): boolean {
  const { columns, index } = agent;
  const piece = client.gang?.pieces.get(agent.id);
  if (piece !== undefined) return heldBy(agent, client)!.minus(piece.resources).contains(resources);
  if (columns.hasGranted(index, client.index, resources)) return true;
  return heldBy(agent, client)?.contains(resources) ?? false;
}

/** The holding of a client on an agent, if any. */
export function heldBy(agent: AgentRecord, client: Client): Resources | undefined {
  const at = agent.holders.indexOf(client);
  return at < 0 ? undefined : agent.holdings[at];
}

/** Adds to a client's holding; the caller updates the available resources. */
export function addHeld(agent: AgentRecord, client: Client, resources: Resources): void {
  agent.columns.hold(agent.index, client.index, resources);
}

/** Subtracts from a client's holding. REQUIRES: it holds `resources`. */
export function removeHeld(agent: AgentRecord, client: Client, resources: Resources): void {
  const at = agent.holders.indexOf(client);
  const left = agent.holdings[at]!.minus(resources);
  if (!left.isEmpty) {
    agent.holdings[at] = left;
    return;
  }
  agent.columns.clients.holdings[client.index]!--;
  agent.holders.splice(at, 1);
  agent.holdings.splice(at, 1);
}

/** Recomputes the available resources from the agent's total and all holdings. */
export function recountAvailable(state: AllocatorState, agent: AgentRef): void {
  const { agents, arithmetic } = state;
  const { index } = agent;
  const { total } = agents.profiles[index]!;
  const own = arithmetic.nonShared(total);
  let left = own;
  agents.overcommitted[index] = 0;
  // One holding at a time: in the sum of several, ports that are held twice would count once.
  for (const held of agents.holdingsOf(index)) {
    const rest = arithmetic.without(left, held);
    if (!rest.isContained) agents.overcommitted[index] = 1;
    left = rest.left;
  }
  agents.setAvailable(index, own.lots.length === total.lots.length ? left : left.plus(total.sharedOnly()));
  sendAvailable(state, agent);
}

/** Sets the available resources and sends them to the engine if they changed. */
export function setAvailable(state: AllocatorState, agent: AgentRef, available: Resources): void {
  if (state.agents.availableOf(agent.index) === available) return;
  state.agents.setAvailable(agent.index, available);
  sendAvailable(state, agent);
}

/** Gives other agents the available resources that one agent has just been given. */
export function copyAvailable(state: AllocatorState, from: number, indexes: readonly number[]): void {
  const { agents, scheduler } = state;
  agents.copyAvailable(from, indexes);
  scheduler.touchAgents(indexes, 0, indexes.length);
  if (scheduler.withheld.size === 0) state.program.copyAvailable(from, indexes);
  else for (const index of indexes) sendAvailable(state, { index });
}

/** Records the resources that frameworks use on an agent; those of unknown frameworks wait until they are added. */
export function bookUsed(state: AllocatorState, agent: AgentRef, used: readonly Used[]): void {
  for (const entry of mergeUsed(used)) {
    const framework = state.frameworks.get(entry.frameworkId);
    if (framework === undefined) noteUnclaimed(state, state.agents.at(agent.index), entry);
    else trackUsed(state, framework, agent, entry);
  }
}

/** Records resources that a known framework uses on an agent; they are no longer available. */
export function trackUsed(state: AllocatorState, framework: FrameworkRecord, agent: AgentRef, used: Used): void {
  if (used.resources.isEmpty) return;
  const client = trackClient(state, framework, used.role);
  const resources = state.arithmetic.share(used.resources);
  state.agents.hold(agent.index, client.index, resources);
  countHeld(state, client, agent, resources, 1, 1);
}

/** Records resources used by a framework that has not been added yet. */
export function noteUnclaimed(state: AllocatorState, agent: AgentRecord, used: Used): void {
  if (used.resources.isEmpty) return;
  agent.unclaimed = mergeUsed([...agent.unclaimed, copyUsed(used)]);
  let agents = state.unclaimed.get(used.frameworkId);
  if (agents === undefined) state.unclaimed.set(used.frameworkId, (agents = new Set()));
  agents.add(agent);
}

/** The error for resources that a client does not hold. */
export function notHeld(frameworkId: string, agentId: string, role: string, resources: Resources): MeteError {
  return new MeteError('NOT_HELD', {
    field: 'resources',
    value: resources.toString(),
    reason: `framework ${frameworkId} does not hold them in role ${role} on agent ${agentId}`,
    hint: 'release only resources that were offered or reported as used',
  });
}

/** Whether a full grant is released unchanged. Shared resources do not count, since they stay available. */
function isAllThatWasSent(agent: AgentRecord, resources: Resources): boolean {
  const sent = agent.columns.sent[agent.index];
  return sent?.resources === resources && sent.sharedPart === agent.available;
}

/** Releases resources of a client. REQUIRES: it holds them. */
export function release(state: AllocatorState, client: Client, agent: AgentRecord, resources: Resources): void {
  if (!agent.columns.takeBack(agent.index, client.index, resources)) removeHeld(agent, client, resources);
  countHeld(state, client, agent, resources, -1, 0);
  if (state.scheduler.ends.size > 0) trimEnds(state.scheduler, agent, client);
  state.scheduler.touchAgent(agent.index);
  if (agent.overcommitted) recountAvailable(state, agent);
  else if (isAllThatWasSent(agent, resources)) setAvailable(state, agent, resources);
  else setAvailable(state, agent, agent.available.plus(resources.nonShared()));
  if (!client.framework.roles.has(client.role.name)) untrackClient(state, client);
}
