/**
 * The parameters of a DockerInfo: options of `docker run`, which Mesos passes on. Here they are fields of the Engine
 * API, so only known options work. Those that give power over the agent need `--allow-privileged`.
 */
import { MeteError } from '../../base/errors.js';
import { ownValue } from '../../base/fields.js';
import type { CreateBody, Endpoint } from './create-body.js';

type Apply = (body: CreateBody, value: string) => void;

function invalid(key: string, value: string, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: `docker.parameters.${key}`, value, reason, hint });
}

const UNITS: Readonly<Record<string, number>> = { '': 1, b: 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };

function bytesOf(key: string, value: string): number {
  const match = /^(\d+)([bkmg]?)b?$/i.exec(value);
  if (match === null) throw invalid(key, value, 'it is not a size', 'give bytes, or a size with a unit, such as 64m');
  return Number(match[1]) * UNITS[match[2]!.toLowerCase()]!;
}

function integerOf(key: string, value: string): number {
  if (!/^-?\d{1,15}$/.test(value)) throw invalid(key, value, 'it is not an integer', 'use an integer');
  return Number(value);
}

/** As the flags of `docker run`: a value is optional. */
function flagOf(key: string, value: string): boolean {
  if (value === '' || value === 'true' || value === '1') return true;
  if (value === 'false' || value === '0') return false;
  throw invalid(key, value, 'it is not a flag', 'use true or false');
}

function pairOf(key: string, value: string): [name: string, value: string] {
  const at = value.indexOf('=');
  if (at < 1) throw invalid(key, value, 'it has no name and value', 'use NAME=VALUE');
  return [value.slice(0, at), value.slice(at + 1)];
}

function ulimitOf(key: string, value: string): { Name: string; Soft: number; Hard: number } {
  const [Name, limits] = pairOf(key, value);
  const [soft = '', hard = soft] = limits.split(':');
  return { Name, Soft: integerOf(key, soft), Hard: integerOf(key, hard) };
}

function endpointOf(body: CreateBody): Endpoint {
  const { NetworkMode } = body.HostConfig;
  const { EndpointsConfig } = (body.NetworkingConfig ??= { EndpointsConfig: {} });
  // The name of a network may also be that of a method of all objects.
  if (!Object.hasOwn(EndpointsConfig, NetworkMode)) EndpointsConfig[NetworkMode] = {};
  return EndpointsConfig[NetworkMode]!;
}

/** Options whose value is added to a list of the HostConfig. */
type ListName = 'CapAdd' | 'CapDrop' | 'Dns' | 'DnsOptions' | 'DnsSearch' | 'ExtraHosts' | 'GroupAdd' | 'SecurityOpt';

function toList(name: ListName): Apply {
  return ({ HostConfig }, value) => void (HostConfig[name] ??= []).push(value);
}

/** Prefix of the labels that the agent sets. */
const OWN_LABELS = 'mete.';

const addVariable: Apply = (body, value) => void body.Env.push(value);
const addLabel: Apply = ({ Labels }, value) => {
  const [name = '', ...rest] = value.split('=');
  if (name.startsWith(OWN_LABELS)) {
    const reason = `labels that start with ${OWN_LABELS} are reserved for the agent`;
    throw invalid('label', value, reason, 'use another name');
  }
  Labels[name] = rest.join('=');
};
const addAlias: Apply = (body, value) => void (endpointOf(body).Aliases ??= []).push(value);

