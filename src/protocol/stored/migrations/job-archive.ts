/**
 * Migrates lines of the archive of jobs as they are read. Before 0.3.0, they did not say why a job had left the registry,
 * and until 0.7.0 they had no sequence number.
 */
import type { JobRecord } from '../../job-records.js';
import { formerSequence } from './sequences.js';

interface Facts {
  readonly ended: number | null;
  readonly jobName?: string;
  readonly sequence?: number;
}

/** `record`: the JSON of the job. `mete delete` stops a job first, so a stopped one was deleted. */
export function migrateFacts<T extends Facts>(stored: T, record: string): T {
  if (stored.sequence !== undefined) return stored;

  const facts = { ...stored, sequence: formerSequence(Math.ceil((stored.ended ?? 0) * 1000)) };
  if (facts.jobName !== undefined) return facts;

  const { name, state } = JSON.parse(record) as JobRecord;
  return { ...facts, jobName: name, isDeleted: state === 'STOPPED' };
}
