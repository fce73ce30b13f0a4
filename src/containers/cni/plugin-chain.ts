/** Runs the plugins of a network in their order; each gets the result of the one before. DEL runs in reverse order. */
import type { NetworkConfiguration, PluginConfiguration } from './configuration.js';
import { type Attachment, runPlugin } from './plugin.js';

export interface PortMapping {
  readonly hostPort: number;
  readonly containerPort: number;
  readonly protocol: string;
}

/** What the framework requests of a network. */
export interface NetworkRequest {
  readonly portMappings: readonly PortMapping[];
  /** Addresses of the container; empty: any. */
  readonly addresses?: readonly string[];
  /** The NetworkInfo of Mesos in JSON. */
  readonly networkInfo?: object;
}

export interface ChainOptions {
  readonly directory: string;
  readonly network: NetworkConfiguration;
  readonly attachment: Attachment;
  readonly request: NetworkRequest;
}

/** The configuration of one plugin, with what the runtime adds. */
function requestOf(
  { capabilities = {}, ...plugin }: PluginConfiguration,
  { network: { cniVersion, name }, request }: ChainOptions,
  prevResult: object | null,
): PluginConfiguration {
  const { portMappings, addresses: ips = [], networkInfo } = request;
  // "Dynamic Plugin specific fields" of the conventions of CNI.
  const values = { ...(portMappings.length > 0 ? { portMappings } : {}), ...(ips.length > 0 ? { ips } : {}) };
  const supported = Object.entries(values).filter(([capability]) => capabilities[capability] === true);
  const runtimeConfig = supported.length > 0 ? Object.fromEntries(supported) : null;
  const args = {
    ...(plugin['args'] as object | undefined),
    ...(networkInfo === undefined ? {} : { 'org.apache.mesos': { network_info: networkInfo } }),
    ...(ips.length > 0 ? { cni: { ips } } : {}),
  };
  return {
    ...plugin,
    ...(Object.keys(args).length > 0 ? { args } : {}),
    cniVersion,
    name,
    ...(runtimeConfig === null ? {} : { runtimeConfig }),
    ...(prevResult === null ? {} : { prevResult }),
  };
}

const numbersOf = (version: string): number[] => version.split('.').map(Number);

function isLater(a: string, b: string): boolean {
  const left = numbersOf(a);
  const right = numbersOf(b);
  const at = left.findIndex((number, i) => number !== right[i]);
  return at >= 0 && left[at]! > right[at]!;
}

/** The network in the latest of its versions that all its plugins support. */
export async function withVersion(options: ChainOptions): Promise<NetworkConfiguration> {
  const { directory, network, attachment } = options;
  const { cniVersion, cniVersions = [], plugins } = network;
  if (cniVersions.length === 0) return network;
  const supported = await Promise.all(
    plugins.map(async ({ type }) => {
      const found = await runPlugin(directory, 'VERSION', { type, cniVersion }, attachment);
      return (found as { supportedVersions?: readonly string[] } | null)?.supportedVersions ?? [];
    }),
  );
  const common = [cniVersion, ...cniVersions].filter((version) => supported.every((some) => some.includes(version)));
  // Without a common version the plugins say what they support.
  const latest = common.reduce((best, one) => (isLater(one, best) ? one : best), common[0] ?? cniVersion);
  return { ...network, cniVersion: latest };
}

/** Attaches a container. Resolves to the result of the last plugin. Rejects with MeteError. */
export async function addNetwork(options: ChainOptions): Promise<object> {
  let result: object | null = null;
  for (const plugin of options.network.plugins) {
    const request = requestOf(plugin, options, result);
    result = (await runPlugin(options.directory, 'ADD', request, options.attachment)) ?? result;
  }
  return result ?? {};
}

/** Detaches a container. All plugins run, whatever happens; the errors are returned. */
export async function deleteNetwork(options: ChainOptions, result: object | null): Promise<Error[]> {
  const errors: Error[] = [];
  // Before version 0.4.0 DEL does not get the result.
  const known = isLater('0.4.0', options.network.cniVersion) ? null : result;
  for (const plugin of [...options.network.plugins].reverse()) {
    const request = requestOf(plugin, options, known);
    await runPlugin(options.directory, 'DEL', request, options.attachment).catch((error: Error) => errors.push(error));
  }
  return errors;
}

/** Checks that a container is still attached. Rejects with MeteError. */
export async function checkNetwork(options: ChainOptions, result: object | null): Promise<void> {
  const { network, directory, attachment } = options;
  if (network.disableCheck === true || isLater('0.4.0', network.cniVersion)) return;
  for (const plugin of network.plugins) {
    await runPlugin(directory, 'CHECK', requestOf(plugin, options, result), attachment);
  }
}
