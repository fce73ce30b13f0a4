/** Containers, checks and discovery: Mesos' v1 messages of the same names. */
import type { Type } from 'typebox';
import { commandInfo, labels } from './common.js';
import { containerId, flag, integer, list, number, object, oneOf, optional, text } from '../schema/schema.js';
import { linuxSecurity, rlimitInfo } from './linux.js';
import { secret } from './secret.js';

const parameter = object({ key: text('Key.'), value: text('Value.') }, 'A key and a value.');

export const image = object(
  {
    type: oneOf(['APPC', 'DOCKER'], 'Kind of image.'),
    appc: optional(object({ name: text('Name.'), id: optional(text('Id.')), labels: optional(labels) }, 'Appc image.')),
    docker: optional(
      object(
        { name: text('Name and tag.'), config: optional(secret) },
        'Docker image. The config is a Docker config file with credentials of registries.',
      ),
    ),
    cached: optional(flag('Use a cached copy if there is one.', { default: true })),
  },
  'An image.',
);

const volumeSource = object(
  {
    type: optional(
      oneOf(
        ['UNKNOWN', 'DOCKER_VOLUME', 'SANDBOX_PATH', 'SECRET', 'HOST_PATH', 'CSI_VOLUME'],
        'HOST_PATH, SANDBOX_PATH and SECRET are supported.',
      ),
    ),
    hostPath: optional(object({ path: text('Absolute path on the agent.') }, 'A path on the agent.')),
    sandboxPath: optional(
      object(
        {
          type: optional(oneOf(['UNKNOWN', 'SELF', 'PARENT'], 'Sandbox of this container, or of its executor.')),
          path: text('Path in the sandbox; a missing directory is created.'),
        },
        'A path in a sandbox.',
      ),
    ),
    secret: optional(secret),
  },
  'Where the content of a volume is.',
);

export const volume = object(
  {
    mode: oneOf(['RW', 'RO'], 'Access.'),
    containerPath: text('Path in the container.'),
    hostPath: optional(text('Path on the agent.')),
    image: optional(image),
    source: optional(volumeSource),
  },
  'A directory in a container.',
);

const portMapping = object(
  {
    hostPort: integer('On the agent.'),
    containerPort: integer('In the container.'),
    protocol: optional(text('tcp or udp.')),
  },
  'Port mapping from the agent into a container.',
);

export const networkInfo = object(
  {
    ipAddresses: optional(
      list(
        object(
          {
            protocol: optional(oneOf(['IPv4', 'IPv6'], 'Address family.', { default: 'IPv4' })),
            ipAddress: optional(text('Address.')),
          },
          'An address.',
        ),
        'Addresses.',
      ),
    ),
    name: optional(text('Name of the network.')),
    groups: optional(list(text('Group.'), 'Groups.')),
    labels: optional(labels),
    portMappings: optional(list(portMapping, 'Port mappings.')),
  },
  'A network of a container.',
);

export const ttyInfo = object(
  {
    windowSize: optional(object({ rows: integer('Rows.'), columns: integer('Columns.') }, 'Size of the terminal.')),
  },
  'A terminal.',
);

export const containerInfo = object(
  {
    type: oneOf(['DOCKER', 'MESOS'], 'Containerizer.'),
    volumes: optional(list(volume, 'Volumes.')),
    hostname: optional(text('Host name in the container.')),
    docker: optional(
      object(
        {
          image: text('Name and tag.'),
          network: optional(oneOf(['HOST', 'BRIDGE', 'NONE', 'USER'], 'Network.', { default: 'HOST' })),
          portMappings: optional(list(portMapping, 'Port mappings.')),
          privileged: optional(flag('Run in privileged mode.', { default: false })),
          parameters: optional(list(parameter, 'Further parameters.')),
          forcePullImage: optional(flag('Always pull the image.')),
        },
        'A Docker container.',
      ),
    ),
    mesos: optional(object({ image: optional(image) }, 'A container of the Mesos containerizer.')),
    networkInfos: optional(list(networkInfo, 'Networks.')),
    linuxInfo: optional(
      object(
        {
          sharePidNamespace: optional(flag('Share the PID namespace of the agent.')),
          shareCgroups: optional(flag('Share the cgroups of the parent container.', { default: true })),
          ...linuxSecurity,
        },
        'Linux settings.',
      ),
    ),
    rlimitInfo: optional(rlimitInfo),
    ttyInfo: optional(ttyInfo),
  },
  'A container.',
);
export type ContainerInfo = Type.Static<typeof containerInfo>;
export type NetworkInfos = NonNullable<ContainerInfo['networkInfos']>;

