/** Changes single holdings outside of cycles: updates the engine's ledger, and notifies the scheduler. */
import { MeteError } from '../../base/errors.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRef } from '../agents/agent-columns.js';
import { copyUsed } from '../agents/agent-fields.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { Client, FrameworkRecord, HeldResources, Used } from '../model.js';
import { trackClient, untrackClient } from '../roles/clients.js';
import { trimEnds } from '../scheduler/cluster/ends.js';
import type { AllocatorState } from '../state.js';
import { mergeUsed } from './held-resources.js';

/** Whether a client holds these resources on an agent. Pieces that its gang has gathered do not count. */
export function holds(agent: AgentRecord, client: Client, resources: Resources): boolean {
  const held = agent.heldBy(client);
  const piece = client.gang?.pieces.get(agent.id);
  return !held.isEmpty && (piece === undefined ? held : held.minus(piece.resources)).contains(resources);
}

/** Gives resources of an agent to a client, and adds `grants` to the client's count of grants. */
export function hold(
  { ledger, scheduler }: AllocatorState,
  client: Client,
  { index }: AgentRef,
  resources: Resources,
  grants: number,
): void {
  ledger.hold(client.index, index, resources, grants);
  scheduler.touchAgent(index);
}

/** Releases resources of a client. REQUIRES: it holds them. */
export function release(state: AllocatorState, client: Client, agent: AgentRecord, resources: Resources): void {
  state.ledger.release(client.index, agent.index, resources);
  noteRelease(state, client, agent.index);
  if (!client.framework.roles.has(client.role.name)) untrackClient(state, client);
}

export function releaseAll(state: AllocatorState, client: Client): void {
  for (const index of state.ledger.releaseClient(client.index)) noteRelease(state, client, index);
}

function noteRelease({ agents, scheduler }: AllocatorState, client: Client, index: number): void {
  if (scheduler.ends.has(index)) trimEnds(scheduler, agents.at(index), client);
  scheduler.touchAgent(index);
}

/**
 * Records the resources that frameworks use on agents; those of unknown frameworks wait until they are added. `uses[i]`
 * belongs to the agent `indexes[i]`.
 */
export function bookUsed(state: AllocatorState, indexes: readonly number[], uses: readonly (readonly Used[])[]): void {
  const lastClients = new Map<string, number>();

  for (let at = 0; at < uses.length; at++) {
    const index = indexes[at]!;
    for (const entry of mergeUsed(uses[at]!)) {
      if (entry.resources.isEmpty) continue;

      const client = clientOf(state, entry, lastClients);
      if (client < 0) noteUnclaimed(state, state.agents.at(index), entry);
      else state.ledger.hold(client, index, entry.resources, 1);
      state.scheduler.touchAgent(index);
    }
  }
}

/**
 * The number of the client that uses resources, which is created if needed; -1 if its framework is unknown.
 * `lastClients` has the last result for each framework, because reading a framework's record misses the CPU cache.
 */
function clientOf(state: AllocatorState, { frameworkId, role }: Used, lastClients: Map<string, number>): number {
  const last = lastClients.get(frameworkId);
  if (last !== undefined && state.clients.roles[last] === role) return last;

  const framework = state.frameworks.get(frameworkId);
  if (framework === undefined) return -1;

  const { index } = trackClient(state, framework, role);
  lastClients.set(frameworkId, index);
  return index;
}

/** Records resources that a known framework uses on an agent; they are no longer available. */
export function trackUsed(state: AllocatorState, framework: FrameworkRecord, agent: AgentRef, used: Used): void {
  if (!used.resources.isEmpty) hold(state, trackClient(state, framework, used.role), agent, used.resources, 1);
}

/** Records resources used by a framework that has not been added yet. */
export function noteUnclaimed(state: AllocatorState, agent: AgentRecord, used: Used): void {
  if (used.resources.isEmpty) return;
  setUnclaimed(state, agent, mergeUsed([...agent.unclaimed, copyUsed(used)]));

  let agents = state.unclaimed.get(used.frameworkId);
  if (agents === undefined) state.unclaimed.set(used.frameworkId, (agents = new Set()));
  agents.add(agent);
}

export function setUnclaimed(state: AllocatorState, agent: AgentRecord, unclaimed: readonly Used[]): void {
  agent.unclaimed = unclaimed;
  state.ledger.setUnclaimed(agent.index, unclaimed);
  state.scheduler.touchAgent(agent.index);
}

/** The error for resources that a client does not hold. */
export function notHeld({ frameworkId, agentId, role, resources }: HeldResources, field = 'resources'): MeteError {
  return new MeteError('NOT_HELD', {
    field,
    value: resources.toString(),
    reason: `framework ${frameworkId} does not hold them in role ${role} on agent ${agentId}`,
    hint: 'release only resources that were offered or reported as used',
  });
}
