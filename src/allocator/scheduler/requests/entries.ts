/**
 * Keeps the scheduler's cache in sync with the requests. Requests come from queued jobs, and from frameworks that state
 * a demand with a duration. Both become cache entries, so the rest of the scheduler treats them alike.
 */
import { containsQuantities } from '../../../resources/quantities.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { isPlanned } from '../../demand/demand.js';
import type { Client, RequestRecord } from '../../model.js';
import type { AllocatorState } from '../../state.js';
import { claimOf, endClaim, setPlaces } from '../claims/claims.js';
import type { SchedulerCache, Entry, TaskClass, Shape } from '../model.js';
import { delayOf } from '../order.js';
import { applyConditions, couldRun } from './agent-conditions.js';
import { joinClass, type ClassKeys, leaveClass } from './task-classes.js';
import { isQueued, tasksByAgent, tierOf } from './records.js';
import { shapeOf } from './shapes.js';

/** The requests in a client's stated demand that have a duration and still have waiting tasks. */
export function statedRequests({ demand, role, framework }: Client): RequestRecord[] {
  const waiting = demand?.filter((request) => isPlanned(request) && request.wanted > 0) ?? [];
  return waiting.length > 0 && role.frameworks.isActive(framework.id) ? waiting : [];
}

/**
 * Whether the request needs a task class of its own. It does if another request of the same shape might fit where this
 * one does not, or the reverse: for example, because this request excludes some agents.
 */
export function isUnique(record: RequestRecord): boolean {
  if (!isQueued(record)) return true;

  const { isService, maxPerAgent, avoided, failedOn, excluded, keptOn, endedOn } = record.queued;
  const listed = avoided.length + failedOn.length + excluded.length + keptOn.length + endedOn.length;
  return isService || maxPerAgent !== null || listed > 0 || record.queued.ports !== undefined;
}

function keysOf(cache: SchedulerCache, { record, shape, client, tier, serial }: Entry): ClassKeys {
  const { constraints, agentId, near } = record;
  const user = isQueued(record) ? record.queued.user : null;
  const special = shape.kinds?.filter((kind, at) => cache.isSpecial[kind]! && shape.least[at]! > 0);

  const queue = JSON.stringify([client.index, tier, user]);
  const claimGroup = queue + JSON.stringify([constraints, agentId, special]);
  const own = isUnique(record) ? serial : null;
  const { kinds, amounts, gangSize, lacks, gpuModel, isProtected } = shape;
  const layout = isQueued(record) ? record.queued.layout : null;
  const taskClass =
    claimGroup +
    JSON.stringify([kinds, amounts, record.durationMs, gangSize, near, lacks, own, layout, gpuModel, isProtected]);
  return { user, queue, claimGroup, taskClass };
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
    delayMs: delayOf(settings.planOrder, record, shape.gangSize),
    record,
    shape,
    capabilities: client.framework.capabilities,
    left: 0,
    taskClass: null,
    places: [],
  };
}

/**
 * Adds or updates a request's cache entry. A request needs an entry while it has waiting tasks, or while the resources
 * of its finished tasks are kept free.
 */
export function putEntry(state: AllocatorState, cache: SchedulerCache, client: Client, record: RequestRecord): Entry {
  const { serial, sinceMs } = record.identity!;
  const shape = shapeOf(cache, client, record);

  // Age, nice value and gang size determine the sort order, so recreate the entry if any of the three has changed.
  const known = cache.entries.get(serial);
  const keepsOrder =
    known?.sinceMs === sinceMs && known.nice === niceOf(record) && known.shape.gangSize === shape.gangSize;
  if (!keepsOrder) removeEntry(cache, serial);

  const entry = cache.entries.get(serial) ?? newEntry(state, client, record, shape);
  const isUpdatedFramework = entry.capabilities !== client.framework.capabilities;
  cache.entries.set(serial, entry);
  entry.record = record;
  entry.shape = shape;
  entry.capabilities = client.framework.capabilities;
  entry.left = record.wanted;

  if (isQueued(record)) setPlaces(state, cache, entry, record);
  if (entry.left === 0) {
    stopWaiting(cache, entry);
    return entry;
  }

  const taskClass = moveToClass(cache, entry);
  if (isUpdatedFramework || isUnique(record) || taskClass.hasCapacity === null) reviewClass(state, cache, taskClass);
  return entry;
}

