/** The beginning of a run of a job: its instances start afresh, and its followers wait for its new result. */
import { ownValue } from '../../base/fields.js';
import { allUsed, followersOf, hasNews, hasNewSet, isRecurring, obstacleFor, predecessorsOf } from './after.js';
import { stopTask } from './health.js';
import { removeInstance } from './instances.js';
import { notify } from './notify.js';
import { isBatch, isService } from './policies.js';
import { nextSequence } from './sequence.js';
import { amend, type ControllerState, isIdle, type Job, mayRun, setHeld } from './state.js';

/** Forgets the results of the last run, and stops what is left of it. */
export function resetInstances(state: ControllerState, job: Job): void {
  amend(state, job, { message: undefined, isEndNotified: undefined });
  for (const instance of [...job.instances.values()]) {
    instance.retries = 0;
    instance.failures = 0;
    instance.isCancelled = false;
    if (mayRun(instance)) stopTask(state, instance);
    else removeInstance(state, instance);
  }
}

/**
 * Stores when a follower has taken its inputs, so that a restore knows which of its tasks belong together. While a job
 * awaits agents, these may yet report that it has started for the same results.
 */
export function noteStart(state: ControllerState, job: Job): void {
  const { spec } = job.stored;
  if (job.awaitsAgents || !isBatch(spec) || predecessorsOf(spec).length === 0) return;

  amend(state, job, { startSequence: nextSequence(state) });
}

/**
 * `run`: the job runs again. `retry`: it continues its last run. `new-job`: another job has taken its name; that
 * concerns only the followers that have not started, so that a script can submit the same chain again.
 */
export type Beginning = 'run' | 'retry' | 'new-job';

/**
 * Whether a follower has its results, but has launched no task yet: it is on hold, or waits for its time or for
 * resources. A follower of a schedule does not count, since it would lose its place in the queue with every run.
 */
function isUnlaunched(state: ControllerState, job: Job): boolean {
  if (job.isHeld || isIdle(job)) return false;
  for (const { phase, task, ended } of job.instances.values()) {
    const isWaiting = phase === 'blocked' || phase === 'queued' || phase === 'ready' || phase === 'delayed';
    if (!isWaiting || task !== null || ended !== null) return false;
  }
  return !isRecurring(state, job.stored.spec);
}

/** Makes the followers of a job wait for its next result. Those that have ended wait again, and so do theirs. */
export function announceRun(state: ControllerState, job: Job, beginning: Beginning): void {
  const begun = [job];
  for (const predecessor of begun) {
    const { name } = predecessor.stored.spec;
    for (const follower of followersOf(state, predecessor)) {
      const { spec, inputs, pending, stopped } = follower.stored;
      const isTakenBack = beginning !== 'new-job' && !isService(spec) && isUnlaunched(state, follower);
      const isWaiting = follower.isHeld || pending !== undefined || isTakenBack;
      const isOnlyIfWaiting = beginning === 'new-job' || spec.afterOnce === true;
      if (ownValue(inputs, name) === undefined || (isOnlyIfWaiting && !isWaiting)) continue;
      if (beginning === 'run' && !isService(spec)) discardSet(state, follower, name);
      const others = Object.entries(follower.stored.inputs ?? {}).filter(([other]) => other !== name);
      amend(state, follower, { inputs: Object.fromEntries(others) });
      if (!(isIdle(follower) || isTakenBack) || stopped === true || isService(spec)) continue;
      waitAgain(state, follower);
      begun.push(follower);
    }
  }
}

/** A complete set of results that a follower has not used is never mixed with the next one. */
function discardSet(state: ControllerState, job: Job, predecessor: string): void {
  if (!hasNewSet(state, job)) return;
  const isSkipped = job.stored.stopped !== true && obstacleFor(state, job) === null;
  amend(state, job, { inputs: allUsed(job.stored.inputs ?? {}) });
  if (!isSkipped) return;
  const message = `it was still running when job ${predecessor} began a run, and skips the one before`;
  amend(state, job, { message });
  notify(state, job, 'skipped', message);
}

/** Makes a batch job that has ended wait again, if a predecessor began a run while it ran. Returns whether it waits. */
export function waitIfOvertaken(state: ControllerState, job: Job): boolean {
  if (job.stored.stopped === true || !isIdle(job) || !hasNews(job)) return false;

  waitAgain(state, job);
  announceRun(state, job, 'run');
  return true;
}

/** REQUIRES: the follower has ended, or has launched no task. */
function waitAgain(state: ControllerState, job: Job): void {
  resetInstances(state, job);
  setHeld(state, job, true);
}
