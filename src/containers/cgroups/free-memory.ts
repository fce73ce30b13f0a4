/** How much memory this process and its children can still get: from the machine, and within their cgroups. */
import { join } from 'node:path';
import { readOrEmpty } from '../../platform/system/files.js';
import type { LimitedGroup, Read } from './own-limits.js';

export interface FreeMemory {
  /** With free swap, and with the caches that the kernel can drop. */
  readonly freeBytes: number;
  /** Of the machine or the cgroup that has the least free. */
  readonly totalBytes: number;
}

/** A number in the `NAME VALUE` or `NAME: VALUE kB` lines of a kernel's file; NaN if it is absent. */
export function fieldOf(text: string, name: string): number {
  const [, value, unit] = new RegExp(`^${name}:?\\s+(\\d+)( kB)?`, 'm').exec(text) ?? [];
  return Number(value) * (unit === undefined ? 1 : 1024);
}

/** Facts: cgroup-v1/memory and cgroup-v2 in the kernel documentation. */
function freeIn({ directory, version, limitBytes }: LimitedGroup, swapBytes: number, read: Read): number {
  const file = (name: string): string => read(join(directory, `memory.${name}`));
  // `max`, and a missing file, mean no limit.
  const left = (limit: string, usage: string): number => {
    const bytes = parseInt(file(limit)) - parseInt(file(usage));
    return Number.isNaN(bytes) ? Infinity : bytes;
  };

  const stat = file('stat');
  const prefix = version === 1 ? 'total_' : '';
  const cached = fieldOf(stat, `${prefix}inactive_file`) + fieldOf(stat, `${prefix}active_file`);
  const unused = limitBytes - parseInt(file(version === 1 ? 'usage_in_bytes' : 'current'));
  if (swapBytes === 0) return unused + cached;

  const swap =
    version === 1 ? left('memsw.limit_in_bytes', 'memsw.usage_in_bytes') - unused : left('swap.max', 'swap.current');
  return unused + cached + Math.min(swapBytes, swap);
}

/** Null without /proc. */
export function readFreeMemory(groups: readonly LimitedGroup[], read: Read = readOrEmpty): FreeMemory | null {
  const info = read('/proc/meminfo');
  const swapBytes = fieldOf(info, 'SwapFree') || 0;
  let least = { freeBytes: fieldOf(info, 'MemAvailable') + swapBytes, totalBytes: fieldOf(info, 'MemTotal') };
  if (Number.isNaN(least.freeBytes)) return null;

  for (const group of groups) {
    const freeBytes = freeIn(group, swapBytes, read);
    if (freeBytes < least.freeBytes) least = { freeBytes, totalBytes: group.limitBytes };
  }
  return least;
}
