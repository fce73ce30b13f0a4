/** Ended jobs give way to a submission that would exceed a budget. The archive keeps their records. */
import { awaitedJobsOf } from '../core/after.js';
import { isDisposable } from '../core/ends.js';
import { type JobCall, namesOf, specsOf } from '../core/events.js';
import type { ControllerState } from '../core/state.js';
import { endOf } from '../core/view.js';
import { bytesOfSpecs } from './budget.js';
import type { FoundJob } from './found-job.js';

/** The oldest ended jobs that the call does not name, until their descriptions have this size. */
export function evictableJobs(states: readonly ControllerState[], call: JobCall, bytes: number): FoundJob[] {
  const named = new Set([...namesOf(call), ...specsOf(call).flatMap(awaitedJobsOf)]);
  const candidates = states
    .flatMap((state) => [...state.ended].map((job) => ({ state, job })))
    .filter(({ state, job }) => isDisposable(state, job) && !named.has(job.stored.spec.name))
    .sort((a, b) => (endOf(a.job) ?? 0) - (endOf(b.job) ?? 0));

  const chosen: FoundJob[] = [];
  let freedBytes = 0;
  for (const found of candidates) {
    if (freedBytes >= bytes) break;
    chosen.push(found);
    freedBytes += bytesOfSpecs([found.job.stored.spec]);
  }
  return chosen;
}
