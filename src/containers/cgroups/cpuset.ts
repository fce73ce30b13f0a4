/**
 * The CPUs and memory nodes on which containers run: the cgroup controller `cpuset`, in v1 and v2. Source: cpuset(7),
 * cgroup-v2 in the kernel documentation.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { invalid } from '../../base/errors.js';
import type { Place } from './cgroup-mounts.js';

/** Lists in the kernel's format, such as `0-3,8`; absent: those of the parent cgroup. */
export interface Cpuset {
  readonly cpus?: string | undefined;
  readonly mems?: string | undefined;
}

const FORM = /^\d{1,5}(?:-\d{1,5})?(?:,\d{1,5}(?:-\d{1,5})?)*$/;

/** The numbers in a list; null if its format is invalid. */
export function numbersIn(list: string): ReadonlySet<number> | null {
  if (!FORM.test(list)) return null;
  const numbers = new Set<number>();
  for (const range of list.split(',')) {
    const [first = 0, last = first] = range.split('-').map(Number);
    if (first > last) return null;
    for (let number = first; number <= last; number++) numbers.add(number);
  }
  return numbers;
}

/** Whether a list contains all numbers of another one. False for invalid lists. */
export function containsList(list: string, other: string): boolean {
  const all = numbersIn(list);
  const wanted = numbersIn(other);
  return all !== null && wanted !== null && [...wanted].every((number) => all.has(number));
}

const FILES = ['cpuset.cpus', 'cpuset.mems'] as const;

function read(path: string, file: string): string {
  return readFileSync(join(path, file), 'latin1').trim();
}

function write(path: string, file: string, list: string): void {
  // An empty text would not be written at all.
  writeFileSync(join(path, file), `${list}\n`);
}

/** In v1 no process can join a cgroup before it has CPUs and memory nodes. A new one gets those of its parent. */
export function inheritCpuset(path: string): void {
  for (const file of FILES) if (read(path, file) === '') write(path, file, read(dirname(path), file));
}

/** Changes a cgroup of v1 with all below it. At every moment it must contain what those have. */
function replaceBelow(path: string, file: string, list: string): void {
  const before = read(path, file);
  if (before !== list) write(path, file, before === '' ? list : `${before},${list}`);
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) replaceBelow(join(path, entry.name), file, list);
  }
  write(path, file, list);
}

/**
 * Confines a cgroup, with the running containers in it. Throws MeteError INVALID_ARGUMENT for CPUs or memory nodes that
 * its parent lacks.
 */
export function confine(path: string, version: Place['version'], { cpus, mems }: Cpuset): void {
  const parent = dirname(path);
  FILES.forEach((file, i) => {
    const wanted = [cpus, mems][i];
    const available = read(parent, version === 1 ? file : `${file}.effective`);
    if (wanted !== undefined && !containsList(available, wanted)) {
      const field = `--${file.replace('.', '-')}`;
      throw invalid(field, wanted, `${parent} has ${available}`, `use a subset of ${available}`);
    }
    if (version === 1) replaceBelow(path, file, wanted ?? available);
    else if (wanted !== undefined) write(path, file, wanted);
    else followParent(path, file, available);
  });
}

/** In v2 an empty list means that of the parent. But a cgroup with processes cannot go back to an empty one. */
function followParent(path: string, file: string, available: string): void {
  try {
    write(path, file, '');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    write(path, file, available);
  }
}
