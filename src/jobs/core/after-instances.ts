/**
 * The conditions of `afterInstances`. An instance is `blocked` until they are met. The registry has no entry for a
 * blocked instance and gets one at its release, so a new leader blocks exactly those that were blocked.
 */
import type { InstanceCondition } from '../../protocol/messages/job.js';
import { isMet, resultOf, VERBS } from './after.js';
import { hasIndex } from './policies.js';
import { type ControllerState, isGivenUp, type Job } from './state.js';

export interface Obstacle {
  readonly condition: InstanceCondition;
  /** What is waited for, such as `instance 3 of job sweep`. */
  readonly subject: string;
  /** Why the condition cannot be met unless a user acts; null if it can. */
  readonly blocker: string | null;
}

/** How far a predecessor has come, be it in the registry or in the archive. A result is null before the end. */
export interface Results {
  hasIndex(index: number): boolean;
  isRunning(index: number): boolean;
  ofIndex(index: number): boolean | null;
  ofJob(): boolean | null;
}

/** Whether an index has succeeded; null until its end is known. One that a stop cut short has failed. */
function resultOfIndex({ instances, stored }: Job, index: number): boolean | null {
  const instance = instances.get(index);
  if (instance !== undefined && isGivenUp(instance)) return null;

  const phase = instance?.phase;
  if (phase === 'succeeded') return true;

  const hasFailed = phase === undefined ? stored.stopped === true : phase === 'failed' || phase === 'stopped';
  return hasFailed ? false : null;
}

function resultsOf(job: Job): Results {
  return {
    hasIndex: (index) => hasIndex(job.stored.spec, index),
    isRunning: (index) => job.instances.get(index)?.phase === 'running',
    ofIndex: (index) => resultOfIndex(job, index),
    ofJob: () => resultOf(job),
  };
}

function obstacleIn({ jobs }: ControllerState, condition: InstanceCondition, index: number): Obstacle | null {
  const { job: name } = condition;
  const job = jobs.get(name);
  if (job === undefined) return { condition, subject: `job ${name}`, blocker: `job ${name} no longer exists` };

  return obstacleAmong(resultsOf(job), condition, index);
}

/** Null if the condition is met. A job that lacks the index counts as a whole. */
export function obstacleAmong(results: Results, condition: InstanceCondition, index: number): Obstacle | null {
  const { job: name, state = 'succeeded' } = condition;
  const isOwn = results.hasIndex(index);
  const subject = isOwn ? `instance ${index} of job ${name}` : `job ${name}`;
  const succeeded = isOwn ? results.ofIndex(index) : results.ofJob();
  if (succeeded === null) {
    const hasStarted = state === 'started' && results.isRunning(index);
    return hasStarted ? null : { condition, subject, blocker: null };
  }

  if (isMet(state, succeeded)) return null;
  return { condition, subject, blocker: `${subject} has ${succeeded ? 'succeeded' : 'failed'}` };
}

/** One that cannot be overcome takes precedence. */
function worstOf(obstacles: readonly (Obstacle | null)[]): Obstacle | null {
  const found = obstacles.filter((one) => one !== null);
  return found.find(({ blocker }) => blocker !== null) ?? found[0] ?? null;
}

/** What all instances of a job wait for. */
export function commonObstacleOf(state: ControllerState, { stored }: Job): Obstacle | null {
  const { afterInstances = [] } = stored.spec;
  return worstOf(afterInstances.map((one) => (one.index === undefined ? null : obstacleIn(state, one, one.index))));
}

/** Returns a function that finds what an index of the job waits for. It is valid until another job changes. */
export function obstaclesOf(state: ControllerState, job: Job): (index: number) => Obstacle | null {
  const common = commonObstacleOf(state, job);
  const corresponding = (job.stored.spec.afterInstances ?? []).filter(({ index }) => index === undefined);
  return (index) => worstOf([common, ...corresponding.map((one) => obstacleIn(state, one, index))]);
}

/** What the blocked instances of a job wait for. It has a `blocker` only if none of them can start. */
export function blockedBy(state: ControllerState, job: Job): Obstacle | null {
  if (job.counts.blocked === 0) return null;

  const obstacleOf = obstaclesOf(state, job);
  let first: Obstacle | null = null;
  for (const { phase, index } of job.instances.values()) {
    const obstacle = phase === 'blocked' ? obstacleOf(index) : null;
    if (obstacle?.blocker === null) return obstacle;
    first ??= obstacle;
  }
  return first;
}

export function describeObstacle({ condition: { state = 'succeeded' }, subject, blocker }: Obstacle): string {
  return `waits for ${subject} to ${VERBS[state]}${blocker === null ? '' : `, but ${blocker}`}`;
}
