/**
 * Turns a ContainerInfo of type DOCKER, a command and resources into the request that creates the container. The rules
 * and the texts of errors are those of Mesos (`Docker::RunOptions::create`), which runs `docker run`.
 */
import { isAbsolute, join, resolve } from 'node:path/posix';
import { MIB } from '../../base/size.js';
import {
  cfsQuotaUs,
  CPU_PERIOD_US,
  cpuShares,
  hardLimitBytes,
  memoryLimitBytes,
  type ResourceLimits,
} from '../cgroups/cgroup-files.js';
import { containsList, type Cpuset } from '../cgroups/cpuset.js';
import type { User } from '../launch/users.js';
import { pathInSandbox, type PersistentVolume } from '../sandbox/persistent-volumes.js';
import { checkHostPorts } from '../port-mappings.js';
import type { CommandInfo, Resource } from '../../protocol/messages/common.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { burstOomScore } from '../processes/oom-score.js';
import type { Device } from '../../resources/devices.js';
import { resourceLimits, sharedMemoryMb } from '../amounts.js';
import type { BindMount, CreateBody, HostConfig } from './create-body.js';
import { applyParameter } from './parameters.js';

/** Settings of the agent. */
export interface DockerRules {
  /** Where the sandbox is in containers; Mesos' default is /mnt/mesos/sandbox. */
  readonly sandboxDirectory: string;
  /** Allows what gives a task power over the machine. */
  readonly allowPrivileged: boolean;
  /** Sets a hard limit of cpus. */
  readonly enforcesCpus: boolean;
  /** Includes swap in the memory limit. */
  readonly limitsSwap: boolean;
  /** The CPUs and memory nodes of all containers. */
  readonly cpuset?: Cpuset;
}

export interface DockerRequest {
  readonly container: ContainerInfo;
  readonly command: CommandInfo;
  readonly resources: readonly Resource[];
  readonly limits?: TaskInfo['limits'];
  readonly devices?: readonly Device[] | undefined;
  /** The user of the task; null or absent: that of the agent. */
  readonly user?: User | null;
  /** The sandbox on the agent. */
  readonly directory: string;
  /** The files of volumes with secrets, by the path in the container. */
  readonly secretFiles?: ReadonlyMap<string, string> | undefined;
  readonly persistent?: readonly PersistentVolume[];
  readonly environment: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
}

type DockerInfo = NonNullable<ContainerInfo['docker']>;

function networkOf({ networkInfos = [] }: ContainerInfo, { network = 'HOST' }: DockerInfo): string {
  if (network !== 'USER') return network.toLowerCase();
  const [first, second] = networkInfos;
  if (first === undefined) throw new Error('No network info found in container info');
  if (second !== undefined) throw new Error('Only a single network can be defined in Docker run');
  if (first.name === undefined) throw new Error('No network name found in network info');
  // Other modes of the engine are not networks: `container:ID` would join the network of any container.
  if (/^[a-z\d][\w.-]*$/i.test(first.name)) return first.name;
  throw new Error(`Invalid network name '${first.name}'`);
}

function mountOf(Source: string, Target: string, mode: 'RW' | 'RO'): BindMount {
  return { Type: 'bind', Source, Target, ReadOnly: mode === 'RO' };
}

