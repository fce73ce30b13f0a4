/**
 * When a job's instance ends and will restart, its resources are kept free. These resources are the instance's
 * **place** (docs/run/queue.md, law 8). Only this file changes places. The code for claims and preemption reads them.
 *
 * A place is identified by the id of the ended task. Each update of a request lists the task ids that the job
 * controller regards as running (`runningTasks`) or restarting (`keptFor`). The place ends when its id is in neither
 * list. While the job has an unanswered offer on the place's agent, the offer holds the resources instead of the place.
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
 * Returns a request's places after one of its tasks has ended. The task may add a place on its agent, for its restart.
 *
 * If the framework tracks restarts by task id (`keptFor` is set), only a task listed in `runningTasks` gets a place.
 * Otherwise every task gets a place, which lasts until the framework next updates the request.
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
 * Returns a request's places after the framework has updated the request. It merges the places that the scheduler had
 * (`former`) with the places in the update (`stated`). If both name an agent for a task, `former` wins. `stated` adds
 * the places that the scheduler lacks, for example after a failover. `launched` counts the request's launches since the
 * previous update, by agent id.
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
