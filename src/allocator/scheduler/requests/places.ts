/**
 * Places: the resources that are kept for an ended instance of a job until it restarts (docs/run/queue.md, law 8). Only
 * this file changes them; claims and preemption read them.
 *
 * A place is identified by the instance's latest task. The place begins when that task ends, and lasts as long as the
 * framework's request lists the task, as running or as ended. So the place survives an update that the framework sent
 * before it heard of the task's end. While an offer on the same agent is unanswered, that offer holds the resources
 * instead.
 */
import type { QueuedRecord, QueueFields } from './records.js';

type Places = Pick<QueueFields, 'keptOn' | 'keptFor'>;

/** Decrements the count of an agent. Returns false if it was not positive. */
function takeOne(counts: Map<string, number>, agentId: string): boolean {
  const left = counts.get(agentId) ?? 0;
  counts.set(agentId, left - 1);
  return left > 0;
}

/**
 * The agents on which resources must be kept for restarts, with one element for each instance. An instance is left out
 * if an offer on that agent already holds its resources.
 */
export function openPlaces({ queued: { keptOn }, offered }: QueuedRecord): readonly string[] {
  if (keptOn.length === 0) return keptOn;

  const left = new Map(offered);
  return keptOn.filter((agentId) => !takeOne(left, agentId));
}

/**
 * Returns the request's places (resources kept for restarts), with one added for a task that has just ended.
 *
 * If the framework tracks places by task id (`keptFor`), only tasks in `runningTasks` get a place, and a null `taskId`
 * gets none. Otherwise every task gets a place, until the framework's next update replaces the list.
 */
export function placesAfterEnd(
  { keptOn, keptFor, runningTasks }: QueueFields,
  taskId: string | null,
  agentId: string,
): Places {
  if (keptFor === undefined) return { keptOn: [...keptOn, agentId] };
  if (taskId === null || runningTasks?.includes(taskId) !== true) return { keptOn, keptFor };

  return { keptOn: [...keptOn, agentId], keptFor: [...keptFor, taskId] };
}

/**
 * Merges two lists of places (resources kept for restarts): the scheduler's own (`former`), and the list in the
 * framework's updated request (`stated`). The framework's entry for a task is used only if the scheduler has none, for
 * example after a failover. `launched` counts the launches since the last update, by agent.
 */
export function placesAfterRequest(former: Places, stated: QueueFields, launched: Map<string, number>): Places {
  const { keptOn, keptFor = [], runningTasks = [] } = stated;
  const named = new Set([...runningTasks, ...keptFor]);
  const places = new Map(keptFor.map((taskId, at) => [taskId, keptOn[at]!]));
  const unused: string[] = [];

  for (const [at, taskId] of (former.keptFor ?? []).entries()) {
    const agentId = former.keptOn[at]!;
    if (named.has(taskId)) places.set(taskId, agentId);
    else if (!takeOne(launched, agentId)) unused.push(agentId);
  }

  // An offer is not tied to one instance. If instance A was launched on the resources kept for instance B, then B gets
  // the resources that were kept for A.
  for (const [taskId, agentId] of places) {
    if (unused.length > 0 && takeOne(launched, agentId)) places.set(taskId, unused.pop()!);
  }
  return { keptOn: [...places.values()], keptFor: [...places.keys()] };
}
