/** Adds agents. They come in batches with one profile, so what follows from it is checked and computed once. */
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { alreadyExists, checkId } from '../checks/checks.js';
import { sendConstraintsOn } from '../filters/constraint-rows.js';
import type { AgentBatch, AgentOptions, Used } from '../model.js';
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
  const { used = [] } = batch;
  const ends = endsOfEqualUse(used, batch.ids.length);
  const profile = admit(
    state,
    batch,
    ends.map((end) => used[end - 1] ?? NOTHING_USED),
  );
  const indexes = takeNumbers(state, batch.ids, field);
  const before = state.agents.size - indexes.length;
  listPendingAgents(state, before);
  fillRows(state, indexes, batch, profile);
  for (let run = 0; run < ends.length; run++) {
    const start = run === 0 ? 0 : ends[run - 1]!;
    const end = ends[run]!;
    const agent = { index: indexes[start]! };
    bookUsed(state, agent, used[start] ?? NOTHING_USED);
    recountAvailable(state, agent);
    if (end === start + 1) continue;
    const others = indexes.slice(start + 1, end);
    if (used[start]?.length === 1) bookEqualUse(state, others, used, start + 1);
    copyAvailable(state, agent.index, others);
  }
  // The agents before the one that ends the wait after a failover trigger nothing.
  const awaited = state.paused ? (state.expectedAgents ?? 0) - before : 0;
  endHoldOffIfEnough(state);
  triggerAgents(state, awaited > 1 ? indexes.slice(awaited - 1) : indexes);
}

/** Splits the rows into runs with equal use; returns their ends. */
function endsOfEqualUse(used: readonly (readonly Used[])[], count: number): number[] {
  const ends = [endOfEqualUse(used, 0, count)];
  while (ends.at(-1)! < count) ends.push(endOfEqualUse(used, ends.at(-1)!, count));
  return ends;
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

/** As `bookUsed` for agents with equal use, from row `start` on: the engine gets one sum for each client. */
function bookEqualUse(
  state: AllocatorState,
  indexes: readonly number[],
  used: readonly (readonly Used[])[],
  start: number,
): void {
  const resources = state.arithmetic.share(used[start]![0]!.resources);
  if (resources.isEmpty) return;
  /** By the id of the framework: the client of its last entry. */
  const latest = new Map<string, Holder>();
  const holders: Holder[] = [];
  for (let row = 0; row < indexes.length; row++) {
    const entry = used[start + row]![0]!;
    let holder = latest.get(entry.frameworkId);
    if (holder?.role !== entry.role) {
      const framework = state.frameworks.get(entry.frameworkId);
      if (framework === undefined) {
        noteUnclaimed(state, state.agents.at(indexes[row]!), entry);
        continue;
      }
      holder = { role: entry.role, client: trackClient(state, framework, entry.role).index, agents: 0 };
      latest.set(entry.frameworkId, holder);
      holders.push(holder);
    }
    holder.agents++;
    state.agents.hold(indexes[row]!, holder.client, resources);
  }
  sendHolders(state, holders, resources);
}

/** A client by its number, and the number of agents on which it holds the same resources. */
interface Holder {
  readonly role: string;
  readonly client: number;
  agents: number;
}

function sendHolders({ encoding, program }: AllocatorState, holders: readonly Holder[], resources: Resources): void {
  const { all, governed } = encoding.sums(resources);
  for (const { client, agents } of holders) program.hold(client, agents, agents, all, governed);
}

/** Adds an agent without holdings and available resources: the caller books `used`, and recounts what is available. */
export function insertAgent(state: AllocatorState, options: AgentOptions, used: readonly Used[]): AgentRecord {
  const batch = batchOf(options, used);
  const profile = admit(state, batch, [used]);
  const indexes = takeNumbers(state, batch.ids, 'id');
  fillRows(state, indexes, batch, profile);
  return state.agents.at(indexes[0]!);
}

/** Checks a batch against the state, and returns its profile. `uses`: one of each run of equal ones. */
function admit(state: AllocatorState, batch: AgentBatch, uses: readonly (readonly Used[])[]): AgentProfile {
  const { ids, capabilities } = batch;
  for (const list of uses) if (list.length > 1) checkSum(list);
  const total = state.arithmetic.share(batch.total);
  state.totals.check('total', NO_QUANTITIES, scalarsOf([[total, ids.length]]));
  ensureKindsOf(state, 'total', total, uses.length === 1 ? uses[0] : uses.flat());
  return state.agents.share({
    total,
    attributes: copyAttributes(batch.attributes),
    capabilities: capabilities === undefined ? 'all' : state.capabilitySets.of(capabilities),
    domain: copyDomain(batch.domain ?? null),
    active: batch.active ?? true,
  });
}

/** Gives numbers to new ids. This is the last check. */
function takeNumbers({ agents, agentIds }: AllocatorState, ids: readonly string[], field: string): number[] {
  const indexes = agentIds.takeMany(ids.length);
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
  const isReserved = total.lots.some((lot) => lot.descriptor.reservedRole !== null);
  if (isReserved) for (let i = 0; i < indexes.length; i++) state.roleTree.trackReservations(total);
  agents.add(indexes, batch, state.nextOrdinal, profile);
  batch.attributeLists?.forEach((list, row) => {
    agents.profiles[indexes[row]!] = { ...profile, attributes: copyAttributes(list) };
  });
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
