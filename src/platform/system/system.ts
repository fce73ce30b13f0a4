/**
 * What differs between Linux, macOS and Windows, besides processes (processes.ts). Code that has to work on all of them
 * asks here. Containers, cgroups and the native launcher exist only on Linux, and read /proc themselves.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { readOrEmpty } from './files.js';

let isProcMounted: boolean | undefined;

/** Whether the machine has the /proc of Linux. */
export function hasProc(): boolean {
  return (isProcMounted ??= existsSync('/proc/self/fd'));
}

/** Agents need process groups, signals, users and Unix sockets. Throws MeteError NOT_AVAILABLE on Windows. */
export function checkAgentPlatform(): void {
  if (process.platform !== 'win32') return;
  const reason = 'agents do not run on it';
  const hint = 'run the agent in WSL 2 (wsl --install); clients work here';
  throw new MeteError('NOT_AVAILABLE', { field: 'platform', value: 'Windows', reason, hint });
}

/** Whether the mode of a file says who may access it. On Windows, Node reports the same bits for all users. */
export function hasFileModes(): boolean {
  return process.platform !== 'win32';
}

/** What a program of the system prints, in English and UTC; '' if it fails. */
export function systemOutput(program: string, ...args: string[]): string {
  const env = { LC_ALL: 'C', TZ: 'UTC' };
  const { status, stdout } = spawnSync(program, args, { env, encoding: 'latin1', maxBuffer: Infinity });
  return status === 0 ? stdout : '';
}

/** Changes with each boot; '' if the system has none. */
export function readBootId(): string {
  if (process.platform === 'darwin') return systemOutput('/usr/sbin/sysctl', '-n', 'kern.bootsessionuuid').trim();
  return readOrEmpty('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}

/** A path to an open file. With /proc it leads there even if `path`, by which it was opened, has been replaced. */
export function pathOfOpenFile(descriptor: number, path: string): string {
  return hasProc() ? `/proc/self/fd/${descriptor}` : path;
}

export interface SocketPath {
  readonly path: string;
  /** Call it when the socket listens, is connected, or has failed. Later calls do nothing. */
  readonly release: () => void;
}

/** The limit of macOS; Linux has 107. Node truncates longer paths, or rejects them. */
const MAX_SOCKET_BYTES = 103;

/** A path for a Unix socket in a directory. If that is too long, it leads through an open file or a link. */
export function socketPath(directory: string, name: string): SocketPath {
  const path = join(directory, name);
  if (Buffer.byteLength(path) <= MAX_SOCKET_BYTES) return { path, release: () => undefined };
  const through = (short: string, free: () => void): SocketPath => {
    let isReleased = false;
    const release = (): void => {
      if (!isReleased) free();
      isReleased = true;
    };
    return { path: join(short, name), release };
  };
  if (hasProc()) {
    const descriptor = openSync(directory, 'r');
    return through(pathOfOpenFile(descriptor, directory), () => closeSync(descriptor));
  }
  // TMPDIR may itself be too long. Only this user can enter the new directory.
  const own = mkdtempSync(join('/tmp', 'mete-link-'));
  symlinkSync(resolve(directory), join(own, 'to'));
  return through(join(own, 'to'), () => rmSync(own, { recursive: true, force: true }));
}
