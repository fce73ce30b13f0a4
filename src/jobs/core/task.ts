/** The template of a job, and the task of one of its instances. */
import { utf8Length } from '../../base/utf8.js';
import { commandTaskOf } from '../../framework/task/core/task-info.js';
import { cached, needsOf, roleOf, type Share, type TaskTemplate } from '../../framework/task/core/template.js';
import { MOVES_LABEL } from '../../protocol/messages/drain-label.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { PORTS_LABEL } from '../../protocol/messages/ports-label.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { parseResources } from '../../resources/parse-text.js';
import { batchFieldsOf, holderOf, warningLabels } from './batch-template.js';
import { restartsOf } from './ended-task.js';
import { isBound, isService, numberOffsetOf, portsOf, volumeNameOf } from './policies.js';
import { type Instance, lastRunOf, wantedCount } from './state.js';

/** The driver of a module leaves the work to its tasks. */
const DRIVER_RESOURCES = { cpus: 0.1 } as const;

/** What the fields for networks and specific resources add to the template of a command. */
function specificFieldsOf(spec: JobSpec): Partial<TaskTemplate> {
  const { networks, imageHealthCheck, specificResources } = spec;
  const specific = specificResources === undefined ? null : parseResources(specificResources);
  return {
    ...(networks === undefined ? {} : { networkInfos: networks }),
    ...(imageHealthCheck === false ? { ignoresImageHealthCheck: true } : {}),
    ...(specific === null ? {} : { exactResources: needsOf(spec).plus(specific) }),
  };
}

export const templateOf = cached((spec: JobSpec): TaskTemplate => {
  const { module, args = [], resources, labels } = spec;
  const own = {
    ...(isService(spec) && !isBound(spec) ? { [MOVES_LABEL.key]: MOVES_LABEL.value } : {}),
    ...(portsOf(spec).length > 0 ? { [PORTS_LABEL.key]: PORTS_LABEL.value } : {}),
  };
  const labelled = { ...spec, ports: portsOf(spec), labels: { ...own, ...warningLabels(spec), ...labels } };
  if (module === undefined) return { ...labelled, ...batchFieldsOf(spec), ...specificFieldsOf(spec) };
  const meteArguments = ['driver', module, ...args];
  return { ...labelled, meteArguments, resources: { ...DRIVER_RESOURCES, ...resources } };
});

const holderTemplateOf = cached((spec: JobSpec): TaskTemplate => holderOf(spec, templateOf(spec)));

/** Whether an instance runs no command, and only holds resources for that of the first. */
export function isHolder({ job, index }: Instance): boolean {
  return job.stored.spec.firstOnly === true && index > 0;
}

/** Bytes of the description. */
export const sizeOf = cached((spec: JobSpec): number => utf8Length(JSON.stringify(spec)));

function environmentOf(instance: Instance, share: Share, master: string, hostname: string): Record<string, string> {
  const { job, index } = instance;
  const { spec, number = 0 } = job.stored;
  const { scheduledMs, startedMs } = lastRunOf(job) ?? {};
  const runMs = scheduledMs ?? startedMs;
  return {
    METE_JOB: spec.name,
    METE_INDEX: String(index),
    METE_NUMBER: String(number),
    ...(spec.indices === undefined ? {} : { METE_NUMBER_BASE: String(number + numberOffsetOf(spec, index) - index) }),
    METE_RESTARTS: String(restartsOf(instance)),
    METE_CPUS: String(Math.ceil(share.resources.amount('cpus'))),
    METE_LEADER: master,
    METE_HOST: hostname,
    METE_COUNT: String(wantedCount(job)),
    ...(runMs === undefined ? {} : { METE_SCHEDULED: String(Math.floor(runMs / 1000)) }),
    ...(spec.module === undefined ? {} : { METE_MASTER: master, METE_ROLE: roleOf(spec) }),
  };
}

type Discovery = NonNullable<TaskInfo['discovery']>;

function discoveryOf(spec: JobSpec, ports: readonly number[]): Discovery {
  const { name } = spec;
  const names = portsOf(spec);
  return { visibility: 'CLUSTER', name, ports: ports.map((number, i) => ({ number, name: names[i]! })) };
}

/** REQUIRES: the instance has the ids of the task and its agent. */
export function taskOf(
  instance: Instance,
  share: Share,
  master: string,
  hostname: string,
  env: Record<string, string> = {},
): TaskInfo {
  const { spec } = instance.job.stored;
  const { ports: names = [], containerPorts, volume } = spec;
  const inner = new Map(Object.entries(containerPorts ?? {}));
  const mappings = share.ports.map((hostPort, i) => ({ hostPort, containerPort: inner.get(names[i]!) ?? hostPort }));
  const task = commandTaskOf(isHolder(instance) ? holderTemplateOf(spec) : templateOf(spec), {
    name: `${spec.name}.${instance.index}`,
    taskId: instance.taskId!,
    agentId: instance.agentId!,
    share: { ...share, ports: mappings.map(({ containerPort }) => containerPort) },
    env: { ...environmentOf(instance, share, master, hostname), ...env },
  });
  const { container } = task;
  const network = containerPorts === undefined ? {} : { networkInfos: [{ name: 'bridge', portMappings: mappings }] };
  const mount =
    volume?.path.startsWith('/') === true
      ? { volumes: [{ containerPath: volume.path, hostPath: volumeNameOf(volume.path), mode: 'RW' as const }] }
      : {};
  return {
    ...task,
    // The JSON of a job's task always has this list.
    labels: task.labels ?? [],
    ...(container === undefined ? {} : { container: { ...container, ...network, ...mount } }),
    ...(share.ports.length === 0 ? {} : { discovery: discoveryOf(spec, share.ports) }),
  };
}
