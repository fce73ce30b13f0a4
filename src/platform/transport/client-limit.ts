/**
 * The limit of HTTP connections of a process. Each connection needs an open file. Beyond its limit of open files the
 * system drops new connections without a response; this limit is lower, so clients get a response.
 */
import { readOrEmpty } from '../system/files.js';
import { DEFAULT_LIMITS } from './transport.js';

/** Share of the open files for clients; the others are for agents, frameworks, logs and the registry. */
const PART = 0.75;

/** Open file limit of this process, from the text of /proc/self/limits; Infinity if unknown. */
export function openFileLimit(limits: string = readOrEmpty('/proc/self/limits')): number {
  return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? Infinity);
}

/** Returns the effective limit; warns if the system allows less than `wanted`. */
export function clientLimit(wanted: number | undefined, warn: (text: string) => void, limits?: string): number {
  const openFiles = openFileLimit(limits);
  const maxClients = Math.max(1, Math.floor(openFiles * PART));
  const requested = wanted ?? DEFAULT_LIMITS.maxConnections;
  if (wanted !== undefined && wanted > maxClients) {
    warn(`--max-connections ${wanted} reduced to ${maxClients}: this process may open ${openFiles} files (ulimit -n)`);
  }
  return Math.min(requested, maxClients);
}
