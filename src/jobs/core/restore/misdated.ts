/**
 * Runs are ordered by their beginning, so a run that a wrong clock has dated in the future would hide all later ones.
 * As in schedule.ts, the time of such a run counts again, and a restore passes over it.
 */
import { CORRECTION_MS } from '../policies.js';
import { type ControllerState, type Job, timeOfDayMs } from '../state.js';
import type { Findings } from './findings.js';
import { runBeginMs } from './job-run.js';

/** The runs of this job that begin at this time or later are misdated. Only a schedule has any. */
export function misdatedFromMs(state: ControllerState, { restoredMs }: Findings, { stored }: Job): number {
  if (stored.spec.schedule === undefined) return Infinity;

  // One of the two clocks may be behind.
  return Math.max(restoredMs, timeOfDayMs(state)) + CORRECTION_MS;
}

/** The latest time at which the present run of a job can have begun. A misdated one began before the next was due. */
export function latestBeginMs(state: ControllerState, findings: Findings, job: Job): number {
  const beginMs = runBeginMs(job.stored);
  if (beginMs < misdatedFromMs(state, findings, job)) return beginMs;

  const { dueMs = Infinity } = job.stored;
  return Math.min(beginMs, dueMs - 1);
}
