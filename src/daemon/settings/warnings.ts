/** Warnings at startup about valid but probably unintended settings. */
import { isLoopback } from '../../base/host-port.js';

const LOOPBACK = {
  master: 'Master bound to loopback interface! Cannot communicate with remote schedulers or agents.',
  agent: 'Agent bound to loopback interface! Cannot communicate with remote master(s).',
} as const;

/** Mesos' warning if a process listens on a loopback address; otherwise null. */
export function loopbackWarning(process: keyof typeof LOOPBACK, ip: string): string | null {
  if (!isLoopback(ip)) return null;
  return `${LOOPBACK[process]} You might want to set '--ip' flag to a routable IP address.`;
}
