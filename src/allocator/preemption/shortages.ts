/**
 * Shortages: the work that does not fit after an allocation run. A shortage is all equal tasks of one user, however
 * many requests they are in. So an array and as many single jobs are the same shortage, which lasts while any of them
 * waits.
 */
import { cached } from '../../base/cached.js';
import { isPlanned, stateOf } from '../demand/demand.js';
import { NodeState } from '../engine/opcodes.js';
import type { Client, DemandState, RequestRecord } from '../model.js';
import { claimOf } from '../scheduler/claims/claims.js';
import { visitSlots } from '../scheduler/claims/soonest.js';
import type { TaskClass, UserQueue } from '../scheduler/model.js';
import { isUnique } from '../scheduler/requests/entries.js';
import { isQueued, type QueuedRecord, tierOf } from '../scheduler/requests/records.js';
import { claimedStartOf, entryOf } from '../scheduler/views/view.js';
import { isFeasible } from '../scheduler/views/what-if.js';
import type { AllocatorState } from '../state.js';
import { averageOf } from './sizes.js';

/** A request with wanted tasks. For a gang, the tasks that it has gathered count as wanted too. */
export interface WaitingRequest extends DemandState {
  /** The request's position in the demand, or its serial number in a job queue. */
  readonly index: number;
  /** The time at which the request began to wait. Only requests in a job queue have it. */
  readonly sinceMs?: number;
}

export interface Shortage {
  readonly frameworkId: string;
  readonly role: string;
  /** Identifies the shortage. The key stays the same while requests join and leave. */
  readonly key: string;
  readonly queue: UserQueue;
  /** Null for a stated demand. */
  readonly taskClass: TaskClass | null;
  /** The first request of the shortage. */
  readonly record: RequestRecord;
  readonly request: WaitingRequest;
}

/** Returns a key that is equal for requests with the same needs and suitable agents. Job queue fields are ignored. */
const needKeyOf = cached(({ resources, constraints, agentId, near, priority = 0 }: RequestRecord): string => {
  return JSON.stringify([[...resources], constraints, agentId, near, priority]);
});

function statedKeyOf(client: Client, record: RequestRecord): string {
  const gangSize = record.gang === true ? wantedOf(client, record) : 0;
  return `${client.role.name} ${client.framework.id} ${needKeyOf(record)} ${gangSize} ${record.durationMs}`;
}

/**
 * Returns a key that is equal for shortages with the same victims, so that a failed search is not repeated for each.
 */
export function searchKeyOf({ inMaintenance }: AllocatorState, { key, taskClass, record, queue }: Shortage): string {
  if (taskClass === null || isUnique(record) || inMaintenance.size > 0) return key;

  const { layout, gpuModel } = (record as QueuedRecord).queued;
  return needKeyOf(record) + JSON.stringify([queue.client.index, taskClass.gangSize, layout, gpuModel]);
}

/**
 * Returns how many tasks of a request need resources. A gang's gathered pieces count, because they are released before
 * a preemption serves it. Tasks that were already launched do not count.
 */
export function wantedOf({ gang }: Client, record: RequestRecord): number {
  if (gang?.request !== record) return record.wanted;
  return [...gang.pieces.values()].reduce((sum, { tasks }) => sum + tasks, record.wanted);
}

export function waitingRequestOf(state: AllocatorState, client: Client, record: RequestRecord): WaitingRequest {
  const fields = isQueued(record)
    ? { resources: averageOf(state, record), index: record.identity.serial, sinceMs: record.identity.sinceMs }
    : { wanted: wantedOf(client, record), index: client.demand!.indexOf(record) };
  return Object.assign(stateOf(record), fields);
}

/** Whether a client is active in its sorter. A client that was removed since the last pass is not. */
function isActive({ node }: Client): boolean {
  return node.state === NodeState.ACTIVE;
}

export function waitingStated(client: Client): RequestRecord[] {
  return client.demand !== null && isActive(client) ? client.demand.filter(({ wanted }) => wanted > 0) : [];
}

/**
 * Returns the waiting requests that can be served now. The engine serves a request that follows a gang, or has a lower
 * priority, only when the earlier requests are met.
 */
export function openStated(client: Client): RequestRecord[] {
  const waiting = waitingStated(client);
  const untimed = waiting.filter((record) => !isPlanned(record));
  const end = untimed.findIndex((record) => record.gang === true || tierOf(record) !== tierOf(untimed[0]!));
  const behind = new Set(end < 0 ? [] : untimed.slice(Math.max(1, end)));
  return waiting.filter((record) => !behind.has(record));
}

function shortageOf(
  state: AllocatorState,
  queue: UserQueue,
  taskClass: TaskClass | null,
  record: RequestRecord,
): Shortage {
  const { client } = queue;
  const key = taskClass?.key ?? statedKeyOf(client, record);
  const request = waitingRequestOf(state, client, record);
  return { frameworkId: client.framework.id, role: client.role.name, key, queue, taskClass, record, request };
}

