/**
 * Triggers: the events that cause a run before the next batch, and the agents of that run. While the allocator is
 * paused they are dropped: the next batch does the work.
 */
import type { AgentRef } from './agents/agent-columns.js';
import type { AllocatorState } from './state.js';

function noteTrigger(state: AllocatorState): void {
  if (state.settings.stopwatch !== undefined) state.times.pendingSinceMs ??= state.settings.stopwatch();
}

export function triggerAll(state: AllocatorState): void {
  if (state.paused) return;
  state.pending = true;
  state.pendingAll = true;
  noteTrigger(state);
}

export function triggerAgent(state: AllocatorState, agent: AgentRef): void {
  triggerAgents(state, [agent.index]);
}

export function triggerAgents(state: AllocatorState, indexes: readonly number[]): void {
  if (state.paused) return;
  state.pending = true;
  for (let at = 0; at < indexes.length; at++) state.pendingAgents.add(indexes[at]!);
  noteTrigger(state);
}

/**
 * Replaces a pending "all agents" by a list of the first `count` agents. Agents that are added during a pause must not
 * join a run that was triggered before it.
 */
export function listPendingAgents(state: AllocatorState, count: number): void {
  if (!state.paused || !state.pendingAll) return;
  state.pendingAll = false;
  for (const index of [...state.agents.indexes()].slice(0, count)) state.pendingAgents.add(index);
}
