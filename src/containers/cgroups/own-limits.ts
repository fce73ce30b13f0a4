/**
 * Reads the CPU and memory limits of this process from its cgroups, v1 and v2. A Docker or Kubernetes container is such
 * a cgroup. The limits of all parent cgroups apply, too.
 */
import { totalmem } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { readOrEmpty } from '../../platform/system/files.js';
import { type Mount, parseMounts, readMountInfo } from '../processes/mounts.js';
import { numbersIn } from './cpuset.js';

/** Null: no limit. */
export interface OwnLimits {
  /** CPUs, possibly fractional. */
  readonly cpus: number | null;
  readonly memoryBytes: number | null;
}

/** Reads a file; returns '' if it does not exist. */
export type Read = (path: string) => string;

/** The directories of the process's cgroup and its parents, as far as they are mounted. */
function groupsFrom(path: string, mount: Mount): string[] {
  const below = relative(mount.root, path);
  // The cgroup is outside the mounted subtree: only the mount point is readable.
  const found = [below.startsWith('..') ? mount.path : join(mount.path, below)];
  while (found.at(-1) !== mount.path) found.push(dirname(found.at(-1)!));
  return found;
}

/** The directory of this process's cgroup in v2; null if that is not mounted. */
export function ownUnifiedCgroup(): string | null {
  const path = /^0::(.*)$/m.exec(readOrEmpty('/proc/self/cgroup'))?.[1];
  const mount = parseMounts(readMountInfo()).find(({ type }) => type === 'cgroup2');
  return path === undefined || mount === undefined ? null : groupsFrom(path, mount)[0]!;
}

/** `quota period` in microseconds; `max` and -1 mean no limit. */
function cpusOf(quota: string | undefined, period: string | undefined): number | null {
  const cpus = Number(quota) / Number(period);
  return cpus > 0 && Number.isFinite(cpus) ? cpus : null;
}

function memoryOf(text: string): number | null {
  const bytes = Number(text.trim() || NaN);
  return bytes > 0 ? bytes : null;
}

function least(found: readonly (number | null)[]): number | null {
  const limits = found.filter((limit) => limit !== null);
  return limits.length === 0 ? null : Math.min(...limits);
}

interface OwnGroup {
  readonly directory: string;
  /** Null in v2. */
  readonly controllers: readonly string[] | null;
}

/** The cgroups of this process in all hierarchies, and their parents. */
function ownGroups(read: Read, mountInfo: string): OwnGroup[] {
  const mounts = parseMounts(mountInfo);
  return read('/proc/self/cgroup')
    .split('\n')
    .flatMap((line) => {
      const [, names, path] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      if (names === undefined || path === undefined) return [];

      const controllers = names === '' ? null : names.split(',');
      const mount = mounts.find(({ type, options }) =>
        controllers === null
          ? type === 'cgroup2'
          : type === 'cgroup' && controllers.every((name) => options.includes(name)),
      );
      return mount === undefined ? [] : groupsFrom(path, mount).map((directory) => ({ directory, controllers }));
    });
}

function memoryLimitOf({ directory, controllers }: OwnGroup, read: Read): number | null {
  if (controllers === null) return memoryOf(read(join(directory, 'memory.max')));
  return controllers.includes('memory') ? memoryOf(read(join(directory, 'memory.limit_in_bytes'))) : null;
}

function cpuLimitOf({ directory, controllers }: OwnGroup, read: Read): number | null {
  const file = (name: string): string => read(join(directory, name));
  if (controllers === null) return cpusOf(...(file('cpu.max').trim().split(' ') as [string, string?]));
  return controllers.includes('cpu') ? cpusOf(file('cpu.cfs_quota_us'), file('cpu.cfs_period_us')) : null;
}

/** Reads the limits. Facts: cgroups(7), and cgroup-v1 and cgroup-v2 in the kernel documentation. */
export function readOwnLimits(read: Read = readOrEmpty, mountInfo: string = readMountInfo()): OwnLimits {
  const groups = ownGroups(read, mountInfo);
  return {
    cpus: least(groups.map((group) => cpuLimitOf(group, read))),
    memoryBytes: least(groups.map((group) => memoryLimitOf(group, read))),
  };
}

export interface LimitedGroup {
  readonly directory: string;
  readonly version: 1 | 2;
  readonly limitBytes: number;
}

/** The cgroups around this process that may use less memory than the machine has. */
export function limitedMemoryGroups(): LimitedGroup[] {
  return ownGroups(readOrEmpty, readMountInfo()).flatMap((group): LimitedGroup[] => {
    const limitBytes = memoryLimitOf(group, readOrEmpty) ?? Infinity;
    const version = group.controllers === null ? 2 : 1;
    return limitBytes < totalmem() ? [{ directory: group.directory, version, limitBytes }] : [];
  });
}

/** Number of CPUs in the affinity mask of this process (affinity, cpuset); null if unknown. */
export function allowedCpus(status: string = readOrEmpty('/proc/self/status')): number | null {
  const list = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1] ?? '';
  return numbersIn(list)?.size ?? null;
}
