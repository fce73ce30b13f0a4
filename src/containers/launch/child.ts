/**
 * A child process as plain data: command, directory, user, environment, limits and cgroups. Any launcher can start it;
 * this one uses Node's `spawn`.
 *
 * `spawn` itself sets directory, environment, user and primary group. Supplementary groups, the open file limit and
 * cgroups need a shell and setpriv (util-linux), which run first in the same process. They run as the agent's user, so
 * they must not inherit variables set by others (LD_PRELOAD …). The child reads its variables from a pipe after the
 * switch to its own user.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Writable } from 'node:stream';
import { MeteError } from '../../base/errors.js';
import { shellQuote } from '../../base/shell-quote.js';
import { type Command, programOf } from './command.js';
import { withoutOpenFiles } from './open-files.js';
import type { User } from './users.js';

export interface Child {
  readonly command: Command;
  /** Working directory. */
  readonly directory: string;
  /** The complete environment. */
  readonly environment: Readonly<Record<string, string>>;
  /** Null: the user and groups of this process. */
  readonly user: User | null;
  /** Soft limit of open files; null or absent: that of this process. */
  readonly openFiles?: number | null | undefined;
  /** The `cgroup.procs` files of its cgroups, to which it writes its pid before it executes the program. */
  readonly entrances?: readonly string[];
}

export interface SpawnOptions {
  /** Standard input, output and error. */
  readonly stdio: readonly ('ignore' | 'pipe' | number)[];
  /** The child leads its own session and process group. */
  readonly detached?: boolean;
  /** Aborting it kills the child with SIGKILL. */
  readonly signal?: AbortSignal;
}

/** Switches the user and executes a program; part of util-linux. */
export const SET_USER = '/usr/bin/setpriv';

/** The only shell that preserves variables with names invalid in shells, and that can set argv[0]. */
const BASH = '/bin/bash';
/** `-p`: does not import functions from the environment. */
export const NAMED = [BASH, '-p', '-c', 'exec -a "$0" "$@"'];

/** File descriptor from which a prepared child reads its environment. */
const ENVIRONMENT_FD = 3;
const PREPARE =
  '[ -z "$1" ] || ulimit -S -n "$1"; shift; ' +
  'while [ "$1" != -- ]; do echo $$ > "$1" || exit 126; shift; done; shift; exec "$@"';
const TAKE =
  `unset PWD OLDPWD SHLVL; eval "$(/bin/cat <&${ENVIRONMENT_FD})" 2> /dev/null; ` +
  `exec ${ENVIRONMENT_FD}<&-; exec "$@"`;

const MOUNT_ACCOUNTS = 'for file in passwd group; do /bin/mount -n --bind "$0/$file" "/etc/$file"; done; exec "$@"';

/** Whether a shell can set a variable of this name; `cluster.name` is invalid. */
const isSettable = (name: string): boolean => /^[A-Za-z_]\w*$/.test(name);

/**
 * Variables in the environment of the first shell, since shells cannot set them (UID and EUID are read-only in bash).
 * The programs that run first do not use them.
 */
const isForeign = (name: string): boolean => !isSettable(name) || name === 'UID' || name === 'EUID';

function setsGroups(user: User | null): user is User {
  return user !== null && user.groups.some((group) => group !== user.gid) && existsSync(SET_USER);
}

/** Joining cgroups, setting groups and mounting need root, so the user is switched afterwards. */
function needsRoot({ user, entrances = [] }: Child): boolean {
  return entrances.length > 0 || user?.accountFiles !== undefined || setsGroups(user);
}

/** Whether `spawn` alone is not enough, so that a shell runs first. */
export function needsPreparation(child: Child): boolean {
  return needsRoot(child) || typeof child.openFiles === 'number';
}