/** The volumes and the sandbox; the engine mounts them in the order of their paths. */
function mountsOf(request: DockerRequest, rules: DockerRules): BindMount[] {
  const {
    container: { volumes = [] },
    directory,
    secretFiles,
    persistent = [],
  } = request;
  const { sandboxDirectory, allowPrivileged } = rules;
  const mounts = volumes.map(({ hostPath, containerPath, mode, source: { type } = {} }) => {
    const secret = type === 'SECRET' ? secretFiles?.get(containerPath) : undefined;
    if (secret !== undefined) return mountOf(secret, resolve(sandboxDirectory, containerPath), 'RO');
    if (hostPath === undefined) throw new Error('Host path or volume source is required');
    const isOfSandbox = !isAbsolute(hostPath);
    if (isOfSandbox && !isAbsolute(containerPath)) {
      throw new Error(`Both host_path '${hostPath}' and container_path '${containerPath}' of a volume are relative`);
    }
    if (isOfSandbox && hostPath.split('/').includes('..')) {
      throw new Error(`The host_path '${hostPath}' of a volume is outside of the sandbox`);
    }
    if (!isOfSandbox && !allowPrivileged) {
      const hint = 'use a path in the sandbox, or start the agent with --allow-privileged';
      throw new Error(`The volume '${hostPath}' is a host path, which the agent does not allow; ${hint}`);
    }
    const target = resolve(sandboxDirectory, containerPath);
    if (!isOfSandbox) return mountOf(hostPath, target, mode);
    const { directory: place, path, isReadOnly } = pathInSandbox(directory, hostPath, persistent);
    return mountOf(join(place, path), target, isReadOnly ? 'RO' : mode);
  });
  const kept = persistent.map(({ path, containerPath, mode }) =>
    mountOf(path, resolve(sandboxDirectory, containerPath), mode),
  );
  return [...mounts, ...kept, mountOf(directory, sandboxDirectory, 'RW')];
}

/** Publishes the mapped ports, which the task must hold. */
function publishPorts(body: CreateBody, { container, resources }: DockerRequest): void {
  const mappings = [...(container.docker?.portMappings ?? []), ...(container.networkInfos?.[0]?.portMappings ?? [])];
  if (mappings.length === 0) return;
  if (['host', 'none'].includes(body.HostConfig.NetworkMode)) {
    throw new Error('Port mappings are only supported for bridge and user-defined networks');
  }
  checkHostPorts(mappings, resources);
  body.ExposedPorts ??= {};
  for (const { hostPort, containerPort, protocol = 'tcp' } of mappings) {
    const port = `${containerPort}/${protocol.toLowerCase()}`;
    body.ExposedPorts[port] = {};
    (body.HostConfig.PortBindings[port] ??= []).push({ HostPort: String(hostPort) });
  }
}

/** The limits of a container; also the body of `POST /containers/…/update`. */
export function limitsOf(limits: ResourceLimits, rules: DockerRules): Partial<HostConfig> {
  const Memory = hardLimitBytes(limits);
  const MemoryReservation = memoryLimitBytes(limits.memoryBytes);
  const CpuQuota = cfsQuotaUs(limits, rules);
  return {
    CpuShares: cpuShares(limits.cpus),
    Memory,
    ...(MemoryReservation < Memory ? { MemoryReservation } : {}),
    // Without a value the engine allows as much swap as memory.
    MemorySwap: rules.limitsSwap ? Memory : -1,
    ...(CpuQuota === null ? {} : { CpuPeriod: CPU_PERIOD_US, CpuQuota }),
  };
}

/** A shell replaces the entrypoint of the image; otherwise the command is its arguments. */
function commandOf({ shell = true, value, arguments: args = [] }: CommandInfo): Pick<CreateBody, 'Entrypoint' | 'Cmd'> {
  if (shell) {
    if (value === undefined) throw new Error('Shell specified but no command value provided');
    return { Entrypoint: ['/bin/sh'], Cmd: ['-c', value] };
  }
  const Cmd = [...(value === undefined ? [] : [value]), ...args];
  return Cmd.length === 0 ? {} : { Cmd };
}

/** As `docker run --gpus` and `--device`. */
function devicesOf(devices: readonly Device[]): Partial<HostConfig> {
  const DeviceRequests = [...new Set(devices.flatMap(({ dockerDriver }) => dockerDriver ?? []))].map((Driver) => {
    const DeviceIDs = devices.filter(({ dockerDriver }) => dockerDriver === Driver).map(({ id }) => id);
    return { Driver, DeviceIDs, Capabilities: [['gpu']] };
  });
  const plain = devices.filter(({ dockerDriver }) => dockerDriver === undefined);
  const paths = new Set(plain.flatMap(({ nodes, driverNodes = [] }) => [...driverNodes, ...nodes]));
  const Devices = [...paths].map((path) => ({ PathOnHost: path, PathInContainer: path, CgroupPermissions: 'rwm' }));
  return { ...(Devices.length === 0 ? {} : { Devices }), ...(DeviceRequests.length === 0 ? {} : { DeviceRequests }) };
}

