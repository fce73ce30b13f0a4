/**
 * Garbage collection of the registry: removes unreachable and gone agents that exceed the maximum age or number, unless
 * they have volumes or jobs refer to them. No timer runs while no agent is unreachable or gone. Facts: `doRegistryGc`
 * of Mesos' master.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { info } from '../send.js';
import type { MasterState } from '../state.js';
import { storeInRegistry } from '../registry-writes.js';
import { takeUnreachableTasks } from '../tasks/tasks.js';
import { forgetAgent, volumesOn } from './record.js';
import type { Continuation } from '../continuation.js';

/** Schedules the next garbage collection, if any agent is unreachable or gone. */
export function scheduleRegistryGc(state: MasterState, effects: MasterEffect[]): void {
  if (state.isRegistryGcScheduled || state.unreachableAgents.size + state.goneAgents.size === 0) return;
  state.isRegistryGcScheduled = true;
  const atMs = state.nowMs + state.settings.registryGcIntervalMs;
  effects.push({ type: 'SetTimer', timer: 'registry-gc', atMs });
}

/** The agents to prune: all that exceed the maximum age, and the oldest ones beyond the maximum number. */
function expiredAgents(state: MasterState, entries: ReadonlyMap<AgentId, number>): AgentId[] {
  const { registryMaxAgentAgeMs, registryMaxAgentCount } = state.settings;
  const old: AgentId[] = [];
  for (const [id, sinceMs] of entries) {
    if (volumesOn(state, id).length > 0) continue;

    const tooMany = entries.size - old.length > registryMaxAgentCount;
    if (tooMany || state.nowMs - sinceMs > registryMaxAgentAgeMs) old.push(id);
  }
  return old;
}

export function runRegistryGc(state: MasterState, effects: MasterEffect[]): void {
  state.isRegistryGcScheduled = false;
  scheduleRegistryGc(state, effects);
  const unreachable = expiredAgents(state, state.unreachableAgents);
  const gone = expiredAgents(state, state.goneAgents);
  if (unreachable.length + gone.length === 0) return;
  const continuation = { type: 'pruned', unreachable, gone } as const;
  storeInRegistry(state, { type: 'PRUNE_AGENTS', unreachable, gone }, continuation, effects);
}

/** Drops the unreachable tasks of agents that the registry has just pruned. */
export function pruned(
  state: MasterState,
  expired: Extract<Continuation, { type: 'pruned' }>,
  kept: ReadonlySet<AgentId>,
  effects: MasterEffect[],
): void {
  // Skip agents that have reregistered during the write to the registry.
  const unreachable = expired.unreachable.filter((id) => !kept.has(id) && state.unreachableAgents.has(id));
  const gone = expired.gone.filter((id) => !kept.has(id));
  if (unreachable.length + gone.length === 0) return;

  for (const id of gone) state.goneAgents.delete(id);
  for (const id of unreachable) {
    forgetAgent(state, id);
    for (const task of takeUnreachableTasks(state, id)) task.framework.unreachableTasks.delete(task.id);
  }
  info(effects, 'pruned agents from the registry', { unreachable: unreachable.length, gone: gone.length });
}
