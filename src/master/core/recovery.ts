/**
 * Recovery of a newly elected master from the registry. Tasks and frameworks are not in the registry: they become known
 * when agents and frameworks reregister. Until the registry is read, connections are closed so that clients retry.
 *
 * Facts: the behaviour follows the functions `recover`, `_recover` and `recoveredSlavesTimeout` of Mesos' master.
 */
import type { Registry } from '../../protocol/stored/registry.js';
import { restoreRegistry } from '../../protocol/stored/registry-snapshot.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { MasterEffect, MasterEvent } from './events.js';
import { scheduleRegistryGc } from './agents/registry-gc.js';
import { isChanging } from './agents/transitions.js';
import { scheduleUnreachable } from './agents/unreachable.js';
import { info, warn } from './send.js';
import { loadRegistry } from './create-master.js';
import type { MasterState } from './state.js';
import { storeInRegistry } from './registry-writes.js';
import { recallVolumes } from './agents/record.js';

/** The error message, as in Mesos, for a request that arrives before the registry is loaded. */
export const NOT_RECOVERED = 'Master has not finished recovery';

/** This master's capabilities. The master exits if the registry requires a capability that is not listed here. */
export const MASTER_CAPABILITIES = ['AGENT_UPDATE', 'AGENT_DRAINING', 'QUOTA_V2'] as const;

/**
 * Rejects messages and operator calls that arrive before the registry is loaded. Returns whether it rejected the event.
 */
export function rejectBeforeRecovery(state: MasterState, event: MasterEvent, effects: MasterEffect[]): boolean {
  if (event.type === 'MessageReceived') {
    state.counters.plain.dropped_messages++;
    effects.push({ type: 'CloseLink', link: event.link, reason: NOT_RECOVERED });
    return true;
  }
  if (event.type !== 'OperatorCalled') return false;
  if (['WATCH', 'UPDATE_WHITELIST', 'UPDATE_ACCESS'].includes(event.call.type)) return false;
  effects.push({ type: 'AnswerOperator', request: event.request, status: 503, body: NOT_RECOVERED });
  return true;
}

/** Loads the registry once this master is elected. Throws MeteError (INVALID_SNAPSHOT) if the registry is invalid. */
export function registryRecovered(
  state: MasterState,
  { registry: snapshot, jobVolumes = [] }: Extract<MasterEvent, { type: 'RegistryRecovered' }>,
  effects: MasterEffect[],
): void {
  if (state.isRecovered) return;
  const registry = restoreRegistry(snapshot);
  const missing = missingCapabilities(registry);
  if (missing.length > 0) {
    exit(state, `Master is missing the following minimum capabilities: ${missing.join(', ')}`, effects);
    return;
  }
  const rejected = loadRegistry(state, registry);
  for (const error of rejected) warn(effects, 'ignoring an invalid entry of the registry', { error });
  recallVolumes(state, jobVolumes, effects);
  if (registry.weights.size === 0) storeWeights(state, effects);
  if (registry.agents.size > 0) {
    const atMs = state.nowMs + state.settings.agentReregisterTimeoutMs;
    effects.push({ type: 'SetTimer', timer: 'recovered', atMs });
  }
  scheduleRegistryGc(state, effects);
  const within = state.settings.agentReregisterTimeoutMs / 1000;
  info(effects, 'recovered registry', { agents: registry.agents.size, reregisterWithinSeconds: within });
}

function missingCapabilities({ minimumCapabilities }: Registry): string[] {
  const present = new Set<string>(MASTER_CAPABILITIES);
  return [...minimumCapabilities].filter((name) => !present.has(name));
}

/** Stores the role weights from the master's configuration. Called only if the registry has no weights yet. */
function storeWeights(state: MasterState, effects: MasterEffect[]): void {
  const weights = [...state.weights].map(([role, weight]) => ({ role, weight }));
  if (weights.length === 0) return;
  storeInRegistry(state, { type: 'UPDATE_WEIGHTS', weights }, { type: 'weights' }, effects);
}

/** Handles the reregistration timeout after a failover: marks missing agents unreachable, subject to the rate limit. */
export function recoveryTimedOut(state: MasterState, effects: MasterEffect[]): void {
  const { agentReregisterTimeoutMs, recoveryAgentRemovalLimit: limit } = state.settings;
  const within = `${agentReregisterTimeoutMs / 1000}secs`;
  const lost = [...state.recoveredAgents.keys()].filter((id) => !isChanging(state, id));
  if (lost.length > limit * state.recoveredCount) {
    exit(state, limitExceeded(state, lost, within), effects);
    return;
  }
  const message = `agent did not reregister within ${within} after master failover`;
  for (const id of lost) scheduleUnreachable(state, id, message, effects);
}

const MAX_LISTED_IDS = 20;

function limitExceeded(state: MasterState, lost: readonly AgentId[], within: string): string {
  const { recoveryAgentRemovalLimit: limit } = state.settings;
  const percent = (share: number): string => `${Math.round(share * 10_000) / 100}%`;
  const ids = lost.slice(0, MAX_LISTED_IDS).join(', ') + (lost.length > MAX_LISTED_IDS ? ', …' : '');
  return (
    `Post-recovery agent removal limit exceeded! After ${within} there were ${lost.length} ` +
    `(${percent(lost.length / state.recoveredCount)}) agents recovered from the registry that did not reregister: ` +
    `${ids}. The configured removal limit is ${percent(limit)}. Please investigate or increase this limit to proceed`
  );
}

function exit(state: MasterState, reason: string, effects: MasterEffect[]): void {
  state.hasExited = true;
  effects.push({ type: 'Log', level: 'error', text: reason });
  effects.push({ type: 'Exit', reason, code: 1 });
}