/** Whether the container has its own cgroups instead of its executor's. */
export function hasOwnCgroups(container: ContainerInfo | undefined): boolean {
  return container?.linuxInfo?.shareCgroups === false;
}

export const containerStatus = object(
  {
    containerId: optional(containerId),
    networkInfos: optional(list(networkInfo, 'Networks.')),
    executorPid: optional(integer('Process id of the executor on the agent.')),
  },
  'Status of a container.',
);

const protocol = optional(oneOf(['IPv4', 'IPv6'], 'Address family.', { default: 'IPv4' }));
const http = object(
  {
    scheme: optional(text('http or https.')),
    port: integer('Port.'),
    path: optional(text('Path, starting with a slash.')),
    statuses: optional(list(integer('Status.'), 'Healthy status codes in addition to 200 to 399.')),
    protocol,
  },
  'An HTTP request.',
);
const times = {
  delaySeconds: optional(number('Delay before the first check.', { default: 15 })),
  intervalSeconds: optional(number('Interval between checks.', { default: 10 })),
  timeoutSeconds: optional(number('Timeout of a check.', { default: 20 })),
};

export const healthCheck = object(
  {
    ...times,
    type: optional(oneOf(['UNKNOWN', 'COMMAND', 'HTTP', 'TCP'], 'Type of check.')),
    command: optional(commandInfo),
    http: optional(http),
    tcp: optional(object({ port: integer('Port.'), protocol }, 'A connection.')),
    consecutiveFailures: optional(integer('Consecutive failures after which the task is killed.', { default: 3 })),
    gracePeriodSeconds: optional(number('Grace period: failures are ignored until then.', { default: 10 })),
  },
  'Health check: the task is killed when it fails.',
);
export type HealthCheck = Type.Static<typeof healthCheck>;

export const checkInfo = object(
  {
    ...times,
    type: optional(oneOf(['UNKNOWN', 'COMMAND', 'HTTP', 'TCP'], 'Type of check.')),
    command: optional(object({ command: commandInfo }, 'A command.')),
    http: optional(object({ port: integer('Port.'), path: optional(text('Path.')) }, 'An HTTP request.')),
    tcp: optional(object({ port: integer('Port.') }, 'A connection.')),
  },
  'A check whose result is reported.',
);
export type CheckInfo = Type.Static<typeof checkInfo>;

export const checkStatusInfo = object(
  {
    type: optional(oneOf(['UNKNOWN', 'COMMAND', 'HTTP', 'TCP'], 'Type of check.')),
    command: optional(object({ exitCode: optional(integer('Exit code.')) }, 'Result of a command.')),
    http: optional(object({ statusCode: optional(integer('Status.')) }, 'Result of a request.')),
    tcp: optional(object({ succeeded: optional(flag('Connected.')) }, 'Result of a connection.')),
  },
  'Result of a check.',
);

export const discoveryInfo = object(
  {
    visibility: oneOf(['FRAMEWORK', 'CLUSTER', 'EXTERNAL'], 'Visibility.'),
    name: optional(text('Name.')),
    environment: optional(text('Environment, such as prod.')),
    location: optional(text('Location, such as a site.')),
    version: optional(text('Version.')),
    ports: optional(
      list(
        object(
          {
            number: integer('Port.'),
            name: optional(text('Name.')),
            protocol: optional(text('tcp or udp.')),
            visibility: optional(oneOf(['FRAMEWORK', 'CLUSTER', 'EXTERNAL'], 'Visibility.')),
            labels: optional(labels),
          },
          'A port.',
        ),
        'Ports.',
        { wrap: 'ports' },
      ),
    ),
    labels: optional(labels),
  },
  'Service discovery information of a task.',
);
