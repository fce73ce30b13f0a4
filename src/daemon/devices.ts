/** Finds the devices of an agent from its configuration. */
import type { AgentDevices } from '../agent/shell/devices.js';
import { findDevices, fitDevices, recheckDevices } from '../containers/devices/find-devices.js';
import { type Environment, MachineFiles } from '../containers/devices/machine-files.js';
import type { Logger } from '../platform/telemetry/logger.js';
import type { Device } from '../resources/devices.js';
import type { AgentConfiguration } from './settings/agent-settings.js';

/** Rejects with MeteError INVALID_ARGUMENT for an invalid file of devices. */
export async function openDevices(
  config: AgentConfiguration,
  environment: Environment,
  log: Logger['log'],
): Promise<AgentDevices> {
  const machine = new MachineFiles(environment);
  let warned = new Set<string>();
  /** Logs only the warnings that the previous search did not have. */
  const find = async (): Promise<Device[]> => {
    const warnings = new Set<string>();
    const devices = await findDevices(machine, config, (text) => warnings.add(text));
    for (const text of warnings) if (!warned.has(text)) log('warn', text);
    warned = warnings;
    return devices;
  };
  const found = await find();
  const { resources } = config;
  const stated = new Map([...(resources?.names ?? [])].map((name) => [name, (resources?.value.get(name) ?? 0) / 1000]));
  const all = fitDevices(found, stated, config, environment);
  const offered = all.filter(({ isWithheld }) => isWithheld !== true);
  for (const { resource, id, model, isLost = false } of offered) {
    log(isLost ? 'warn' : 'info', isLost ? 'a device is lost' : 'offering a device', { resource, id, model });
  }
  for (const name of new Set(all.map(({ resource }) => resource))) {
    const count = offered.filter(({ resource }) => resource === name).length;
    if (count < (stated.get(name) ?? 0)) log('warn', `--resources has more ${name} than the ${count} found`);
  }
  const seen = new Set(all.map(({ id }) => id));
  const recheck = async (): Promise<Device[]> => {
    const now = await find();
    for (const { id } of now) {
      if (!seen.has(id)) log('warn', 'found a new device; restart the agent to offer it', { id });
      seen.add(id);
    }
    return recheckDevices(all, now);
  };
  return { all, check: found.length === 0 ? undefined : { recheck, intervalMs: config.deviceCheckIntervalMs } };
}
