/** What happens when a job or one of its runs has ended: it is recorded and notified, and its followers start. */
import { checkSoon, followersOf, isRecurring, passResult } from './after.js';
import type { ControllerEffects } from './events.js';
import { removeJob, startIfDue } from './lifecycle.js';
import { notify } from './notify.js';
import { isService } from './policies.js';
import { waitIfOvertaken } from './runs.js';
import { changeRun } from './schedule.js';
import { amend, type ControllerState, isBetweenRuns, isIdle, type Job, timeOfDayMs } from './state.js';
import { failureIn } from './view.js';

const RUN_STATES = { succeeded: 'SUCCEEDED', failed: 'FAILED', stopped: 'STOPPED' } as const;

/** One-time jobs that have ended are kept up to this number; then the oldest ones are removed. */
const MAX_ENDED_JOBS = 1000;

export function handleEnds(state: ControllerState, effects: ControllerEffects): void {
  for (const job of state.touched) {
    if (isIdle(job) || state.jobs.get(job.stored.spec.name) !== job) continue;
    for (const follower of passResult(state, job)) startIfDue(state, follower, effects);
  }
  // The set grows meanwhile: a follower without instances ends at once.
  for (const job of state.ending) {
    state.ending.delete(job);
    if (!isIdle(job) || state.jobs.get(job.stored.spec.name) !== job) continue;
    recordEnd(state, job);
    for (const follower of followersOf(state, job)) checkSoon(state, follower);
    for (const follower of passResult(state, job)) startIfDue(state, follower, effects);
    const { spec } = job.stored;
    if (isService(spec) || spec.schedule !== undefined) continue;
    state.ended.delete(job);
    state.ended.add(job);
    if (waitIfOvertaken(state, job)) startIfDue(state, job, effects);
  }
  removeOldest(state);
}

export function recordEnd(state: ControllerState, job: Job): void {
  const { spec, stopped, isEndNotified } = job.stored;
  if (isBetweenRuns(job) || (isService(spec) && stopped !== true)) return;
  const end = stopped === true ? 'stopped' : job.counts.failed > 0 ? 'failed' : 'succeeded';
  const message = failureIn(job);
  if (spec.schedule !== undefined) {
    const details = { state: RUN_STATES[end], endedMs: timeOfDayMs(state), ...(message === '' ? {} : { message }) };
    changeRun(state, job, (run) => ({ ...run, ...details }));
    if (end === 'succeeded') amend(state, job, { wasHealthy: true });
  } else if (spec.notify === undefined || isEndNotified === true) return;
  else amend(state, job, { isEndNotified: true });
  notify(state, job, end, message);
}

/** A job that stays leaves the list, and enters it again when it ends or loses a follower. */
function removeOldest(state: ControllerState): void {
  // This runs after each event, and the first step through a Set passes all members that were deleted before it.
  if (state.ended.size <= MAX_ENDED_JOBS) return;

  for (const job of state.ended) {
    if (state.ended.size <= MAX_ENDED_JOBS) return;
    if (job.stored.notifications !== undefined) continue;
    state.ended.delete(job);
    if (isDisposable(state, job)) removeJob(state, job);
  }
}

/** Whether nothing needs a job of `state.ended` any more. */
export function isDisposable(state: ControllerState, job: Job): boolean {
  const { spec, volumes, notifications } = job.stored;
  const isNeeded = followersOf(state, job).length > 0 || volumes !== undefined || isRecurring(state, spec);
  return isIdle(job) && !isNeeded && notifications === undefined;
}
