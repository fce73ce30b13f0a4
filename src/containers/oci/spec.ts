/**
 * Creates the configuration of a container (`config.json`) for an OCI runtime. Pure: everything that has to be looked
 * up is an argument. Source: the OCI runtime specification 1.0.2.
 *
 * Containers have their own mounts, processes, host name, IPC objects and, if one is requested, network. Their programs
 * have few capabilities, and cannot use system calls that change the machine. What is allowed, hidden and read-only is
 * as in Docker.
 */
import { MIB } from '../../base/size.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import type { Capability } from '../../protocol/messages/linux.js';
import { type JoinedNetwork, NETWORK_FILES } from '../cni/networks.js';
import type { CapabilitySets } from './capabilities.js';
import type { ContainerUser } from './image-user.js';
import type { Rlimit } from './rlimits.js';
import { defaultSeccomp, type SeccompProfile } from './seccomp.js';

export interface Mount {
  readonly destination: string;
  readonly type?: string;
  readonly source: string;
  readonly options: readonly string[];
}

export interface OciProcess {
  readonly terminal: boolean;
  readonly user: ContainerUser;
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly cwd: string;
  readonly capabilities: Readonly<Record<string, readonly string[]>>;
  readonly rlimits: readonly Rlimit[];
  readonly noNewPrivileges: boolean;
}

export interface DeviceRule {
  readonly allow: boolean;
  readonly type?: 'b' | 'c';
  readonly major?: number;
  readonly minor?: number;
  readonly access: string;
}

export interface OciDevice {
  readonly path: string;
  readonly type: 'b' | 'c' | 'u' | 'p';
  readonly major: number;
  readonly minor: number;
  readonly fileMode: number;
  readonly uid: number;
  readonly gid: number;
}

/** A program that the runtime runs while it creates a container. */
export interface Hook {
  readonly path: string;
  readonly args?: readonly string[];
  readonly env?: readonly string[];
}

/** The fields that mete uses. */
export interface OciSpec {
  readonly ociVersion: string;
  readonly process: OciProcess;
  readonly root: { readonly path: string; readonly readonly: boolean };
  readonly hostname?: string;
  readonly mounts: readonly Mount[];
  readonly hooks?: Readonly<Record<string, readonly Hook[]>>;
  readonly linux: {
    readonly namespaces: readonly { readonly type: string; readonly path?: string }[];
    readonly cgroupsPath: string;
    readonly resources: { readonly devices: readonly DeviceRule[]; readonly pids?: { readonly limit: number } };
    readonly devices?: readonly OciDevice[];
    readonly seccomp?: SeccompProfile;
    readonly sysctl?: Readonly<Record<string, string>>;
    readonly maskedPaths: readonly string[];
    readonly readonlyPaths: readonly string[];
  };
}

export interface SpecRequest {
  readonly container: ContainerInfo;
  readonly user: ContainerUser;
  readonly workingDirectory: string;
  readonly capabilities: CapabilitySets;
  readonly rlimits: readonly Rlimit[];
  readonly network: JoinedNetwork;
  /** Absolute, below the mount point of each cgroup controller. */
  readonly cgroupsPath: string;
  /** The sandbox, volumes and secrets, in the order in which they are mounted. */
  readonly mounts: readonly Mount[];
  /** All devices, no hidden paths, no filter of system calls. The operator has allowed it. */
  readonly isPrivileged: boolean;
  /** Whether programs such as sudo may run as another user than the one that starts them. */
  readonly mayGainPrivileges: boolean;
  /** The size of /dev/shm, unless the container states one. */
  readonly shmMb: number;
  readonly machine: MachineFacts;
  readonly maxProcesses?: number | undefined;
}

/** What the configuration needs to know of the machine. */
export interface MachineFacts {
  /** It has only control groups of version 2; containers then see their own as the root. */
  readonly hasUnifiedCgroups: boolean;
  /** Files about the temperature of processors, which show what others compute. */
  readonly thermalFiles: readonly string[];
  /** Kernel parameters that it has, of those in `OWN_NETWORK`. */
  readonly sysctls: readonly string[];
}

/** Kernel parameters of a network of its own: all users may listen on low ports, and use ping. */
export const OWN_NETWORK: Readonly<Record<string, string>> = {
  'net.ipv4.ip_unprivileged_port_start': '0',
  'net.ipv4.ping_group_range': '0 2147483647',
};

