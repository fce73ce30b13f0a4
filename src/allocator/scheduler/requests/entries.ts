/**
 * Keeps the cache's entries in step with the requests. Queued jobs and stated requests with a duration become the same
 * kind of entry, so the rest of the scheduler treats them alike.
 */
import { containsQuantities } from '../../../resources/quantities.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { isPlanned } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { claimOf, endClaim, setPlaces } from '../claims/claims.js';
import { isEnough, roomOn } from '../cluster/filters.js';
import type { SchedulerCache, Entry, TaskClass, Shape } from '../model.js';
import { delayOf } from '../order.js';
import { joinClass, type ClassKeys, leaveClass } from './task-classes.js';
import { isQueued, tasksByAgent, tierOf } from './records.js';
import { shapeOf } from './shapes.js';

/** The stated requests of a client that wait for the scheduler. */
export function statedRequests({ demand, role, framework }: Client): RequestRecord[] {
  const waiting = demand?.filter((request) => isPlanned(request) && request.wanted > 0) ?? [];
  return waiting.length > 0 && role.frameworks.isActive(framework.id) ? waiting : [];
}

/** Whether the request needs a task class of its own, because it has per-agent state such as excluded agents. */
export function isUnique(record: RequestRecord): boolean {
  if (!isQueued(record)) return true;

  const { isService, maxPerAgent, avoided, failedOn, excluded, keptOn, endedOn } = record.queued;
  const listed = avoided.length + failedOn.length + excluded.length + keptOn.length + endedOn.length;
  return isService || maxPerAgent !== null || listed > 0 || record.queued.ports !== undefined;
}

function keysOf(board: SchedulerCache, { record, shape, client, tier, serial }: Entry): ClassKeys {
  const { constraints, agentId, near } = record;
  const user = isQueued(record) ? record.queued.user : null;
  const special = shape.kinds?.filter((kind, at) => board.isSpecial[kind]! && shape.least[at]! > 0);

  const queue = JSON.stringify([client.index, tier, user]);
  const claimGroup = queue + JSON.stringify([constraints, agentId, special]);
  const own = isUnique(record) ? serial : null;
  const { kinds, amounts, together, lacks, gpuModel, isProtected } = shape;
  const layout = isQueued(record) ? record.queued.layout : null;
  const lane =
    claimGroup +
    JSON.stringify([kinds, amounts, record.durationMs, together, near, lacks, own, layout, gpuModel, isProtected]);
  return { user, queue, claimGroup, lane };
}

function niceOf(record: RequestRecord): number {
  return isQueued(record) ? (record.queued.nice ?? 0) : 0;
}

function newEntry({ settings }: AllocatorState, client: Client, record: RequestRecord, shape: Shape): Entry {
  const { serial, sinceMs } = record.identity!;
  return {
    serial,
    client,
    tier: tierOf(record),
    sinceMs,
    nice: niceOf(record),
    delayMs: delayOf(settings.planOrder, record, shape.together),
    record,
    shape,
    capabilities: client.framework.capabilities,
    left: 0,
    lane: null,
    places: [],
  };
}

/** Adds or updates the entry of a request that waits, or for which resources are kept. */
export function putEntry(state: AllocatorState, board: SchedulerCache, client: Client, record: RequestRecord): Entry {
  const { serial, sinceMs } = record.identity!;
  const shape = shapeOf(board, client, record);

  // Age, nice value and gang size determine the sort order. If one has changed, the entry is created again.
  const known = board.entries.get(serial);
  const keepsOrder =
    known?.sinceMs === sinceMs && known.nice === niceOf(record) && known.shape.together === shape.together;
  if (!keepsOrder) removeEntry(board, serial);

  const entry = board.entries.get(serial) ?? newEntry(state, client, record, shape);
  const isUpdatedFramework = entry.capabilities !== client.framework.capabilities;
  board.entries.set(serial, entry);
  entry.record = record;
  entry.shape = shape;
  entry.capabilities = client.framework.capabilities;
  entry.left = record.wanted;

  if (isQueued(record)) setPlaces(state, board, entry, record);
  if (entry.left === 0) {
    stopWaiting(board, entry);
    return entry;
  }

  const lane = moveToClass(board, entry);
  if (isUpdatedFramework || isUnique(record) || lane.hasRoom === null) reviewClass(state, board, lane);
  return entry;
}

/** Moves an entry to the task class that matches its current shape. It keeps its claim if it is the first there. */
function moveToClass(board: SchedulerCache, entry: Entry): TaskClass {
  const keys = keysOf(board, entry);
  if (entry.lane?.key === keys.lane) return entry.lane;

  const claim = claimOf(entry);
  if (entry.lane !== null) leaveClass(board, entry);

  const lane = joinClass(board, entry, keys);
  if (claim === null) return lane;

  // Only the first request of a class may hold a claim. Otherwise the claim would block the equal request before it.
  lane.claimGroup.claim = claim;
  board.unassigned.add(claim);
  if (lane.entries[0] !== entry) endClaim(board, claim);
  return lane;
}

function stopWaiting(board: SchedulerCache, entry: Entry): void {
  const claim = claimOf(entry);
  if (entry.lane !== null && claim !== null) endClaim(board, claim);
  if (entry.lane !== null) leaveClass(board, entry);
}

export function removeEntry(board: SchedulerCache, serial: number): void {
  const entry = board.entries.get(serial);
  if (entry === undefined) return;

  stopWaiting(board, entry);
  for (const place of entry.places) endClaim(board, place);
  board.entries.delete(serial);
}

/** Recomputes which agents a class excludes and avoids. The next scan then tries it on all agents. */
export function reviewClass(state: AllocatorState, board: SchedulerCache, lane: TaskClass): void {
  const { record, client } = lane.entries[0]!;
  lane.needsFullSearch = true;
  lane.hasRoom = null;
  if (!isQueued(record)) {
    lane.excluded = declinedAgents(state, client, record);
    return;
  }

  const { excluded, avoided, failedOn, isService, maxPerAgent } = record.queued;
  const failing = [...(state.scheduler.queues.byClient.get(client)?.failing.keys() ?? [])];
  if (isService || maxPerAgent !== null) lane.running = tasksByAgent(record);
  if (excluded.length + lane.excluded.size > 0) lane.excluded = new Set(excluded);

  const hasFailures = failing.length + avoided.length + failedOn.length > 0;
  lane.mayAvoid = hasFailures && !isService;
  if (!hasFailures && lane.avoided.size === 0) return;

  // For a service, avoidance is only a preference: it must not stay down while it waits for a better agent.
  lane.avoided = new Set(isService ? [...failing, ...avoided] : []);
  if (isService) return;

  for (const ids of [failing, avoided, ...failedOn.map((id) => [id]).reverse()]) {
    const before = lane.avoided;
    lane.avoided = new Set([...before, ...ids]);
    if (!isEnough(lane, board.rows, (row) => roomOn(board, lane, row))) lane.avoided = before;
  }
}

/** The agents on which the client has declined enough resources for a task of the request. */
function declinedAgents({ clients, filters }: AllocatorState, client: Client, request: RequestRecord): Set<string> {
  const ids = new Set<string>();
  if (!clients.mayHaveFilters(client)) return ids;

  for (const { agent, resources } of filters.ofClient(client)) {
    if (containsQuantities(amountsFor(resources), request.resources)) ids.add(agent.id);
  }
  return ids;
}
