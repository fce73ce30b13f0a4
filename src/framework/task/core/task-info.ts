/** The TaskInfo of a template: a command with its environment, files and health check, or a task of an executor. */
import { cached } from '../../../base/cached.js';
import { defined } from '../../../base/defined.js';
import { withFields } from '../../../base/with-fields.js';
import { printStoreUri } from '../../../protocol/file-store.js';
import type { CommandInfo } from '../../../protocol/messages/common.js';
import type { ContainerInfo, HealthCheck, NetworkInfos } from '../../../protocol/messages/container.js';
import { DEFAULT_MEM_LABEL } from '../../../protocol/messages/default-mem-label.js';
import { PREEMPTION_LABELS } from '../../../protocol/messages/preemption-labels.js';
import type { JobFile } from '../../../protocol/messages/task-spec.js';
import type { ExecutorInfo, TaskInfo } from '../../../protocol/messages/task.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import { GPU_MODEL } from './attributes.js';
import { carriedVariables, preludeOf, wrapperOf } from './prelude.js';
import { msOf, type Share, type TaskTemplate, timeLimitMsOf } from './template.js';

type Variables = NonNullable<NonNullable<CommandInfo['environment']>['variables']>;
type Uri = NonNullable<CommandInfo['uris']>[number];

/** What differs between the tasks of a template. */
export interface Launch extends Pick<TaskInfo, 'name' | 'taskId' | 'agentId'> {
  readonly share: Share;
  /** Variables that the scheduler sets; those of the template take precedence. */
  readonly env?: Readonly<Record<string, string>>;
}

/** A health check that never runs. It replaces that of the image. */
const NO_CHECK: HealthCheck = { type: 'COMMAND', command: { value: 'true' }, delaySeconds: 1e10 };

/** `PORT_HTTP` for the port `http`. */
export function portVariable(name: string): string {
  return `PORT_${name.toUpperCase().replace(/[^A-Z0-9]/g, '_')}`;
}

/** The variables of a template. Its tasks share these objects. */
const variablesOf = cached(
  (template: TaskTemplate): { plain: ReadonlyMap<string, Variables[number]>; secret: Variables } => {
    const { env, secrets = {} } = template;
    const carried = [...carriedVariables(template)].map(([carrier, [, value]]) => [carrier, value] as const);
    const plain = Object.entries({ ...env, ...Object.fromEntries(carried) }).filter(
      ([name]) => !Object.hasOwn(secrets, name),
    );
    const secret = Object.entries(secrets).map(([name, reference]): Variables[number] => {
      return { name, type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: reference } } };
    });
    return { plain: new Map(plain.map(([name, value]) => [name, { name, value }])), secret };
  },
);

/** The variables of the latest task, by position. The tasks of an array differ in few, and share the others. */
const latest: Variables = [];

function variableAt(position: number, name: string, value: string): Variables[number] {
  const known = latest[position];
  if (known?.name !== name || known.value !== value) latest[position] = { name, value };
  return latest[position]!;
}

/** Adds the variables of a task to its command. Those of the template take precedence over `own`. */
function withEnvironment(
  command: CommandInfo,
  template: TaskTemplate,
  own: Readonly<Record<string, string>>,
): CommandInfo {
  const { secrets } = template;
  const { plain, secret } = variablesOf(template);
  const variables: Variables = [];
  for (const name in own) {
    if (secrets !== undefined && Object.hasOwn(secrets, name)) continue;
    variables.push(plain.get(name) ?? variableAt(variables.length, name, own[name]!));
  }
  for (const [name, variable] of plain) if (!Object.hasOwn(own, name)) variables.push(variable);
  for (const variable of secret) variables.push(variable);

  return variables.length === 0 ? command : Object.assign({ environment: { variables } }, command);
}

/** Agents take `mete` for their own program. */
function ownProgram(words: readonly string[]): CommandInfo {
  return { shell: false, value: 'mete', arguments: ['mete', ...words] };
}

function programOf(template: TaskTemplate): CommandInfo {
  const { command, args, image, meteArguments } = template;
  if (meteArguments !== undefined) return ownProgram(meteArguments);
  const prelude = preludeOf(template);
  if (command !== undefined) return { value: prelude + command };
  if (args === undefined) return { shell: false };
  // Images may have no shell.
  if (image !== undefined && prelude === '') return { shell: false, value: args[0]!, arguments: [...args] };
  // The shell reports a program that cannot be started with the usual exit code, 126 or 127.
  return { shell: false, value: '/bin/sh', arguments: ['sh', '-c', wrapperOf(template), 'sh', ...args] };
}

function uriOf({ name, text = '', base64, url, digest, executable = false, extract = false }: JobFile): Uri {
  if (digest !== undefined) return { value: printStoreUri({ digest }), outputFile: name, executable, extract };

  const value = url ?? (base64 === undefined ? `data:,${encodeURIComponent(text)}` : `data:;base64,${base64}`);
  // Agents remove a cached archive after they have extracted it. Else `*` would match a sent file and its archive.
  return { value, outputFile: name, executable, extract, ...(extract && base64 !== undefined ? { cache: true } : {}) };
}

