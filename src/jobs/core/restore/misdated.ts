/**
 * Runs are ordered by their beginning, so a run that a wrong clock has dated in the future would hide all later ones.
 * If it was also due far in the future, its time counts again, as in schedule.ts. Such a run is called misdated, and a
 * restore passes over it. Any other run has used up its time, and must not be repeated.
 */
import { CORRECTION_MS } from '../policies.js';
import { latestDueMs } from '../schedule.js';
import { type ControllerState, type Job, timeOfDayMs } from '../state.js';
import type { Findings } from './findings.js';
import { runBeginMs } from './job-run.js';

/** Returns a test of whether a run of this job is misdated, by its beginning. Only a schedule has such runs. */
export function misdatedTest(
  state: ControllerState,
  { restoredMs }: Findings,
  { stored }: Job,
): (beginMs: number) => boolean {
  // One of the two clocks may be behind.
  const nowMs = Math.max(restoredMs, timeOfDayMs(state));
  // The times of a schedule are slow to compute, and few runs need them.
  let dueMs: number | undefined;

  return (beginMs) => {
    if (beginMs <= nowMs + CORRECTION_MS) return false;

    dueMs ??= latestDueMs(state, stored.spec, nowMs);
    return beginMs >= dueMs;
  };
}

/** The latest time at which the present run of a job can have begun. A misdated one began before the next was due. */
export function latestBeginMs(state: ControllerState, findings: Findings, job: Job): number {
  const beginMs = runBeginMs(job.stored);
  const isMisdated = misdatedTest(state, findings, job);
  if (!isMisdated(beginMs)) return beginMs;

  const { dueMs = Infinity } = job.stored;
  return Math.min(beginMs, dueMs - 1);
}
