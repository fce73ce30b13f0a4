/**
 * Garbage collection of the registry: removes unreachable and gone agents that exceed the maximum age or number. No
 * timer runs while there are none. Facts: `doRegistryGc` of Mesos' master.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { info } from '../send.js';
import type { MasterState } from '../state.js';
import { storeInRegistry } from '../registry-writes.js';
import { takeUnreachableTasks } from '../tasks/tasks.js';

/** Schedules the next garbage collection, if there are entries. */
export function scheduleRegistryGc(state: MasterState, effects: MasterEffect[]): void {
  if (state.isRegistryGcScheduled || state.unreachableAgents.size + state.goneAgents.size === 0) return;
  state.isRegistryGcScheduled = true;
  const atMs = state.nowMs + state.settings.registryGcIntervalMs;
  effects.push({ type: 'SetTimer', timer: 'registry-gc', atMs });
}

/** Entries above the maximum number, oldest first, and all above the maximum age. */
function expiredAgents(state: MasterState, entries: ReadonlyMap<AgentId, number>): AgentId[] {
  const { registryMaxAgentAgeMs, registryMaxAgentCount } = state.settings;
  const old: AgentId[] = [];
  for (const [id, sinceMs] of entries) {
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

/** The registry has removed the agents: drops their unreachable tasks. */
export function pruned(
  state: MasterState,
  unreachable: readonly AgentId[],
  gone: readonly AgentId[],
  effects: MasterEffect[],
): void {
  const forgotten = new Set<AgentId>();
  // Skip agents that have reregistered since.
  for (const id of unreachable) if (!state.agents.has(id) && state.unreachableAgents.delete(id)) forgotten.add(id);
  for (const id of gone) state.goneAgents.delete(id);
  for (const id of [...forgotten, ...gone]) state.agentPrincipals.delete(id);
  for (const id of forgotten) {
    state.unreachableInfos.delete(id);
    state.deactivatedAgents.delete(id);
    state.draining.delete(id);
    for (const task of takeUnreachableTasks(state, id)) task.framework.unreachableTasks.delete(task.id);
  }
  info(effects, 'pruned agents from the registry', { unreachable: unreachable.length, gone: gone.length });
}
