/**
 * Keeps the waiting requests sorted as they come and go, in three nested levels. A user queue holds all requests of one
 * user and tier. Within it, a claim group holds the task classes that need the same agents. A task class holds requests
 * with the same shape.
 */
import { insertionPoint } from '../../../base/insertion-point.js';
import { sizeOfTask } from '../cluster/families.js';
import type { SchedulerCache, Entry, TaskClass, ClaimGroup, Shape, UserQueue } from '../model.js';
import { isBefore } from '../order.js';

const NO_AGENTS: ReadonlySet<string> = new Set();

/** The keys of the user queue, claim group and task class to which a request belongs. */
export interface ClassKeys {
  readonly user: string | null;
  readonly queue: string;
  readonly claimGroup: string;
  readonly taskClass: string;
}

function positionOf(taskClass: TaskClass): number {
  const head = taskClass.entries[0]!;
  return insertionPoint(taskClass.claimGroup.queue.classes, (other) => isBefore(other.entries[0]!, head));
}

/**
 * Applies `change` to a task class's entries, and moves the class to its sorted position in the user's queue. Returns
 * that index. A class that has become empty is removed from the queue, and the queue's length is returned.
 */
function changeEntries(taskClass: TaskClass, change: (entries: Entry[]) => void): number {
  const { entries, claimGroup } = taskClass;
  const { classes } = claimGroup.queue;
  if (entries.length > 0) classes.splice(positionOf(taskClass), 1);

  change(entries);
  if (entries.length === 0) return classes.length;

  const position = positionOf(taskClass);
  classes.splice(position, 0, taskClass);
  return position;
}

/**
 * Inserts an entry into its task class in sort order. A request that holds a claim always stays first, so that no other
 * request of the class overtakes it.
 */
function insert({ claimGroup: { claim } }: TaskClass, entries: Entry[], entry: Entry): void {
  const position = insertionPoint(entries, (other) => other === claim?.owner || isBefore(other, entry));
  entries.splice(claim?.owner === entry ? 0 : position, 0, entry);
}

function remove(entries: Entry[], entry: Entry): void {
  const [head] = entries;
  const position = head === entry ? 0 : insertionPoint(entries, (other) => other === head || isBefore(other, entry));
  entries.splice(position, 1);
}

function queueFor(cache: SchedulerCache, { client, tier }: Entry, keys: ClassKeys): UserQueue {
  const known = cache.queues.get(keys.queue);
  if (known !== undefined) return known;

  const queue = {
    key: keys.queue,
    client,
    user: keys.user,
    owner: JSON.stringify([client.index, keys.user]),
    tier,
    classes: [],
  };
  cache.queues.set(queue.key, queue);
  cache.queuesOf.set(client.role, (cache.queuesOf.get(client.role) ?? new Set<UserQueue>()).add(queue));
  return queue;
}

function claimGroupFor(cache: SchedulerCache, entry: Entry, keys: ClassKeys): ClaimGroup {
  const known = cache.claimGroups.get(keys.claimGroup);
  if (known !== undefined) return known;

  const claimGroup = { key: keys.claimGroup, queue: queueFor(cache, entry, keys), classes: 0, claim: null };
  cache.claimGroups.set(claimGroup.key, claimGroup);
  return claimGroup;
}

/**
 * Creates an empty task class. The shape's fields are copied one by one, because the scheduler's inner loop reads them,
 * and V8 reads objects made by a spread more slowly.
 */
function newClass(cache: SchedulerCache, key: string, claimGroup: ClaimGroup, shape: Shape): TaskClass {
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
    gangSize: shape.gangSize,
    maxPerAgent: shape.maxPerAgent,
    isService: shape.isService,
    isProtected: shape.isProtected,
    lacks: shape.lacks,
    quotaRole: shape.quotaRole,
    key,
    sizeKey: JSON.stringify([shape.kinds, shape.least]),
    size: sizeOfTask(cache, shape),
    claimGroup,
    entries: [],
    excluded: NO_AGENTS,
    avoided: NO_AGENTS,
    silent: NO_AGENTS,
    lastResorts: NO_AGENTS,
    mayAvoid: false,
    running: null,
    hasCapacity: null,
    needsFullSearch: true,
    search: null,
  };
}

/** Adds an entry to its task class, which is created if needed. REQUIRES: the entry is in no class. */
export function joinClass(cache: SchedulerCache, entry: Entry, keys: ClassKeys): TaskClass {
  const taskClass =
    cache.classes.get(keys.taskClass) ??
    newClass(cache, keys.taskClass, claimGroupFor(cache, entry, keys), entry.shape);
  if (taskClass.entries.length === 0) {
    cache.classes.set(taskClass.key, taskClass);
    taskClass.claimGroup.classes++;
  }

  entry.taskClass = taskClass;
  changeEntries(taskClass, (entries) => insert(taskClass, entries, entry));
  return taskClass;
}

/** Re-sorts a request that has gained or lost a claim. Returns the index of its class in the user's queue. */
export function reorder(entry: Entry): number {
  const taskClass = entry.taskClass!;
  return changeEntries(taskClass, (entries) => {
    remove(entries, entry);
    insert(taskClass, entries, entry);
  });
}

/**
 * Removes an entry from its task class. The class, its claim group and its user queue are each deleted if they become
 * empty. Returns the class's new index in the user queue, or the queue's length if the class was deleted.
 */
export function leaveClass(cache: SchedulerCache, entry: Entry): number {
  const taskClass = entry.taskClass!;
  entry.taskClass = null;
  const position = changeEntries(taskClass, (entries) => remove(entries, entry));
  if (taskClass.entries.length > 0) return position;

  const { claimGroup } = taskClass;
  const { queue } = claimGroup;
  cache.classes.delete(taskClass.key);
  if (--claimGroup.classes === 0) cache.claimGroups.delete(claimGroup.key);
  if (queue.classes.length > 0) return position;

  const ofRole = cache.queuesOf.get(queue.client.role)!;
  cache.queues.delete(queue.key);
  ofRole.delete(queue);
  if (ofRole.size === 0) cache.queuesOf.delete(queue.client.role);
  return position;
}
