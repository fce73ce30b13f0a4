/** Migrates lines of the archive of jobs as they are read. Before 0.3.0, they did not say why a job had left the registry. */
import type { JobRecord } from '../../job-records.js';

/** `record`: the JSON of the job. `mete delete` stops a job first, so a stopped one was deleted. */
export function migrateFacts<T extends { readonly jobName?: string }>(facts: T, record: string): T {
  if (facts.jobName !== undefined) return facts;

  const { name, state } = JSON.parse(record) as JobRecord;
  return { ...facts, jobName: name, isDeleted: state === 'STOPPED' };
}
