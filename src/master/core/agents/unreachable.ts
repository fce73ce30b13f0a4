/**
 * Marking agents unreachable: after missed pings, or after the reregistration timeout that follows a disconnect or a
 * failover of the master. The rate can be limited; agents above the limit wait in a queue. An agent that reconnects
 * leaves the queue and does not count against the rate limit.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import { updateCondition } from './conditions.js';
import { markUnreachable } from './loss.js';
import type { MasterEffect } from '../events.js';
import { ping } from './pings.js';
import { isChanging } from './transitions.js';
import { info } from '../send.js';
import type { MasterState } from '../state.js';

/** The ping timeout expired. */
export function pingTimedOut(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const agent = state.agents.get(id);
  if (agent === undefined) return;
  if (agent.pinged && ++agent.pingTimeouts === 1) updateCondition(state, agent);
  if (agent.pinged && agent.pingTimeouts >= state.settings.maxAgentPingTimeouts) {
    scheduleUnreachable(state, id, 'health check timed out', effects);
  }
  ping(state, agent, effects);
}

/** The reregistration timeout of a disconnected agent expired. */
export function reregistrationTimedOut(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const agent = state.agents.get(id);
  if (agent === undefined || agent.link !== null) return;
  const within = state.settings.agentReregisterTimeoutMs / 1000;
  scheduleUnreachable(state, id, `agent did not reregister within ${within}secs after disconnecting`, effects);
}

/** Marks an agent unreachable, immediately or when the rate limit permits. */
export function scheduleUnreachable(state: MasterState, id: AgentId, message: string, effects: MasterEffect[]): void {
  const { removals, settings, counters } = state;
  if (removals.waiting.has(id) || isChanging(state, id)) return;
  counters.plain.slave_unreachable_scheduled++;
  if (settings.agentRemovalRate === undefined) {
    markOrCancel(state, id, message, effects);
    return;
  }
  removals.waiting.set(id, message);
  processRemovals(state, effects);
  if (removals.waiting.has(id)) info(effects, 'agent removal rate-limited', { agent: id, reason: message });
}

/** Cancels the removal of an agent that responds again. */
export function cancelRemoval(state: MasterState, id: AgentId): void {
  if (state.removals.waiting.delete(id)) state.counters.plain.slave_unreachable_canceled++;
}

export function removalsDue(state: MasterState, effects: MasterEffect[]): void {
  state.removals.timerSet = false;
  processRemovals(state, effects);
}

function processRemovals(state: MasterState, effects: MasterEffect[]): void {
  const { removals, nowMs } = state;
  const { count, perMs } = state.settings.agentRemovalRate!;
  for (const [id, message] of removals.waiting) {
    if (removals.nextAtMs > nowMs) break;
    removals.waiting.delete(id);
    if (markOrCancel(state, id, message, effects)) removals.nextAtMs = nowMs + perMs / count;
  }
  if (removals.waiting.size === 0 || removals.timerSet) return;
  removals.timerSet = true;
  effects.push({ type: 'SetTimer', timer: 'removals', atMs: removals.nextAtMs });
}

function markOrCancel(state: MasterState, id: AgentId, message: string, effects: MasterEffect[]): boolean {
  const isMarked = markUnreachable(state, id, message, effects);
  state.counters.plain[isMarked ? 'slave_unreachable_completed' : 'slave_unreachable_canceled']++;
  return isMarked;
}
