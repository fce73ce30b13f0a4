/**
 * Converts Marathon's apps and groups to services (docs/run/marathon.md). Facts: `app.raml`, `group.raml` and
 * `EnvironmentHelper.scala` of Marathon.
 */
import { invalid } from '../../base/errors.js';
import { isObject } from '../../base/fields.js';
import { portVariable } from '../../framework/task/core/task-info.js';
import {
  amountText,
  argsWithVariables,
  constraintsIn,
  type Fields,
  filesIn,
  HOST_ASSIGNMENT,
  imageIn,
  jobNameOf,
  type Rules,
  unlessEmpty,
  withoutUndefined,
  withVariables,
} from './foreign-fields.js';

const BACKOFF = 'the backoff is 1 s, doubled up to 5 minutes';
const ORDER = 'services start at the same time';
const HOST_NETWORK = 'instances use the network of their agent, or a bridge with port mappings';
const NO_VOLUMES = 'convert the file, and give the job a `volume`';
const DOCKER = 'jobs have no options of Docker';
const LOGIN = 'agents pull images with their own credentials';

export const APP_RULES: Rules = {
  backoffSeconds: ['ignored', BACKOFF, 1],
  backoffFactor: ['ignored', BACKOFF, 1.15],
  maxLaunchDelaySeconds: ['ignored', BACKOFF, 300],
  dependencies: ['ignored', ORDER],
  killSelection: ['ignored', 'the highest indices end first', 'YOUNGEST_FIRST'],
  acceptedResourceRoles: ['ignored', 'a job uses unreserved resources and those of its role'],
  check: ['ignored', 'jobs have only health checks'],
  executor: ['unsupported', 'jobs have no custom executors', '//cmd'],
  executorResources: ['unsupported', 'jobs have no custom executors'],
  readinessChecks: ['unsupported', 'the health check decides whether an instance is ready'],
  ipAddress: ['unsupported', HOST_NETWORK],
  residency: ['unsupported', NO_VOLUMES],
  resourceLimits: ['unsupported', 'the resources of an instance are its limits'],
  storeUrls: ['unsupported', 'there is no artifact store; use fetch'],
  tty: ['unsupported', 'instances have no terminal'],
  ...Object.fromEntries(
    [
      'versionInfo',
      'tasks',
      'tasksStaged',
      'tasksRunning',
      'tasksHealthy',
      'tasksUnhealthy',
      'tasksStats',
      'taskStats',
      'deployments',
      'lastTaskFailure',
      'readinessCheckResults',
    ].map((name) => [name, 'output']),
  ),
};

export const CONTAINER_RULES: Rules = {
  volumes: ['unsupported', NO_VOLUMES],
  linuxInfo: ['unsupported', 'the agent sets the capabilities and the seccomp profile'],
  appc: ['unsupported', 'images are those of Docker or OCI'],
};

export const DOCKER_RULES: Rules = {
  credential: ['unsupported', LOGIN],
  pullConfig: ['unsupported', LOGIN],
  parameters: ['unsupported', DOCKER],
  privileged: ['unsupported', DOCKER],
};

export const GROUP_RULES: Rules = {
  pods: ['unsupported', 'jobs have one command each'],
  dependencies: ['ignored', ORDER],
  enforceRole: ['ignored', 'each app has its own role'],
  version: 'output',
};

const PORT_RULES: Rules = {
  protocol: 'output',
  labels: ['ignored', 'ports have no labels'],
  networkNames: ['unsupported', HOST_NETWORK],
};

/** One of these, without `name`, marks a file of Marathon. */
export const MARATHON_FIELDS = ['id', 'app', 'apps', 'groups'];

export function isMarathon(value: unknown): boolean {
  const has = (name: string): boolean => isObject(value) && Object.hasOwn(value, name);
  return !has('name') && MARATHON_FIELDS.some(has);
}

interface Port {
  readonly name: string;
  /** The number in the file; 0: none. */
  readonly asked: number;
  /** A fixed number on the agent, and the one in the container. */
  readonly host?: number | undefined;
  readonly inner?: number | undefined;
}

const SERVICE_PORT = 'there are no service ports; mete services configures a load balancer';

