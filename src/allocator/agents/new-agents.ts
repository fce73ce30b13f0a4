/** Adds agents. They come in batches with one profile, so what follows from it is checked and computed once. */
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { alreadyExists, checkId, checkUnavailability } from '../checks/checks.js';
import { sendConstraintsOn } from '../filters/constraint-rows.js';
import type { AgentBatch, AgentOptions, Used } from '../model.js';
import { checkSum } from '../offers/held-resources.js';
import { bookUsed, recountAvailable } from '../offers/holdings.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { sendAgent } from '../program/send.js';
import type { AllocatorState } from '../state.js';
import { listPendingAgents, triggerAgent } from '../triggers.js';
import type { AgentRef } from './agent-columns.js';
import { copyAttributes, copyDomain, maintenanceOf } from './agent-fields.js';
import type { AgentProfile, AgentRecord } from './agent-record.js';
import { scalarsOf } from './totals.js';

const NOTHING_USED: readonly Used[] = [];

/** A batch of one agent. */
function batchOf(options: AgentOptions, used: readonly Used[]): AgentBatch {
  const { id, hostname = id, total, attributes, capabilities, domain, unavailability, active } = options;
  checkId('id', id);
  const hostnames = [hostname];
  return { ids: [id], hostnames, used: [used], total, attributes, capabilities, domain, unavailability, active };
}

export function addAgent(state: AllocatorState, options: AgentOptions): void {
  addAgents(state, batchOf(options, options.used ?? NOTHING_USED), 'id');
}

/** Adds all agents of a batch or none. `field` names the ids in errors. */
export function addAgents(state: AllocatorState, batch: AgentBatch, field = 'ids'): void {
  if (batch.ids.length === 0) return;
  const profile = admit(state, batch);
  const indexes = takeNumbers(state, batch.ids, field);
  listPendingAgents(state, state.agents.size - indexes.length);
  countTotals(state, profile.total, indexes.length);
  for (let row = 0; row < indexes.length; row++) {
    const agent = { index: indexes[row]! };
    fillRow(state, agent, batch, row, profile);
    bookUsed(state, agent, batch.used?.[row] ?? NOTHING_USED);
    recountAvailable(state, agent);
    endHoldOffIfEnough(state, state.agents.size - indexes.length + row + 1);
    triggerAgent(state, agent);
  }
}

/** Adds an agent without holdings and available resources: the caller books `used`, and recounts what is available. */
export function insertAgent(state: AllocatorState, options: AgentOptions, used: readonly Used[]): AgentRecord {
  const batch = batchOf(options, used);
  const profile = admit(state, batch);
  const index = takeNumbers(state, batch.ids, 'id')[0]!;
  countTotals(state, profile.total, 1);
  fillRow(state, { index }, batch, 0, profile);
  return state.agents.at(index);
}

/** Checks a batch against the state, and returns its profile. */
function admit(state: AllocatorState, batch: AgentBatch): AgentProfile {
  const { ids, used = [], capabilities } = batch;
  /** One entry for each value in a row of equal ones. */
  const values: Used[] = [];
  let last: Resources | undefined;
  for (const list of used) {
    if (list.length > 1) checkSum(list);
    for (const entry of list) {
      if (entry.resources !== last) values.push(entry);
      last = entry.resources;
    }
  }
  checkUnavailability('unavailability', batch.unavailability ?? null);
  const total = state.arithmetic.share(batch.total);
  state.totals.check('total', NO_QUANTITIES, scalarsOf([[total, ids.length]]));
  ensureKindsOf(state, 'total', total, values);
  return {
    total,
    attributes: copyAttributes(batch.attributes),
    capabilities: capabilities === undefined ? 'all' : state.capabilitySets.of(capabilities),
    domain: copyDomain(batch.domain ?? null),
    active: batch.active ?? true,
  };
}

/** Gives numbers to new ids. This is the last check. */
function takeNumbers({ agents, agentIds }: AllocatorState, ids: readonly string[], field: string): number[] {
  const indexes = ids.map(() => agentIds.take());
  const repeated = agents.name(ids, indexes);
  if (repeated === undefined) return indexes;
  for (const taken of indexes.reverse()) agentIds.giveBack(taken);
  throw alreadyExists(field, repeated);
}

function countTotals(state: AllocatorState, total: Resources, agents: number): void {
  state.totals.change(NO_QUANTITIES, scalarsOf([[total, agents]]));
  if (total.reserved().isEmpty) return;
  for (let i = 0; i < agents; i++) state.roleTree.trackReservations(total);
}

function fillRow(state: AllocatorState, agent: AgentRef, batch: AgentBatch, row: number, profile: AgentProfile): void {
  const { agents } = state;
  const id = batch.ids[row]!;
  agents.add(agent.index, id, batch.hostnames?.[row] ?? id, state.nextOrdinal++, profile);
  const maintenance = maintenanceOf(batch.unavailability ?? null);
  if (maintenance !== null) {
    const record = agents.at(agent.index);
    record.maintenance = maintenance;
    state.inMaintenance.add(record);
  }
  sendAgent(state, agent);
  if (state.constraints.rows.length > 0) sendConstraintsOn(state, agents.at(agent.index));
}

/** Ends the wait after a failover when enough agents have reregistered. */
function endHoldOffIfEnough(state: AllocatorState, agents: number): void {
  if (!state.paused || state.expectedAgents === null || agents < state.expectedAgents) return;
  state.expectedAgents = null;
  state.resumeAtMs = Infinity;
  state.paused = false;
}
