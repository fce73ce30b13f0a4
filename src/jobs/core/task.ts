/** The template of a job, and the task of one of its instances. */
import { cached } from '../../base/cached.js';
import { utf8Length } from '../../base/utf8.js';
import { commandTaskOf } from '../../framework/task/core/task-info.js';
import { needsOf, roleOf, type Share, type TaskTemplate } from '../../framework/task/core/template.js';
import { confinementOf } from '../../protocol/messages/confining-attribute.js';
import { MOVES_LABEL } from '../../protocol/messages/drain-label.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { siblingOf } from '../../protocol/messages/indexed-tasks.js';
import { PORTS_LABEL } from '../../protocol/messages/ports-label.js';
import { withRestartCounts } from '../../protocol/messages/restart-label.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { parseResources } from '../../resources/parse-text.js';
import { afterPreemption, batchFieldsOf, holderOf, killNoticeLabels, warningLabels } from './batch-template.js';
import { SPEC_HASH_LABEL, workHashOf } from './changed-fields.js';
import { restartsOf } from './ended-task.js';
import { pinnedDigestOf } from './pinned-image.js';
import { isBound, isService, numberOffsetOf, portsOf, volumeNameOf } from './policies.js';
import { SERVICE_LABEL } from '../../protocol/messages/service-label.js';
import { stampLabelsOf } from './restore/task-stamp.js';
import { type Instance, lastRunOf, type LaunchedInstance, wantedCount } from './state.js';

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
  const own: Record<string, string> = {};
  if (isService(spec)) own[SERVICE_LABEL] = spec.name;
  if (isService(spec) && !isBound(spec)) own[MOVES_LABEL.key] = MOVES_LABEL.value;
  const hash = workHashOf(spec);
  if (hash !== null) own[SPEC_HASH_LABEL] = hash;
  if (portsOf(spec).length > 0) own[PORTS_LABEL.key] = PORTS_LABEL.value;

  // With spreads, each template would have a hidden class of its own in Node 20, and be ten times slower to read.
  const labelled = Object.assign({}, spec, confinementOf(spec), {
    ports: portsOf(spec),
    hasOnlyAddedPorts: (spec.ports ?? []).length === 0,
    hasDefaultMem: (resources?.['mem'] ?? spec.tasks?.resources?.['mem']) === undefined,
    labels: { ...own, ...warningLabels(spec), ...killNoticeLabels(spec), ...labels },
  });
  if (module === undefined) return Object.assign(labelled, batchFieldsOf(spec), specificFieldsOf(spec));

  const meteArguments = ['driver', module, ...args];
  return { ...labelled, meteArguments, resources: { ...DRIVER_RESOURCES, ...resources } };
});

/** An exclusive instance has all GPUs of its agent, also those of other models. */
const launchTemplateOf = cached((spec: JobSpec): TaskTemplate => {
  if (spec.exclusive !== true) return templateOf(spec);

  const { gpuModel: _, ...template } = templateOf(spec);
  return template;
});

const holderTemplateOf = cached((spec: JobSpec): TaskTemplate => holderOf(spec, launchTemplateOf(spec)));

/** Whether an instance runs no command, and only holds resources for that of the first. */
export function isHolder({ job, index }: Instance): boolean {
  return job.stored.spec.firstOnly === true && index > 0;
}

function wasPreempted({ ended }: Instance): boolean {
  return ended?.cause === 'preempted';
}

function templateFor(instance: Instance): TaskTemplate {
  const { spec } = instance.job.stored;
  if (isHolder(instance)) return holderTemplateOf(spec);
  return wasPreempted(instance) ? afterPreemption(spec, launchTemplateOf(spec)) : launchTemplateOf(spec);
}

/** Bytes of the description. */
export const sizeOf = cached((spec: JobSpec): number => utf8Length(JSON.stringify(spec)));

/** With `indices`: the number of an instance minus its index. */
function numberBaseOf({ job, index }: Instance): number | null {
  const { spec, number = 0 } = job.stored;
  return spec.indices === undefined ? null : number + numberOffsetOf(spec, index) - index;
}

