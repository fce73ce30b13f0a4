/** Names of jobs are shared by all principals. These are the conflicts between the jobs of different controllers. */
import type { JobCall } from '../core/events.js';
import { isService } from '../core/policies.js';
import { isOver } from '../core/state.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { JobService } from './job-service.js';

type Submission = Extract<JobCall, { readonly spec: JobSpec }>;

/** Whether load balancers get addresses for a job. */
export function hasAddresses(spec: JobSpec): boolean {
  return isService(spec) && (spec.ports ?? []).length > 0;
}

export function caseConflict(name: string, other: string): string {
  return `load balancers cannot tell the service ${name} from ${other}, because they ignore case; use a different name`;
}

/** Why a principal cannot submit a job under its name; null if it can. */
export function nameConflict(
  jobs: Pick<JobService, 'find' | 'list'>,
  principal: string | null,
  call: Submission,
): string | null {
  const { name } = call.spec;
  const former = jobs.find(name)?.job;
  if (former !== undefined && (former.stored.principal ?? null) !== principal) {
    if (!isOver(former) || former.stored.notifications !== undefined) {
      return `job ${name} is active, and belongs to another principal; use a different name, or stop that job first`;
    }
    if (call.type === 'APPLY' && call.version !== undefined && ![0, former.stored.version].includes(call.version)) {
      return `job ${name} has changed in the meantime; apply the file again`;
    }
  }
  if (!hasAddresses(call.spec) || (former !== undefined && hasAddresses(former.stored.spec))) return null;
  const specs = jobs.list().map(({ job }) => job.stored.spec);
  const twin = specs.find((spec) => spec.name.toLowerCase() === name.toLowerCase() && hasAddresses(spec));
  return twin === undefined ? null : caseConflict(name, twin.name);
}
