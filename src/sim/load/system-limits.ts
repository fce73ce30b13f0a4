/** System limits that matter to a load test: open files, ports per source address, CPU time. */
import { cpus } from 'node:os';
import { MeteError } from '../../base/errors.js';
import { openFileLimit } from '../../platform/transport/client-limit.js';

/** Of all CPUs together, since boot. */
export interface ProcessorTimes {
  readonly busyMs: number;
  readonly allMs: number;
}

export function processorTimes(): ProcessorTimes {
  let allMs = 0;
  let idleMs = 0;
  for (const { times } of cpus()) {
    allMs += times.user + times.nice + times.sys + times.irq + times.idle;
    idleMs += times.idle;
  }
  return { busyMs: allMs - idleMs, allMs };
}

/** Open files of a process besides its connections. */
const RESERVED_FILES = 200;

/** Connections from one address to one port: fewer than the ephemeral ports of common systems. */
const PORTS_PER_ADDRESS = 20_000;

export interface LoadSizes {
  readonly agents: number;
  readonly frameworks: number;
  readonly processes: number;
  /** The master runs on this machine with the same limit. */
  readonly hasMaster: boolean;
}

/** Throws MeteError (LIMIT_EXCEEDED) if a process would exceed its limit of open files. */
export function checkOpenFiles({ agents, frameworks, processes, hasMaster }: LoadSizes, limit = openFileLimit()): void {
  // A framework over HTTP has two connections.
  const connections = agents + 2 * frameworks;
  const needed = Math.ceil(hasMaster ? connections : connections / processes) + RESERVED_FILES;
  if (needed <= limit) return;
  throw new MeteError('LIMIT_EXCEEDED', {
    field: 'open files',
    value: limit,
    reason: `the limit of a process is too low: ${agents} agents need ${needed}`,
    hint: `run "ulimit -n ${needed}" first, as root if needed${hasMaster ? '' : ', or use more --processes'}`,
  });
}

/**
 * Source addresses of a worker; empty if any will do. Connections between the same two addresses run out of ports, so a
 * master on this machine is contacted from several loopback addresses (Linux has all of 127.0.0.0/8).
 */
export function sourceAddresses(
  worker: number,
  { agents, frameworks, processes }: LoadSizes,
  master: string,
): string[] {
  const connections = agents + 2 * frameworks;
  if (connections <= PORTS_PER_ADDRESS || !master.startsWith('127.')) return [];
  const each = Math.ceil(connections / processes / PORTS_PER_ADDRESS);
  return Array.from({ length: each }, (_, i) => `127.0.0.${2 + worker * each + i}`);
}
