/**
 * The agent's side of its identity (docs/internals/agent-identity.md): the tokens and the cluster of its work
 * directory, and what it does when a master refuses them.
 */
import type { Lineage } from '../../protocol/messages/agent.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import { Resources } from '../../resources/resources.js';
import { volumeIdsIn } from '../../resources/task-resources.js';
import { checkpoint, KEYS } from './checkpoint.js';
import { checkpointResourceList } from './checkpointed-resources.js';
import type { Effects } from './events.js';
import type { RecoveredAgent } from './recovered.js';
import { log } from './send.js';
import { shutdownFramework } from './shutdown.js';
import type { AgentState } from './state.js';
import { dropStreams } from './status-updates.js';

/** A master whose token is older than all of these judges by the serial number alone. */
export const MAX_TOKENS = 32;
const TOKEN_LENGTH = 8;

function hasVolumes({ checkpointedResources }: AgentState): boolean {
  return volumeIdsIn(checkpointedResources).length > 0;
}

/** REQUIRES: the state has its volumes. Only they can be outdated in a directory that was moved by copying it. */
export function restoreIdentity(state: AgentState, { tokens, clusterId = '' }: RecoveredAgent): void {
  state.identity.clusterId = clusterId;
  if (tokens === undefined) return;

  const { lineage, isAccepted, isCopied = false } = tokens;
  state.identity.lineage = isCopied && hasVolumes(state) ? { ...lineage, isCopy: true } : lineage;
  state.identity.isAccepted = isAccepted;
}

function setLineage({ identity }: AgentState, lineage: Lineage, isAccepted: boolean, effects: Effects): void {
  identity.lineage = lineage;
  identity.isAccepted = isAccepted;
  checkpoint(effects, KEYS.lineage, { type: 'LINEAGE', lineage, isAccepted });
}

/** Adds a token for a registration. Retries keep it, so a refused directory cannot overtake the accepted one. */
export function renewToken(state: AgentState, effects: Effects): void {
  const { lineage, isAccepted } = state.identity;
  if (!isAccepted) return;

  // The resource version is random for each process, and the serial number distinguishes its tokens.
  const tokens = [...lineage.tokens, state.resourceVersion.slice(0, TOKEN_LENGTH)].slice(-MAX_TOKENS);
  setLineage(state, { ...lineage, serial: lineage.serial + 1, tokens }, false, effects);
}

/** A directory that gets an id drops its earlier tokens, which it may share with another agent. */
export function tokenAccepted(state: AgentState, isNewId: boolean, effects: Effects): void {
  const { tokens, ...rest } = state.identity.lineage;
  state.identity.isRenamed = false;
  state.identity.conflict = null;
  setLineage(state, { ...rest, tokens: isNewId ? tokens.slice(-1) : tokens, isCopy: false }, true, effects);
}

/** The ended tasks of another cluster must not count as evidence in this one. */
export function joinCluster(state: AgentState, clusterId: string | undefined, effects: Effects): void {
  const { identity } = state;
  if (clusterId === undefined || clusterId === identity.clusterId) return;

  if (identity.clusterId !== '') forgetEndedTasks(state);
  identity.clusterId = clusterId;
  checkpoint(effects, KEYS.cluster, { type: 'CLUSTER', clusterId });
}

function forgetEndedTasks(state: AgentState): void {
  state.completedFrameworks.clear();
  state.evictedTasks.length = 0;
}

/**
 * An agent may stay registered for months. So one with volumes also counts pings, by which an older snapshot lags.
 * Returns whether the count has grown.
 */
export function countPing(state: AgentState, effects: Effects): boolean {
  const { identity, phase, hasDiskPressure } = state;
  if (phase !== 'RUNNING' || hasDiskPressure === true || !hasVolumes(state)) return false;

  setLineage(state, { ...identity.lineage, minutes: (identity.lineage.minutes ?? 0) + 1 }, true, effects);
  return true;
}

function logWait({ info, identity }: AgentState, message: MessageOf<'AGENT_CONFLICT'>, effects: Effects): void {
  const resolve = `mete agent resolve ${message.agentId} --keep`;
  if (message.clusterId === undefined) {
    const hint = `${resolve} ${info.hostname} keeps this copy, --keep current the other`;
    log(effects, 'error', 'this work directory may be an outdated copy; waiting for an operator', { hint });
    return;
  }

  log(effects, 'error', 'this agent has tasks or volumes of another cluster; waiting for an operator', {
    cluster: identity.clusterId,
    clusterOfMaster: message.clusterId,
    hint:
      `check --master; ${resolve} current --force clears the agent, and leaves its data on disk; ` +
      `--keep ${info.hostname} brings it in with its tasks and volumes; add --take-cluster-id if the master was rebuilt`,
  });
}

export function noteConflict(state: AgentState, message: MessageOf<'AGENT_CONFLICT'>, effects: Effects): void {
  const { identity } = state;
  const { agentId, action, clusterId } = message;
  if (identity.conflict === action || identity.conflict === 'RENOUNCE') return;

  identity.conflict = action;
  // An agent that another cluster has refused can still return to its own.
  if (clusterId === undefined) setLineage(state, { ...identity.lineage, isCopy: true }, identity.isAccepted, effects);
  if (action === 'WAIT') return logWait(state, message, effects);

  log(effects, 'warn', 'giving up the agent id; the data of its volumes stays on disk', { agentId });
  for (const framework of [...state.frameworks.values()]) shutdownFramework(state, framework, effects);
}

/** Makes the agent a new one. REQUIRES: its frameworks have been removed. */
export function renounceId(state: AgentState, effects: Effects): void {
  const { id: _id, ...info } = state.info;
  state.info = info;
  state.identity.conflict = null;
  state.drainConfig = null;
  state.operations.clear();
  forgetEndedTasks(state);
  for (const frameworkId of [...state.streams.byFramework.keys()]) dropStreams(state.streams, frameworkId);
  for (const key of [KEYS.agent, KEYS.drain, KEYS.operations]) checkpoint(effects, key, null);

  const before = state.checkpointedResources;
  state.totalResources = state.config.resources;
  state.checkpointedResources = Resources.EMPTY;
  checkpointResourceList(state, before, effects);
}
