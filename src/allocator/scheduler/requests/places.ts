/**
 * When a job's instance ends and will restart, its resources are kept free. These resources are the instance's
 * **place** (docs/run/queue.md, law 8). Only this file changes places. The code for claims and preemption reads them.
 *
 * The job controller sends the ids of a job's running and restarting tasks with each request. A place belongs to the id
 * of the ended task, and lasts as long as the controller sends that id in either list. While the job has an unanswered
 * offer on the same agent, that offer holds the resources instead.
 */
import type { QueuedRecord, QueueFields } from './records.js';

type Places = Pick<QueueFields, 'keptOn' | 'keptFor'>;

/** Decrements an agent's count. Returns whether the count was positive beforehand. */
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
 * Keeps an ended task's resources for its restart, by adding its agent to `keptOn`. Returns the updated fields.
 *
 * If the framework tracks restarts by task id (`keptFor` is set), only tasks in `runningTasks` qualify. Otherwise every
 * task qualifies, and its agent stays in the list until the framework's next update.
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
