/** Names of jobs are shared by all principals. These are the conflicts between the jobs of different controllers. */
import { isService } from '../core/policies.js';
import { isOver, type Job } from '../core/state.js';
import type { JobSpec } from '../../protocol/messages/job.js';

interface Jobs {
  find(name: string): { readonly job: Job } | undefined;
  list(): readonly { readonly job: Job }[];
}

/** Whether load balancers get addresses for a job. */
export function hasAddresses(spec: JobSpec): boolean {
  return isService(spec) && (spec.ports ?? []).length > 0;
}

export function caseConflict(name: string, other: string): string {
  return `load balancers cannot tell the service ${name} from ${other}, because they ignore case; use a different name`;
}

/** Why another principal cannot reuse the name of a job without taking it over; null if it can. */
export function ownerConflict(job: Job): string | null {
  const { spec, notifications, volumes } = job.stored;
  const taken = `job ${spec.name} belongs to another principal`;
  if (!isOver(job)) return `${taken}, and is active; use a different name, or stop that job first`;
  if ((notifications ?? volumes) === undefined) return null;
  return `${taken}, and has volumes or notifications; use a different name, or delete that job first`;
}

/** Why a principal cannot submit a job under its name; null if it can. `version`: the one that the call expects. */
export function nameConflict(
  jobs: Jobs,
  principal: string | null,
  spec: JobSpec,
  version: number | undefined,
): string | null {
  const { name } = spec;
  const former = jobs.find(name)?.job;
  if (former !== undefined && (former.stored.principal ?? null) !== principal) {
    const taken = ownerConflict(former);
    if (taken !== null) return taken;
    if (version !== undefined && ![0, former.stored.version].includes(version)) {
      return `job ${name} has changed in the meantime; apply the file again`;
    }
  }
  if (!hasAddresses(spec) || (former !== undefined && hasAddresses(former.stored.spec))) return null;
  const specs = jobs.list().map(({ job }) => job.stored.spec);
  const twin = specs.find((other) => other.name.toLowerCase() === name.toLowerCase() && hasAddresses(other));
  return twin === undefined ? null : caseConflict(name, twin.name);
}