/** Ports without names are called by their position. */
function portsIn(app: Fields, { mappings, isBridged }: Container): Port[] {
  const isUnstated = app.any('portDefinitions') === undefined && app.any('ports') === undefined;
  const isRequired = app.flag('requirePorts') === true;
  const portOf = (name: string, asked: number): Port => ({ name, asked, host: (isRequired && asked) || undefined });
  const defined = app.objects('portDefinitions').map((port, i) => {
    const found = portOf(jobNameOf(port.text('name') ?? String(i)), port.number('port') ?? 0);
    if (found.asked !== 0 && !isRequired) port.remark('ignored', 'port', SERVICE_PORT);
    port.finish(PORT_RULES);
    return found;
  });
  const numbers = app.list('ports').map((n, i) => portOf(String(i), typeof n === 'number' ? n : 0));
  const hasNumbers = defined.length === 0 && numbers.some(({ asked }) => asked !== 0);
  if (hasNumbers && !isRequired) app.remark('ignored', 'ports', SERVICE_PORT);
  const mapped = mappings.map((port, i): Port => {
    const name = jobNameOf(port.text('name') ?? String(i));
    const inner = (isBridged && port.number('containerPort')) || undefined;
    const host = port.number('hostPort') || undefined;
    port.finish({
      ...PORT_RULES,
      ...(isBridged ? { protocol: ['unsupported', 'only TCP is mapped', 'tcp'] } : {}),
      containerPort: ['unsupported', 'it needs an image and a bridge network', 0],
      servicePort: ['ignored', SERVICE_PORT, 0],
    });
    return { name, asked: 0, host, inner };
  });
  const [first = []] = [mapped, defined, numbers].filter((ports) => ports.length > 0);
  return first.length === 0 && isUnstated ? [{ name: 'default', asked: 0 }] : first;
}

function numbersOf(ports: readonly Port[], which: 'host' | 'inner'): object | undefined {
  const given = ports.filter((port) => port[which] !== undefined);
  return unlessEmpty(Object.fromEntries(given.map((port) => [port.name, port[which]])));
}

/** Marathon's variables that depend on the task, except for those that the app sets itself. */
function assignmentsFor(ports: readonly Port[], own: ReadonlySet<string>): string[] {
  const values = ports.map(({ name }) => `$${portVariable(name)}`);
  return [
    ...(ports.length === 0 ? [] : [`PORT=${values[0]}`, `PORTS=${values.join(',')}`]),
    ...values.map((value, i) => `PORT${i}=${value}`),
    ...ports.flatMap(({ asked }, i) => (Number.isInteger(asked) && asked > 0 ? [`PORT_${asked}=${values[i]}`] : [])),
    HOST_ASSIGNMENT,
  ].filter((text) => !own.has(text.slice(0, text.indexOf('='))));
}

/** Marathon leaves longer labels out of the environment. */
const MAX_LABEL = 511;
const LABEL_PREFIX = 'MARATHON_APP_LABEL_';

/** Marathon's variables that describe the app. */
function descriptionOf(app: Fields, id: string, image: string | undefined): Record<string, string> {
  const labels = app.object('labels');
  const short = labels
    .names()
    .map((name) => [name.replace(/\W+/g, '_').toUpperCase(), labels.text(name) ?? ''] as const)
    .filter(([name, value]) => LABEL_PREFIX.length + name.length <= MAX_LABEL && value.length <= MAX_LABEL);
  return withoutUndefined({
    MARATHON_APP_ID: id,
    MARATHON_APP_VERSION: app.text('version'),
    MARATHON_APP_DOCKER_IMAGE: image,
    MARATHON_APP_RESOURCE_CPUS: amountText(app.number('cpus') ?? 1),
    MARATHON_APP_RESOURCE_MEM: amountText(app.number('mem') ?? 128),
    MARATHON_APP_RESOURCE_DISK: amountText(app.number('disk') ?? 0),
    MARATHON_APP_RESOURCE_GPUS: String(app.number('gpus') ?? 0),
    MARATHON_APP_LABELS: short.map(([name]) => name).join(' '),
    ...Object.fromEntries(short.map(([name, value]) => [LABEL_PREFIX + name, value])),
  });
}

function commandIn(app: Fields, hasImage: boolean, ports: readonly Port[], assignments: readonly string[]): object {
  const cmd = app.text('cmd');
  const args = app.texts('args');
  if (cmd !== undefined) return { command: withVariables(cmd, assignments), args: unlessEmpty(args) };
  if (!hasImage) {
    if (args.length === 0) throw invalid(app.pathOf('cmd'), cmd, 'it is missing', 'give cmd, args or an image');
    return { args: argsWithVariables(args, assignments) };
  }
  if (args.length > 0) app.remark('unsupported', 'args', 'they would replace ENTRYPOINT of the image');
  const [port] = ports;
  const ofPort = port === undefined ? '' : `, nor is PORT0; the port is in ${portVariable(port.name)}`;
  app.remark('ignored', 'cmd', `without it HOST is not set${ofPort}`);
  return { args: unlessEmpty(args) };
}

