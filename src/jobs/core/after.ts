/**
 * Chains of jobs. A follower runs once for each new set of results of its predecessors. It stores its own copy of each
 * result, its input, in the write that ends the predecessor, and marks it as used in the write that starts it. So the
 * rule holds across changes and new leaders, and after the predecessor is removed.
 */
import { ownValue } from '../../base/fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { Input, Inputs } from '../../protocol/stored/jobs.js';
import { countOf, isService } from './policies.js';
import {
  amend,
  type ControllerState,
  isBetweenRuns,
  isGivenUp,
  isOver,
  type Job,
  lastRunOf,
  latestSpecOf,
} from './state.js';

type Condition = NonNullable<JobSpec['after']>[string];

export const VERBS: Readonly<Record<Condition, string>> = {
  succeeded: 'succeed',
  failed: 'fail',
  ended: 'end',
  started: 'start',
};

export function predecessorsOf({ after = {} }: JobSpec): string[] {
  return Object.keys(after);
}

/** The jobs in `after` and in `afterInstances`. */
export function awaitedJobsOf(spec: JobSpec): string[] {
  return [...predecessorsOf(spec), ...(spec.afterInstances ?? []).map(({ job }) => job)];
}

/** The jobs that name this one in `after` or `afterInstances`. */
export function followersOf(state: ControllerState, { stored }: Job): Job[] {
  return [...(state.followers.get(stored.spec.name) ?? [])];
}

/** Has the conditions of a job checked at the end of this event, if it needs that. */
export function checkSoon({ uncheckedFollowers }: ControllerState, job: Job): void {
  const { afterInstances, stopIfUnmet } = job.stored.spec;
  if (afterInstances !== undefined || stopIfUnmet === true) uncheckedFollowers.add(job);
}

export function addFollower({ followers, jobs, changedDemand }: ControllerState, job: Job): void {
  for (const name of awaitedJobsOf(latestSpecOf(job))) {
    // The request of a job says whether others wait for its end.
    if (!followers.has(name) && jobs.has(name)) changedDemand.add(jobs.get(name)!);

    followers.set(name, (followers.get(name) ?? new Set<Job>()).add(job));
  }
}

export function removeFollower({ followers }: ControllerState, job: Job): void {
  for (const name of awaitedJobsOf(latestSpecOf(job))) {
    followers.get(name)?.delete(job);
    if (followers.get(name)?.size === 0) followers.delete(name);
  }
}

/** Whether a job has a schedule, or follows one, directly or not. A service ends a chain. */
export function isRecurring(state: ControllerState, spec: JobSpec): boolean {
  const specs = new Set([spec]);
  for (const each of specs) {
    if (each.schedule !== undefined) return true;
    if (isService(each)) continue;
    for (const name of predecessorsOf(each)) {
      const other = state.jobs.get(name);
      if (other !== undefined) specs.add(other.stored.spec);
    }
  }
  return false;
}

function isNameRecurring(state: ControllerState, name: string): boolean {
  const job = state.jobs.get(name);
  return job !== undefined && isRecurring(state, job.stored.spec);
}

/** Whether a job, or its latest run, has succeeded; null until that is known. One that a stop cut short has failed. */
export function resultOf(job: Job): boolean | null {
  const { spec, stopped } = job.stored;
  if (spec.schedule !== undefined) {
    // Followers may undo a run or clean up after it, so they wait while it may still succeed or be retried.
    const run = isBetweenRuns(job) && !isResultUnknown(job) ? lastRunOf(job) : undefined;
    return run === undefined ? null : run.state === 'SUCCEEDED';
  }
  if (!isOver(job) || (isService(spec) && stopped !== true)) return null;
  const { succeeded, failed } = job.counts;
  return failed === 0 && (stopped !== true || wasComplete(succeeded, countOf(spec)));
}

/** Whether an instance of the latest run was given up (lost-runs.ts). Its agent may still report a success. */
export function isResultUnknown({ stored, counts, instances }: Job): boolean {
  if (stored.spec.schedule === undefined || counts.failed === 0) return false;

  return [...instances.values()].some(isGivenUp);
}

/** Whether a stopped job counts as succeeded: the stop came after the success of all its instances. */
export function wasComplete(succeeded: number, count: number): boolean {
  return succeeded > 0 && succeeded >= count;
}

/** Whether all instances of a job have begun to run. */
function hasStarted({ counts, instances, isHeld }: Job): boolean {
  const { running, succeeded, failed } = counts;
  return !isHeld && instances.size > 0 && running + succeeded + failed === instances.size;
}

/** The result of a predecessor for a follower with this description. `started` is met before the end. */
function resultFor({ after = {} }: JobSpec, job: Job): boolean | null {
  const { name } = job.stored.spec;
  if (!Object.hasOwn(after, name)) return null;
  return resultOf(job) ?? (after[name] === 'started' && hasStarted(job) ? true : null);
}

/** The inputs for a description. `known`: those of the job so far; `keepsUsed`: a used result stays used. */
export function inputsFor(
  state: ControllerState,
  spec: JobSpec,
  known: Inputs | undefined,
  keepsUsed: boolean,
): Inputs | undefined {
  if (predecessorsOf(spec).length === 0) return undefined;
  const inputs: Record<string, Input> = {};
  for (const name of predecessorsOf(spec)) {
    const other = state.jobs.get(name);
    const input = ownValue(known, name);
    const succeeded = other === undefined ? (input?.succeeded ?? null) : resultFor(spec, other);
    if (succeeded !== null) inputs[name] = { succeeded, used: keepsUsed && input?.used === true };
  }
  return inputs;
}