/**
 * Moves an entry to the task class that matches its current shape. The entry keeps its claim only if it becomes the
 * first request of that class.
 */
function moveToClass(cache: SchedulerCache, entry: Entry): TaskClass {
  const keys = keysOf(cache, entry);
  if (entry.taskClass?.key === keys.taskClass) return entry.taskClass;

  const claim = claimOf(entry);
  if (entry.taskClass !== null) leaveClass(cache, entry);

  const taskClass = joinClass(cache, entry, keys);
  if (claim === null) return taskClass;

  // Carry the entry's claim over to the new task class. Only the head of a class may hold a claim. So if another
  // request is the head, end the claim, which lets the head use the resources.
  taskClass.claimGroup.claim = claim;
  cache.unassigned.add(claim);
  if (taskClass.entries[0] !== entry) endClaim(cache, claim);
  return taskClass;
}

function stopWaiting(cache: SchedulerCache, entry: Entry): void {
  const claim = claimOf(entry);
  if (entry.taskClass !== null && claim !== null) endClaim(cache, claim);
  if (entry.taskClass !== null) leaveClass(cache, entry);
}

export function removeEntry(cache: SchedulerCache, serial: number): void {
  const entry = cache.entries.get(serial);
  if (entry === undefined) return;

  stopWaiting(cache, entry);
  for (const place of entry.places) endClaim(cache, place);
  cache.entries.delete(serial);
}

/** Recomputes a task class's excluded and avoided agents, and makes the next scan try the class on all agents. */
export function reviewClass(state: AllocatorState, cache: SchedulerCache, taskClass: TaskClass): void {
  const { record, client } = taskClass.entries[0]!;
  taskClass.needsFullSearch = true;
  taskClass.hasCapacity = null;
  if (!isQueued(record)) {
    taskClass.excluded = declinedAgents(state, client, record);
    taskClass.mayAvoid = applyConditions(state, cache, taskClass);
    return;
  }

  const { excluded, avoided, failedOn, isService, maxPerAgent } = record.queued;
  const failing = [...(state.scheduler.queues.byClient.get(client)?.failing.keys() ?? [])];
  if (isService || maxPerAgent !== null) taskClass.running = tasksByAgent(record);
  if (excluded.length + taskClass.excluded.size > 0) taskClass.excluded = new Set(excluded);

  // For a service, avoiding an agent is only a preference: running there is better than staying down.
  const hasFailures = failing.length + avoided.length + failedOn.length > 0;
  if (hasFailures || taskClass.avoided.size > 0) taskClass.avoided = new Set(isService ? [...failing, ...avoided] : []);

  taskClass.mayAvoid = applyConditions(state, cache, taskClass) || (hasFailures && !isService);
  if (!hasFailures || isService) return;

  for (const ids of [failing, avoided, ...failedOn.map((id) => [id]).reverse()]) {
    const before = taskClass.avoided;
    taskClass.avoided = new Set([...before, ...ids]);
    if (!couldRun(cache, taskClass)) taskClass.avoided = before;
  }
}

/**
 * The agents that the client has recently declined (its offer filters). An agent counts only if the declined offer was
 * large enough for one task of the request.
 */
function declinedAgents({ clients, filters }: AllocatorState, client: Client, request: RequestRecord): Set<string> {
  const ids = new Set<string>();
  if (!clients.mayHaveFilters(client)) return ids;

  for (const { agent, resources } of filters.ofClient(client)) {
    if (containsQuantities(amountsFor(resources), request.resources)) ids.add(agent.id);
  }
  return ids;
}