const CHECK_TYPES: Readonly<Record<string, string>> = { HTTP: 'http', TCP: 'tcp', COMMAND: 'command' };

/** With Marathon's defaults. */
function healthIn(app: Fields, ports: readonly Port[], assignments: readonly string[]): object | undefined {
  const [check, ...others] = app.objects('healthChecks');
  if (check === undefined) return undefined;
  if (others.length > 0) app.remark('unsupported', 'healthChecks[1]', 'a job has one health check');
  const protocol = (check.text('protocol') ?? 'HTTP').replace(/^MESOS_/, '');
  const failures = check.number('maxConsecutiveFailures') ?? 3;
  if (!Object.hasOwn(CHECK_TYPES, protocol) || check.number('port') !== undefined) {
    const [name, reason] = Object.hasOwn(CHECK_TYPES, protocol)
      ? ['port', 'use portIndex']
      : ['protocol', 'checks use HTTP, TCP or a command'];
    check.remark('unsupported', name, reason);
    return undefined;
  }
  if (failures === 0) check.remark('unsupported', 'maxConsecutiveFailures', 'unhealthy instances are always replaced');
  const index = check.number('portIndex') ?? 0;
  const path = check.text('path');
  const command = check.object('command').text('value');
  if (protocol !== 'COMMAND' && ports[index] === undefined) {
    throw invalid(check.pathOf('portIndex'), index, 'the app has no such port', 'add it to portDefinitions');
  }
  const health = withoutUndefined({
    type: CHECK_TYPES[protocol],
    port: protocol === 'COMMAND' ? undefined : ports[index]!.name,
    path: protocol === 'HTTP' ? path?.replace(/^\/?/, '/') : undefined,
    command: protocol === 'COMMAND' && command !== undefined ? withVariables(command, assignments) : undefined,
    interval: `${check.number('intervalSeconds') ?? 60}secs`,
    timeout: `${check.number('timeoutSeconds') ?? 20}secs`,
    gracePeriod: `${check.number('gracePeriodSeconds') ?? 300}secs`,
    failures: failures === 0 ? undefined : failures,
  });
  check.finish({
    delaySeconds: ['ignored', 'checks begin at once', 15],
    ignoreHttp1xx: ['ignored', 'only a status from 200 to 399 is healthy'],
    ipProtocol: ['unsupported', 'checks use IPv4', 'IPv4'],
  });
  return health;
}

function updateIn(app: Fields, count: number): object | undefined {
  const strategy = app.object('upgradeStrategy');
  if (strategy.names().length === 0) return undefined;
  const maxUnavailable = count - Math.ceil(count * (strategy.number('minimumHealthCapacity') ?? 1));
  const surge = Math.floor(count * (strategy.number('maximumOverCapacity') ?? 1));
  strategy.finish();
  return { maxSurge: maxUnavailable === 0 ? Math.max(1, surge) : surge, maxUnavailable };
}

