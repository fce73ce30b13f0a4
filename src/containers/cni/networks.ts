/**
 * Attaches containers to CNI networks. Each container gets a network namespace of its own, with one interface for each
 * network that its ContainerInfo names. A record of the networks is written before a plugin runs, so that a container
 * is also detached after a crash. Facts: `network/cni` of Mesos, which has no networks `host`, `none` and `bridge`.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { replaceFile } from '../../base/replace-file.js';
import { type ContainerInfo, networkInfo, type NetworkInfos } from '../../protocol/messages/container.js';
import { printV1Json } from '../../protocol/v1/json.js';
import { BRIDGE, type NetworkConfiguration, readConfigurations } from './configuration.js';
import { createNamespace, removeNamespace } from './namespace.js';
import type { Attachment } from './plugin.js';
import {
  addNetwork,
  type ChainOptions,
  checkNetwork,
  deleteNetwork,
  type NetworkRequest,
  type PortMapping,
  withVersion,
} from './plugin-chain.js';
import { RESOLV_CONFS, resolvConfOf } from './name-servers.js';
import { addressesIn, resolvConfIn } from './result.js';

export interface CniOptions {
  /** Has the configurations of networks; null: only `host`, `none` and `bridge` exist. */
  readonly configDirectory: string | null;
  /** Has the plugins. */
  readonly pluginsDirectory: string;
  /** For namespaces and records; emptied by a reboot. */
  readonly directory: string;
  readonly warn: (text: string, error: Error) => void;
}

/** A network of a container; `result` is null while its plugins run. */
interface Attached {
  network: NetworkConfiguration;
  readonly interfaceName: string;
  /** Absent in records of older versions, which have only `portMappings`. */
  readonly request?: NetworkRequest;
  readonly portMappings: readonly PortMapping[];
  result: object | null;
}

const LOOPBACK: NetworkConfiguration = { cniVersion: '0.4.0', name: 'lo', plugins: [{ type: 'loopback' }] };

/** Names with a meaning of their own, unless the operator has configured such a network. */
const HOST = 'host';
const NONE = 'none';

type NetworkInfo = NetworkInfos[number];

function namedIn({ networkInfos = [] }: ContainerInfo): (NetworkInfo & { name: string })[] {
  return networkInfos.flatMap((info) => (info.name === undefined ? [] : [{ ...info, name: info.name }]));
}

function portMappingsOf({ portMappings = [] }: NetworkInfo): PortMapping[] {
  return portMappings.map(({ protocol = 'tcp', ...ports }) => ({ ...ports, protocol: protocol.toLowerCase() }));
}

function requestOf(info: NetworkInfo): NetworkRequest {
  const addresses = (info.ipAddresses ?? []).flatMap(({ ipAddress = '' }) => (ipAddress === '' ? [] : [ipAddress]));
  const json = JSON.parse(printV1Json(networkInfo, info)) as object;
  return { portMappings: portMappingsOf(info), addresses, networkInfo: json };
}

/** Throws MeteError if a network ignored the addresses that the framework requests. */
function checkAddresses({ network: { name }, request, result }: Attached): void {
  const given = addressesIn(result!).flatMap(({ ipAddress = '' }) => ipAddress);
  const missing = request?.addresses?.find((address) => !given.includes(address.split('/', 1)[0]!));
  if (missing === undefined) return;
  const reason = `the network '${name}' gave the container ${given.join(', ') || 'no address'} instead`;
  const hint = 'use a network whose plugin for addresses takes requests, such as host-local';
  throw new MeteError('NOT_AVAILABLE', { field: 'ip_addresses', value: missing, reason, hint });
}

function writeIn(directory: string, name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text, { mode: 0o644 });
  return path;
}

/** The files by which a container finds itself. */
function writeNames(directory: string, hostname: string, addresses: readonly string[]): NetworkFiles {
  const lines = ['127.0.0.1 localhost', '::1 localhost ip6-localhost ip6-loopback'];
  const hosts = `${[...lines, ...addresses.map((address) => `${address} ${hostname}`)].join('\n')}\n`;
  return { hosts: writeIn(directory, 'hosts', hosts), hostname: writeIn(directory, 'hostname', `${hostname}\n`) };
}

/** The files about the network, of the agent and in containers. */
export const NETWORK_FILES = {
  resolvConf: '/etc/resolv.conf',
  hosts: '/etc/hosts',
  hostname: '/etc/hostname',
} as const;

/** Files on the agent that replace those of the image; absent: the image keeps its own. */
export type NetworkFiles = { readonly [name in keyof typeof NETWORK_FILES]?: string };

export type JoinedNetwork =
  | { readonly type: 'host'; readonly files: NetworkFiles }
  /** Only a loopback interface. */
  | { readonly type: 'none'; readonly files: NetworkFiles; readonly hostname: string }
  | {
      readonly type: 'namespace';
      readonly path: string;
      readonly files: NetworkFiles;
      readonly hostname: string;
      readonly networkInfos: NetworkInfos;
    };

/** Those of the agent: a machine without a fixed name may lack `/etc/hostname`. */
function filesOfAgent(): NetworkFiles {
  return Object.fromEntries(Object.entries(NETWORK_FILES).filter(([, path]) => existsSync(path)));
}

/** The names of the container, and `/etc/resolv.conf` if that of the agent would not work. */
function writeFiles(directory: string, hostname: string, joined: readonly Attached[]): NetworkFiles {
  const addresses = joined.flatMap(({ result }) => addressesIn(result!)).flatMap(({ ipAddress = '' }) => ipAddress);
  const ofNetwork = joined.map(({ result }) => resolvConfIn(result!)).find((text) => text !== null);
  const resolvConf = ofNetwork ?? resolvConfOf(RESOLV_CONFS);
  return {
    ...filesOfAgent(),
    ...writeNames(directory, hostname, addresses),
    ...(resolvConf === null ? {} : { resolvConf: writeIn(directory, 'resolv.conf', resolvConf) }),
  };
}

