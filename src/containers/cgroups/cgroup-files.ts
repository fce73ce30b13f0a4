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
  /** Hard limits above these requests, possibly Infinity; absent: the requests. */
  readonly maxCpus?: number;
  readonly maxMemoryBytes?: number;
  /** The hard CPU limit applies even without `enforcesCpus`. */
  readonly needsQuota?: boolean;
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

/** Limits from these on count as infinite. No machine has that much, and the kernel refuses far larger numbers. */
const UNLIMITED_CPUS = 1_000_000;
export const UNLIMITED_BYTES = 2 ** 52;
/** No limit, in cgroups v1 and for the Docker Engine. */
export const NO_LIMIT = -1;

/** CPU time for each period of CPU_PERIOD_US, or NO_LIMIT; null: the container needs no quota. */
export function cfsQuotaUs(
  { cpus, maxCpus = cpus, needsQuota = false }: ResourceLimits,
  { enforcesCpus }: GroupRules,
): number | null {
  if (!needsQuota && !enforcesCpus) return null;
  return maxCpus >= UNLIMITED_CPUS ? NO_LIMIT : Math.max(MIN_QUOTA_US, Math.round(maxCpus * CPU_PERIOD_US));
}

export const cpuShares = (cpus: number): number => Math.max(MIN_CPU_SHARES, Math.round(cpus * CPU_SHARES));
export const memoryLimitBytes = (bytes: number): number => Math.max(MIN_MEMORY_BYTES, Math.floor(bytes));

export function hardLimitBytes({ memoryBytes, maxMemoryBytes = memoryBytes }: ResourceLimits): number {
  return Math.min(UNLIMITED_BYTES, memoryLimitBytes(maxMemoryBytes));
}

export const QUOTA_FILES = { 1: 'cpu.cfs_quota_us', 2: 'cpu.max' } as const;

function limitText(version: Place['version'], limit: number): string {
  return version === 2 && limit === NO_LIMIT ? 'max' : String(limit);
}

function cpuWrites(version: Place['version'], limits: ResourceLimits, rules: GroupRules): Write[] {
  const { cpus } = limits;
  const quotaUs = cfsQuotaUs(limits, rules);
  if (version === 1) {
    const shares: Write = ['cpu.shares', String(cpuShares(cpus))];
    const period: Write = ['cpu.cfs_period_us', String(CPU_PERIOD_US)];
    return quotaUs === null ? [shares] : [shares, period, [QUOTA_FILES[1], String(quotaUs)]];
  }

  const weight: Write = ['cpu.weight', String(Math.min(MAX_WEIGHT, Math.max(1, Math.round(cpus * WEIGHT))))];
  return quotaUs === null ? [weight] : [weight, [QUOTA_FILES[2], `${limitText(version, quotaUs)} ${CPU_PERIOD_US}`]];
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
  const requested = String(memoryLimitBytes(limits.memoryBytes));
  const bytes = hardLimitBytes(limits);
  const text = limitText(version, bytes === UNLIMITED_BYTES ? NO_LIMIT : bytes);
  const grows = beforeBytes === null || bytes > beforeBytes;
  if (version === 1) {
    const soft: Write = ['memory.soft_limit_in_bytes', requested];
    const hard: Write = ['memory.limit_in_bytes', text];
    const withSwap: Write[] = limitsSwap ? [['memory.memsw.limit_in_bytes', text]] : [];
    if (!grows) return [soft];
    // The limit with swap must never be below the one without.
    return beforeBytes === null ? [soft, hard, ...withSwap] : [soft, ...withSwap, hard];
  }
  const low: Write = ['memory.low', requested];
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
