/** The settings of containerizers: how an agent runs containers with images. */
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import { DEFAULT_CAPABILITIES } from '../../containers/oci/capabilities.js';
import { CAPABILITIES, type Capability } from '../../protocol/messages/linux.js';
import { bytes, duration, FLAG, integer, LIST, PATH, TEXT } from '../../platform/settings/value-types.js';
import { optional, rejectValue, setting, type ValueType } from '../../platform/settings/setting.js';

const MINUTE = 60_000;

const CONTAINERIZERS = ['mesos', 'docker'];

/** Names of containerizers joined by commas. */
const NAMES: ValueType<readonly string[]> = {
  ...LIST,
  form: '<mesos|docker|docker,mesos>',
  read(value, source) {
    const names = LIST.read(value, source);
    const unknown = names.find((name) => !CONTAINERIZERS.includes(name));
    if (unknown === undefined && names.length > 0) return [...new Set(names)];
    const reason = unknown === undefined ? 'it is empty' : `unknown containerizer '${unknown}'`;
    return rejectValue(source, value, reason, `use ${CONTAINERIZERS.join(', ')}, or both`);
  },
};

/** Names joined by commas, or Mesos' form: `{"capabilities": ["NET_RAW"]}`. */
const CAPABILITY_NAMES: ValueType<readonly Capability[]> = {
  ...LIST,
  form: '<CHOWN,KILL,…>',
  print: (names) => names.join(', '),
  read(value, source) {
    const names = capabilityNames(value) ?? LIST.read(value, source);
    const all: readonly string[] = CAPABILITIES;
    const unknown = names.find((name) => !all.includes(name));
    if (unknown === undefined) return names as readonly Capability[];
    return rejectValue(source, value, `unknown capability '${unknown}'`, 'use names without CAP_, such as NET_RAW');
  },
};

const VARIABLE_NAME: ValueType<string> = {
  ...TEXT,
  form: '<name>',
  read(value, source) {
    const name = TEXT.read(value, source);
    if (/^[A-Za-z_]\w*$/.test(name)) return name;
    return rejectValue(source, value, 'it is not the name of a variable', 'use a name such as HIP_VISIBLE_DEVICES');
  },
};

function capabilityNames(value: unknown): string[] | null {
  try {
    const given = (typeof value === 'string' ? parseLimitedJson(value, MAX_VALUES.item) : value) as {
      capabilities?: unknown;
    } | null;
    return Array.isArray(given?.capabilities) ? given.capabilities.map(String) : null;
  } catch {
    return null;
  }
}

export const CONTAINER_SETTINGS = {
  containerizers: setting(
    NAMES,
    ['mesos'],
    'containerizers, tried in this order; docker runs containers of type DOCKER',
    'containerizers',
  ),
  allowPrivileged: setting(
    FLAG,
    false,
    'allow tasks to request privileged containers, volumes from host paths, host namespaces and all capabilities; ' +
      'each of them can give a task control of this machine',
  ),
  ociRuntime: optional(
    PATH,
    'name or path of the OCI runtime for containers of type MESOS with an image; default: runc or crun, if installed',
  ),
  devices: setting(
    { ...TEXT, form: '<auto|none|file>' },
    'auto',
    'devices to assign to tasks: auto finds GPUs of NVIDIA and AMD; a file in YAML or JSON lists any kind',
  ),
  deviceCheckIntervalMs: setting(duration({ min: 1 }), MINUTE, 'interval between checks for lost devices'),
  gpuKind: setting(TEXT, 'nvidia.com/gpu', 'kind of CDI devices to offer as gpus; read from /etc/cdi and /var/run/cdi'),
  gpuVariable: optional(
    VARIABLE_NAME,
    'variable that lists the GPUs of a task; default: CUDA_VISIBLE_DEVICES for NVIDIA, ROCR_VISIBLE_DEVICES for AMD',
  ),
  gpuUuids: setting(FLAG, false, 'tell tasks the UUIDs of their GPUs instead of numbers'),
  effectiveCapabilities: setting(
    CAPABILITY_NAMES,
    DEFAULT_CAPABILITIES,
    'capabilities of containers with an image, unless their framework requests others',
    'effective_capabilities',
  ),
  boundingCapabilities: setting(
    CAPABILITY_NAMES,
    DEFAULT_CAPABILITIES,
    'capabilities that frameworks may request; --allow-privileged permits all',
    'bounding_capabilities',
  ),
  containerMaxProcesses: setting(
    integer({ min: 1, max: 4_194_304 }),
    4096,
    'maximum number of processes and threads in a container with an image',
  ),
  enforceContainerDiskQuota: setting(
    FLAG,
    false,
    'kill executors whose files exceed their disk resource',
    'enforce_container_disk_quota',
  ),
  containerDiskWatchIntervalMs: setting(
    duration({ min: 1 }),
    15_000,
    'interval between checks of disk quotas and log sizes',
    'container_disk_watch_interval',
  ),
  containerLogMaxBytes: optional(
    bytes({ min: 4096 }),
    'size at which stdout and stderr of a task are rotated; default: 50MB for services, else never',
  ),
  containerLogFiles: setting(
    integer({ min: 0, max: 1000 }),
    3,
    'number of rotated files to keep of stdout, and of stderr',
  ),
  docker: setting(
    PATH,
    'docker',
    'ignored; accepted for compatibility with Mesos (the Docker Engine API is used, not the command)',
    'docker',
  ),
  dockerSocket: setting(PATH, '/var/run/docker.sock', 'socket of the Docker Engine', 'docker_socket'),
  dockerRemoveDelayMs: setting(
    duration({ min: 0 }),
    6 * 60 * MINUTE,
    'how long to keep a Docker container after its end',
    'docker_remove_delay',
  ),
  dockerKillOrphans: setting(
    FLAG,
    true,
    'after an agent restart: kill Docker containers that this agent started but did not recover',
    'docker_kill_orphans',
  ),
  enforceContainerPorts: setting(
    FLAG,
    false,
    'with network/ports: kill tasks that listen on unallocated ports of the agent; otherwise only log a warning',
    'enforce_container_ports',
  ),
  containerPortsWatchIntervalMs: setting(
    duration({ min: 1 }),
    30_000,
    'with network/ports: interval between checks',
    'container_ports_watch_interval',
  ),
  networkCniConfigDir: optional(
    PATH,
    'directory with the configurations of CNI networks; default: only host, none and bridge',
    'network_cni_config_dir',
  ),
  networkCniPluginsDir: setting(PATH, '/usr/lib/cni', 'directory with the CNI plugins', 'network_cni_plugins_dir'),
  sandboxDirectory: setting(
    PATH,
    '/mnt/mesos/sandbox',
    'path of the sandbox in containers with an image',
    'sandbox_directory',
  ),
};
