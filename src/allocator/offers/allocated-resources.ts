/** Applies operations to allocated and to free resources, and computes how long decline filters last. */
import { invalid } from '../../base/errors.js';
import { REFUSE_SECONDS } from '../../base/mesos-defaults.js';
import { applyConversions, applyOperation, type Conversion, type Operation } from '../../resources/operations.js';
import type { Lot } from '../../resources/lot.js';
import { addQuantities, NO_QUANTITIES, type Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { replaceTotal } from '../agents/agents.js';
import { agentOf, checkResources, frameworkOf, isList } from '../checks/checks.js';
import { hold, holds, notHeld } from './holdings.js';
import type { Filters } from '../model.js';
import { trimEnds } from '../scheduler/cluster/ends.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { untrackClient } from '../roles/clients.js';
import { sendAgent } from '../program/send.js';
import type { AllocatorState } from '../state.js';

const MAX_REFUSE_SECONDS = 365 * 24 * 3600;

/** Duration of a decline filter in milliseconds; 0: none. Invalid values mean the default, as in Mesos. */
export function refuseMs(filters: Filters): number {
  const seconds = filters.refuseSeconds ?? REFUSE_SECONDS;
  if (Number.isNaN(seconds) || seconds < 0) return REFUSE_SECONDS * 1000;
  return Math.min(seconds, MAX_REFUSE_SECONDS) * 1000;
}

/** Returns when a filter that is added now expires, on the allocator's clock. 0 means that no filter is needed. */
export function filterDeadlineMs(state: AllocatorState, filters: Filters | null): number {
  const lastsMs = filters === null ? 0 : refuseMs(filters);
  return lastsMs === 0 ? 0 : state.clockMs + Math.max(state.settings.allocationIntervalMs, lastsMs);
}

/** Returns the conversions that change the agent's total. Those that only add copies of shared lots do not. */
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
    throw notHeld({ frameworkId, agentId, role, resources: offered });
  }
  const updated = applyConversions(offered, conversions);
  const onTotal = conversionsOfTotal(conversions);
  const total = applyConversions(agent.total, onTotal);
  checkGrowth(state, onTotal);
  ensureKindsOf(state, 'conversions', updated);
  // Release before holding. In the other order, ports and set items that are in both values would be lost.
  state.ledger.release(client.index, agent.index, offered);
  hold(state, client, agent, updated, 0);
  trimEnds(state.scheduler, agent, client);
  moveTotal(state, agent, total, onTotal);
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
  state.families.groups.noteChanges([agent.index]);
  state.ledger.setTotals([agent.index], total);
  if (concerns(conversions, (lot) => lot.descriptor.name === 'gpus')) sendAgent(state, agent);
}

/** Whether the conversions consume or create a matching lot. This avoids a scan of the agent's many lots. */
function concerns(conversions: readonly Conversion[], isOfKind: (lot: Lot) => boolean): boolean {
  return conversions.some(({ consumed, converted }) => consumed.lots.some(isOfKind) || converted.lots.some(isOfKind));
}

/** Applies an operator's operations to free resources. Throws MeteError (NOT_AVAILABLE) if they are not free. */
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
  replaceTotal(state, agent.index, total);
}
