/**
 * Finds out why a program cannot be started. The system reports only EACCES or ENOENT, whether the cause is the
 * program, a parent directory, the file system, or the interpreter of a script.
 */
import { closeSync, openSync, readSync, realpathSync, type Stats, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { withExitCode } from '../../base/start-error.js';
import { START_EXIT_CODES, type StartErrorCode } from '../../protocol/messages/command-exit.js';
import { type Child, needsPreparation } from './child.js';
import { programOf } from './command.js';
import { findOnHost } from '../processes/host-files.js';
import { parseMounts, readMountInfo } from '../processes/mounts.js';
import type { User } from './users.js';

export interface Obstacle {
  /** The error code of the system. */
  readonly code: StartErrorCode;
  readonly reason: string;
  readonly hint: string;
}

const missing = (reason: string, hint: string): Obstacle => ({ code: 'ENOENT', reason, hint });
const denied = (reason: string, hint: string): Obstacle => ({ code: 'EACCES', reason, hint });

const READ = 4;
const EXECUTE = 1;
/** Default search path without PATH; execvp(3). */
const DEFAULT_PATH = '/bin:/usr/bin';

function whoIs(user: User | null): { uid: number; groups: readonly number[]; name: string } {
  if (user !== null) return { uid: user.uid, groups: [user.gid, ...user.groups], name: `the user ${user.name}` };
  const groups = [process.getgid?.() ?? 0, ...(process.getgroups?.() ?? [])];
  return { uid: process.getuid?.() ?? 0, groups, name: 'the agent' };
}

/** Checks the mode only. An ACL grants others nothing that the mode does not grant the group (acl(5)). */
export function mayAccess(stats: Stats, user: User | null, wanted: number): boolean {
  const { uid: owner, gid, mode } = stats;
  const { uid, groups } = whoIs(user);
  if (uid === 0) return wanted !== EXECUTE || stats.isDirectory() || (mode & 0o111) !== 0;
  if (uid === owner) return (mode & (wanted << 6)) !== 0;
  if (groups.includes(gid)) return (mode & (wanted << 3)) !== 0;
  return (mode & (wanted | (wanted << 3))) !== 0;
}

function modeOf({ mode }: Stats): string {
  return (mode & 0o7777).toString(8).padStart(4, '0');
}

/** The parent directories of a file, from the root. */
function directoriesTo(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [...directoriesTo(parent), parent];
}

/** Follows symbolic links. Throws DiskTimeout if the path is on a shared folder that hangs. */
function find(path: string): Stats | null {
  return findOnHost(path) === null ? null : statSync(path);
}

/** Why a user cannot access a file; null if its modes allow it. */
export function obstacleTo(path: string, user: User | null, wanted: 'read' | 'execute'): Obstacle | null {
  const { name } = whoIs(user);
  for (const directory of directoriesTo(path)) {
    const stats = find(directory);
    if (stats === null) return missing(`no such directory: ${directory}`, 'check the path');
    if (stats.isDirectory() && mayAccess(stats, user, EXECUTE)) continue;
    const reason = `${name} may not enter ${directory} (mode ${modeOf(stats)})`;
    return denied(reason, `allow access (chmod o+x ${directory}), or use another directory`);
  }
  const stats = find(path);
  if (stats === null) return missing(`no such file: ${path}`, 'install it on every agent');
  if (!stats.isFile()) return denied(`${path} is not a regular file`, 'use the path of a program');
  if (mayAccess(stats, user, wanted === 'read' ? READ : EXECUTE)) return null;
  const hint = `change its mode (chmod +${wanted === 'read' ? 'r' : 'x'} ${path})`;
  return denied(`${name} may not ${wanted} ${path} (mode ${modeOf(stats)})`, hint);
}

function isNoExec(path: string): boolean {
  const real = realpathSync(path);
  const mounts = parseMounts(readMountInfo()).filter((mount) => real.startsWith(mount.path.replace(/\/?$/, '/')));
  // The last mount with the longest path hides the others.
  return (
    mounts
      .sort((a, b) => a.path.length - b.path.length)
      .at(-1)
      ?.flags.includes('noexec') ?? false
  );
}

/** The interpreter of a script as the kernel reads it, with the end of a line from Windows; null for other files. */
function interpreterOf(path: string): string | null {
  const head = Buffer.alloc(256);
  const file = openSync(path, 'r');
  try {
    return /^#![ \t]*([^ \t\n\0]+)/.exec(head.toString('latin1', 0, readSync(file, head)))?.[1] ?? null;
  } finally {
    closeSync(file);
  }
}

function obstacleToProgram(path: string, user: User | null): Obstacle | null {
  const obstacle = obstacleTo(path, user, 'execute');
  if (obstacle !== null) return obstacle;
  if (isNoExec(path)) {
    const reason = `the file system of ${path} is mounted noexec`;
    return denied(reason, 'run it with its interpreter (sh FILE), or move it');
  }
  const interpreter = interpreterOf(path);
  if (interpreter === null) return null;
  if (interpreter.endsWith('\r')) {
    const sought = JSON.stringify(interpreter);
    const reason = `${path} has line ends of Windows, so the system looks for an interpreter ${sought}`;
    return missing(reason, `convert it: sed -i 's/\\r$//' ${path}`);
  }
  const inner = obstacleTo(interpreter, user, 'execute');
  return inner && { ...inner, reason: `${path} needs ${interpreter}: ${inner.reason}` };
}

/** Why a child cannot be started; null if no cause is found. */
export function obstacleOf({ command, directory, environment, user }: Child): Obstacle | null {
  try {
    const { program } = programOf(command);
    if (program.includes('/')) return obstacleToProgram(resolve(directory, program), user);
    const path = environment['PATH'] ?? DEFAULT_PATH;
    const places = path.split(':').map((place) => resolve(directory, place, program));
    const there = places.filter((place) => find(place)?.isFile());
    const obstacles = there.map((place) => obstacleToProgram(place, user));
    if (obstacles.includes(null)) return null;
    return obstacles[0] ?? missing(`not found in PATH (${path})`, 'install it on the agent, or use its full path');
  } catch {
    // The files are not accessible to this process, so the cause is unknown.
    return null;
  }
}

/** The error for a child that failed to start. */
export function startFailure(child: Child, cause?: Error): MeteError {
  const obstacle = obstacleOf(child);
  const isLong = (cause as NodeJS.ErrnoException | undefined)?.code === 'E2BIG';
  const unknown = isLong ? 'an argument or variable is too long' : (cause?.message ?? 'unknown error');
  const reason = obstacle === null ? unknown : `${obstacle.reason} (${obstacle.code})`;
  const hint = isLong
    ? 'Linux permits 128 KiB for each of them: pass long data in a file'
    : 'check its architecture, and the memory and process limits of the agent';
  const error = new MeteError('NOT_AVAILABLE', {
    field: 'command',
    value: programOf(child.command).program,
    reason: `it cannot be started: ${reason}`,
    hint: obstacle?.hint ?? hint,
    cause,
  });
  return withExitCode(error, obstacle === null ? undefined : START_EXIT_CODES[obstacle.code]);
}

/** Throws MeteError NOT_AVAILABLE for a child that is started by a shell and would fail with just an exit code. */
export function checkStart(child: Child): void {
  if (needsPreparation(child) && obstacleOf(child) !== null) throw startFailure(child);
}
