/**
 * Triggers: the events that cause a run before the next batch, and the agents of that run. While the allocator is
 * paused they are dropped: the next batch does the work.
 */
import type { AgentRecord } from './agents/agent-record.js';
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

export function triggerAgent(state: AllocatorState, agent: AgentRecord): void {
  if (state.paused) return;
  state.pending = true;
  state.pendingAgents.add(agent);
  noteTrigger(state);
}

/** An agent added during a pause is not part of an earlier "all agents": those are listed individually. */
export function leaveOut(state: AllocatorState, newcomer: AgentRecord): void {
  if (!state.paused || !state.pendingAll) return;
  state.pendingAll = false;
  for (const agent of state.agents.values()) if (agent !== newcomer) state.pendingAgents.add(agent);
}