export function allUsed(inputs: Inputs): Inputs {
  return Object.fromEntries(Object.entries(inputs).map(([name, { succeeded }]) => [name, { succeeded, used: true }]));
}

/** Copies the result of a job to the followers that wait for one, and returns them. */
export function passResult(state: ControllerState, job: Job): Job[] {
  const { name } = job.stored.spec;
  const informed: Job[] = [];
  for (const follower of resultOf(job) === null && !hasStarted(job) ? [] : followersOf(state, job)) {
    const { inputs } = follower.stored;
    const succeeded = ownValue(inputs, name) === undefined ? resultFor(latestSpecOf(follower), job) : null;
    if (succeeded === null) continue;
    amend(state, follower, { inputs: { ...inputs, [name]: { succeeded, used: false } } });
    informed.push(follower);
  }
  return informed;
}

export function isMet(condition: Condition, succeeded: boolean): boolean {
  return condition === 'ended' || condition === 'started' || (condition === 'succeeded') === succeeded;
}

/** The predecessor whose next result a follower needs: a set is new if each recurring predecessor has a new result. */
function staleInput(state: ControllerState, { stored: { spec, inputs } }: Job): string | undefined {
  const names = predecessorsOf(spec);
  const used = names.filter((name) => ownValue(inputs, name)?.used === true);
  return used.length === names.length ? used[0] : used.find((name) => isNameRecurring(state, name));
}

/** Whether a follower has a new result of all its predecessors, whatever its conditions say. */
export function hasNewSet(state: ControllerState, job: Job): boolean {
  const { spec, inputs } = job.stored;
  const isComplete = predecessorsOf(spec).every((name) => ownValue(inputs, name) !== undefined);
  return isComplete && staleInput(state, job) === undefined;
}

/** Whether a predecessor has begun a run since the follower started. */
export function hasNews({ stored: { spec, inputs } }: Job): boolean {
  return predecessorsOf(spec).some((name) => ownValue(inputs, name)?.used !== true);
}

/** The first condition of `after` that is not met; null if all are. */
export function unmetCondition(state: ControllerState, job: Job): string | null {
  for (const [name, condition] of Object.entries(latestSpecOf(job).after ?? {})) {
    const input = ownValue(job.stored.inputs, name);
    if (input !== undefined && isMet(condition, input.succeeded)) continue;
    if (!state.jobs.has(name)) {
      const result = input === undefined ? '' : `; it had ${input.succeeded ? 'succeeded' : 'failed'}`;
      return `waits for job ${name}, which no longer exists${result}`;
    }

    if (isResultUnknown(state.jobs.get(name)!)) {
      return `waits for job ${name} to ${VERBS[condition]}; an unreachable agent has the result of its last run`;
    }

    const hint = input?.succeeded === false ? `, which has failed: mete retry ${name}` : '';
    return `waits for job ${name} to ${VERBS[condition]}${hint}`;
  }
  return null;
}

/** What a job, or the next version of a service, waits for; null if it can start. */
export function obstacleFor(state: ControllerState, job: Job): string | null {
  const unmet = unmetCondition(state, job);
  if (unmet !== null || isService(job.stored.spec)) return unmet;
  const stale = staleInput(state, job);
  return stale === undefined ? null : `waits for the next run of job ${stale}`;
}

/** Why a waiting job cannot start unless a user acts: a one-time job in its `after` has ended in the wrong way. */
export function directBlockerOf(state: ControllerState, job: Job): string | null {
  for (const [name, condition] of Object.entries(latestSpecOf(job).after ?? {})) {
    const input = ownValue(job.stored.inputs, name);
    if (input === undefined && !state.jobs.has(name)) return `job ${name} no longer exists`;
    if (input === undefined || isMet(condition, input.succeeded) || isNameRecurring(state, name)) continue;
    return `job ${name} has ${input.succeeded ? 'succeeded' : 'failed'}`;
  }
  return null;
}

/**
 * The same for a job and for the predecessors that wait themselves, depth first. The results are kept until the next
 * event, so a list of all jobs walks a chain only once.
 */
export function blockerOf(state: ControllerState, job: Job): string | null {
  const known = (state.blockers ??= new Map<Job, string | null>());
  const path: Job[] = [];
  const unvisited = [{ each: job, depth: 0 }];

  while (unvisited.length > 0) {
    const { each, depth } = unvisited.pop()!;
    path.splice(depth, Infinity, each);
    const earlier = known.get(each);
    if (earlier === null) continue;

    const blocker = earlier ?? directBlockerOf(state, each);
    if (blocker !== null) {
      for (const follower of path) known.set(follower, blocker);
      return blocker;
    }

    known.set(each, null);
    for (const name of predecessorsOf(latestSpecOf(each)).reverse()) {
      const other = state.jobs.get(name);
      const isAwaited = other?.isHeld === true && ownValue(each.stored.inputs, name) === undefined;
      if (isAwaited) unvisited.push({ each: other, depth: depth + 1 });
    }
  }
  return null;
}
