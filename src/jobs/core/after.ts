/** Jobs that start after others have ended. */
import type { JobSpec } from '../../protocol/messages/job.js';
import { isService } from './policies.js';
import { type ControllerState, isBetweenRuns, isOver, type Job, lastRunOf } from './state.js';

type Condition = NonNullable<JobSpec['after']>[string];

const ADVICE: Readonly<Record<Condition, string>> = {
  succeeded: 'succeed',
  failed: 'fail',
  ended: 'end',
};

/** Whether a job, or its latest run, has succeeded; null if it has not ended. A stopped job counts as failed. */
function hasSucceeded(job: Job): boolean | null {
  const { spec, stopped } = job.stored;
  if (isOver(job)) return stopped !== true && !isService(spec) && job.counts.failed === 0;
  const run = isBetweenRuns(job) ? lastRunOf(job) : undefined;
  return run === undefined ? null : run.state === 'SUCCEEDED';
}

/** What a job waits for; null if it can start. */
export function obstacleFor(state: ControllerState, { stored }: Job): string | null {
  for (const [name, condition] of Object.entries(stored.spec.after ?? {})) {
    const other = state.jobs.get(name);
    if (other === undefined) return `job ${name} does not exist`;
    const isSuccess = hasSucceeded(other);
    if (isSuccess !== null && (condition === 'ended' || (condition === 'succeeded') === isSuccess)) continue;
    const hint = isSuccess === false && condition === 'succeeded' ? `, which has failed: mete retry ${name}` : '';
    return `waits for job ${name} to ${ADVICE[condition]}${hint}`;
  }
  return null;
}

/** These jobs, and those that come after them, directly or not. Services and stopped jobs end a chain. */
export function followersOf({ jobs }: ControllerState, first: readonly Job[]): Set<Job> {
  const successors = new Map<string, Job[]>();
  for (const job of jobs.values()) {
    const { spec, stopped } = job.stored;
    if (spec.after === undefined || stopped === true || isService(spec)) continue;
    for (const name of Object.keys(spec.after)) {
      if (successors.get(name)?.push(job) === undefined) successors.set(name, [job]);
    }
  }
  const found = new Set(first);
  for (const { stored } of found) for (const job of successors.get(stored.spec.name) ?? []) found.add(job);
  return found;
}