function variablesIn(app: Fields): { env: Record<string, unknown>; secrets: Record<string, unknown> } {
  const env = app.object('env');
  const secrets = app.object('secrets');
  const isSecret = (name: string): boolean => isObject(env.any(name));
  const sourceOf = (name: string): string => {
    const secret = env.object(name).text('secret') ?? '';
    const source = secrets.object(secret).text('source');
    // Names of an agent's secrets are relative to its directory.
    if (source !== undefined) return source.replace(/^\//, '');
    throw invalid(`${env.pathOf(name)}.secret`, secret, 'the app has no such secret', 'add it to secrets');
  };
  return {
    env: Object.fromEntries(
      env
        .names()
        .filter((name) => !isSecret(name))
        .map((name) => [name, env.any(name)]),
    ),
    secrets: Object.fromEntries(
      env
        .names()
        .filter(isSecret)
        .map((name) => [name, sourceOf(name)]),
    ),
  };
}

interface Container {
  readonly image: string | undefined;
  readonly mappings: readonly Fields[];
  readonly isBridged: boolean;
}

function containerIn(app: Fields): Container {
  const container = app.object('container');
  const docker = container.object('docker');
  const image = imageIn(docker);
  const mappings = [...container.objects('portMappings'), ...docker.objects('portMappings')];
  let isBridged = false;
  const modes = [[docker, 'network'] as const, ...app.objects('networks').map((net) => [net, 'mode'] as const)];
  for (const [fields, name] of modes) {
    const mode = fields.text(name) ?? (name === 'mode' ? 'container' : 'HOST');
    if (['BRIDGE', 'container/bridge'].includes(mode) && image !== undefined && mappings.length > 0) isBridged = true;
    else if (mode.toUpperCase() !== 'HOST') fields.remark('unsupported', name, HOST_NETWORK);
  }
  container.finish({ ...CONTAINER_RULES, type: 'output' });
  docker.finish(DOCKER_RULES);
  return { image, mappings, isBridged };
}

function unreachableIn(app: Fields): string | undefined {
  if (app.any('unreachableStrategy') === 'disabled') return 'wait';
  if ((app.object('unreachableStrategy').number('inactiveAfterSeconds') ?? 0) > 0) {
    app.remark('ignored', 'unreachableStrategy', 'instances are replaced as soon as their agent is unreachable');
  }
  return undefined;
}

/** `hostname UNIQUE` and `hostname MAX_PER n` limit the instances of an agent. */
function placementIn(app: Fields): object {
  const limits: number[] = [];
  const constraints = constraintsIn(app, ['CLUSTER', 'IS'], ([name = '', operator, text]) => {
    const isLimit = /^@?hostname$/.test(name) && (operator === 'UNIQUE' || operator === 'MAX_PER');
    if (isLimit) limits.push(operator === 'UNIQUE' ? 1 : Number(text));
    return isLimit;
  });
  return { constraints, maxPerAgent: limits.sort((a, b) => a - b)[0] };
}

/** An id without a leading slash is relative to its group. */
function idIn(fields: Fields, parent: string): string {
  const id = fields.text('id') ?? '';
  return id.startsWith('/') ? id : `${parent.replace(/\/$/, '')}/${id}`;
}

function jobOf(app: Fields, parent: string): object {
  if (app.any('containers') !== undefined) {
    throw invalid(app.pathOf('containers'), undefined, 'mete cannot read pods', 'write an app for each container');
  }
  const id = idIn(app, parent);
  const count = app.number('instances') ?? 1;
  const container = containerIn(app);
  const { image } = container;
  const ports = portsIn(app, container);
  const { env, secrets } = variablesIn(app);
  const assignments = assignmentsFor(ports, new Set([...Object.keys(env), ...Object.keys(secrets)]));
  const amounts = { cpus: app.number('cpus'), mem: app.number('mem') };
  const optional = { disk: app.number('disk') || undefined, gpus: app.number('gpus') || undefined };
  const grace = app.number('taskKillGracePeriodSeconds');
  const job = withoutUndefined({
    name: jobNameOf(id),
    ...commandIn(app, image !== undefined, ports, assignments),
    image,
    count,
    restart: 'always',
    unreachable: unreachableIn(app),
    health: healthIn(app, ports, assignments),
    update: updateIn(app, count),
    killTimeout: grace === undefined ? undefined : `${grace}secs`,
    resources: unlessEmpty(withoutUndefined({ ...amounts, ...optional })),
    ports: unlessEmpty(ports.map(({ name }) => name)),
    hostPorts: numbersOf(ports, 'host'),
    containerPorts: numbersOf(ports, 'inner'),
    env: { ...descriptionOf(app, id, image), ...env },
    secrets: unlessEmpty(secrets),
    files: unlessEmpty(filesIn(app, ['destPath', 'outputFile'])),
    ...placementIn(app),
    role: app.text('role'),
    user: app.text('user'),
    labels: unlessEmpty(app.any('labels') ?? {}),
  });
  app.finish(APP_RULES);
  return job;
}

/** Bounds the recursion. */
const MAX_DEPTH = 30;

/** The jobs of an app, a group, or a response with `app` or `apps`. They are not validated. */
export function marathonJobs(fields: Fields, parent = '', depth = 0): object[] {
  const names = fields.names();
  if (names.includes('app')) return [jobOf(fields.object('app'), parent)];
  if (depth === 0 && !names.includes('apps') && !names.includes('groups')) return [jobOf(fields, parent)];
  const id = idIn(fields, parent);
  if (depth > MAX_DEPTH) throw invalid('groups', id, `more than ${MAX_DEPTH} are nested`, 'nest fewer');
  const apps = fields.objects('apps').map((app) => jobOf(app, id));
  const inner = fields.objects('groups').flatMap((group) => marathonJobs(group, id, depth + 1));
  fields.finish(GROUP_RULES);
  return [...apps, ...inner];
}
