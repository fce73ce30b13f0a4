/**
 * Controls which open files children inherit, and their limit of open files.
 *
 * Node raises its soft limit of open files to the hard limit and cannot lower it for a child. Programs that use
 * select(2) then fail on descriptors above 1,023. The original soft limit is determined from the processes above this
 * one.
 */
import { execFile } from 'node:child_process';
import { openSync } from 'node:fs';
import { basename } from 'node:path';
import { promisify } from 'node:util';
import { namesIn, readOrEmpty } from '../../platform/system/files.js';
import { readProcess } from '../processes/proc.js';

/** Open file limits of a process (RLIMIT_NOFILE). */
export interface OpenFileLimits {
  readonly soft: number;
  readonly hard: number;
}

/** The default soft limit of Linux and systemd. */
export const USUAL_SOFT_LIMIT = 1024;

/** O_CLOEXEC in /proc/<pid>/fdinfo; octal. */
const CLOSE_ON_EXEC = 0o2000000;

/** Parses /proc/<pid>/limits; null if the limit is missing. */
export function parseOpenFileLimits(text: string): OpenFileLimits | null {
  const [, soft, hard] = /^Max open files\s+(\d+|unlimited)\s+(\d+|unlimited)/m.exec(text) ?? [];
  const number = (word: string): number => (word === 'unlimited' ? Infinity : Number(word));
  return soft === undefined || hard === undefined ? null : { soft: number(soft), hard: number(hard) };
}

/** An ancestor of this process. */
export interface Ancestor {
  readonly name: string;
  readonly limits: OpenFileLimits | null;
}

/** The ancestors of this process, parent first. */
function* ancestors(): Generator<Ancestor> {
  for (let pid = process.ppid; pid > 0; pid = readProcess(pid)?.parent ?? 0) {
    const name = readOrEmpty(`/proc/${pid}/comm`).trim();
    yield { name, limits: parseOpenFileLimits(readOrEmpty(`/proc/${pid}/limits`)) };
  }
}

/** Whether an ancestor is Node, including npm, which renames its process. */
function isNode({ name }: Ancestor): boolean {
  return name === basename(process.execPath) || /^(?:np[mx]\b|node|MainThread)/.test(name);
}

/**
 * Determines the soft limit with which a Node process was started, from its ancestors. If a user set both limits to one
 * value (`ulimit -n 4096`), it is that value. If they are equal without a visible reason, a Node process above raised
 * the soft limit, or a container has the maximum: then the default applies, as for unknown cases.
 */
export function initialSoftLimit(own: OpenFileLimits, above: Iterable<Ancestor>): number {
  if (own.soft < own.hard) return own.soft;
  const usual = Math.min(USUAL_SOFT_LIMIT, own.hard);
  let starter: OpenFileLimits | null = null;
  for (const ancestor of above) {
    const { limits } = ancestor;
    if (limits === null) break;
    if (starter !== null) return limits.hard === starter.hard ? usual : own.soft;
    if (isNode(ancestor)) continue;
    // Services have other limits than systemd itself.
    if (ancestor.name === 'systemd') break;
    if (limits.hard !== own.hard) return own.soft;
    if (limits.soft < limits.hard) return limits.soft;
    starter = limits;
  }
  return usual;
}

/** The soft limit for children; null if it equals that of this process or is unknown. */
export function childSoftLimit(): number | null {
  const own = parseOpenFileLimits(readOrEmpty('/proc/self/limits'));
  if (own === null) return null;
  const initial = initialSoftLimit(own, ancestors());
  return initial === own.soft ? null : initial;
}

/** Inheritable descriptors of this process above stderr. */
function inheritableFiles(): number[] {
  return namesIn('/proc/self/fd')
    .map(Number)
    .filter((descriptor) => {
      if (descriptor < 3) return false;
      const flags = /^flags:\s*([0-7]+)/m.exec(readOrEmpty(`/proc/self/fdinfo/${descriptor}`))?.[1];
      return flags !== undefined && (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0;
    });
}

const run = promisify(execFile);

/**
 * Lowers the soft limit of this process, and so of its later children, with prlimit (util-linux). Resolves to false on
 * failure.
 */
export async function lowerSoftLimit(soft: number): Promise<boolean> {
  try {
    await run('prlimit', [`--pid=${process.pid}`, `--nofile=${soft}:`]);
    return true;
  } catch {
    return false;
  }
}

let withheld: readonly number[] = [];
let nothing: number | null = null;

/**
 * Keeps later children from inheriting the files that are open now. Node sets close-on-exec on its own files; LMDB does
 * not, and has no option for it.
 */
export function withholdOpenFiles(): void {
  withheld = inheritableFiles();
}

/**
 * Extends the `stdio` of a child so that each withheld descriptor is replaced by /dev/null: `spawn` cannot close a
 * descriptor in the child.
 */
export function withoutOpenFiles<T>(stdio: readonly T[]): (T | number | 'ignore')[] {
  const all: (T | number | 'ignore')[] = [...stdio];
  for (const descriptor of withheld) {
    if (descriptor < stdio.length) continue;
    while (all.length < descriptor) all.push('ignore');
    all[descriptor] = nothing ??= openSync('/dev/null', 'r+');
  }
  return all;
}
