/**
 * Reads CNI network configurations: lists of plugins (`.conflist`) and single plugins (`.conf`, `.json`). Facts: the
 * CNI specification 1.1, and `network/cni` of Mesos.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import { decodeText } from '../../base/text-decoder.js';

/** A plugin of a network; it gets all fields. */
export interface PluginConfiguration {
  readonly type: string;
  /** What it supports of `runtimeConfig`. */
  readonly capabilities?: Readonly<Record<string, boolean>>;
  readonly [field: string]: unknown;
}

export interface NetworkConfiguration {
  readonly cniVersion: string;
  /** Other versions that the configuration is valid for. */
  readonly cniVersions?: readonly string[];
  readonly name: string;
  readonly disableCheck?: boolean;
  readonly plugins: readonly PluginConfiguration[];
}

const EXTENSIONS: ReadonlySet<string> = new Set(['.conflist', '.conf', '.json']);
const VERSION = /^\d+\.\d+\.\d+$/;
/** The version of configurations without one. */
const FIRST_VERSION = '0.1.0';

function invalid(path: string, reason: string): MeteError {
  const hint = "see the examples of the plugin; a list of plugins must be in the field 'plugins'";
  return new MeteError('INVALID_ARGUMENT', { field: 'network-cni-config-dir', value: path, reason, hint });
}

function parse(path: string): NetworkConfiguration {
  const text = decodeText(readFileSync(path), { field: 'network-cni-config-dir', value: path });
  const found = parseLimitedJson(text, MAX_VALUES.item, {
    field: 'network-cni-config-dir',
    value: path,
  }) as Partial<NetworkConfiguration> & Partial<PluginConfiguration>;
  const { cniVersion = FIRST_VERSION, cniVersions = [], name, disableCheck = false } = found;
  if (typeof name !== 'string' || name === '') throw invalid(path, 'the network has no name');
  const plugins = found.plugins ?? [found as PluginConfiguration];
  if (!Array.isArray(plugins) || plugins.length === 0) throw invalid(path, 'it has no plugins');
  for (const { type } of plugins) {
    // The type is the name of a program in the directory of plugins.
    if (typeof type !== 'string' || !/^[\w.-]+$/.test(type)) throw invalid(path, 'a plugin has no valid type');
  }
  const versions = Array.isArray(cniVersions) ? [cniVersion, ...(cniVersions as unknown[])] : null;
  if (versions === null || versions.some((version) => !VERSION.test(String(version)))) {
    throw invalid(path, 'cniVersion or cniVersions is not a version');
  }
  return { cniVersion, cniVersions, name, disableCheck, plugins };
}

export interface Configurations {
  readonly networks: ReadonlyMap<string, NetworkConfiguration>;
  /** Errors of files that are skipped. */
  readonly errors: readonly Error[];
}

/** Reads all configurations of a directory. Of those with the same name the first by file name counts. */
export function readConfigurations(directory: string): Configurations {
  const networks = new Map<string, NetworkConfiguration>();
  const errors: Error[] = [];
  let names: string[];
  try {
    names = readdirSync(directory)
      .filter((name) => EXTENSIONS.has(extname(name)))
      .sort();
  } catch (error) {
    return { networks, errors: [invalid(directory, `it cannot be read: ${(error as Error).message}`)] };
  }
  for (const name of names) {
    const path = join(directory, name);
    try {
      const network = parse(path);
      if (!networks.has(network.name)) networks.set(network.name, network);
    } catch (error) {
      errors.push(error instanceof MeteError ? error : invalid(path, (error as Error).message));
    }
  }
  return { networks, errors };
}

/** The network `bridge` where none is configured: private addresses, with access to the networks of the agent. */
export const BRIDGE: NetworkConfiguration = {
  cniVersion: '0.4.0',
  name: 'bridge',
  plugins: [
    {
      type: 'bridge',
      bridge: 'mete0',
      isGateway: true,
      ipMasq: true,
      hairpinMode: true,
      ipam: { type: 'host-local', ranges: [[{ subnet: '172.30.0.0/16' }]], routes: [{ dst: '0.0.0.0/0' }] },
    },
    { type: 'portmap', capabilities: { portMappings: true }, snat: true },
  ],
};
