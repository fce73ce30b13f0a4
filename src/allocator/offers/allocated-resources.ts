/** Allocated resources: operations on an allocation, operations by operators on free resources, and recovery. */
import { invalid } from '../../base/errors.js';
import { REFUSE_SECONDS } from '../../base/mesos-defaults.js';
import { applyConversions, applyOperation, type Conversion, type Operation } from '../../resources/operations.js';
import type { Lot } from '../../resources/lot.js';
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { replaceTotal } from '../agents/agents.js';
import { agentOf, checkResources, frameworkOf, isList } from '../checks/checks.js';
import { untrackClient } from '../roles/clients.js';
import { wantAgain } from '../demand/demand-changes.js';
import { addHeld, countHeld, holds, notHeld, recountAvailable, release, removeHeld, setAvailable } from './holdings.js';
import type { Filters, PlannedOffer } from '../model.js';
import { removeEnd, trimEnds } from '../scheduler/cluster/ends.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { sendAgent } from '../program/send.js';
import type { AllocatorState } from '../state.js';

const MAX_REFUSE_SECONDS = 365 * 24 * 3600;

/** Duration of a decline filter in milliseconds; 0: none. Invalid values mean the default, as in Mesos. */
export function refuseMs(filters: Filters): number {
  const seconds = filters.refuseSeconds ?? REFUSE_SECONDS;
  if (Number.isNaN(seconds) || seconds < 0) return REFUSE_SECONDS * 1000;
  return Math.min(seconds, MAX_REFUSE_SECONDS) * 1000;
}

/** When a filter that is added now ends, on the allocator's clock; 0: there is none. */
export function filterDeadlineMs(state: AllocatorState, filters: Filters | null): number {
  const lastsMs = filters === null ? 0 : refuseMs(filters);
  return lastsMs === 0 ? 0 : state.clockMs + Math.max(state.settings.allocationIntervalMs, lastsMs);
}

/**
 * Recovers resources of a framework: declined, unused or finished. Does nothing if framework or agent are gone. With
 * filters, the framework's role is not offered the same resources of this agent for a while. Tasks that were offered to
 * it and come back unused are wanted again.
 */
export function recoverResources(
  state: AllocatorState,
  frameworkId: string,
  agentId: string,
  role: string,
  resources: Resources,
  filters: Filters | null,
  isUnused: boolean,
  planned?: PlannedOffer,
): void {
  checkResources('resources', resources);
  const framework = state.frameworks.get(frameworkId);
  const agent = state.agents.get(agentId);
  if (framework === undefined || resources.isEmpty) return;
  const client = framework.clients.get(role);
  if (agent === undefined) {
    if (isUnused && client !== undefined) wantAgain(state, client, agentId, resources, planned);
    return;
  }
  if (client === undefined || !holds(agent, client, resources)) {
    throw notHeld(frameworkId, agentId, role, resources);
  }
  const subscribed = framework.roles.has(role);
  if (isUnused) wantAgain(state, client, agentId, resources, planned);
  if (planned !== undefined) removeEnd(state.scheduler, agent, client, resources, planned.endMs);
  release(state, client, agent, resources);
  const deadlineMs = subscribed ? filterDeadlineMs(state, filters) : 0;
  if (deadlineMs === 0) return;
  state.filters.add(client, agent, resources, deadlineMs, state.generation);
  state.scheduler.touchClient(client);
}

/** The conversions that change the agent's total; it already includes added copies of shared lots. */
function conversionsOfTotal(conversions: readonly Conversion[]): Conversion[] {
  return conversions.filter((conversion) => !conversion.consumed.isEmpty);
}

/**
 * Applies conversions (RESERVE, CREATE, …) to resources offered to a framework. Agent total, allocation, sorters and
 * reservations change together; available resources do not.
 */
export function updateAllocation(
  state: AllocatorState,
  frameworkId: string,
  agentId: string,
  role: string,
  offered: Resources,
  conversions: readonly Conversion[],
): void {
  const framework = frameworkOf(state, frameworkId);
  const agent = agentOf(state, agentId);
  checkResources('offered', offered);
  if (offered.isEmpty) throw invalid('offered', offered.toString(), 'it is empty', 'pass the offered resources');
  const client = framework.clients.get(role);
  if (client === undefined || !holds(agent, client, offered)) {
    throw notHeld(frameworkId, agentId, role, offered);
  }
  const updated = applyConversions(offered, conversions);
  const onTotal = conversionsOfTotal(conversions);
  const total = applyConversions(agent.total, onTotal);
  checkGrowth(state, onTotal);
  ensureKindsOf(state, 'conversions', updated);
  // Removes before it adds: items of ranges and sets that are in both would be lost otherwise.
  removeHeld(agent, client, offered);
  if (!updated.isEmpty) addHeld(agent, client, updated);
  countHeld(state, client, agent, updated, 1, 0);
  countHeld(state, client, agent, offered, -1, 0);
  trimEnds(state.scheduler, agent, client);
  state.scheduler.touchAgent(agent.index);
  moveTotal(state, agent, total, onTotal);
  refreshShared(state, agent, conversions);
  if (!framework.roles.has(role)) untrackClient(state, client);
}

/** Checks that the totals after the conversions do not overflow. */
function checkGrowth(state: AllocatorState, conversions: readonly Conversion[]): void {
  let added: Quantities = NO_QUANTITIES;
  let removed: Quantities = NO_QUANTITIES;
  for (const { consumed, converted } of conversions) {
    added = addQuantities(added, converted.scalarQuantities());
    removed = addQuantities(removed, consumed.scalarQuantities());
  }
  state.totals.check('conversions', removed, added);
}

/** Applies conversions to an agent's total; touches only the lots they name. */
function moveTotal(
  state: AllocatorState,
  agent: AgentRecord,
  total: Resources,
  conversions: readonly Conversion[],
): void {
  for (const { consumed, converted } of conversions) {
    state.roleTree.trackReservations(converted);
    state.roleTree.untrackReservations(consumed);
    state.totals.change(consumed.scalarQuantities(), converted.scalarQuantities());
  }
  agent.change({ total });
  if (concerns(conversions, (lot) => lot.descriptor.name === 'gpus')) sendAgent(state, agent);
}

/** Whether conversions consume or create a lot of some kind: an agent may have hundreds of others. */
function concerns(conversions: readonly Conversion[], isOfKind: (lot: Lot) => boolean): boolean {
  return conversions.some(({ consumed, converted }) => consumed.lots.some(isOfKind) || converted.lots.some(isOfKind));
}

/** Available resources keep their non-shared part; every shared lot of the total is available. */
function refreshShared(state: AllocatorState, agent: AgentRecord, conversions: readonly Conversion[]): void {
  if (agent.overcommitted) {
    recountAvailable(state, agent);
    return;
  }
  if (!concerns(conversions, (lot) => lot.descriptor.shared)) return;
  const shared = agent.total.sharedOnly();
  const before = agent.available.sharedOnly();
  if (!shared.equals(before)) setAvailable(state, agent, agent.available.nonShared().plus(shared));
}

/** Operations by operators on free resources. Throws MeteError (NOT_AVAILABLE) if they are not free. */
export function updateAvailable(state: AllocatorState, agentId: string, operations: readonly Operation[]): void {
  const agent = agentOf(state, agentId);
  if (!isList(operations)) throw invalid('operations', operations, 'it is not a list', 'give a list of operations');
  let available = agent.available;
  let total = agent.total;
  for (const operation of operations) {
    available = applyOperation(available, operation);
    total = applyOperation(total, operation);
  }
  ensureKindsOf(state, 'operations', total);
  replaceTotal(state, agent, total);
}
