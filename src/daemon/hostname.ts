/** The advertised hostname of a process. */
import { listensEverywhere } from '../agent/shell/agent-info.js';
import { externalAddress } from '../platform/transport/external-address.js';

interface HostSettings {
  readonly hostname: string | undefined;
  readonly hostnameLookup: boolean;
  readonly advertiseIp: string | undefined;
  readonly ip: string;
}

/** The configured hostname, or the IP address without hostname lookup; undefined: the hostname of the machine. */
export function hostnameOf(config: HostSettings): string | undefined {
  if (config.hostname !== undefined) return config.hostname;
  if (config.hostnameLookup) return undefined;
  return config.advertiseIp ?? (listensEverywhere(config.ip) ? externalAddress() : config.ip);
}
