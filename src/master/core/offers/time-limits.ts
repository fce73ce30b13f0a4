/**
 * Sets the time limits of tasks, and reports their deadlines to the allocator. The scheduler relies on them to promise
 * start times to waiting requests (docs/run/plan.md).
 *
 * If a request has a duration, its tasks get that as `max_completion_time`. A backfilled task, which runs on resources
 * kept for a waiting request, must also end before that request is due to start.
 */
import type { OfferPart } from '../../../allocator/demand/answered-offers.js';
import type { HeldResources } from '../../../allocator/model.js';
import { requestOfTask } from '../../../allocator/scheduler/requests/records.js';
import type { ReportedTask } from '../../../protocol/messages/agent.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, MasterState, Offer, Task } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import type { Acceptance } from './acceptance.js';

/**
 * The time limit for tasks launched on these offers; Infinity if there is none. Each offer may be for a request with a
 * different duration, and an ACCEPT does not say which task uses which offer. So all tasks get the longest duration. If
 * there are backfill offers, the tasks must also end by the earliest of their deadlines (`untilMs`).
 */
export function limitOf(offers: readonly Offer[], nowMs: number): number {
  let longestMs = 0;
  let untilMs = Infinity;
  for (const { planned } of offers) {
    longestMs = Math.max(longestMs, planned?.durationMs ?? Infinity);
    untilMs = Math.min(untilMs, planned?.untilMs ?? Infinity);
  }
  return Math.min(longestMs, Math.max(1, untilMs - nowMs));
}

/**
 * Caps the tasks' time limits at the limit of their offers. Tasks that have a limit are added to `acceptance.limited`,
 * so that their deadlines can be reported after the launch.
 */
export function withLimits(acceptance: Acceptance, tasks: readonly TaskInfo[]): readonly TaskInfo[] {
  const { limitMs, limited, framework } = acceptance;
  const result =
    limitMs === Infinity
      ? tasks
      : tasks.map((task) => {
          return { ...task, maxCompletionTimeMs: Math.min(limitMs, task.maxCompletionTimeMs ?? Infinity) };
        });
  for (const task of result) {
    if (task.maxCompletionTimeMs !== undefined && !framework.tasks.has(task.taskId)) limited.push(task);
  }
  return result;
}

/**
 * After an ACCEPT, divides `unused` into the parts that came from each of the scheduler's offers (`planned`: those for
 * jobs, or for requests with a duration), and the rest. What was used of the former gets their latest end.
 */
export function splitUnused({ allocator }: MasterState, { planned }: Acceptance, unused: Resources): OfferPart[] {
  const lastMs = lastEndOf(planned);
  const parts: OfferPart[] = [];
  let rest = unused;
  for (const offer of [...planned].reverse()) {
    const used = offer.resources.minus(rest);
    const resources = offer.resources.minus(used);
    rest = rest.minus(resources);
    if (!resources.isEmpty) parts.push({ resources, planned: offer.planned });
    if (offer.planned!.endMs < lastMs) allocator.moveEnd({ ...offer, resources: used }, offer.planned!.endMs, lastMs);
  }
  return rest.isEmpty ? parts : [...parts, { resources: rest }];
}

function lastEndOf(planned: readonly Offer[]): number {
  return planned.length === 0 ? Infinity : Math.max(...planned.map((offer) => offer.planned!.endMs));
}

/**
 * Records in the allocator the deadline of each launched task with a time limit. Until now, the allocator
 * has assumed one end time for everything in the offers (`offeredMs`). That time still applies to the resources of
 * executors, which have no time limit.
 */
export function reportEnds(state: MasterState, { framework, agent, planned, limited }: Acceptance): void {
  const offeredMs = lastEndOf(planned);
  for (const { taskId, maxCompletionTimeMs } of limited) {
    const task = framework.tasks.get(taskId);
    const endMs = state.nowMs + maxCompletionTimeMs!;
    if (task?.agent !== agent || task.latestEndMs !== undefined || !Number.isFinite(endMs)) continue;
    task.latestEndMs = endMs;
    if (endMs !== offeredMs) state.allocator.moveEnd(heldBy(task), offeredMs, endMs);
  }
}

/**
 * Restores task deadlines in the allocator from an agent's report, for example after a failover.
 * REQUIRES: the allocator already counts the resources of these tasks.
 */
export function recoverEnds(state: MasterState, agent: Agent, reported: readonly ReportedTask[]): void {
  for (const { frameworkId, taskId, limitMs: launchedMs = Infinity } of reported) {
    const task = state.frameworks.get(frameworkId)?.tasks.get(taskId);
    if (task?.agent !== agent || task.latestEndMs !== undefined || hasReleasedResources(task.state)) continue;

    const { movedLimits } = task.framework;
    const limitMs = movedLimits.size === 0 ? launchedMs : (movedLimits.get(requestOfTask(task.name)) ?? launchedMs);
    if (!Number.isFinite(limitMs) || limitMs < 0) continue;

    task.latestEndMs = task.startedMs + limitMs;
    state.allocator.moveEnd(heldBy(task), Infinity, task.latestEndMs);
  }
}

/**
 * Changes the time limit of a job's running tasks, including tasks that agents report later. Infinity removes the
 * limit.
 */
export function moveLimits(state: MasterState, framework: Framework, job: string, limitMs: number): void {
  const { info, tasks, movedLimits } = framework;
  if (info.runsJobs !== true || movedLimits.get(job) === limitMs) return;

  movedLimits.set(job, limitMs);
  for (const task of tasks.values()) {
    if (requestOfTask(task.name) !== job || task.agent === null || hasReleasedResources(task.state)) continue;

    const endMs = task.startedMs + limitMs;
    state.allocator.moveEnd(heldBy(task), task.latestEndMs ?? Infinity, endMs);
    task.latestEndMs = endMs === Infinity ? undefined : endMs;
  }
}

/**
 * Removes a task's deadline from the scheduler. For a job's task, also notifies the job queue that the task no longer
 * runs. Call it before the task's resources are released. `hasEnded` is true if the task has reached a terminal state.
 */
export function forgetEnd(state: MasterState, task: Task, hasEnded = false): void {
  const { framework, name, role, kill } = task;
  if (framework.usesQueue) {
    // When a service instance ends, its resources may be kept for its restart. Do not keep them if the task is only
    // unreachable (it may return), or was preempted (the resources go to the preemptor).
    const leavesPlace = hasEnded && kill?.preemption === undefined;
    state.allocator.queue.taskEnded(
      { frameworkId: framework.id, role },
      name,
      task.agentId,
      leavesPlace ? task.id : null,
    );
  }
  if (task.latestEndMs === undefined) return;
  state.allocator.moveEnd(heldBy(task), task.latestEndMs, Infinity);
  task.latestEndMs = undefined;
}

export function heldBy({ framework, agentId, role, resources }: Task): HeldResources {
  return { frameworkId: framework.id, agentId, role, resources };
}