function containerOf(name: string, networkInfos: NetworkInfos = []): ContainerInfo {
  const networks = networkInfos.length === 0 ? {} : { networkInfos };
  return { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name } } }, ...networks };
}

function labelsOf(template: TaskTemplate): Record<string, string> {
  const { priority = 0, preemptible, minRuntime, gpuModel, hasDefaultMem, labels } = template;
  const own: Record<string, string> = {};
  if (priority !== 0) own[PREEMPTION_LABELS.priority] = String(priority);
  if (preemptible === false) own[PREEMPTION_LABELS.preemptible] = 'false';
  if (minRuntime !== undefined) own[PREEMPTION_LABELS.minRuntime] = String(msOf(minRuntime) / 1000);
  if (gpuModel !== undefined) own[GPU_MODEL] = gpuModel;
  if (hasDefaultMem === true) own[DEFAULT_MEM_LABEL.key] = DEFAULT_MEM_LABEL.value;
  return { ...own, ...labels };
}

/** The fields that commands and tasks of executors have in common. */
const commonFieldsOf = cached((template: TaskTemplate): Partial<TaskInfo> => {
  const { killTimeout } = template;
  const limitMs = timeLimitMsOf(template);
  const labels = Object.entries(labelsOf(template)).map(([key, value]) => ({ key, value }));

  const fields: Partial<TaskInfo> = {};
  if (limitMs !== null) fields.maxCompletionTimeMs = limitMs;
  if (killTimeout !== undefined) fields.killPolicy = { gracePeriodMs: msOf(killTimeout) };
  if (labels.length > 0) fields.labels = labels;
  return fields;
});

/** The command without its environment, which may differ between tasks. */
const commandOf = cached((template: TaskTemplate): CommandInfo => {
  const { user, files = [], uris: served = [] } = template;
  const uris = [...files.map(uriOf), ...served];

  const command = programOf(template);
  if (user !== undefined) command.user = user;
  if (uris.length > 0) command.uris = uris;
  return command;
});

/** A redirect is healthy as it is: its target may be another server, or need TLS or a login. */
const REDIRECTS = [300, 301, 302, 303, 307, 308];

function healthCheckOf(template: TaskTemplate, ports: readonly number[]): Pick<TaskInfo, 'healthCheck'> {
  const { health, ports: names = [], ignoresImageHealthCheck = false } = template;
  if (health === undefined) return ignoresImageHealthCheck ? { healthCheck: NO_CHECK } : {};
  const { type, path = '/', command = '', interval = '2secs', timeout = '5secs', gracePeriod = '1mins' } = health;
  const port = ports[health.port === undefined ? 0 : names.indexOf(health.port)]!;
  const times = {
    delaySeconds: 0,
    intervalSeconds: msOf(interval) / 1000,
    timeoutSeconds: msOf(timeout) / 1000,
    gracePeriodSeconds: msOf(gracePeriod) / 1000,
    consecutiveFailures: health.failures ?? 3,
  };
  if (type === 'http') return { healthCheck: { ...times, type: 'HTTP', http: { port, path, statuses: REDIRECTS } } };
  if (type === 'tcp') return { healthCheck: { ...times, type: 'TCP', tcp: { port } } };
  return { healthCheck: { ...times, type: 'COMMAND', command: { value: command } } };
}

/** A task that runs the command of a template. A master makes thousands a second, and spreads are slow in Node 20. */
export function commandTaskOf(template: TaskTemplate, { name, taskId, agentId, share, env = {} }: Launch): TaskInfo {
  const { image, networkInfos, ports: names = [], hasOnlyAddedPorts = false } = template;
  const ports: Record<string, string> = {};
  names.forEach((port, i) => (ports[portVariable(port)] = String(share.ports[i])));
  if (names.length > 0 && !hasOnlyAddedPorts) ports['PORT'] = String(share.ports[0]);
  const own = names.length === 0 ? env : withFields(env, ports);

  const command = withEnvironment(commandOf(template), template, own);
  const task: TaskInfo = { name, taskId, agentId, resources: resourcesToMessages(share.resources), command };
  if (image !== undefined) task.container = containerOf(image, networkInfos);
  return Object.assign(task, commonFieldsOf(template), healthCheckOf(template, share.ports));
}

/**
 * The built-in executor, with the user and the environment of a template. It requests no cpus, since it uses next to
 * none beside the threads of its tasks. Templates that differ in these need different names.
 */
export function executorOf(template: TaskTemplate, name: string, memMb: number): ExecutorInfo {
  const { user, uris } = template;
  return {
    type: 'CUSTOM',
    executorId: `mete-${name}` as ExecutorInfo['executorId'],
    name: `mete executor of ${name}`,
    command: withEnvironment({ ...ownProgram(['executor', '--jobs']), ...defined({ user, uris }) }, template, {}),
    resources: [{ name: 'mem', type: 'SCALAR', scalar: memMb }],
  };
}

/** A task that an executor runs, as `data` says. */
export function executorTaskOf(
  template: TaskTemplate,
  { name, taskId, agentId, share }: Omit<Launch, 'env'>,
  executor: ExecutorInfo,
  data: Uint8Array,
): TaskInfo {
  const resources = resourcesToMessages(share.resources);
  return { name, taskId, agentId, resources, executor, data, ...commonFieldsOf(template) };
}
