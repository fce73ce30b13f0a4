/**
 * Shortages: the work that does not fit after an allocation run. A shortage is all equal tasks of one user, however many
 * requests they are in. So an array and as many single jobs are the same shortage, which lasts while any of them waits.
 */
import { cached } from '../../base/cached.js';
import { groupBy } from '../../base/group-by.js';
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

/** A request with wanted tasks. A gang wants all of them, whatever it has gathered. */
export interface WaitingRequest extends DemandState {
  /** Its position in the demand; in a queue its serial number. */
  readonly index: number;
  /** Only in a queue. */
  readonly sinceMs?: number;
}

export interface Shortage {
  readonly frameworkId: string;
  readonly role: string;
  /** It stays the same while requests come and go. */
  readonly key: string;
  readonly queue: UserQueue;
  /** Null for a stated demand. */
  readonly taskClass: TaskClass | null;
  /** The first of its requests. */
  readonly record: RequestRecord;
  readonly request: WaitingRequest;
}

/** Equal for requests that need the same of the same agents, apart from the fields of a queue. */
const needKeyOf = cached(({ resources, constraints, agentId, near, priority = 0 }: RequestRecord): string => {
  return JSON.stringify([[...resources], constraints, agentId, near, priority]);
});

function statedKeyOf(client: Client, record: RequestRecord): string {
  const gangSize = record.gang === true ? wantedOf(client, record) : 0;
  return `${client.role.name} ${client.framework.id} ${needKeyOf(record)} ${gangSize} ${record.durationMs}`;
}

/** Shortages with the same key have the same victims, so a search in vain need not be repeated for each. */
export function searchKeyOf({ inMaintenance }: AllocatorState, { key, taskClass, record, queue }: Shortage): string {
  if (taskClass === null || isUnique(record) || inMaintenance.size > 0) return key;

  const { layout, gpuModel } = (record as QueuedRecord).queued;
  return needKeyOf(record) + JSON.stringify([queue.client.index, taskClass.gangSize, layout, gpuModel]);
}

/** What a gang has gathered goes back before it gets room. A gang that was launched in part wants only the rest. */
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

/** False also for a client that was removed since the last pass. */
function isActive({ node }: Client): boolean {
  return node.state === NodeState.ACTIVE;
}

export function waitingStated(client: Client): RequestRecord[] {
  return client.demand !== null && isActive(client) ? client.demand.filter(({ wanted }) => wanted > 0) : [];
}

/** The engine serves requests after a gang, or with a lower priority, only when those before them are met. */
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

/** A framework with a stated demand is one user, with a queue in each tier. */
function ofStated(state: AllocatorState, client: Client): Shortage[] {
  return [...groupBy(openStated(client), tierOf)].flatMap(([tier, records]) => {
    const owner = client.framework.id;
    const queue = { key: `${owner} ${tier}`, client, user: null, owner, tier, classes: [] };
    const equal = groupBy(records, (record) => statedKeyOf(client, record));
    return [...equal.values()].map(([first]) => shortageOf(state, queue, null, first!));
  });
}

/** The jobs among the task classes that the pass has returned. Those that no agent could run are left out. */
function ofUnfit(state: AllocatorState, unfit: readonly TaskClass[]): Shortage[] {
  const { cache } = state.scheduler;
  const mayRun = (taskClass: TaskClass): boolean =>
    cache?.classes.get(taskClass.key) === taskClass &&
    isQueued(taskClass.sample) &&
    isActive(taskClass.client) &&
    isFeasible(cache, taskClass);

  return unfit.filter(mayRun).flatMap((taskClass) => ofClass(state, taskClass) ?? []);
}

/** What the last run has left waiting: the jobs that its pass has returned, and stated demand that is not met. */
export function allShortages(state: AllocatorState): Shortage[] {
  const { unfit, queues } = state.scheduler;
  const all = [...state.roles.values()].flatMap(({ clients }) => [...clients]);
  const stating = all.filter((client) => client.demand !== null && !queues.byClient.has(client));

  return [...ofUnfit(state, unfit), ...stating.flatMap((client) => ofStated(state, client))];
}

/** Those of one client, in the tiers above one. */
export function shortagesOf(state: AllocatorState, client: Client, aboveTier = -Infinity): Shortage[] {
  const { unfit, queues } = state.scheduler;
  if (!queues.byClient.has(client)) return ofStated(state, client).filter(({ queue }) => queue.tier > aboveTier);

  const own = unfit.filter((taskClass) => taskClass.client === client && taskClass.claimGroup.queue.tier > aboveTier);
  return ofUnfit(state, own);
}

/** A shortage of an earlier run as it is now; null if none of its tasks waits. */
export function renewed(state: AllocatorState, shortage: Shortage): Shortage | null {
  const { frameworkId, role, key, queue, taskClass, record } = shortage;
  if (state.frameworks.get(frameworkId)?.clients.get(role) !== queue.client || !isActive(queue.client)) return null;

  // A request moves to another task class when it begins or ceases to have rules for single agents.
  if (taskClass !== null)
    return ofClass(state, state.scheduler.cache?.classes.get(key)) ?? ofClass(state, entryOf(state, record)?.taskClass);

  const [first] = recordsOf(shortage, Infinity);
  return first === undefined ? null : shortageOf(state, queue, null, first);
}

/** Its requests in their order; of a queue only those that were submitted by a time. */
export function* recordsOf({ key, queue: { client }, taskClass }: Shortage, byMs: number): Generator<RequestRecord> {
  if (taskClass === null) {
    yield* waitingStated(client).filter((record) => statedKeyOf(client, record) === key);
    return;
  }

  for (const { record, sinceMs } of taskClass.entries) if (record.wanted > 0 && sinceMs <= byMs) yield record;
}

/**
 * How many of its tasks get room by a time because time limits end other tasks. That room counts only if it is theirs:
 * the first of them is promised its start, or belongs to a running array, which gets no promise.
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
    rows: [],
    count: Infinity,
    usesEstimates: false,
    isAllowed: any,
    isPreferred: any,
  };
  let tasks = 0;
  for (const row of scheduler.cache!.rows) {
    visitSlots(scheduler.cache!, search, row, byMs, (slot) => {
      if (slot.startMs > 0 && slot.startMs <= byMs) tasks += slot.tasks;
    });
  }
  return Math.max(tasks, Number(isPromised));
}
