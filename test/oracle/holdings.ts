/** Operations on allocated resources, and their recovery. */
import { applyConversions, applyOperation, type Conversion, type Operation } from '../../src/resources/operations.js';
import type { Resources } from '../../src/resources/resources.js';
import { checkHeld, knownAgent, knownFramework, refuse } from './checks.js';
import { heldBackBy, offeredOn, refresh } from './gangs.js';
import { isUncountable, wantAgain } from './offered.js';
import { refusalMs } from './refusal.js';
import type { OracleState } from './state.js';
import type { Filters } from './types.js';

/**
 * Applies conversions to the framework's allocation and to the agent's total, without freeing resources. A conversion
 * without a source creates another copy of a shared resource and does not change the total.
 */
export function updateAllocation(
  state: OracleState,
  frameworkId: string,
  agentId: string,
  role: string,
  offered: Resources,
  conversions: readonly Conversion[],
): void {
  const framework = knownFramework(state, frameworkId);
  const agent = knownAgent(state, agentId);
  if (offered.isEmpty) refuse('INVALID_ARGUMENT', 'offered', '', 'are no resources');
  checkHeld(offeredOn(state, agent, framework, role), offered);
  const updated = applyConversions(offered, conversions);
  const lasting = conversions.filter(({ consumed }) => !consumed.isEmpty);
  const total = applyConversions(agent.total, lasting);

  agent.setHeldBy(frameworkId, role, agent.heldBy(frameworkId, role).minus(offered).plus(updated));
  state.frameworkSorter(role).update(frameworkId, agentId, offered, updated);
  state.roleSorter.update(role, agentId, offered, updated);
  state.setTotal(agent, total);
  if (conversions.some(({ consumed }) => consumed.isEmpty)) state.note('copies of a shared volume added');
  state.untrackIfIdle(framework, role);
  if (!state.isTracked(frameworkId, role)) state.note('client ended by a conversion');
}

/** Applies operations to free resources of the agent, or fails. */
export function updateAvailable(state: OracleState, agentId: string, operations: readonly Operation[]): void {
  const agent = knownAgent(state, agentId);
  operations.reduce((available, operation) => applyOperation(available, operation), agent.available);
  const total = operations.reduce((sum, operation) => applyOperation(sum, operation), agent.total);
  state.setTotal(agent, total);
}

/**
 * Recovers resources; with filters they are not offered to the framework on this agent for a while. There are no
 * filters in roles that it has left.
 */
export function recoverResources(
  state: OracleState,
  frameworkId: string,
  agentId: string,
  role: string,
  resources: Resources,
  filters: Filters | null,
  isUnused: boolean,
): void {
  const framework = state.frameworks.get(frameworkId);
  const agent = state.agents.get(agentId);
  if (framework === undefined) return;
  const demand = framework.demands.get(role);
  const held = agent && offeredOn(state, agent, framework, role);
  if (isUnused && demand !== undefined && held !== undefined && isUncountable(demand, agentId, resources, held)) {
    refuse('INVALID_ARGUMENT', 'resources', resources.toString(), 'are the rest of an offer for several sizes');
  }
  if (resources.isEmpty) return;
  if (held !== undefined) checkHeld(held, resources);
  const heldBack = heldBackBy(state, framework, role);
  const tasks = isUnused && demand !== undefined ? wantAgain(demand, agentId, agent, resources, heldBack) : [];
  if (tasks.some((count) => count > 0)) {
    state.note('tasks wanted again');
    framework.declinedRoles.add(role);
  }
  if (tasks.some((count) => count !== 0)) refresh(state, framework, role);
  if (agent === undefined) return;
  state.takeBack(agent, frameworkId, role, resources);
  const refusedMs = refusalMs(filters);
  if (refusedMs === 0 || !framework.roles.has(role)) return;
  // At least the interval, so that a filter always includes the next batch.
  const lifetimeMs = Math.max(state.settings.allocationIntervalMs, refusedMs);
  const timer = state.timers.create('filter', lifetimeMs, () => {
    framework.offerFilters = framework.offerFilters.filter((other) => other.timer !== timer);
  });
  framework.offerFilters.push({ role, agentId, resources, timer });
}
