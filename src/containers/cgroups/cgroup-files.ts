/**
 * Reads and writes the files of cgroups, for v1 and v2. Facts: cgroup-v1 and cgroup-v2 in the kernel documentation; the
 * constants are those of Mesos' isolators.
 */
import { MIB } from '../../base/size.js';
import type { Controller, Place } from './cgroup-mounts.js';

/** Resource limits of a container. */
export interface ResourceLimits {
  /** CPUs, possibly fractional. */
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** Memory usage of a container that exceeded its limit. */
export interface Excess {
  readonly limitBytes: number;
  readonly mostBytes: number;
}

export interface GroupRules {
  /** Hard CPU limit (CFS quota): a container cannot use idle CPUs beyond its share. */
  readonly enforcesCpus: boolean;
  /** Includes swap in the memory limit. */
  readonly limitsSwap: boolean;
}

/** A file and its new content. */
export type Write = readonly [file: string, text: string];

const CPU_SHARES = 1024;
const MIN_CPU_SHARES = 2;
const WEIGHT = 100;
const MAX_WEIGHT = 10_000;
export const CPU_PERIOD_US = 100_000;
const MIN_QUOTA_US = 1_000;
/** Minimum memory limit: no process starts with less. */
const MIN_MEMORY_BYTES = 32 * 2 ** 20;

/** CPU time for each period of CPU_PERIOD_US. */
export const cfsQuotaUs = (cpus: number): number => Math.max(MIN_QUOTA_US, Math.round(cpus * CPU_PERIOD_US));
export const cpuShares = (cpus: number): number => Math.max(MIN_CPU_SHARES, Math.round(cpus * CPU_SHARES));
export const memoryLimitBytes = (bytes: number): number => Math.max(MIN_MEMORY_BYTES, Math.floor(bytes));

function cpuWrites(version: Place['version'], { cpus }: ResourceLimits, { enforcesCpus }: GroupRules): Write[] {
  if (version === 1) {
    const shares: Write = ['cpu.shares', String(cpuShares(cpus))];
    const period: Write = ['cpu.cfs_period_us', String(CPU_PERIOD_US)];
    return enforcesCpus ? [shares, period, ['cpu.cfs_quota_us', String(cfsQuotaUs(cpus))]] : [shares];
  }
  const weight: Write = ['cpu.weight', String(Math.min(MAX_WEIGHT, Math.max(1, Math.round(cpus * WEIGHT))))];
  return enforcesCpus ? [weight, ['cpu.max', `${cfsQuotaUs(cpus)} ${CPU_PERIOD_US}`]] : [weight];
}

/**
 * `beforeBytes` is the current limit, null for none. The hard limit grows but never shrinks, since memory in use cannot
 * be taken away.
 */
function memoryWrites(
  version: Place['version'],
  limits: ResourceLimits,
  beforeBytes: number | null,
  { limitsSwap }: GroupRules,
): Write[] {
  const bytes = memoryLimitBytes(limits.memoryBytes);
  const text = String(bytes);
  const grows = beforeBytes === null || bytes > beforeBytes;
  if (version === 1) {
    const soft: Write = ['memory.soft_limit_in_bytes', text];
    const hard: Write = ['memory.limit_in_bytes', text];
    const withSwap: Write[] = limitsSwap ? [['memory.memsw.limit_in_bytes', text]] : [];
    if (!grows) return [soft];
    // The limit with swap must never be below the one without.
    return beforeBytes === null ? [soft, hard, ...withSwap] : [soft, ...withSwap, hard];
  }
  const low: Write = ['memory.low', text];
  if (!grows) return [low];
  const swap: Write[] = limitsSwap ? [['memory.swap.max', '0']] : [];
  return [low, ['memory.max', text], ...swap, ['memory.oom.group', '1']];
}

/** The writes that set the limits of a cgroup. */
export function writesFor(
  controller: Controller,
  version: Place['version'],
  limits: ResourceLimits,
  beforeBytes: number | null,
  rules: GroupRules,
): Write[] {
  if (controller === 'cpu') return cpuWrites(version, limits, rules);
  // Containers inherit their cpuset from the cgroup of the agent, and devices are no amounts.
  return controller === 'memory' ? memoryWrites(version, limits, beforeBytes, rules) : [];
}

/** Files with memory statistics: OOM kills, the limit, and the peak usage (in v2 only since Linux 5.19). */
export const MEMORY_FILES = {
  1: { ended: 'memory.oom_control', limit: 'memory.limit_in_bytes', most: 'memory.max_usage_in_bytes' },
  2: { ended: 'memory.events', limit: 'memory.max', most: 'memory.peak' },
} as const;

/** Peak usage above this share of the limit counts as full. */
const FULL = 0.9;

/** Whether the OOM killer killed a process of the cgroup, for whatever reason. */
export function hasOomKill(ended: string): boolean {
  return /^oom_kill [1-9]/m.test(ended);
}

/**
 * Whether the OOM killer killed a process because the memory limit of its cgroup was reached. Processes are also killed
 * when the whole machine is out of memory; v2 counts those separately.
 */
export function isOomKillByLimit(ended: string, { limitBytes, mostBytes }: Excess): boolean {
  return hasOomKill(ended) && (/^oom [1-9]/m.test(ended) || mostBytes >= FULL * limitBytes);
}

/** The text of Mesos for a container that exceeded its memory limit. */
export function describeExcess({ limitBytes, mostBytes }: Excess): string {
  const inMb = (bytes: number): string => `${Math.round(bytes / MIB)}MB`;
  return `Memory limit exceeded: Requested: ${inMb(limitBytes)} Maximum Used: ${inMb(mostBytes)}`;
}