/** `siblingTaskOf` must know each variable that depends on the instance. */
function environmentOf(instance: Instance, share: Share, master: string, hostname: string): Record<string, string> {
  const { job, index } = instance;
  const { spec, number = 0 } = job.stored;
  const { scheduledMs, startedMs } = lastRunOf(job) ?? {};
  const runMs = scheduledMs ?? startedMs;

  const env: Record<string, string> = {
    METE_JOB: spec.name,
    METE_INDEX: String(index),
    METE_NUMBER: String(number),
    METE_RESTARTS: String(restartsOf(instance)),
    METE_CPUS: String(Math.ceil(share.resources.amount('cpus'))),
    METE_LEADER: master,
    METE_HOST: hostname,
    METE_COUNT: String(wantedCount(job)),
  };
  const numberBase = numberBaseOf(instance);
  if (numberBase !== null) env['METE_NUMBER_BASE'] = String(numberBase);
  if (instance.size !== null) env['METE_MEM'] = String(Math.floor(instance.size['mem'] ?? 0));
  if (runMs !== undefined) env['METE_SCHEDULED'] = String(Math.floor(runMs / 1000));
  if (spec.module !== undefined) Object.assign(env, { METE_MASTER: master, METE_ROLE: roleOf(spec) });
  return env;
}

function taskNameOf({ job, index }: Instance): string {
  return `${job.stored.spec.name}.${index}`;
}

type Discovery = NonNullable<TaskInfo['discovery']>;

function discoveryOf(spec: JobSpec, ports: readonly number[]): Discovery {
  const { name } = spec;
  const names = portsOf(spec);
  return { visibility: 'CLUSTER', name, ports: ports.map((number, i) => ({ number, name: names[i]! })) };
}

export function taskOf(
  instance: LaunchedInstance,
  share: Share,
  master: string,
  hostname: string,
  env: Record<string, string> = {},
): TaskInfo {
  const { spec } = instance.job.stored;
  const { ports: names = [], containerPorts, volume } = spec;
  const mappings = share.ports.map((hostPort, i) => {
    const isMapped = containerPorts !== undefined && Object.hasOwn(containerPorts, names[i]!);
    return { hostPort, containerPort: isMapped ? containerPorts[names[i]!]! : hostPort };
  });

  const task = commandTaskOf(templateFor(instance), {
    name: taskNameOf(instance),
    taskId: instance.task.id,
    agentId: instance.task.agentId,
    share: { resources: share.resources, ports: mappings.map(({ containerPort }) => containerPort) },
    env: Object.assign(environmentOf(instance, share, master, hostname), env),
  });

  // The first label with a key counts, so one of the user cannot replace these.
  task.labels = [...stampLabelsOf(instance.job.stored), ...(task.labels ?? [])];
  if (isService(spec) && spec.gang !== true) {
    task.labels = withRestartCounts(task.labels, { restarts: restartsOf(instance), backoffs: instance.backoffs });
  }
  if (share.ports.length > 0) task.discovery = discoveryOf(spec, share.ports);

  const { container } = task;
  if (container === undefined) return task;

  const digest = pinnedDigestOf(instance.job.stored);
  if (digest !== undefined) container.mesos!.image!.docker!.name += `@${digest}`;
  if (containerPorts !== undefined) container.networkInfos = [{ name: 'bridge', portMappings: mappings }];
  if (volume?.path.startsWith('/') === true) {
    container.volumes = [{ containerPath: volume.path, hostPath: volumeNameOf(volume.path), mode: 'RW' }];
  }
  return task;
}

/** An instance, and what `taskOf` has returned for it. */
export interface MadeTask {
  readonly instance: Instance;
  readonly task: TaskInfo;
}

/**
 * What `taskOf` would return, as a copy of another task; null if they differ in more than id, name and index.
 * REQUIRES: both have the same job, agent and share, and are not in a gang.
 */
export function siblingTaskOf(instance: LaunchedInstance, { instance: other, task }: MadeTask): TaskInfo | null {
  const { spec } = instance.job.stored;
  const { env, secrets } = templateOf(spec);
  if ((env?.['METE_INDEX'] ?? secrets?.['METE_INDEX']) !== undefined) return null;
  if (restartsOf(instance) !== restartsOf(other) || numberBaseOf(instance) !== numberBaseOf(other)) return null;
  if (wasPreempted(instance) !== wasPreempted(other) || instance.backoffs !== other.backoffs) return null;

  return siblingOf(task, instance.task.id, taskNameOf(instance), String(instance.index));
}
