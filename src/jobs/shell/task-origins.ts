/**
 * Clients look for the tasks of a job in its framework, and since its creation. A takeover leaves tasks in another
 * framework, and a job that is submitted again after a restore has tasks that are older than itself.
 */
import { defined } from '../../base/defined.js';
import type { InstanceView, JobView } from '../../protocol/job-responses.js';
import { launchMsIn } from '../../protocol/legacy-text.js';
import { rangeTaskOf } from '../../protocol/messages/ranges.js';
import type { FoundJob } from './found-job.js';

/** The framework of a principal's jobs; '' stands for no principal. */
type FrameworkOf = (principal: string) => string | undefined;

function firstLaunchOf({ state, job: { stored, instances } }: FoundJob): number | undefined {
  if (state.findings === null) return undefined;

  let firstMs = stored.createdMs;
  for (const { task } of instances.values()) if (task !== null) firstMs = Math.min(firstMs, launchMsIn(task.id));
  return firstMs < stored.createdMs ? firstMs / 1000 : undefined;
}

export function withTaskOrigins(view: JobView, found: FoundJob, frameworkOf: FrameworkOf): JobView {
  const { stored, versions } = found.job;
  const { inherited = {}, principal = '' } = stored;
  const deployers = [stored, ...versions].flatMap(({ deployedBy }) => deployedBy ?? []);
  const others = [...new Set([...Object.values(inherited), ...deployers])].filter((other) => other !== principal);
  const former = others.flatMap((other) => frameworkOf(other) ?? []);

  const withFramework = (instance: InstanceView): InstanceView => {
    const id = instance.task_id;
    const host = id === null ? undefined : (inherited[id] ?? inherited[rangeTaskOf(id) ?? id]);
    return host === undefined ? instance : { ...instance, ...defined({ framework_id: frameworkOf(host) }) };
  };

  const timed = { ...view, ...defined({ first_launch: firstLaunchOf(found) }) };
  if (former.length === 0) return timed;
  return { ...timed, instances: view.instances.map(withFramework), former_framework_ids: former };
}
