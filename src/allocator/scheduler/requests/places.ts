/**
 * When an instance of a job ends and will restart, its resources are kept free for it. They are called its **place**
 * (docs/run/queue.md, law 8). Only this file changes places; claims and preemption read them.
 *
 * A place is recorded under the id of the task that ended. It lasts as long as the framework's request lists that task,
 * even as still running: the framework may have sent an update before it heard of the task's end. While the job has an
 * unanswered offer on the same agent, that offer holds the resources instead.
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
 * Adds a task that has just ended to the list of those whose resources are kept for a restart. Returns the new list.
 *
 * If the framework tracks this by task id (`keptFor` is set), the task is added only if its id is in `runningTasks`.
 * Otherwise every task is added, and stays until the framework's next update replaces the list.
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
 * Decides where resources stay kept for restarts when a framework updates its request. The scheduler (`former`) and the
 * framework (`stated`) each name an agent for every ended task. The scheduler's entry wins; the framework's fills gaps,
 * for example after a failover. `launched` counts the launches since the last update, by agent.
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

  // The framework may use an offer for any of its instances. If it has restarted instance A on the agent that was kept
  // for instance B, swap the two: B now gets the agent that was kept for A.
  for (const [taskId, agentId] of places) {
    if (unused.length > 0 && takeOne(launched, agentId)) places.set(taskId, unused.pop()!);
  }
  return { keptOn: [...places.values()], keptFor: [...places.keys()] };
}
