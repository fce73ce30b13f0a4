/**
 * Time limits of tasks, for the plan (docs/run/plan.md). Tasks on a planned offer get the stated duration as their
 * `max_completion_time`, and in a lent gap at most its end. The allocator learns the latest end of each task with one.
 */
import type { Filters, HeldResources } from '../../../allocator/model.js';
import { requestOfTask } from '../../../allocator/scheduler/requests/records.js';
import type { ReportedTask } from '../../../protocol/messages/agent.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Resources } from '../../../resources/resources.js';
import type { Agent, Framework, MasterState, Offer, Task } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import type { Acceptance } from './acceptance.js';

/** The limit of tasks on these offers; Infinity: none. It is not known which task is for which of them. */
export function limitOf(offers: readonly Offer[], nowMs: number): number {
  let longestMs = 0;
  let untilMs = Infinity;
  for (const { planned } of offers) {
    longestMs = Math.max(longestMs, planned?.durationMs ?? Infinity);
    untilMs = Math.min(untilMs, planned?.untilMs ?? Infinity);
  }
  return Math.min(longestMs, Math.max(1, untilMs - nowMs));
}

/** The tasks with the limit of their offers. Notes those that have a limit, before they are launched. */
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

/** Returns what planned offers have contributed to the unused resources, and gives the rest. */
export function returnPlanned(
  { allocator }: MasterState,
  { planned }: Acceptance,
  unused: Resources,
  filters: Filters,
): Resources {
  const lastMs = lastEndOf(planned);
  let rest = unused;
  for (const offer of [...planned].reverse()) {
    const used = offer.resources.minus(rest);
    const resources = offer.resources.minus(used);
    rest = rest.minus(resources);
    if (!resources.isEmpty) allocator.recoverOffers([{ ...offer, resources }], filters);
    if (offer.planned!.endMs < lastMs) allocator.moveEnd({ ...offer, resources: used }, offer.planned!.endMs, lastMs);
  }
  return rest;
}

function lastEndOf(planned: readonly Offer[]): number {
  return planned.length === 0 ? Infinity : Math.max(...planned.map((offer) => offer.planned!.endMs));
}

/** Reports the latest ends of the launched tasks. An executor keeps the end of its offer. */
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

/** The same for tasks that an agent has reported, as after a failover. REQUIRES: the allocator has their resources. */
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

/** The tasks of a job get another limit while they run, also those that agents report later. Infinity: none. */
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

/** Before the resources of a task are released. */
export function forgetEnd(state: MasterState, task: Task, hasEnded = false): void {
  const { framework, name, role, kill } = task;
  if (framework.usesQueue) {
    // An unreachable task may return, and the place of a victim goes to its preemptor.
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