function ofClass(state: AllocatorState, taskClass: TaskClass | null | undefined): Shortage | null {
  const head = taskClass?.entries.find(({ record }) => record.wanted > 0);
  return head === undefined ? null : shortageOf(state, taskClass!.claimGroup.queue, taskClass!, head.record);
}

/** Returns the shortages of a client with stated demand. Its framework counts as one user, with one queue per tier. */
function ofStated(state: AllocatorState, client: Client): Shortage[] {
  return [...Map.groupBy(openStated(client), tierOf)].flatMap(([tier, records]) => {
    const owner = client.framework.id;
    const queue = { key: `${owner} ${tier}`, client, user: null, owner, tier, classes: [] };
    const equal = Map.groupBy(records, (record) => statedKeyOf(client, record));
    return [...equal.values()].map(([first]) => shortageOf(state, queue, null, first!));
  });
}

/** Returns the shortages of jobs among the task classes that did not fit. Jobs that no agent could run are left out. */
function ofUnfit(state: AllocatorState, unfit: readonly TaskClass[]): Shortage[] {
  const { cache } = state.scheduler;
  const mayRun = (taskClass: TaskClass): boolean =>
    cache?.classes.get(taskClass.key) === taskClass &&
    isQueued(taskClass.sample) &&
    isActive(taskClass.client) &&
    isFeasible(cache, taskClass);

  return unfit.filter(mayRun).flatMap((taskClass) => ofClass(state, taskClass) ?? []);
}

/** Returns the shortages that the last run has left: jobs that did not fit, and stated demand that is not met. */
export function allShortages(state: AllocatorState): Shortage[] {
  const { unfit, queues } = state.scheduler;
  const all = [...state.roles.values()].flatMap(({ clients }) => [...clients]);
  const stating = all.filter((client) => client.demand !== null && !queues.byClient.has(client));

  return [...ofUnfit(state, unfit), ...stating.flatMap((client) => ofStated(state, client))];
}

/** Returns the shortages of one client, in the tiers above `aboveTier`. */
export function shortagesOf(state: AllocatorState, client: Client, aboveTier = -Infinity): Shortage[] {
  const { unfit, queues } = state.scheduler;
  if (!queues.byClient.has(client)) return ofStated(state, client).filter(({ queue }) => queue.tier > aboveTier);

  const own = unfit.filter((taskClass) => taskClass.client === client && taskClass.claimGroup.queue.tier > aboveTier);
  return ofUnfit(state, own);
}

/** Returns the current state of a shortage from an earlier run, or null if none of its tasks still waits. */
export function renewed(state: AllocatorState, shortage: Shortage): Shortage | null {
  const { frameworkId, role, key, queue, taskClass, record } = shortage;
  if (state.frameworks.get(frameworkId)?.clients.get(role) !== queue.client || !isActive(queue.client)) return null;

  // A request moves to another task class when it begins or ceases to have rules for single agents.
  if (taskClass !== null)
    return ofClass(state, state.scheduler.cache?.classes.get(key)) ?? ofClass(state, entryOf(state, record)?.taskClass);

  const [first] = recordsOf(shortage, Infinity);
  return first === undefined ? null : shortageOf(state, queue, null, first);
}

/** Yields the waiting requests of a shortage in order. Jobs that were submitted after `byMs` are left out. */
export function* recordsOf({ key, queue: { client }, taskClass }: Shortage, byMs: number): Generator<RequestRecord> {
  if (taskClass === null) {
    yield* waitingStated(client).filter((record) => statedKeyOf(client, record) === key);
    return;
  }

  for (const { record, sinceMs } of taskClass.entries) if (record.wanted > 0 && sinceMs <= byMs) yield record;
}

/**
 * Counts the tasks of a shortage that can start by `byMs` because other tasks reach their time limits. The freed
 * resources count only if the shortage will get them: its first request has a promised start, or belongs to a running
 * array, which gets no promise.
 */
export function tasksStartingBy(state: AllocatorState, { record }: Shortage, byMs: number): number {
  const entry = record.durationMs === undefined ? null : entryOf(state, record);
  if (entry === null) return 0;

  const { clockMs: nowMs, scheduler } = state;
  const taskClass = entry.taskClass!;
  const claim = claimOf(entry);
  const isPromised = claim !== null && claimedStartOf(state, entry)?.isPromised === true && claim.fromMs <= byMs;
  if (record.gang === true) return isPromised ? taskClass.gangSize : 0;
  if (!isPromised && (claim !== null || (record.identity!.servedUntilMs ?? 0) <= nowMs)) return 0;

  const any = (): boolean => true;
  const search = {
    taskClass,
    nowMs,
    hosts: [],
    count: Infinity,
    usesEstimates: false,
    isAllowed: any,
    isPreferred: any,
  };
  let tasks = 0;
  for (const host of scheduler.cache!.hosts) {
    visitSlots(scheduler.cache!, search, host, byMs, (slot) => {
      if (slot.startMs > 0 && slot.startMs <= byMs) tasks += slot.tasks;
    });
  }
  return Math.max(tasks, Number(isPromised));
}
