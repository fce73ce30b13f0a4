/**
 * Clients look for the tasks of a job in its framework. A takeover leaves tasks in another one, and a job that is
 * submitted again after a restore may have tasks in a framework that the registry has lost.
 */
import { defined } from '../../base/defined.js';
import type { InstanceView, JobView } from '../../protocol/job-responses.js';
import { rangeTaskOf } from '../../protocol/messages/ranges.js';
import type { FoundJob } from './found-job.js';
import type { JobControllers } from './job-controllers.js';

type Frameworks = Pick<JobControllers, 'frameworkOf' | 'predecessorsOf'>;

export function withTaskOrigins(view: JobView, found: FoundJob, frameworks: Frameworks): JobView {
  const frameworkOf = (principal: string): string | undefined => frameworks.frameworkOf(principal || null);
  const { stored, versions } = found.job;
  const { inherited = {}, principal = '' } = stored;
  const deployers = [stored, ...versions].flatMap(({ deployedBy }) => deployedBy ?? []);
  const others = [...new Set([...Object.values(inherited), ...deployers])].filter((other) => other !== principal);
  const predecessors = [principal, ...others].flatMap((one) => frameworks.predecessorsOf(one || null));
  const former = [...others.flatMap((other) => frameworkOf(other) ?? []), ...predecessors.map(({ id }) => id)];

  const lostHosts = new Map<string, string>();
  for (const { id, tasks, completedTasks } of predecessors) {
    for (const task of [...tasks.values(), ...completedTasks.toArray()]) lostHosts.set(task.id, id);
  }

  const withFramework = (instance: InstanceView): InstanceView => {
    const id = instance.task_id;
    if (id === null) return instance;

    const taskId = rangeTaskOf(id) ?? id;
    const host = inherited[id] ?? inherited[taskId];
    const frameworkId = lostHosts.get(taskId) ?? (host === undefined ? undefined : frameworkOf(host));
    return { ...instance, ...defined({ framework_id: frameworkId }) };
  };

  if (former.length === 0) return view;
  return { ...view, instances: view.instances.map(withFramework), former_framework_ids: former };
}
