/** The IP addresses of this machine. */
import { lookup } from 'node:dns/promises';
import type { Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback, plainAddress } from '../../base/host-port.js';

export function ownAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
}

export function isOwnAddress(address: string): boolean {
  return isLoopback(address) || ['0.0.0.0', '::', ...ownAddresses()].includes(plainAddress(address));
}

/** Whether a name or address is that of this machine; null if the name is unknown. */
export async function isOwnHost(host: string): Promise<boolean | null> {
  if (isLoopback(host)) return true;
  const found = await lookup(host, { all: true }).catch(() => null);
  return found === null ? null : found.some(({ address }) => isOwnAddress(address));
}

/** Whether both ends of a connection are on this machine. The system drops packets from outside with a local source. */
export function isLocalConnection({ remoteAddress = '', localAddress }: Socket): boolean {
  return remoteAddress === localAddress || isLoopback(remoteAddress);
}
