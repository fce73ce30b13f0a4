/**
 * Kernel locks on open files, as flock(2). They work between containers, and end with the process. Node has no flock
 * call: the native addon provides it. Without the addon the program `flock` locks the inherited descriptor, which stays
 * locked after the program exits.
 */
import { spawnSync } from 'node:child_process';
import { constants } from 'node:os';
import { loadAddon } from '../../allocator/native/load-addon.js';

/** Result of an attempt; `unavailable`: why file locks do not work here. */
export type FileLock = 'taken' | 'held' | { readonly unavailable: string };

/** Tries to lock once. On NFS the file must be open for writing. */
export function lockFile(descriptor: number): FileLock {
  const loaded = loadAddon();
  const lock = 'addon' in loaded ? loaded.addon.lockFile : undefined;
  return lock === undefined ? lockByProgram(descriptor) : outcomeOf(lock(descriptor));
}

function outcomeOf(error: number): FileLock {
  const { errno } = constants;
  if (error === 0) return 'taken';
  if (error === errno.EWOULDBLOCK || error === errno.EAGAIN) return 'held';
  const name = Object.entries(errno).find(([, number]) => number === error)?.[0] ?? `error ${error}`;
  return { unavailable: `flock failed: ${name}` };
}

/** util-linux and BusyBox both exit with status 1 and no output if another process has the lock. */
function lockByProgram(descriptor: number): FileLock {
  const stdio = ['ignore', 'ignore', 'pipe', descriptor] as const;
  const { status, stderr, error } = spawnSync('flock', ['-x', '-n', '3'], { stdio: [...stdio], encoding: 'utf8' });
  if (error !== undefined) return { unavailable: `no native addon, and the program flock failed: ${error.message}` };
  if (status === 0) return 'taken';
  if (status === 1 && stderr === '') return 'held';
  return { unavailable: stderr.trim().split('\n')[0] || `the program flock exited with status ${status}` };
}
