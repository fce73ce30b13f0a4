/** Adds agents. They come in batches with one profile, so what follows from it is checked and computed once. */
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { alreadyExists, checkId, checkUnavailability } from '../checks/checks.js';
import { sendConstraintsOn } from '../filters/constraint-rows.js';
import type { AgentBatch, AgentOptions, Client, Used } from '../model.js';
import { checkSum } from '../offers/held-resources.js';
import { bookUsed, copyAvailable, noteUnclaimed, recountAvailable } from '../offers/holdings.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { sendAgents } from '../program/send.js';
import { trackClient } from '../roles/clients.js';
import type { AllocatorState } from '../state.js';
import { listPendingAgents, triggerAgents } from '../triggers.js';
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
  const before = state.agents.size - indexes.length;
  listPendingAgents(state, before);
  fillRows(state, indexes, batch, profile);
  const { used = [] } = batch;
  for (let start = 0, end = 0; start < indexes.length; start = end) {
    end = endOfEqualUse(used, start, indexes.length);
    const agent = { index: indexes[start]! };
    bookUsed(state, agent, used[start] ?? NOTHING_USED);
    recountAvailable(state, agent);
    if (end === start + 1) continue;
    const others = indexes.slice(start + 1, end);
    if (used[start]?.length === 1) bookEqualUse(state, others, used.slice(start + 1, end));
    copyAvailable(state, agent.index, others);
  }
  // The agents before the one that ends the wait after a failover trigger nothing.
  const awaited = state.paused ? (state.expectedAgents ?? 0) - before : 0;
  endHoldOffIfEnough(state);
  triggerAgents(state, awaited > 1 ? indexes.slice(awaited - 1) : indexes);
}

/** The end of the rows from `start` on that use nothing, or have one use of the same value without shared lots. */
function endOfEqualUse(used: readonly (readonly Used[])[], start: number, count: number): number {
  const first = used[start];
  if (first === undefined) return count;
  const resources = first[0]?.resources;
  let end = start + 1;
  if (end === count || first.length > 1 || resources?.lots.some((lot) => lot.descriptor.shared) === true) return end;
  while (end < count && used[end]!.length === first.length && used[end]![0]?.resources === resources) end++;
  return end;
}

/** As `bookUsed` for agents with equal use: the engine gets one sum for each client. */
function bookEqualUse(state: AllocatorState, indexes: readonly number[], used: readonly (readonly Used[])[]): void {
  const { agents, frameworks } = state;
  const resources = state.arithmetic.share(used[0]![0]!.resources);
  if (resources.isEmpty) return;
  const holders: Client[] = [];
  /** By the number of the client. */
  const counts: number[] = [];
  for (let row = 0; row < indexes.length; row++) {
    const entry = used[row]![0]!;
    const framework = frameworks.get(entry.frameworkId);
    if (framework === undefined) {
      noteUnclaimed(state, agents.at(indexes[row]!), entry);
      continue;
    }
    const client = trackClient(state, framework, entry.role);
    agents.hold(indexes[row]!, client, resources);
    const count = counts[client.index] ?? 0;
    if (count === 0) holders.push(client);
    counts[client.index] = count + 1;
  }
  const { all, governed } = state.encoding.sums(resources);
  for (const client of holders) {
    state.program.hold(client.index, counts[client.index]!, counts[client.index]!, all, governed);
  }
}

/** Adds an agent without holdings and available resources: the caller books `used`, and recounts what is available. */
export function insertAgent(state: AllocatorState, options: AgentOptions, used: readonly Used[]): AgentRecord {
  const batch = batchOf(options, used);
  const profile = admit(state, batch);
  const indexes = takeNumbers(state, batch.ids, 'id');
  fillRows(state, indexes, batch, profile);
  return state.agents.at(indexes[0]!);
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
  const indexes = new Array<number>(ids.length);
  for (let row = 0; row < ids.length; row++) indexes[row] = agentIds.take();
  const repeated = agents.name(ids, indexes);
  if (repeated === undefined) return indexes;
  for (const taken of indexes.reverse()) agentIds.giveBack(taken);
  throw alreadyExists(field, repeated);
}

function fillRows(state: AllocatorState, indexes: readonly number[], batch: AgentBatch, profile: AgentProfile): void {
  const { agents } = state;
  const { total } = profile;
  const { unavailability = null } = batch;
  state.totals.change(NO_QUANTITIES, scalarsOf([[total, indexes.length]]));
  if (!total.reserved().isEmpty) for (let i = 0; i < indexes.length; i++) state.roleTree.trackReservations(total);
  agents.add(indexes, batch, state.nextOrdinal, profile);
  state.nextOrdinal += indexes.length;
  sendAgents(state, indexes);
  if (state.constraints.rows.length > 0) for (const index of indexes) sendConstraintsOn(state, agents.at(index));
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
