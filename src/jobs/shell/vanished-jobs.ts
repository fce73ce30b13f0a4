/**
 * A restore may lose a job without a trace: the history is lost too, and no agent has had a task of it. A client that
 * waits for its number must see an end, so each number that the restore has skipped counts as a failed job.
 */
import type { InstanceRecord, JobRecord } from '../../protocol/job-records.js';
import type { StoredRestore } from '../../protocol/stored/jobs.js';
import type { JobControllers } from './job-controllers.js';
import { allowsNumbers, filterIn } from './job-filter.js';
import { factsOf } from './job-record.js';
import type { PastJob } from './past-jobs.js';

const MESSAGE = 'a restore has lost this job: neither the backup, the history nor an agent knows it; submit it again';

function isSkipped(restore: StoredRestore | undefined, number: number): boolean {
  const { first = 1, last = 0 } = restore?.skipped ?? {};
  return number >= first && number <= last;
}

function instanceOf(number: number, ended: number): InstanceRecord {
  return {
    index: 0,
    number,
    state: 'FAILED',
    cause: null,
    exit_code: null,
    signal: null,
    restarts: 0,
    task_id: null,
    agent_id: null,
    host: null,
    started: null,
    ended,
    message: MESSAGE,
  };
}

function vanishedJob({ atMs }: StoredRestore, number: number): PastJob {
  const name = String(number);
  const ended = atMs / 1000;
  const known = { name, user: '', principal: null, role: '*', created: ended, ended };
  const record: JobRecord = {
    ...known,
    number,
    display_name: name,
    state: 'FAILED',
    labels: {},
    resources: {},
    constraints: {},
    priority: 0,
    count: 1,
    indices: null,
    parallelism: null,
    gang: false,
    exclusive: false,
    requeue: false,
    description_lost: true,
    vanished: true,
    after: {},
    time_limit: null,
    chdir: null,
    stdout: null,
    stderr: null,
    planned_start: null,
    waits_for: null,
    message: MESSAGE,
    unstarted: '',
    instances: [instanceOf(number, ended)],
  };
  return { name, facts: { ...known, first: number, last: number }, record };
}

/** Those of these numbers that no principal's job has. Rejects with MeteError UNAVAILABLE. */
export async function findVanishedJobs(jobs: JobControllers, numbers: readonly number[]): Promise<PastJob[]> {
  const { restore, archive } = jobs;
  const skipped = numbers.filter((number) => isSkipped(restore, number) && jobs.findByNumber(number) === undefined);
  if (restore === undefined || skipped.length === 0) return [];

  const filter = filterIn(`number=${skipped.join()}`, null);
  const present = jobs.list().map(factsOf);
  jobs.archiveRemoved();
  const archived = ((await archive?.find(filter)) ?? []).map(({ facts }) => facts);

  const known = [...present, ...archived].filter(({ first, last }) => allowsNumbers(filter, first, last));
  const isKnown = (number: number): boolean => known.some(({ first, last }) => number >= first && number <= last);
  return skipped.filter((number) => !isKnown(number)).map((number) => vanishedJob(restore, number));
}
