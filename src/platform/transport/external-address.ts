/** The address of a process that listens on all interfaces. */
import { networkInterfaces } from 'node:os';

/** An IPv4 address of this machine that other machines can reach; the loopback address if there is none. */
export function externalAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return all.find(({ internal, family }) => !internal && family === 'IPv4')?.address ?? '127.0.0.1';
}
