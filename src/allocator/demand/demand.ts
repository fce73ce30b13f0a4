/**
 * Stated demand: the tasks that a framework waits for in a role (docs/internals/allocator/demand.md).
 *
 * The request records count how many tasks are still wanted. The engine decides on a copy of these counts.
 */
import { defined } from '../../base/defined.js';
import { releaseMask, maskOfRequest } from '../filters/exclusion-masks.js';
import type { Client, DemandState, RequestRecord } from '../model.js';
import { updatePriority } from './priorities.js';
import { tierOf } from '../scheduler/requests/records.js';
import type { AllocatorState } from '../state.js';

/** Whether the scheduler serves this request, rather than the engine. */
export function isPlanned({ identity }: RequestRecord): boolean {
  return identity !== undefined;
}

/** Reports a change of a client's demand to the scheduler and the engine. */
export function sendDemand(state: AllocatorState, client: Client): void {
  state.scheduler.touchClient(client);
  sendRequests(state, client);
}

function sendRequests(state: AllocatorState, client: Client): void {
  const { awaitingKinds, encoding, program } = state;
  updatePriority(state, client);
  const open = openTasks(client, client.gang?.collects ?? false);
  const requests = client.demand?.map((request, i) => {
    const constraint = open[i] === 0 ? -1 : maskOfRequest(state, request, client.gang?.value ?? '');
    return { constraint, wanted: open[i]!, needs: request.needs };
  });
  state.families.areNeeded ||= open.some((tasks) => tasks > 0);
  if (awaitingKinds.size > 0) awaitingKinds.delete(client);
  if (!program.setDemand(client.index, requests ?? null, encoding)) awaitingKinds.set(client, encoding.kindCount);
  if (client.gang?.collects === true) program.markGang(client.index);
}

/**
 * Returns for each request how many tasks may be offered now. A request is open if it has the client's current priority
 * and no unmet gang precedes it. The client's gang is open only if `collects` is set. Planned requests count only if
 * `withPlanned` is set, because the engine does not serve them.
 */
export function openTasks({ demand, gang, priority: own }: Client, collects: boolean, withPlanned = false): number[] {
  let isBeforeGang = true;
  return (demand ?? []).map((request) => {
    const { priority = 0 } = request;
    if (isPlanned(request)) return withPlanned ? request.wanted : 0;
    const isUnmetGang = request.gang === true && request.wanted > 0;
    const isOpen = isUnmetGang ? gang?.request === request && collects : isBeforeGang;
    if (isUnmetGang) isBeforeGang = false;
    return isOpen && priority === own ? request.wanted : 0;
  });
}

/**
 * A framework may refuse the agents of its nearest family, for reasons that it has not stated. So after a decline, its
 * next offers may be on any agent.
 */
export function setDeclined({ program }: AllocatorState, client: Client, hasDeclined: boolean): void {
  if (client.hasDeclined !== hasDeclined) program.setDeclined(client.index, hasDeclined);
  client.hasDeclined = hasDeclined;
}

/** Sends demands that named unknown resources again, if the engine has learned new resource names since. */
export function sendAwaiting(state: AllocatorState): void {
  for (const [client, kinds] of state.awaitingKinds) {
    if (kinds !== state.encoding.kindCount) sendRequests(state, client);
  }
}

/** Forgets the demand of a removed client: releases its exclusion masks, and stops waiting for new resource names. */
export function dropDemand(state: AllocatorState, client: Client): void {
  state.awaitingKinds.delete(client);
  for (const request of client.demand ?? []) releaseMask(state, request);
}

/** Returns a copy of a request without its internal fields. */
export function stateOf(record: RequestRecord): DemandState {
  const { resources, count, constraints, agentId, gang, near, priority, durationMs, id, wanted } = record;
  return { resources, count, ...defined({ constraints, agentId, gang, near, priority, durationMs, id }), wanted };
}

/** The number of tasks for which a client waits; null if it states no demand. */
export function wantedTasksOf({ scheduler }: AllocatorState, client: Client): number | null {
  const requests = scheduler.queues.byClient.get(client)?.byId.values() ?? client.demand;
  if (requests === null) return null;

  let sum = 0;
  for (const { wanted } of requests) sum += wanted;
  return sum;
}

/** Returns the request at this position of the demand or, if the client has a job queue, with this serial number. */
export function requestAt({ scheduler }: AllocatorState, client: Client, index: number): RequestRecord {
  return scheduler.queues.byClient.get(client)?.bySerial.get(index) ?? client.demand![index]!;
}

/**
 * Returns a client's stated requests. If the client has a job queue, returns the queue's requests that have tasks,
 * highest priority first, or only the one with this `id`.
 */
export function requestsOf(
  { scheduler }: AllocatorState,
  client: Client,
  id?: string,
): readonly RequestRecord[] | null {
  const queue = scheduler.queues.byClient.get(client);
  if (queue === undefined) return client.demand;

  const records = id === undefined ? [...queue.byId.values()] : [queue.byId.get(id) ?? []].flat();
  return records.filter(({ count }) => count > 0).sort((a, b) => tierOf(b) - tierOf(a));
}

/**
 * Subtracts granted tasks from the wanted tasks of the requests, as the engine has done in its copy. `granted` has one
 * count for each request, starting at `at`. Returns these counts.
 */
export function countOffered(demand: readonly RequestRecord[], granted: Float64Array, at: number): number[] {
  return demand.map((request, index) => {
    const tasks = granted[at + index]!;
    request.wanted -= tasks;
    return tasks;
  });
}

/** How many tasks of a request fit into these amounts, at most `limit`. */
export function countTasks({ resources }: DemandState, amounts: ReadonlyMap<string, number>, limit: number): number {
  let tasks = limit;
  for (const [name, amount] of resources) tasks = Math.min(tasks, Math.floor((amounts.get(name) ?? 0) / amount));
  return tasks;
}