/** The words that run a program as this user, with its account files. */
export function switchUserCommand({ uid, gid, groups, accountFiles }: User, shell = ['/bin/sh']): string[] {
  const supplementary = groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`;
  const switching = [SET_USER, `--reuid=${uid}`, `--regid=${gid}`, supplementary, '--'];
  if (accountFiles === undefined) return switching;

  const unshare = ['/usr/bin/unshare', '--mount', '--propagation', 'slave', '--'];
  return [...unshare, ...shell, '-c', MOUNT_ACCOUNTS, accountFiles, ...switching];
}

/**
 * The shell that runs first: bash if there are variables that other shells drop. Throws MeteError if bash is needed and
 * missing.
 */
function shellFor(foreign: readonly string[]): string[] {
  const dropped = foreign.find((name) => !isSettable(name));
  if (dropped === undefined) return ['/bin/sh'];
  if (existsSync(BASH)) return [BASH, '-p'];
  throw new MeteError('NOT_AVAILABLE', {
    field: 'environment',
    value: dropped,
    reason: 'only bash supports a variable of this name, and bash is not installed',
    hint: 'install bash on the agent, or rename the variable',
  });
}

/** The command line that prepares a child, and the user for `spawn`. */
function prepared(child: Child, foreign: readonly string[]): { argv: string[]; user: User | null } {
  const { user, openFiles, entrances = [] } = child;
  const {
    program,
    argv: [name = program, ...rest],
  } = programOf(child.command);
  const run = name === program ? [program, ...rest] : [...NAMED, name, program, ...rest];
  const shell = shellFor(foreign);
  const switches = user !== null && needsRoot(child);
  const taking = [...(switches ? switchUserCommand(user, shell) : []), ...shell, '-c', TAKE, 'sh', ...run];
  const argv = [...shell, '-c', PREPARE, 'sh', String(openFiles ?? ''), ...entrances, '--', ...taking];
  return { argv, user: switches ? null : user };
}

/** The variables as shell commands. */
function exportsOf(variables: readonly (readonly [name: string, value: string])[]): string {
  return variables.map(([name, value]) => `command export ${name}=${shellQuote(value)}\n`).join('');
}

function spawnPrepared(child: Child, { stdio, ...how }: SpawnOptions): ChildProcess {
  const variables = Object.entries(child.environment);
  const foreign = variables.filter(([name]) => isForeign(name));
  const {
    argv: [shell, ...args],
    user,
  } = prepared(
    child,
    foreign.map(([name]) => name),
  );
  const started = spawn(shell!, args, {
    ...how,
    killSignal: 'SIGKILL',
    cwd: child.directory,
    // Bash reads .bashrc if its input is a socket, as pipes of Node are, unless it seems to be started by a shell.
    env: { SHLVL: '1', ...Object.fromEntries(foreign) },
    stdio: withoutOpenFiles([...stdio, 'pipe']),
    ...(user === null ? {} : { uid: user.uid, gid: user.gid }),
  });
  const pipe = started.stdio[ENVIRONMENT_FD] as Writable | null | undefined;
  // The child exited before it read its environment. Its exit status reports the failure.
  pipe?.on('error', () => undefined).end(exportsOf(variables.filter(([name]) => !isForeign(name))));
  return started;
}

/**
 * Starts a child. Failures are reported by the event `error`. If a shell runs first, they are exit codes instead: 127
 * for a missing program, 126 for one that is not executable.
 */
export function spawnChild(child: Child, options: SpawnOptions): ChildProcess {
  if (needsPreparation(child)) return spawnPrepared(child, options);
  const { program, argv } = programOf(child.command);
  const { user } = child;
  const { stdio, ...how } = options;
  return spawn(program, argv.slice(1), {
    ...how,
    killSignal: 'SIGKILL',
    argv0: argv[0],
    cwd: child.directory,
    env: { ...child.environment },
    stdio: withoutOpenFiles(stdio),
    ...(user === null ? {} : { uid: user.uid, gid: user.gid }),
  });
}