/** A task may use some of the operator's CPUs. */
function checkCpus({ HostConfig: { CpusetCpus = '' } }: CreateBody, { cpuset }: DockerRules): void {
  const allowed = cpuset?.cpus;
  if (allowed === undefined || containsList(allowed, CpusetCpus)) return;
  throw new Error(`The parameter 'cpuset-cpus' is '${CpusetCpus}', but the agent allows the CPUs ${allowed}`);
}

/** Only root may become the user of the image or of a parameter: `run_tasks` has not authorized these. */
function keepUser(
  body: CreateBody,
  { name, uid, gid, groups }: User,
  { allowPrivileged, sandboxDirectory }: DockerRules,
): void {
  const { User: wanted = name, HostConfig: host } = body;
  const [own, gids] = [`${uid}:${gid}`, groups.map(String)];
  const isOwn = [name, String(uid), own].includes(wanted);
  const group = host.GroupAdd?.find((one) => !gids.includes(one));
  if (!allowPrivileged && (!isOwn || group !== undefined)) {
    const given = isOwn ? `'group-add' is '${group}'` : `'user' is '${wanted}'`;
    const hint = 'remove the parameter, or run the task as root';
    throw new Error(`The parameter ${given}, but the task runs as ${name}; ${hint}`);
  }
  if (!isOwn) return;
  body.User = own;
  // The image has no home directory for a user of this machine.
  if (!body.Env.some((variable) => variable.startsWith('HOME='))) body.Env.push(`HOME=${sandboxDirectory}`);
  host.GroupAdd = [...new Set([...gids, ...(host.GroupAdd ?? [])])];
  if (host.Privileged !== true) (host.SecurityOpt ??= []).unshift('no-new-privileges');
}

/** The request for a container. Throws if it is invalid or not allowed. */
export function describeContainer(request: DockerRequest, rules: DockerRules): CreateBody {
  const { container, command, resources, environment, labels, user = null } = request;
  const { docker } = container;
  if (docker === undefined) throw new Error('No docker info found in container info');
  const NetworkMode = networkOf(container, docker);
  if (container.hostname !== undefined && NetworkMode === 'host') {
    throw new Error('Unable to set hostname with host network mode');
  }
  if (docker.privileged === true && !rules.allowPrivileged) {
    throw new Error('Privileged containers are not allowed; start the agent with --allow-privileged to allow them');
  }
  const variables = { ...environment, MESOS_SANDBOX: rules.sandboxDirectory };
  const limits = resourceLimits(resources, request.limits);
  const OomScoreAdj = burstOomScore(limits);
  const body: CreateBody = {
    Image: docker.image,
    Env: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    Labels: { ...labels },
    ...commandOf(command),
    ...(container.hostname === undefined ? {} : { Hostname: container.hostname }),
    HostConfig: {
      Binds: [],
      Mounts: mountsOf(request, rules),
      NetworkMode,
      PortBindings: {},
      ...(docker.privileged === true ? { Privileged: true } : {}),
      ...limitsOf(limits, rules),
      ...(OomScoreAdj === null ? {} : { OomScoreAdj }),
      ShmSize: sharedMemoryMb(resources) * MIB,
      ...devicesOf(request.devices ?? []),
      ...(rules.cpuset?.cpus === undefined ? {} : { CpusetCpus: rules.cpuset.cpus }),
      ...(rules.cpuset?.mems === undefined ? {} : { CpusetMems: rules.cpuset.mems }),
    },
  };
  publishPorts(body, request);
  for (const { key, value } of docker.parameters ?? []) applyParameter(body, key, value, rules.allowPrivileged);
  checkCpus(body, rules);
  if (user !== null && user.uid !== 0) keepUser(body, user, rules);
  return body;
}
