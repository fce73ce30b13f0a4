/**
 * The places of services (law 8 of docs/run/queue.md). Only this file changes them; claims and preemption read them.
 *
 * A place belongs to an instance, which its latest task identifies. It begins when that task ends, and lasts as long as
 * the framework names the task. It does not matter whether the framework knows of the end, so a request that crosses an
 * end loses nothing. An open offer stands in for a place on its agent.
 */
import type { QueuedRecord, QueueFields } from './records.js';

type Places = Pick<QueueFields, 'keptOn' | 'keptFor'>;

/** Returns false if the agent has none left. */
function takeOne(counts: Map<string, number>, agentId: string): boolean {
  const left = counts.get(agentId) ?? 0;
  counts.set(agentId, left - 1);
  return left > 0;
}

/** The agent of each place whose resources are not in an offer. */
export function openPlaces({ queued: { keptOn }, offered }: QueuedRecord): readonly string[] {
  if (keptOn.length === 0) return keptOn;

  const left = new Map(offered);
  return keptOn.filter((agentId) => !takeOne(left, agentId));
}

/** `taskId` is null if the task leaves no place. A framework that names no tasks states its places itself. */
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
 * The places when a request is stated again. Those of the framework count only for ends that the scheduler has missed,
 * as before a failover. `launched`: the tasks that were launched since the last request, by agent.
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

  // An offer is for any instance. One that has started in the place of another leaves its own to that one.
  for (const [taskId, agentId] of places) {
    if (unused.length > 0 && takeOne(launched, agentId)) places.set(taskId, unused.pop()!);
  }
  return { keptOn: [...places.values()], keptFor: [...places.keys()] };
}
