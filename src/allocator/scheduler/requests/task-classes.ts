/** Groups waiting requests into task classes, claim groups and user queues, and keeps these sorted incrementally. */
import { insertionPoint } from '../../../base/insertion-point.js';
import type { SchedulerCache, Entry, TaskClass, ClaimGroup, Shape, UserQueue } from '../model.js';
import { isBefore } from '../order.js';

const NO_AGENTS: ReadonlySet<string> = new Set();

/** The keys of the user queue, claim group and task class to which a request belongs. */
export interface ClassKeys {
  readonly user: string | null;
  readonly queue: string;
  readonly claimGroup: string;
  readonly lane: string;
}

function positionOf(lane: TaskClass): number {
  const head = lane.entries[0]!;
  return insertionPoint(lane.claimGroup.queue.lanes, (other) => isBefore(other.entries[0]!, head));
}

/** Applies `change` to the entries of a class, and re-sorts the class in its user's queue. Returns its new index. */
function changeEntries(lane: TaskClass, change: (entries: Entry[]) => void): number {
  const { entries, claimGroup } = lane;
  const { lanes } = claimGroup.queue;
  if (entries.length > 0) lanes.splice(positionOf(lane), 1);

  change(entries);
  if (entries.length === 0) return lanes.length;

  const position = positionOf(lane);
  lanes.splice(position, 0, lane);
  return position;
}

/** Inserts an entry in sort order. The holder of the claim stays first, so an equal request cannot take its start. */
function insert({ claimGroup: { claim } }: TaskClass, entries: Entry[], entry: Entry): void {
  const position = insertionPoint(entries, (other) => other === claim?.owner || isBefore(other, entry));
  entries.splice(claim?.owner === entry ? 0 : position, 0, entry);
}

function remove(entries: Entry[], entry: Entry): void {
  const [head] = entries;
  const position = head === entry ? 0 : insertionPoint(entries, (other) => other === head || isBefore(other, entry));
  entries.splice(position, 1);
}

function queueFor(board: SchedulerCache, { client, tier }: Entry, keys: ClassKeys): UserQueue {
  const known = board.queues.get(keys.queue);
  if (known !== undefined) return known;

  const queue = {
    key: keys.queue,
    client,
    user: keys.user,
    owner: JSON.stringify([client.index, keys.user]),
    tier,
    lanes: [],
  };
  board.queues.set(queue.key, queue);
  board.queuesOf.set(client.role, (board.queuesOf.get(client.role) ?? new Set<UserQueue>()).add(queue));
  return queue;
}

function claimGroupFor(board: SchedulerCache, entry: Entry, keys: ClassKeys): ClaimGroup {
  const known = board.claimGroups.get(keys.claimGroup);
  if (known !== undefined) return known;

  const claimGroup = { key: keys.claimGroup, queue: queueFor(board, entry, keys), lanes: 0, claim: null };
  board.claimGroups.set(claimGroup.key, claimGroup);
  return claimGroup;
}

/** Copies the fields one by one: objects made by a spread are slow to read in V8, and the inner loop reads these. */
function newClass(key: string, claimGroup: ClaimGroup, shape: Shape): TaskClass {
  return {
    client: shape.client,
    sample: shape.sample,
    kinds: shape.kinds,
    amounts: shape.amounts,
    least: shape.least,
    layout: shape.layout,
    gpuModel: shape.gpuModel,
    ports: shape.ports,
    durationMs: shape.durationMs,
    together: shape.together,
    maxPerAgent: shape.maxPerAgent,
    isService: shape.isService,
    isProtected: shape.isProtected,
    lacks: shape.lacks,
    quotaRole: shape.quotaRole,
    key,
    sizeKey: JSON.stringify([shape.kinds, shape.least]),
    claimGroup,
    entries: [],
    excluded: NO_AGENTS,
    avoided: NO_AGENTS,
    mayAvoid: false,
    running: null,
    hasRoom: null,
    needsFullSearch: true,
    search: null,
  };
}

/** Adds an entry to its task class, which is created if needed. REQUIRES: the entry is in no class. */
export function joinClass(board: SchedulerCache, entry: Entry, keys: ClassKeys): TaskClass {
  const lane = board.lanes.get(keys.lane) ?? newClass(keys.lane, claimGroupFor(board, entry, keys), entry.shape);
  if (lane.entries.length === 0) {
    board.lanes.set(lane.key, lane);
    lane.claimGroup.lanes++;
  }

  entry.lane = lane;
  changeEntries(lane, (entries) => insert(lane, entries, entry));
  return lane;
}

/** Re-sorts a request that has gained or lost a claim. Returns the index of its class in the user's queue. */
export function reorder(entry: Entry): number {
  const lane = entry.lane!;
  return changeEntries(lane, (entries) => {
    remove(entries, entry);
    insert(lane, entries, entry);
  });
}

/** Removes an entry from its class, and drops groups that become empty. Returns the class's new index in its queue. */
export function leaveClass(board: SchedulerCache, entry: Entry): number {
  const lane = entry.lane!;
  entry.lane = null;
  const position = changeEntries(lane, (entries) => remove(entries, entry));
  if (lane.entries.length > 0) return position;

  const { claimGroup } = lane;
  const { queue } = claimGroup;
  board.lanes.delete(lane.key);
  if (--claimGroup.lanes === 0) board.claimGroups.delete(claimGroup.key);
  if (queue.lanes.length > 0) return position;

  const ofRole = board.queuesOf.get(queue.client.role)!;
  board.queues.delete(queue.key);
  ofRole.delete(queue);
  if (ofRole.size === 0) board.queuesOf.delete(queue.client.role);
  return position;
}
