/** Decides when resources that have become free are offered again. */
import type { AgentId } from '../../../protocol/schema/schema.js';
import { noteFreed } from '../flow/responses.js';
import type { MasterState, Task } from '../state.js';

/**
 * The part of a task's run time for which its resources may wait for those of other tasks, and the limit of that wait.
 * At most that part of the cluster is unused for this reason.
 */
const MATCHING_PART = 0.01;
const MAX_MATCHING_MS = 1000;

/**
 * Notes that resources were released on the agent. If `reofferIntervalMs` is set, also schedules an extra allocation
 * run to offer them, `delayMs` from now, and at least that interval after the previous run.
 */
export function reoffer(state: MasterState, agentId: AgentId, delayMs = 0): void {
  noteFreed(state, agentId);

  const { accepts, changedAgents } = state.optimistic;
  const awaited = accepts.size > 0 ? state.agents.get(agentId) : undefined;
  if (awaited !== undefined && accepts.has(awaited)) changedAgents.add(awaited);

  const { reofferIntervalMs } = state.settings;
  if (reofferIntervalMs === undefined) return;

  const dueMs = Math.max(state.nowMs + delayMs, state.allocatedMs + reofferIntervalMs);
  state.reofferAtMs = Math.min(state.reofferAtMs, dueMs);
}

/**
 * Offers the resources of a task that has ended. On unlike agents, stated demand needs a choice of free agents
 * (docs/internals/allocator/families.md). If each end had its own run, a task on the wrong family would be followed by
 * the next one of its backlog, for good.
 */
export function reofferAfter(state: MasterState, { agentId, framework, role, startedMs }: Task): void {
  const isMatched = framework.demandRoles.has(role) && state.batches.mayMatchLater;
  const ranMs = isMatched ? Math.max(0, state.nowMs - startedMs) : 0;
  reoffer(state, agentId, Math.min(Math.floor(MATCHING_PART * ranMs), MAX_MATCHING_MS));
}
