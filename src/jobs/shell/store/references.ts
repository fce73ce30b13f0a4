/** The contents that the jobs of a registry need. Collection keeps them, and a backup copies them. */
import { spaceOf } from '../../../platform/storage/objects/object-backend.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { JobRegistry } from '../../../protocol/stored/jobs.js';

export interface Reference {
  /** That of the job's principal. After a takeover, the content may be in another one (`FileStore.locate`). */
  readonly space: string;
  readonly digest: string;
  /** One of the jobs that need it. */
  readonly job: string;
}

export function digestsOf({ files = [] }: JobSpec): string[] {
  return files.flatMap(({ digest }) => digest ?? []);
}

/** Those of all versions, each once. */
export function referencesOf({ jobs }: JobRegistry): Reference[] {
  const references = new Map<string, Reference>();

  for (const [name, { job, versions }] of jobs) {
    const specs = [job.spec, job.pending, ...[...versions.values()].map(({ spec }) => spec)];
    for (const digest of specs.flatMap((spec) => (spec === undefined ? [] : digestsOf(spec)))) {
      const space = spaceOf(job.principal ?? null);
      references.set(`${space} ${digest}`, { space, digest, job: name });
    }
  }
  return [...references.values()];
}
