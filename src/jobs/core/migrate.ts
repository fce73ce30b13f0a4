/** Completes jobs that were stored in format 3: it has one former version, no inputs, and not whether a job is held. */
import type { Input, JobEntry, StoredJob, StoredVersion } from '../../protocol/stored/jobs.js';
import { predecessorsOf, resultOf } from './after.js';
import { isService } from './policies.js';
import type { ControllerState, Job } from './state.js';

export function migratedJob({ job, instances }: JobEntry): StoredJob {
  const { previous: _previous, ...stored } = job;
  const { spec, stopped, onTrial, inputs, revision } = stored;
  const isHeld = inputs === undefined && predecessorsOf(spec).length > 0 && stopped !== true && instances.size === 0;
  const serves = [...instances.values()].some((one) => one.healthy === true && one.revision === revision);
  const isHealthy = serves && onTrial !== true && isService(spec);
  return { ...stored, ...(isHeld ? { held: true } : {}), ...(isHealthy ? { wasHealthy: true } : {}) };
}

/** The former version counts as healthy, since a rollback would have returned to it. */
export function migratedVersions({ previous, revision, changedMs }: StoredJob): StoredVersion[] {
  if (previous === undefined) return [];
  // The changes of a schedule did not count as revisions.
  const former = Math.min(previous.revision, revision - 1);
  return [{ spec: previous.spec, revision: former, healthy: true, replacedMs: changedMs }];
}

/** A follower that has started has used the results that there were. REQUIRES: all jobs are recovered. */
export function migrateInputs(state: ControllerState, job: Job): void {
  const names = predecessorsOf(job.stored.spec);
  if (job.stored.inputs !== undefined || names.length === 0) return;
  const inputs: Record<string, Input> = {};
  for (const name of names) {
    const other = state.jobs.get(name);
    const succeeded = other === undefined ? null : resultOf(other);
    if (!job.isHeld) inputs[name] = { succeeded: succeeded ?? true, used: true };
    else if (succeeded !== null) inputs[name] = { succeeded, used: false };
  }
  job.stored = { ...job.stored, inputs };
}
