/**
 * Estimates when running tasks without a time limit will end, so that the scheduler can plan with them. For a task that
 * has run for 10 minutes, the estimate is the median run time of similar tasks that ran at least that long. There is no
 * estimate if few tasks of the role have ended, or if the task is expected to run for very long.
 */
import type { ExpectedEnd } from '../../../allocator/model.js';
import { heldBy } from '../offers/time-limits.js';
import type { Executor, Framework, MasterState, Task } from '../state.js';
import { hasReleasedResources } from '../usage.js';
import { endOf, startOf, wasPreempted } from './cluster.js';
import { TaskLengths } from './task-lengths.js';

/** Estimates are recomputed after this time, plus a millisecond for each running task. */
const RENEW_MS = 5_000;

/** End times are estimated only for roles in which at least this many tasks have finished. */
const LEAST_ENDED = 3;
/** The estimates use at most this many recently finished tasks of each framework. */
const MOST_ENDED = 200;

/**
 * A task gets no estimated end if it is expected to run longer than this. The scheduler may keep resources idle until
 * an estimated end, and a guess does not justify such a long wait.
 */
const LONGEST_MS = 3_600_000;

/**
 * Sends the allocator new estimates of when running tasks will end. Does so only if the previous estimates have
 * expired, and some request with a duration is waiting.
 */
export function renewExpectedEnds(state: MasterState): void {
  const { allocator, nowMs } = state;
  if (state.scheduled.expectEndsAtMs > nowMs || !allocator.isPlanning) return;

  // Make no estimates for the tasks of jobs (`usesQueue`). A request that waits for a job's task without a time limit
  // still gets a claim, but the claim's start time is unknown.
  const running = [...state.frameworks.values()]
    .flatMap(({ tasks, usesQueue }) => (usesQueue ? [] : [...tasks.values()]))
    .filter((task) => task.latestEndMs === undefined && !hasReleasedResources(task.state));
  state.scheduled.expectEndsAtMs = nowMs + RENEW_MS + running.length;
  allocator.expectEnds(running.length === 0 ? [] : expectedEnds(state, running));
}

function expectedEnds(state: MasterState, running: readonly Task[]): ExpectedEnd[] {
  const { nowMs } = state;
  const lengths = new Lengths();
  for (const { completedTasks } of [...state.frameworks.values(), ...state.completedFrameworks.values()]) {
    for (const task of completedTasks.toArray().slice(-MOST_ENDED)) {
      const lengthMs = (endOf(task) ?? NaN) - (startOf(task) ?? NaN);
      if (lengthMs >= 0) lengths.of(task).observe(0, lengthMs, !wasPreempted(task));
    }
  }
  const ageOf = (task: Task): number => Math.max(0, nowMs - (startOf(task) ?? nowMs));
  for (const task of running) lengths.of(task).observe(0, ageOf(task), false);
  const ends: ExpectedEnd[] = [];
  const executors = new Map<Executor, number>();
  for (const task of running) {
    const restMs = lengths.endedIn(task.role) < LEAST_ENDED ? Infinity : lengths.restOf(task, ageOf(task));
    const endMs = restMs <= LONGEST_MS ? nowMs + restMs : Infinity;
    if (endMs < Infinity) ends.push({ ...heldBy(task), endMs });
    const executor = task.executorId === null ? undefined : executorOf(task);
    if (executor !== undefined) executors.set(executor, Math.max(endMs, executors.get(executor) ?? 0));
  }
  for (const [{ framework, agent, role, resources }, endMs] of executors) {
    if (endMs < Infinity) ends.push({ frameworkId: framework.id, agentId: agent.id, role, resources, endMs });
  }
  return ends;
}

function executorOf({ agent, framework, executorId }: Task): Executor | undefined {
  return agent?.executors.get(framework.id)?.get(executorId!);
}

/** The run-time distributions of each role, and of each framework within it. */
class Lengths {
  private readonly roles = new Map<string, { all: TaskLengths; frameworks: Map<Framework, TaskLengths> }>();

  of({ role, framework }: Task): TaskLengths {
    let tables = this.roles.get(role);
    if (tables === undefined) this.roles.set(role, (tables = { all: new TaskLengths(), frameworks: new Map() }));
    // A framework with a single task, such as `mete execute`, just uses the run-time distribution of its role.
    if (framework.tasks.size <= 1 && framework.counters.offersAccepted <= 1) return tables.all;
    let own = tables.frameworks.get(framework);
    if (own === undefined) tables.frameworks.set(framework, (own = new TaskLengths(tables.all)));
    return own;
  }

  endedIn(role: string): number {
    return this.roles.get(role)!.all.ended;
  }

  /** The median remaining run time. It is rounded up to seconds, so that floating-point noise cannot change a plan. */
  restOf(task: Task, ageMs: number): number {
    return 1000 * Math.ceil((this.of(task).endOf(ageMs, 0.5) - ageMs) / 1000);
  }
}
