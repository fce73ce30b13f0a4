/**
 * The data that the master keeps about an agent even while the agent is not registered: identity token, volumes,
 * principal and operator settings. The data is dropped when the agent is marked gone, or is no longer referenced.
 */
import type { Lineage } from '../../../protocol/messages/agent.js';
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import {
  type AgentIdentity,
  type AgentVolume,
  type JobVolume,
  volumesIn,
} from '../../../protocol/stored/agent-identity.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import type { MasterEffect } from '../events.js';
import { storeInRegistry } from '../registry-writes.js';
import type { Agent, MasterState } from '../state.js';

/** Whether an agent is registered, recovered from the registry, or unreachable. */
export function isKnownAgent(state: MasterState, id: AgentId): boolean {
  return state.agents.has(id) || state.recoveredAgents.has(id) || state.unreachableAgents.has(id);
}

export function lastInfoOf(state: MasterState, id: AgentId): AgentInfo | undefined {
  return state.agents.get(id)?.info ?? state.recoveredAgents.get(id) ?? state.unreachableInfos.get(id);
}

export function volumesOn({ identities }: MasterState, id: AgentId): readonly AgentVolume[] {
  return identities.get(id)?.volumes ?? [];
}

/**
 * Whether this identity (an agent's identity token and volumes) belongs in the registry. It is stored only if the agent
 * has volumes, where a mix-up of agents puts data at risk.
 */
function isStored(identity: AgentIdentity | undefined): boolean {
  return identity?.token !== undefined && identity.volumes.length > 0;
}

function tokenOf({ serial, tokens, minutes = 0 }: Lineage): AgentIdentity['token'] {
  return { serial, value: tokens.at(-1) ?? '', minutes };
}

/**
 * Records an agent's volumes, and the newest of its identity tokens (`lineage`) if these are given. The master does not
 * wait for the registry write. A lost write leaves an older token in the registry, which is harmless: the agent
 * presents its older tokens too, and so is still recognized.
 */
export function noteIdentity(state: MasterState, agent: Agent, effects: MasterEffect[], lineage?: Lineage): void {
  const before = state.identities.get(agent.id);
  const token = lineage === undefined ? before?.token : tokenOf(lineage);
  const volumes = volumesIn(resourcesToMessages(agent.checkpointed));
  const identity = token === undefined ? { volumes } : { token, volumes };
  state.identities.set(agent.id, identity);
  if (volumes.length !== before?.volumes.length || volumes.some(({ id }, at) => id !== before.volumes[at]!.id)) {
    state.volumeChanges++;
  }
  if (!isStored(before) && !isStored(identity)) return;

  const stored = isStored(identity) ? identity : null;
  storeInRegistry(
    state,
    { type: 'SET_AGENT_IDENTITY', agentId: agent.id, identity: stored },
    { type: 'record' },
    effects,
  );
}

/**
 * Restores the volumes that stored jobs refer to (`ofJobs`), but that the registry does not list for their agent. That
 * happens if the agent is older than 0.4.0, or if an older master has pruned it. An unknown agent is added as
 * unreachable.
 */
export function recallVolumes(state: MasterState, ofJobs: readonly JobVolume[], effects: MasterEffect[]): void {
  for (const { agentId, volume } of ofJobs) {
    if (state.goneAgents.has(agentId) || isStored(state.identities.get(agentId))) continue;

    state.identities.set(agentId, { volumes: [...volumesOn(state, agentId), volume] });
    if (isKnownAgent(state, agentId)) continue;

    state.unreachableAgents.set(agentId, state.nowMs);
    storeInRegistry(
      state,
      { type: 'RECALL_AGENT', agentId, unreachableTimeMs: state.nowMs },
      { type: 'record' },
      effects,
    );
  }
}

export function forgetAgent(state: MasterState, id: AgentId): void {
  state.recoveredAgents.delete(id);
  state.unreachableAgents.delete(id);
  state.unreachableInfos.delete(id);
  state.identities.delete(id);
  state.receipts.delete(id);
  state.agentPrincipals.delete(id);
  state.deactivatedAgents.delete(id);
  state.draining.delete(id);
}
