/** The order in which a command ends several jobs, so that the end of one starts none of the others. */
import type { JobView } from './requests.js';

/** Followers come before their predecessors. A job that is given twice is returned once. */
export function followersFirst(jobs: readonly JobView[]): JobView[] {
  const left = new Map(jobs.map((job) => [job.name, job]));
  const sorted: JobView[] = [];
  const visit = (name: string): void => {
    const job = left.get(name);
    if (job === undefined) return;
    left.delete(name);
    for (const predecessor of Object.keys(job.spec.after ?? {})) visit(predecessor);
    for (const condition of job.spec.afterInstances ?? []) visit(condition.job);
    sorted.push(job);
  };
  // Of unrelated jobs, those that wait go first, or they would get the resources of the others.
  for (const { name } of [...left.values()].sort((a, b) => a.running - b.running).reverse()) visit(name);
  return sorted.reverse();
}
