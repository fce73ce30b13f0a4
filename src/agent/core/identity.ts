/**
 * The agent's side of its identity (docs/internals/agent-identity.md): the tokens of its work directory, and what it
 * does when its id belongs to another one.
 */
import type { Lineage } from '../../protocol/messages/agent.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import { Resources } from '../../resources/resources.js';
import { checkpoint, KEYS } from './checkpoint.js';
import { checkpointResourceList } from './checkpointed-resources.js';
import type { Effects } from './events.js';
import { log } from './send.js';
import { shutdownFramework } from './shutdown.js';
import type { AgentState } from './state.js';
import { dropStreams } from './status-updates.js';

/** A master whose token is older than all of these judges by the serial number alone. */
export const MAX_TOKENS = 32;
const TOKEN_LENGTH = 8;
const MINUTE_MS = 60_000;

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
  state.identity.countedMs = state.nowMs;
  state.identity.isRenamed = false;
  state.identity.conflict = null;
  setLineage(state, { ...rest, tokens: isNewId ? tokens.slice(-1) : tokens, isCopy: false }, true, effects);
}

/**
 * An agent may stay registered for months. So one with volumes also counts minutes, by which an older snapshot lags.
 * Returns whether the count has grown.
 */
export function countMinute(state: AgentState, effects: Effects): boolean {
  const { identity, nowMs, phase, hasDiskPressure, checkpointedResources } = state;
  if (phase !== 'RUNNING' || nowMs - identity.countedMs < MINUTE_MS || hasDiskPressure === true) return false;
  if (checkpointedResources.lots.every(({ descriptor }) => descriptor.disk?.persistence === undefined)) return false;

  identity.countedMs = nowMs;
  setLineage(state, { ...identity.lineage, minutes: (identity.lineage.minutes ?? 0) + 1 }, true, effects);
  return true;
}

export function noteConflict(state: AgentState, message: MessageOf<'AGENT_CONFLICT'>, effects: Effects): void {
  const { identity } = state;
  const { agentId, action } = message;
  if (identity.conflict === action || identity.conflict === 'RENOUNCE') return;

  identity.conflict = action;
  setLineage(state, { ...identity.lineage, isCopy: true }, identity.isAccepted, effects);
  if (action === 'WAIT') {
    const hint = `mete agent resolve ${agentId} --keep ${state.info.hostname} keeps this copy, --keep current the other`;
    log(effects, 'error', 'another copy of this work directory has the agent id; waiting for an operator', { hint });
    return;
  }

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
  state.completedFrameworks.clear();
  state.evictedTasks.length = 0;
  for (const frameworkId of [...state.streams.byFramework.keys()]) dropStreams(state.streams, frameworkId);
  for (const key of [KEYS.agent, KEYS.drain, KEYS.operations]) checkpoint(effects, key, null);

  const before = state.checkpointedResources;
  state.totalResources = state.config.resources;
  state.checkpointedResources = Resources.EMPTY;
  checkpointResourceList(state, before, effects);
}