/** The longest name of a machine in Linux. */
const MAX_HOSTNAME = 64;

/** What containers need of their networks. */
export type Networks = Pick<CniNetworks, 'refuse' | 'attach' | 'detach'>;

export class CniNetworks {
  constructor(private readonly options: CniOptions) {}

  /** Null: it can attach the container; else the reason to reject it. */
  refuse(container: ContainerInfo): string | null {
    const named = namedIn(container);
    const known = this.configurations();
    const unknown = named.find(({ name }) => !known.has(name) && name !== HOST && name !== NONE);
    if (unknown !== undefined) return `Unknown CNI network '${unknown.name}'`;
    const single = named.find(({ name }) => !known.has(name));
    if (single !== undefined && named.length > 1) return `The network '${single.name}' cannot be combined with others`;
    const names = new Set(named.map(({ name }) => name));
    return names.size < named.length ? 'Attempted to join the same CNI network multiple times' : null;
  }

  /** Without a request the network is that of the agent. If a plugin fails, it detaches and rejects with MeteError. */
  async attach(containerId: string, container: ContainerInfo): Promise<JoinedNetwork> {
    const named = namedIn(container);
    const known = this.configurations();
    const [first] = named;
    const isHost = first === undefined || (first.name === HOST && !known.has(HOST));
    if (isHost) return { type: 'host', files: filesOfAgent() };
    const hostname = container.hostname ?? containerId.slice(0, MAX_HOSTNAME);
    const directory = this.directoryOf(containerId);
    mkdirSync(directory, { recursive: true, mode: 0o755 });
    if (first.name === NONE && !known.has(NONE)) {
      return { type: 'none', files: writeNames(directory, hostname, ['127.0.0.1']), hostname };
    }
    const attached = named.map((info, i): Attached => ({
      network: known.get(info.name)!,
      interfaceName: `eth${i}`,
      portMappings: portMappingsOf(info),
      request: requestOf(info),
      result: null,
    }));
    attached.unshift({ network: LOOPBACK, interfaceName: 'lo', portMappings: [], result: null });
    try {
      await createNamespace(this.namespaceOf(containerId));
      for (const [i, one] of attached.entries()) {
        one.network = await withVersion(this.chainOf(containerId, one));
        this.record(containerId, attached.slice(0, i + 1));
        one.result = await addNetwork(this.chainOf(containerId, one));
        checkAddresses(one);
      }
      this.record(containerId, attached);
    } catch (error) {
      await this.detach(containerId);
      throw error;
    }
    const [, ...joined] = attached;
    const networkInfos = joined.map(({ network: { name }, result }, i) => {
      const { portMappings } = named[i]!;
      return { name, ipAddresses: addressesIn(result!), ...(portMappings === undefined ? {} : { portMappings }) };
    });
    const files = writeFiles(directory, hostname, joined);
    return { type: 'namespace', path: this.namespaceOf(containerId), files, hostname, networkInfos };
  }

  /** Idempotent; also for containers of a former run of the agent. */
  async detach(containerId: string): Promise<void> {
    // Most containers have the network of the agent.
    if (!existsSync(this.directoryOf(containerId))) return;
    const attached = this.recorded(containerId);
    for (const one of [...attached].reverse()) {
      const errors = await deleteNetwork(this.chainOf(containerId, one), one.result);
      for (const error of errors) this.options.warn('failed to detach a container from its network', error);
    }
    const namespace = this.namespaceOf(containerId);
    if (existsSync(namespace)) await removeNamespace(namespace);
    rmSync(this.directoryOf(containerId), { recursive: true, force: true });
  }

  /** Whether a container is still attached to its networks. Rejects with MeteError and the reason if not. */
  async check(containerId: string): Promise<void> {
    for (const one of this.recorded(containerId)) await checkNetwork(this.chainOf(containerId, one), one.result);
  }

  /** The networks that containers can join. */
  private configurations(): ReadonlyMap<string, NetworkConfiguration> {
    const { configDirectory, warn } = this.options;
    const found = new Map([[BRIDGE.name, BRIDGE]]);
    if (configDirectory === null) return found;
    const { networks, errors } = readConfigurations(configDirectory);
    for (const error of errors) warn('a network configuration is skipped', error);
    for (const [name, network] of networks) found.set(name, network);
    return found;
  }

  private directoryOf(containerId: string): string {
    return join(this.options.directory, containerId);
  }

  private namespaceOf(containerId: string): string {
    return join(this.directoryOf(containerId), 'namespace');
  }

  private chainOf(containerId: string, { network, interfaceName, portMappings, request }: Attached): ChainOptions {
    const attachment: Attachment = { containerId, namespace: this.namespaceOf(containerId), interfaceName };
    const { pluginsDirectory: directory } = this.options;
    return { directory, network, attachment, request: request ?? { portMappings } };
  }

  private record(containerId: string, attached: readonly Attached[]): void {
    const path = join(this.directoryOf(containerId), 'networks.json');
    replaceFile(path, JSON.stringify(attached), { survives: 'process-crash', mode: 0o600 });
  }

  private recorded(containerId: string): readonly Attached[] {
    const path = join(this.directoryOf(containerId), 'networks.json');
    return orElse(() => JSON.parse(readFileSync(path, 'utf8')) as Attached[], []);
  }
}