/** Options that every task may use. */
const OPEN: Readonly<Record<string, Apply>> = {
  'add-host': toList('ExtraHosts'),
  'cap-drop': toList('CapDrop'),
  'cpuset-cpus': ({ HostConfig }, value) => void (HostConfig.CpusetCpus = value),
  dns: toList('Dns'),
  'dns-opt': toList('DnsOptions'),
  'dns-option': toList('DnsOptions'),
  'dns-search': toList('DnsSearch'),
  domainname: (body, value) => void (body.Domainname = value),
  entrypoint: (body, value) => void (body.Entrypoint = value === '' ? [] : [value]),
  env: addVariable,
  expose: (body, value) => void ((body.ExposedPorts ??= {})[value.includes('/') ? value : `${value}/tcp`] = {}),
  'group-add': toList('GroupAdd'),
  hostname: (body, value) => void (body.Hostname = value),
  init: ({ HostConfig }, value) => void (HostConfig.Init = flagOf('init', value)),
  ip: (body, value) => void (endpointOf(body).IPAMConfig = { IPv4Address: value }),
  label: addLabel,
  'memory-reservation': ({ HostConfig }, value) => {
    HostConfig.MemoryReservation = bytesOf('memory-reservation', value);
  },
  'net-alias': addAlias,
  'network-alias': addAlias,
  'pids-limit': ({ HostConfig }, value) => void (HostConfig.PidsLimit = integerOf('pids-limit', value)),
  'read-only': ({ HostConfig }, value) => void (HostConfig.ReadonlyRootfs = flagOf('read-only', value)),
  'shm-size': ({ HostConfig }, value) => void (HostConfig.ShmSize = bytesOf('shm-size', value)),
  'stop-signal': (body, value) => void (body.StopSignal = value),
  tmpfs: ({ HostConfig }, value) => {
    const [path = '', ...options] = value.split(':');
    (HostConfig.Tmpfs ??= {})[path] = options.join(':');
  },
  ulimit: ({ HostConfig }, value) => void (HostConfig.Ulimits ??= []).push(ulimitOf('ulimit', value)),
  user: (body, value) => void (body.User = value),
  workdir: (body, value) => void (body.WorkingDir = value),
};

function deviceOf(value: string): { PathOnHost: string; PathInContainer: string; CgroupPermissions: string } {
  const [PathOnHost = '', PathInContainer = PathOnHost, CgroupPermissions = 'rwm'] = value.split(':');
  return { PathOnHost, PathInContainer, CgroupPermissions };
}

/** Options with power over the agent's machine. */
const PRIVILEGED: Readonly<Record<string, Apply>> = {
  'cap-add': toList('CapAdd'),
  device: ({ HostConfig }, value) => void (HostConfig.Devices ??= []).push(deviceOf(value)),
  ipc: ({ HostConfig }, value) => void (HostConfig.IpcMode = value),
  'log-driver': ({ HostConfig }, value) => {
    HostConfig.LogConfig = { Type: value, Config: HostConfig.LogConfig?.Config ?? {} };
  },
  'log-opt': ({ HostConfig }, value) => {
    const [name, option] = pairOf('log-opt', value);
    (HostConfig.LogConfig ??= { Type: '', Config: {} }).Config[name] = option;
  },
  'oom-score-adj': ({ HostConfig }, value) => void (HostConfig.OomScoreAdj = integerOf('oom-score-adj', value)),
  pid: ({ HostConfig }, value) => void (HostConfig.PidMode = value),
  privileged: ({ HostConfig }, value) => void (HostConfig.Privileged = flagOf('privileged', value)),
  runtime: ({ HostConfig }, value) => void (HostConfig.Runtime = value),
  'security-opt': toList('SecurityOpt'),
  sysctl: ({ HostConfig }, value) => {
    const [name, setting] = pairOf('sysctl', value);
    (HostConfig.Sysctls ??= {})[name] = setting;
  },
  userns: ({ HostConfig }, value) => void (HostConfig.UsernsMode = value),
  uts: ({ HostConfig }, value) => void (HostConfig.UTSMode = value),
  volume: ({ HostConfig }, value) => void HostConfig.Binds.push(value),
  'volume-driver': ({ HostConfig }, value) => void (HostConfig.VolumeDriver = value),
};

const SHORT: Readonly<Record<string, string>> = {
  e: 'env',
  h: 'hostname',
  l: 'label',
  u: 'user',
  v: 'volume',
  w: 'workdir',
};

export const OPEN_PARAMETERS: readonly string[] = Object.keys(OPEN);
export const PRIVILEGED_PARAMETERS: readonly string[] = Object.keys(PRIVILEGED);

/** Applies an option to the body. Throws MeteError INVALID_ARGUMENT if it is unknown, not allowed or malformed. */
export function applyParameter(body: CreateBody, key: string, value: string, allowPrivileged: boolean): void {
  const name = ownValue(SHORT, key) ?? key;
  if (Object.hasOwn(OPEN, name)) return OPEN[name]!(body, value);
  if (!Object.hasOwn(PRIVILEGED, name)) {
    throw invalid(key, value, 'this option of docker run is not supported', `use ${OPEN_PARAMETERS.join(', ')}`);
  }
  if (allowPrivileged) return PRIVILEGED[name]!(body, value);
  const reason = 'it can give the task control of the machine, which this agent does not allow';
  throw invalid(key, value, reason, 'remove the parameter, or start the agent with --allow-privileged');
}
