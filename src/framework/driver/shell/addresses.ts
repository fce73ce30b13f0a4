/** Addresses of masters, and the address at which they and their agents reach this process. */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { isIP, isIPv6 } from 'node:net';
import { invalid } from '../../../base/errors.js';
import { DEFAULT_MASTER_PORT } from '../../../base/mesos-defaults.js';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** `host`, `host:port` or `[ipv6]:port`, with or without `http://` or `https://`. Throws MeteError INVALID_ARGUMENT. */
export function parseMaster(text: string): HostPort {
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text.trim().replace(/^https?:\/\/|\/$/g, ''));
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3] ?? DEFAULT_MASTER_PORT);
  if (host !== undefined && port > 0 && port <= 65_535) return { host, port };
  throw invalid('master', text, 'it is not an address', 'give host:port');
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

/** Where to listen for clients that use this address. The wildcard `::` includes IPv4. */
export function listenHostFor(advertisedHost: string): string {
  if (isLoopback(advertisedHost)) return advertisedHost;
  return isIPv6(advertisedHost) ? '::' : '0.0.0.0';
}

/** The local address from which packets to a host are sent; 127.0.0.1 if it cannot be determined. */
export async function localAddressTowards(host: string): Promise<string> {
  try {
    const address = isIP(host) !== 0 ? host : (await lookup(host)).address;
    return await sourceAddress(address);
  } catch {
    return '127.0.0.1';
  }
}

function sourceAddress(address: string): Promise<string> {
  return new Promise((resolve, reject) => {
    // Connecting a datagram socket sends nothing: the kernel only selects the route.
    const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
    const fail = (error: Error): void => {
      socket.close();
      reject(error);
    };
    socket.once('error', fail);
    socket.connect(9, address, () => {
      const { address: own } = socket.address();
      socket.close();
      resolve(own);
    });
  });
}
