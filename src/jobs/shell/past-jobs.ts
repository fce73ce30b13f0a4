/** Finds the jobs that have left the registry, but were not deleted. Every route looks here for a job that it lacks. */
import type { JobRecord } from '../../protocol/job-records.js';
import { keyOf } from './archive.js';
import { type ArchivedFacts, type KeyQuery, recordIn } from './archive-keys.js';
import type { JobControllers } from './job-controllers.js';

export interface PastJob {
  /** Its number, if a later job has its name: a client that uses this name in its next request must get this job. */
  readonly name: string;
  readonly facts: ArchivedFacts;
  readonly record: JobRecord;
}

/** By key. Rejects with MeteError UNAVAILABLE if the history cannot be read. */
export async function findPastJobs(jobs: JobControllers, query: KeyQuery): Promise<Map<string, PastJob>> {
  const { archive } = jobs;
  const past = new Map<string, PastJob>();
  if (archive === undefined || query.keys.length === 0) return past;

  jobs.archiveRemoved();
  const found = [...(await archive.findLatest(query))].filter(([key, { facts }]) => {
    const isFormerName = facts.isReplaced === true && key === facts.jobName;
    return facts.isDeleted !== true && !isFormerName;
  });

  // A job that was found by its name is the latest with that name.
  const keys = found.flatMap(([key, { facts }]) => (key === facts.jobName ? [] : (facts.jobName ?? [])));
  const namesakes = await archive.findLatest({ ...query, by: 'id', keys });

  for (const [key, job] of found) {
    const record = recordIn(job);
    const latest = namesakes.get(record.name) ?? job;
    const isReplaced =
      job.facts.isReplaced === true || jobs.find(record.name) !== undefined || keyOf(latest.facts) !== keyOf(job.facts);
    past.set(key, { name: isReplaced ? String(record.number) : record.name, facts: job.facts, record });
  }
  return past;
}

/** Appends the job once more, as deleted. The history still lists it. */
export function deletePastJob({ archive }: JobControllers, { name, facts, record }: PastJob): Promise<void> {
  archive!.add([[{ ...facts, jobName: name, isDeleted: true }, record]]);
  return new Promise((resolve) => archive!.afterWrites(resolve));
}
