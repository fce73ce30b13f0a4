/** Reads a part of the master's list of jobs, which may have 100,000. */
import type { JobSummary } from '../../../protocol/job-responses.js';
import type { MasterClient } from '../master-client.js';

export interface JobQuery {
  /** Words that the name, display name, role, principal or state contains. */
  readonly search?: string;
  /** Only the jobs in the queue, in its order. */
  readonly isQueue?: boolean;
  readonly offset?: number;
  readonly limit?: number | undefined;
}

export interface JobList {
  readonly jobs: readonly JobSummary[];
  /** The jobs that match. Absent if the list is complete. */
  readonly total?: number;
  /** The jobs that a restored backup lacks, although agents have their tasks or volumes. */
  readonly missing?: readonly string[];
}

/** Throws the errors of the client. */
export async function listJobs(
  request: MasterClient,
  { search = '', isQueue = false, offset = 0, limit }: JobQuery,
): Promise<JobList> {
  const query = new URLSearchParams();
  if (search !== '') query.set('search', search);
  if (isQueue) query.set('queue', '');
  if (offset > 0) query.set('offset', String(offset));
  if (limit !== undefined) query.set('limit', String(limit));
  return (await request(query.size === 0 ? '/jobs' : `/jobs?${query.toString()}`)) as JobList;
}
