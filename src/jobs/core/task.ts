/** The template of a job, and the task of one of its instances. */
import { commandTaskOf } from '../../framework/task/core/task-info.js';
import { cached, roleOf, type Share, type TaskTemplate } from '../../framework/task/core/template.js';
import { MOVES_LABEL } from '../../protocol/messages/drain-label.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { countOf, isService } from './policies.js';
import { type Instance, lastRunOf } from './state.js';

/** The driver of a module leaves the work to its tasks. */
const DRIVER_RESOURCES = { cpus: 0.1 } as const;

export const templateOf = cached((spec: JobSpec): TaskTemplate => {
  const { module, args = [], resources, labels } = spec;
  const service = isService(spec) ? { labels: { [MOVES_LABEL.key]: MOVES_LABEL.value, ...labels } } : {};
  if (module === undefined) return { ...spec, ...service };
  const meteArguments = ['driver', module, ...args];
  return { ...spec, ...service, meteArguments, resources: { ...DRIVER_RESOURCES, ...resources } };
});

/** Characters of the description. */
export const sizeOf = cached((spec: JobSpec): number => JSON.stringify(spec).length);

function environmentOf({ job, index }: Instance, master: string): Record<string, string> {
  const { spec } = job.stored;
  const { scheduledMs, startedMs } = lastRunOf(job) ?? {};
  const runMs = scheduledMs ?? startedMs;
  return {
    METE_JOB: spec.name,
    METE_INDEX: String(index),
    METE_COUNT: String(countOf(spec)),
    ...(runMs === undefined ? {} : { METE_SCHEDULED: String(Math.floor(runMs / 1000)) }),
    ...(spec.module === undefined ? {} : { METE_MASTER: master, METE_ROLE: roleOf(spec) }),
  };
}

type Discovery = NonNullable<TaskInfo['discovery']>;

function discoveryOf({ name, ports: names = [] }: JobSpec, ports: readonly number[]): Discovery {
  return { visibility: 'CLUSTER', name, ports: ports.map((number, i) => ({ number, name: names[i]! })) };
}

/** REQUIRES: the instance has the ids of the task and its agent. */
export function taskOf(instance: Instance, share: Share, master: string): TaskInfo {
  const { spec } = instance.job.stored;
  const task = commandTaskOf(templateOf(spec), {
    name: `${spec.name}.${instance.index}`,
    taskId: instance.taskId!,
    agentId: instance.agentId!,
    share,
    env: environmentOf(instance, master),
  });
  return share.ports.length === 0 ? task : { ...task, discovery: discoveryOf(spec, share.ports) };
}
