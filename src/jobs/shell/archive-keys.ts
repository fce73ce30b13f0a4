/** The keys by which the archive finds single jobs. Each file has the hashes of its keys in memory. */
import type { JobRecord } from '../../protocol/job-records.js';
import type { JobFacts } from './job-filter.js';

/** What a line of the archive begins with. Jobs of the registry lack the optional fields. */
export interface ArchivedFacts extends JobFacts {
  /** `name` is the display name, if the job has one. */
  readonly jobName?: string;
  readonly frameworkId?: string | null;
  /** A user has deleted it, so only the history lists it. */
  readonly isDeleted?: boolean;
  /** A later job has taken its name. If a restore loses that job, the name must not lead to this one. */
  readonly isReplaced?: boolean;
  /** The latest sequence number when the line was written. */
  readonly sequence?: number;
  /** Tasks of its name with a lower sequence number are of former jobs. Absent until 0.7.0. */
  readonly createdSequence?: number;
}

/** A job as a query returns it; `json` is its record. */
export interface ListedJob {
  readonly facts: ArchivedFacts;
  readonly json: string;
}

export interface KeyQuery {
  /** `id`: by name or number. */
  readonly by: 'id' | 'display-name';
  readonly keys: readonly string[];
  readonly accepts: (facts: JobFacts) => boolean;
}

export function recordIn({ json }: ListedJob): JobRecord {
  return JSON.parse(json) as JobRecord;
}

export function keysOf(job: ListedJob, by: KeyQuery['by']): string[] {
  const { name, first, jobName = name } = job.facts;
  if (by === 'display-name') return [name];
  return first === 0 ? [jobName] : [jobName, String(first)];
}

/** FNV-1a, cut to 30 bits, so that an array stores it as a small integer. */
export function hashOfKey(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash >>> 2;
}

export function hashesOf(job: ListedJob): number[] {
  return [...new Set([...keysOf(job, 'id'), ...keysOf(job, 'display-name')])].map(hashOfKey);
}

/** Collects the latest job of each key. It must get the later jobs first. */
export class LatestJobs {
  readonly found = new Map<string, ListedJob>();
  readonly missing: Set<string>;

  constructor(private readonly query: KeyQuery) {
    this.missing = new Set(query.keys);
  }

  offer(job: ListedJob): void {
    for (const key of keysOf(job, this.query.by)) {
      if (!this.missing.has(key) || !this.query.accepts(job.facts)) continue;

      this.missing.delete(key);
      this.found.set(key, job);
    }
  }
}