/** What programs expect besides the files of their image. */
function systemMounts(shmMb: number, isPrivileged: boolean): Mount[] {
  const safe = ['nosuid', 'noexec', 'nodev'];
  const access = isPrivileged ? 'rw' : 'ro';
  return [
    { destination: '/proc', type: 'proc', source: 'proc', options: safe },
    { destination: '/dev', type: 'tmpfs', source: 'tmpfs', options: ['nosuid', 'strictatime', 'mode=755', 'size=64m'] },
    {
      destination: '/dev/pts',
      type: 'devpts',
      source: 'devpts',
      options: ['nosuid', 'noexec', 'newinstance', 'ptmxmode=0666', 'mode=0620', 'gid=5'],
    },
    {
      destination: '/dev/shm',
      type: 'tmpfs',
      source: 'shm',
      options: [...safe, 'mode=1777', `size=${shmMb * MIB}`],
    },
    { destination: '/dev/mqueue', type: 'mqueue', source: 'mqueue', options: safe },
    { destination: '/sys', type: 'sysfs', source: 'sysfs', options: [...safe, access] },
    { destination: '/sys/fs/cgroup', type: 'cgroup', source: 'cgroup', options: [...safe, 'relatime', access] },
  ];
}

function networkMounts({ files }: JoinedNetwork): Mount[] {
  const options = ['bind', 'rw', 'nosuid', 'nodev', 'noexec'];
  return Object.entries(NETWORK_FILES).flatMap(([name, destination]) => {
    const source = files[name as keyof typeof NETWORK_FILES];
    return source === undefined ? [] : [{ destination, source, options }];
  });
}

function namespacesOf({ container, network, machine }: SpecRequest): OciSpec['linux']['namespaces'] {
  const { sharePidNamespace = false, ipcMode } = container.linuxInfo ?? {};
  return [
    { type: 'mount' },
    { type: 'uts' },
    ...(sharePidNamespace ? [] : [{ type: 'pid' }]),
    ...(ipcMode === 'SHARE_PARENT' ? [] : [{ type: 'ipc' }]),
    ...(machine.hasUnifiedCgroups ? [{ type: 'cgroup' }] : []),
    ...(network.type === 'none' ? [{ type: 'network' }] : []),
    ...(network.type === 'namespace' ? [{ type: 'network', path: network.path }] : []),
  ];
}

function processOf(request: SpecRequest): OciProcess {
  const { bounding, effective, isRequested } = request.capabilities;
  const print = (names: readonly Capability[]): string[] => names.map((name) => `CAP_${name}`);
  const own = print(effective);
  return {
    terminal: false,
    user: request.user,
    args: [],
    env: [],
    cwd: request.workingDirectory,
    capabilities: {
      bounding: print(bounding),
      effective: own,
      permitted: own,
      ...(isRequested ? { inheritable: own, ambient: own } : {}),
    },
    rlimits: request.rlimits,
    noNewPrivileges: !request.isPrivileged && !request.mayGainPrivileges,
  };
}

/** Files in /proc and /sys that show or change the machine. */
const MASKED = [
  '/proc/acpi',
  '/proc/asound',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
];
const READ_ONLY = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];

function sysctlsOf({ network, machine }: SpecRequest): Pick<OciSpec['linux'], 'sysctl'> {
  if (network.type === 'host') return {};
  return { sysctl: Object.fromEntries(machine.sysctls.map((name) => [name, OWN_NETWORK[name]!])) };
}

/** The configuration without the arguments and variables of its process; `withProcess` adds them. */
export function specOf(request: SpecRequest): OciSpec {
  const { container, network, isPrivileged, maxProcesses } = request;
  const hostname = network.type === 'host' ? container.hostname : network.hostname;
  return {
    ociVersion: '1.0.2',
    process: processOf(request),
    root: { path: 'rootfs', readonly: false },
    ...(hostname === undefined ? {} : { hostname }),
    mounts: [
      ...systemMounts(container.linuxInfo?.shmSize ?? request.shmMb, isPrivileged),
      ...networkMounts(network),
      ...request.mounts,
    ],
    linux: {
      namespaces: namespacesOf(request),
      cgroupsPath: request.cgroupsPath,
      // Runtimes add the devices that every program may use, such as /dev/null.
      resources: {
        devices: [{ allow: isPrivileged, access: 'rwm' }],
        ...(maxProcesses === undefined ? {} : { pids: { limit: maxProcesses } }),
      },
      ...(isPrivileged ? {} : { seccomp: defaultSeccomp(request.capabilities.bounding) }),
      ...sysctlsOf(request),
      maskedPaths: isPrivileged ? [] : [...MASKED, ...request.machine.thermalFiles],
      readonlyPaths: isPrivileged ? [] : READ_ONLY,
    },
  };
}

/** Adds the command line and environment of a process. */
export function withProcess(
  spec: OciSpec,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): OciSpec {
  const env = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  return { ...spec, process: { ...spec.process, args, env } };
}
