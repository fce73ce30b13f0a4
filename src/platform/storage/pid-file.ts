/**
 * Pid files with `PID START NAMESPACE BOOT`. START is the start time of the process in clock ticks, because process ids
 * are reused; NAMESPACE is its PID namespace, BOOT the boot id of its kernel. Older versions read and write only the
 * first two.
 */
import { linkSync, readlinkSync, renameSync, rmSync } from 'node:fs';
import { orElse } from '../../base/or-else.js';
import { readIfPresent } from '../system/files.js';
import { isAlive, readProcess } from '../system/processes.js';
import { readBootId } from '../system/system.js';

/** Owner of a pid file: a running process, a terminated one, or one that is not visible from here. */
export type LockOwner =
  | { readonly state: 'alive' | 'ended'; readonly pid: number }
  | { readonly state: 'unseen'; readonly pid: number; readonly isSameKernel: boolean };

/** `-` if the system does not provide the value. */
function readOrDash(read: () => string): string {
  return orElse(() => read().trim() || '-', '-');
}

function ownNamespace(): string {
  return readOrDash(() => /\d+/.exec(readlinkSync('/proc/self/ns/pid'))?.[0] ?? '');
}

function ownBoot(): string {
  return readOrDash(readBootId);
}

/** The content of the pid file of this process. */
export function pidFileText(): string {
  return `${process.pid} ${readProcess(process.pid)?.startTicks ?? 0} ${ownNamespace()} ${ownBoot()}\n`;
}

/** An invalid pid file counts as that of a terminated process. */
export function lockOwnerOf(mark: string): LockOwner {
  const [first, second, namespace = ownNamespace(), boot = ownBoot()] = mark.trim().split(' ');
  const pid = Number(first);
  const ticks = Number(second);
  if (!Number.isInteger(pid) || pid < 1 || Number.isNaN(ticks)) return { state: 'ended', pid: 0 };
  // Former releases knew no boot id on macOS.
  const isSameKernel = boot === ownBoot() || (boot === '-' && namespace === ownNamespace());
  if (!isSameKernel || namespace !== ownNamespace()) {
    return { state: 'unseen', pid, isSameKernel: isSameKernel && boot !== '-' };
  }
  return { state: isAlive(pid, ticks) ? 'alive' : 'ended', pid };
}

/** Links a file as `path`; returns false if that exists. */
export function tryLink(file: string, path: string): boolean {
  try {
    linkSync(file, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Removes a stale pid file; if another process has replaced it meanwhile, the new one is restored. */
export function removeStalePidFile(path: string, stale: string, aside: string): void {
  try {
    renameSync(path, aside);
  } catch {
    return;
  }
  if (readIfPresent(aside) !== stale) tryLink(aside, path);
  rmSync(aside, { force: true });
}
