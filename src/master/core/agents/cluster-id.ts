/**
 * The id of the cluster, which keeps out the tasks and volumes of other clusters (docs/internals/agent-identity.md). A
 * registry without an id takes that of the first agent that has one, so masters can be rebuilt.
 */
import type { MasterEffect } from '../events.js';
import { storeInRegistry } from '../registry-writes.js';
import { info } from '../send.js';
import type { MasterState } from '../state.js';
import { closeLink, disconnectAgent, type Registration } from './agents.js';
import { type Claimant, conflictsIn } from './claimants.js';

/** The id of the master that has admitted the first agent. It is random, yet the same registry always gives the same. */
function newClusterId({ recoveredAgents, settings }: MasterState): string {
  const [first] = [...recoveredAgents.keys()].sort();
  return first?.replace(/-S\d+$/, '') ?? settings.masterInfo.id;
}

/** New machines may reach a rebuilt master before the former agents do. The id that they get has to yield. */
function isProvisional(state: MasterState): boolean {
  const { cluster, nowMs, electedMs, settings, frameworks, completedFrameworks, identities } = state;
  if (cluster.source !== 'new' || nowMs >= (electedMs ?? 0) + settings.agentReregisterTimeoutMs) return false;

  const all = [...frameworks.values(), ...completedFrameworks.values()];
  const hasRunTasks = all.some(({ tasks, completedTasks }) => tasks.size + completedTasks.size > 0);
  return !hasRunTasks && [...identities.values()].every(({ volumes }) => volumes.length === 0);
}

/** The registered agents register again. Each then takes the new id, or is refused for its tasks and volumes. */
export function setClusterId(
  state: MasterState,
  id: string,
  source: MasterState['cluster']['source'],
  effects: MasterEffect[],
): void {
  const isChange = state.cluster.id !== null;
  state.cluster = { id, source };
  storeInRegistry(state, { type: 'SET_CLUSTER_ID', clusterId: id }, { type: 'record' }, effects);
  if (!isChange) return;

  info(effects, 'the cluster takes the id of an agent', { cluster: id });
  for (const [link, claimant] of state.claimants) if (claimant.otherCluster === id) state.claimants.delete(link);
  for (const agent of state.agents.values()) {
    if (agent.link === null) continue;

    closeLink(state, agent.link, 'the id of the cluster has changed; register again', effects);
    disconnectAgent(state, agent, effects);
  }
}

/** Gives the cluster an id when an agent registers. Agents until 0.7.0 neither send nor keep one. */
export function settleClusterId(state: MasterState, { clusterId }: Registration, effects: MasterEffect[]): void {
  const { id } = state.cluster;
  if (clusterId === undefined || clusterId === id) return;

  if (clusterId !== '') {
    if (id === null || isProvisional(state)) setClusterId(state, clusterId, 'agent', effects);
  } else if (id === null) {
    setClusterId(state, newClusterId(state), 'new', effects);
  }
}

/** The id of an agent's cluster, if that is not this one. */
export function otherClusterOf({ cluster }: MasterState, { clusterId = '' }: Registration): string | undefined {
  return clusterId === '' || clusterId === cluster.id ? undefined : clusterId;
}

/**
 * The waiting machines that may be the true members, since the agent that came first has decided the id. `hasVolume`:
 * the job in question has a volume here. Under an id that this master has made, that volume cannot be a foreign one.
 */
export function dissentersIn({ cluster: { source }, claimants }: MasterState, hasVolume: boolean): Claimant[] {
  const isOpen = source === 'agent' || (source === 'new' && !hasVolume);
  return isOpen ? conflictsIn(claimants).filter((one) => one.otherCluster !== undefined) : [];
}

/** The field of a response that tells an agent the id. */
export function clusterField({ cluster: { id } }: MasterState): { readonly clusterId?: string } {
  return id === null ? {} : { clusterId: id };
}
