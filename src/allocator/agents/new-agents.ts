/** Adds agents. The agents of a batch share one profile, so checks and computations run once for the whole batch. */
import { NO_QUANTITIES } from '../../resources/quantities.js';
import { alreadyExists, checkId } from '../checks/checks.js';
import { sendConstraintsOn } from '../filters/exclusion-masks.js';
import type { AgentBatch, AgentOptions, Used } from '../model.js';
import { checkSum } from '../offers/held-resources.js';
import { bookUsed } from '../offers/holdings.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { sendAgents } from '../program/send.js';
import type { AllocatorState } from '../state.js';
import { listPendingAgents, triggerAgents } from '../triggers.js';
import { copyAttributes, copyDomain, maintenanceOf } from './agent-fields.js';
import type { AgentProfile, AgentRecord } from './agent-record.js';
import { scalarsOf } from './totals.js';

const NOTHING_USED: readonly Used[] = [];

/** Converts the options of one agent to a batch. */
function batchOf(options: AgentOptions, used: readonly Used[]): AgentBatch {
  const { id, hostname = id, total, attributes, capabilities, domain, unavailability, active } = options;
  checkId('id', id);
  const hostnames = [hostname];
  return { ids: [id], hostnames, used: [used], total, attributes, capabilities, domain, unavailability, active };
}

export function addAgent(state: AllocatorState, options: AgentOptions): void {
  addAgents(state, batchOf(options, options.used ?? NOTHING_USED), 'id');
}

/** Adds all agents of a batch, or none if a check fails. `field` is the name of the ids in error messages. */
export function addAgents(state: AllocatorState, batch: AgentBatch, field = 'ids'): void {
  if (batch.ids.length === 0) return;
  const { used = [] } = batch;
  const profile = admit(state, batch, used);
  const indexes = takeNumbers(state, batch.ids, field);
  const before = state.agents.size - indexes.length;
  listPendingAgents(state, before);
  fillColumns(state, indexes, batch, profile);
  bookUsed(state, indexes, used);

  // During the pause after a failover, only the agent that ends the pause and those after it trigger a run.
  const awaited = state.paused ? (state.expectedAgents ?? 0) - before : 0;
  endHoldOffIfEnough(state);
  triggerAgents(state, awaited > 1 ? indexes.slice(awaited - 1) : indexes);
}

/** Adds an agent without holdings. `used` is only checked here; the caller must record it. */
export function insertAgent(state: AllocatorState, options: AgentOptions, used: readonly Used[]): AgentRecord {
  const batch = batchOf(options, used);
  const profile = admit(state, batch, [used]);
  const indexes = takeNumbers(state, batch.ids, 'id');
  fillColumns(state, indexes, batch, profile);
  return state.agents.at(indexes[0]!);
}

/** Checks a batch against the state, and returns its profile. */
function admit(state: AllocatorState, batch: AgentBatch, uses: readonly (readonly Used[])[]): AgentProfile {
  const { ids, capabilities } = batch;
  for (const list of uses) if (list.length > 1) checkSum(list);
  const total = state.sharedValues.of(batch.total);
  state.totals.check('total', NO_QUANTITIES, scalarsOf([[total, ids.length]]));
  ensureKindsOf(state, 'total', total, uses);
  return state.agents.share({
    total,
    attributes: copyAttributes(batch.attributes),
    capabilities: capabilities === undefined ? 'all' : state.capabilitySets.of(capabilities),
    domain: copyDomain(batch.domain ?? null),
    active: batch.active ?? true,
  });
}

/** Assigns numbers to new agent ids, or throws if an id exists. This is the last step of adding that can fail. */
function takeNumbers({ agents, agentIds }: AllocatorState, ids: readonly string[], field: string): number[] {
  const indexes = agentIds.takeMany(ids.length);
  const repeated = agents.name(ids, indexes);
  if (repeated === undefined) return indexes;
  for (const taken of indexes.reverse()) agentIds.giveBack(taken);
  throw alreadyExists(field, repeated);
}

function fillColumns(
  state: AllocatorState,
  indexes: readonly number[],
  batch: AgentBatch,
  profile: AgentProfile,
): void {
  const { agents } = state;
  const { total } = profile;
  const { unavailability = null } = batch;
  state.totals.change(NO_QUANTITIES, scalarsOf([[total, indexes.length]]));
  state.families.groups.noteChanges(indexes);
  const isReserved = total.lots.some((lot) => lot.descriptor.reservedRole !== null);
  if (isReserved) for (let i = 0; i < indexes.length; i++) state.roleTree.trackReservations(total);
  agents.add(indexes, batch, state.nextOrdinal, profile);
  batch.attributeLists?.forEach((list, at) => {
    agents.profiles[indexes[at]!] = { ...profile, attributes: copyAttributes(list) };
  });
  state.nextOrdinal += indexes.length;
  sendAgents(state, indexes);
  state.ledger.setTotals(indexes, total);
  if (state.constraints.masks.length > 0) for (const index of indexes) sendConstraintsOn(state, agents.at(index));
  if (unavailability === null) return;
  for (const index of indexes) {
    const record = agents.at(index);
    record.maintenance = maintenanceOf(unavailability);
    state.inMaintenance.add(record);
  }
}

/** Ends the wait after a failover when enough agents have reregistered. */
function endHoldOffIfEnough(state: AllocatorState): void {
  if (!state.paused || state.expectedAgents === null || state.agents.size < state.expectedAgents) return;
  state.expectedAgents = null;
  state.resumeAtMs = Infinity;
  state.paused = false;
}
