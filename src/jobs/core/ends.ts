/** What happens when a job or one of its runs has ended: it is recorded and notified, and its successors start. */
import type { ControllerEffects } from './events.js';
import { notify } from './notify.js';
import { isService } from './policies.js';
import { changeRun } from './schedule.js';
import { amend, type ControllerState, isBetweenRuns, isIdle, type Job, timeOfDayMs } from './state.js';
import { matchCount } from './update.js';
import { failureIn } from './view.js';

const RUN_STATES = { succeeded: 'SUCCEEDED', failed: 'FAILED', stopped: 'STOPPED' } as const;

export function handleEnds(state: ControllerState, effects: ControllerEffects): void {
  // A successor without instances ends at once.
  while (state.ending.size > 0) {
    const ended = [...state.ending].filter((job) => isIdle(job) && state.jobs.get(job.stored.spec.name) === job);
    state.ending.clear();
    for (const job of ended) recordEnd(state, job);
    if (ended.length === 0) return;
    for (const job of state.jobs.values()) if (job.isHeld) matchCount(state, job, effects);
  }
}

function recordEnd(state: ControllerState, job: Job): void {
  const { spec, stopped, isEndNotified } = job.stored;
  if (isBetweenRuns(job) || (isService(spec) && stopped !== true)) return;
  const end = stopped === true ? 'stopped' : job.counts.failed > 0 ? 'failed' : 'succeeded';
  const message = failureIn(job);
  if (spec.schedule !== undefined) {
    const details = { state: RUN_STATES[end], endedMs: timeOfDayMs(state), ...(message === '' ? {} : { message }) };
    changeRun(state, job, (run) => ({ ...run, ...details }));
  } else if (spec.notify === undefined || isEndNotified === true) return;
  else amend(state, job, { isEndNotified: true });
  notify(state, job, end, message);
}
