/** The task of an instance: its command, environment, files, health check and labels. */
import type { JobFile, JobSpec } from '../../protocol/messages/job.js';
import { MOVES_LABEL } from '../../protocol/messages/drain-label.js';
import { PREEMPTION_LABELS } from '../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import type { Share } from './needs.js';
import { countOf, isService, msOf } from './policies.js';
import { type Instance, lastRunOf } from './state.js';

type Command = NonNullable<TaskInfo['command']>;
type Variables = NonNullable<NonNullable<Command['environment']>['variables']>;
type Uri = NonNullable<Command['uris']>[number];

/** `PORT_HTTP` for the port `http`. */
export function portVariable(name: string): string {
  return `PORT_${name.toUpperCase().replace(/[^A-Z0-9]/g, '_')}`;
}

function environmentOf({ job, index }: Instance, ports: readonly number[], master: string): Variables {
  const { spec } = job.stored;
  const { secrets = {} } = spec;
  const { scheduledMs, startedMs } = lastRunOf(job) ?? {};
  const runMs = scheduledMs ?? startedMs;
  const own = {
    METE_JOB: spec.name,
    METE_INDEX: String(index),
    METE_COUNT: String(countOf(spec)),
    ...(runMs === undefined ? {} : { METE_SCHEDULED: String(Math.floor(runMs / 1000)) }),
    ...(spec.module === undefined ? {} : { METE_MASTER: master, METE_ROLE: spec.role ?? '*' }),
    ...Object.fromEntries((spec.ports ?? []).map((name, i) => [portVariable(name), String(ports[i])])),
  };
  const plain = Object.entries({ ...own, ...spec.env }).filter(([name]) => !Object.hasOwn(secrets, name));
  return [
    ...plain.map(([name, value]) => ({ name, value })),
    ...Object.entries(secrets).map(([name, secret]) =>
      ({ name, type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: secret } } }) as const),
  ];
}

function programOf({ command, args, image, module, stdin }: JobSpec): Command {
  // Agents take `mete` for their own program.
  if (module !== undefined) {
    return { shell: false, value: 'mete', arguments: ['mete', 'driver', module, ...(args ?? [])] };
  }
  const redirect = stdin === undefined ? '' : `exec <"$MESOS_SANDBOX"/'${stdin.replaceAll("'", "'\\''")}'; `;
  if (command !== undefined) return { value: redirect + command };
  if (args === undefined) return { shell: false };
  // Images may have no shell.
  if (image !== undefined && stdin === undefined) return { shell: false, value: args[0]!, arguments: [...args] };
  // The shell reports a program that cannot be started with the usual exit code, 126 or 127.
  return { shell: false, value: '/bin/sh', arguments: ['sh', '-c', `${redirect}exec "$@"`, 'sh', ...args] };
}

function uriOf({ name, text = '', base64, url, executable = false, extract = false }: JobFile): Uri {
  const value = url ?? (base64 === undefined ? `data:,${encodeURIComponent(text)}` : `data:;base64,${base64}`);
  return { value, outputFile: name, executable, extract };
}

/** What all tasks of a description share. */
interface Shared {
  readonly command: Command;
  readonly rest: Partial<TaskInfo>;
  /** Characters of the description. */
  readonly size: number;
}

const sharedParts = new WeakMap<JobSpec, Shared>();

function labelsOf(spec: JobSpec): Record<string, string> {
  const { priority = 0, preemptible, minRuntime } = spec;
  return {
    ...(isService(spec) ? { [MOVES_LABEL.key]: MOVES_LABEL.value } : {}),
    ...(priority === 0 ? {} : { [PREEMPTION_LABELS.priority]: String(priority) }),
    ...(preemptible === false ? { [PREEMPTION_LABELS.preemptible]: 'false' } : {}),
    ...(minRuntime === undefined ? {} : { [PREEMPTION_LABELS.minRuntime]: String(msOf(minRuntime) / 1000) }),
    ...spec.labels,
  };
}

function sharedOf(spec: JobSpec): Shared {
  const known = sharedParts.get(spec);
  if (known !== undefined) return known;
  const { image, user, files = [], timeout, duration, killTimeout } = spec;
  const limits = [timeout, duration].filter((limit) => limit !== undefined).map(msOf);
  const docker = image === undefined ? null : { type: 'DOCKER' as const, docker: { name: image } };
  const shared: Shared = {
    command: {
      ...programOf(spec),
      ...(user === undefined ? {} : { user }),
      ...(files.length === 0 ? {} : { uris: files.map(uriOf) }),
    },
    rest: {
      ...(docker === null ? {} : { container: { type: 'MESOS', mesos: { image: docker } } }),
      ...(limits.length === 0 ? {} : { maxCompletionTimeMs: Math.min(...limits) }),
      ...(killTimeout === undefined ? {} : { killPolicy: { gracePeriodMs: msOf(killTimeout) } }),
      labels: Object.entries(labelsOf(spec)).map(([key, value]) => ({ key, value })),
    },
    size: JSON.stringify(spec).length,
  };
  sharedParts.set(spec, shared);
  return shared;
}

export function sizeOf(spec: JobSpec): number {
  return sharedOf(spec).size;
}

function healthCheckOf(
  { health, ports: names = [] }: JobSpec,
  ports: readonly number[],
): Pick<TaskInfo, 'healthCheck'> {
  if (health === undefined) return {};
  const { type, path = '/', command = '', interval = '2secs', timeout = '5secs', gracePeriod = '1mins' } = health;
  const port = ports[health.port === undefined ? 0 : names.indexOf(health.port)]!;
  const times = {
    delaySeconds: 0,
    intervalSeconds: msOf(interval) / 1000,
    timeoutSeconds: msOf(timeout) / 1000,
    gracePeriodSeconds: msOf(gracePeriod) / 1000,
    consecutiveFailures: health.failures ?? 3,
  };
  if (type === 'http') return { healthCheck: { ...times, type: 'HTTP', http: { port, path } } };
  if (type === 'tcp') return { healthCheck: { ...times, type: 'TCP', tcp: { port } } };
  return { healthCheck: { ...times, type: 'COMMAND', command: { value: command } } };
}

type Discovery = NonNullable<TaskInfo['discovery']>;

function discoveryOf({ name, ports: names = [] }: JobSpec, ports: readonly number[]): Discovery {
  return { visibility: 'CLUSTER', name, ports: ports.map((number, i) => ({ number, name: names[i]! })) };
}

/** REQUIRES: the instance has the ids of the task and its agent. */
export function taskOf(instance: Instance, { resources, ports }: Share, master: string): TaskInfo {
  const { spec } = instance.job.stored;
  const { command, rest } = sharedOf(spec);
  return {
    name: `${spec.name}.${instance.index}`,
    taskId: instance.taskId!,
    agentId: instance.agentId!,
    resources: resourcesToMessages(resources),
    command: { ...command, environment: { variables: environmentOf(instance, ports, master) } },
    ...rest,
    ...healthCheckOf(spec, ports),
    ...(ports.length === 0 ? {} : { discovery: discoveryOf(spec, ports) }),
  };
}
