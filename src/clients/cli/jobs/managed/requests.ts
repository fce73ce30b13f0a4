/** Requests of the commands for jobs that the master looks after. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MeteError } from '../../../../base/errors.js';
import { hasEnded } from '../../../columns/jobs.js';
import type { JobSummary, JobView } from '../../../../protocol/job-responses.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import { jobCalled } from '../../lookup/job-tasks.js';
import { type MasterClient, unlessNotFound } from '../../master-client.js';

const POLL_MS = 250;

export type { JobSummary, JobView };

function pathOf(name: string): string {
  return `/jobs/${encodeURIComponent(name)}`;
}

/** A master that runs no jobs responds with 404, too; that error stays as it is. */
function failFor(name: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof MeteError) || error.facts.kind !== 'NO_SUCH_JOB') throw error;
    const reason = 'there is no such job';
    const hint = 'mete jobs lists them';
    throw new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint, facts: error.facts });
  };
}

/** Throws MeteError NOT_FOUND, and those of the client. */
export async function readJob(request: MasterClient, name: string, limit = 0): Promise<JobView> {
  return (await request(`${pathOf(name)}?limit=${limit}`).catch(failFor(name))) as JobView;
}

/** Null if the registry has no job of this name. A submission must not wait for the disk of the history. */
export async function findJob(request: MasterClient, name: string): Promise<JobView | null> {
  return (await unlessNotFound(request(`${pathOf(name)}?limit=0&archived=no`))) as JobView | null;
}

/** The name of the job that a user means; the text itself if there is none. `isTarget`: as of `jobCalled`. */
export async function nameOfJob(request: MasterClient, text: string, isTarget = false): Promise<string> {
  return (await jobCalled(request, text, isTarget))?.name ?? text;
}

/**
 * Throws MeteError FORBIDDEN if the master would deny these jobs, whose files need not be uploaded yet. Other faults are
 * left to the submission. `user`: that of jobs that name none.
 */
export async function checkPermitted(request: MasterClient, jobs: readonly JobSpec[], user?: string): Promise<void> {
  try {
    await request('/apply', { jobs, user, dry_run: true });
  } catch (error) {
    if (!(error instanceof MeteError) || error.code === 'FORBIDDEN') throw error;
  }
}

/** `verb`: that of the command, such as `stop`, perhaps with a query. */
export async function changeJob(
  request: MasterClient,
  name: string,
  verb: string,
  body: object = {},
): Promise<JobSummary> {
  return (await request(`${pathOf(name)}/${verb}`, body).catch(failFor(name))) as JobSummary;
}

/**
 * Whether a job has reached the state that it should have, or never will: it has ended, waits for its next run, is
 * healthy, or its latest change has failed.
 */
export function isSettled(job: JobSummary): boolean {
  const { state, service, healthy, count, change_failure: failure = null } = job;
  if (failure !== null) return true;
  return hasEnded(job) || state === 'SCHEDULED' || (service && state === 'RUNNING' && healthy >= count);
}

export interface WatchOptions {
  readonly until: (job: JobView) => boolean;
  readonly signal?: AbortSignal;
}

/** Polls a job, also while no master responds: another one may take over. */
export async function watchJob(
  request: MasterClient,
  name: string,
  { until, signal }: WatchOptions,
): Promise<JobSummary> {
  let failures = 0;
  for (;;) {
    const job = await readJob(request, name).catch((error: unknown) => {
      const isTemporary = error instanceof MeteError && error.code === 'UNAVAILABLE';
      if (!isTemporary || ++failures > MAX_FAILURES) throw error;
      return null;
    });
    if (job !== null) failures = 0;
    if (job !== null && until(job)) return job;
    await sleep(POLL_MS, undefined, signal === undefined ? {} : { signal });
  }
}

/** Consecutive failures until a command gives up. */
const MAX_FAILURES = 120;
