/** The AgentInfo that an agent registers with, and its address. */
import { hostname as machineName } from 'node:os';
import type { AgentInfo } from '../../protocol/messages/framework.js';
import { attributesToMessages } from '../../resources/message-form.js';
import type { Attribute } from '../../resources/attributes.js';
import { externalAddress } from '../../platform/transport/external-address.js';

/** The addresses, attributes and fault domain of an agent. */
export interface AgentPlace {
  /** Listen address. */
  readonly host: string;
  /** Advertised address, if it differs. */
  readonly advertise?: {
    readonly ip?: string | undefined;
    readonly port?: number | undefined;
    readonly hostname?: string | undefined;
  };
  readonly attributes?: readonly Attribute[];
  readonly domain?: AgentInfo['domain'];
}

export function listensEverywhere(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

export function describeAgent(
  options: AgentPlace,
  boundPort: number,
): {
  readonly info: AgentInfo;
  readonly ip: string;
  /** The address, unless it is only assumed. */
  readonly advertisedIp: string | null;
} {
  const { advertise = {}, host, attributes = [], domain } = options;
  const ip = advertise.ip ?? (listensEverywhere(host) ? externalAddress() : host);
  const hostname = advertise.hostname ?? (listensEverywhere(host) ? machineName() : host);
  const info: AgentInfo = {
    hostname,
    port: advertise.port ?? boundPort,
    attributes: attributesToMessages(attributes),
    ...(domain === undefined ? {} : { domain }),
  };
  return { info, ip, advertisedIp: advertise.ip === undefined && listensEverywhere(host) ? null : ip };
}
