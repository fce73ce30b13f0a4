/**
 * Creates and validates the work directory of an agent, and adds what executors need: the program `mete` in a directory
 * that is first in their PATH, and a cache of job code.
 */
import { chmodSync, chownSync, lstatSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { replaceFile } from '../../base/replace-file.js';
import { orElse } from '../../base/or-else.js';
import { shellQuote } from '../../base/shell-quote.js';
import { DEFAULT_PATH } from '../../containers/launch/command.js';
import type { User } from '../../containers/launch/users.js';
import { isDiskFull } from '../../platform/system/disk-space.js';
import { makeOpenDirectory, readOrEmpty } from '../../platform/system/files.js';
import { keepLeastReserve, useReserve } from './disk-reserve.js';
import { plugNPlayOptions } from './plug-n-play.js';

/** The command line of this program without the subcommand. */
export interface Program {
  readonly execPath: string;
  readonly args: readonly string[];
}

export interface WorkDir {
  readonly path: string;
  /** The first directory in the PATH of executors. */
  readonly binDirectory: string;
  /** The command line of this program, valid in any directory. */
  readonly program: readonly string[];
  /** Cache of job code, with a subdirectory per executor user, named by uid. */
  readonly codeDirectory: string;
  /** The checkpoint. */
  readonly metaDirectory: string;
  /** Used by the fetcher only. */
  readonly fetchDirectory: string;
  /** The disk was full at the start. */
  readonly wasFull: boolean;
}

/** Name below the work directory. */
export const CODE_DIRECTORY = 'job-code';

function unusable(path: string, reason: string, cause?: unknown): MeteError {
  const other = 'use a directory writable by the agent, such as --work-dir=/var/lib/mete';
  const hint = isDiskFull(cause)
    ? 'free up disk space, for example by deleting sandboxes of ended tasks in slaves/; df and df -i show what is lacking'
    : other;
  return new MeteError('INVALID_ARGUMENT', { field: 'work directory', value: path, reason, hint, cause });
}

function makeDirectory(path: string, mode: number): void {
  mkdirSync(path, { recursive: true });
  chmodSync(path, mode);
}

/** Node options with a module name, which must resolve in any directory. */
const MODULE_OPTIONS: ReadonlySet<string> = new Set(['--import', '--require', '-r', '--loader']);

function findModule(specifier: string): string {
  if (isAbsolute(specifier) || /^[a-z]+:/.test(specifier)) return specifier;
  return specifier.startsWith('.') ? resolve(specifier) : import.meta.resolve(specifier);
}

/** Replaces module names by absolute locations. */
function movable(args: readonly string[]): string[] {
  return args.map((argument, i) => {
    const [option = '', value] = argument.split('=', 2);
    if (value !== undefined && MODULE_OPTIONS.has(option)) return `${option}=${findModule(value)}`;
    return MODULE_OPTIONS.has(args[i - 1] ?? '') ? findModule(argument) : argument;
  });
}

/** Writes the script `mete`, which starts exactly this version. */
function writeLauncher(directory: string, program: readonly string[]): void {
  const script = `#!/bin/sh\nexec ${program.map(shellQuote).join(' ')} "$@"\n`;
  const path = join(directory, 'mete');
  if (readOrEmpty(path, 'utf8') !== script) replaceFile(path, script, { survives: 'process-crash', mode: 0o755 });
  else chmodSync(path, 0o755);
}

/** Throws file system errors, except those of a full disk. */
function checkWritable(directory: string): void {
  const probe = join(directory, `.probe-${process.pid}`);
  try {
    writeFileSync(probe, '');
    rmSync(probe);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
}

/** PATH for executors: the directory of this program comes first. One with a colon in its name cannot be in it. */
export function pathWithProgram({ binDirectory }: WorkDir, path: string = DEFAULT_PATH): string {
  return binDirectory.includes(':') ? path : `${binDirectory}:${path}`;
}

/**
 * The job code cache of executors with this `user` (null: the user of this process). Only that user can write to it;
 * otherwise others could inject code.
 */
export function codeDirectoryOf({ codeDirectory }: WorkDir, user: User | null): string {
  const directory = join(codeDirectory, String(user?.uid ?? process.getuid?.() ?? 0));
  makeDirectory(directory, 0o700);
  if (user !== null) chownSync(directory, user.uid, user.gid);
  return directory;
}

/** The owner of the directory, or of a link to it, could replace programs and volumes. Root can do so anyway. */
function refuseOtherOwner(path: string): void {
  const own = process.geteuid?.();
  const other = [lstatSync(path).uid, statSync(path).uid].find((uid) => own !== undefined && uid !== own && uid !== 0);
  if (other === undefined) return;

  const reason = `it belongs to another account, with the uid ${other}`;
  const hint = `set another --work-dir; or, if you trust its files, take it over: chown ${own} ${shellQuote(path)}`;
  throw new MeteError('INVALID_ARGUMENT', { field: 'work directory', value: path, reason, hint });
}

/** Creates and validates the work directory. Throws MeteError INVALID_ARGUMENT with the reason. */
export function prepareWorkDir(given: string, { execPath, args }: Program): WorkDir {
  if (given === '') throw unusable(given, 'it is missing');
  const path = resolve(given);
  const binDirectory = join(path, 'bin');
  const codeDirectory = join(path, CODE_DIRECTORY);
  const metaDirectory = join(path, 'meta');
  try {
    const program = [execPath, ...plugNPlayOptions(), ...movable(args)];
    makeOpenDirectory(path);
    if (!statSync(path).isDirectory()) throw unusable(path, 'it is not a directory');
    refuseOtherOwner(path);
    const wasFull = useReserve(path);
    checkWritable(path);
    makeDirectory(binDirectory, 0o755);
    makeDirectory(metaDirectory, 0o700);
    makeDirectory(codeDirectory, 0o755);
    // The first task may fill the disk. After a failure, the periodic check tries again and reports it.
    if (!wasFull) orElse(() => keepLeastReserve(path), false);
    writeLauncher(binDirectory, program);
    const fetchDirectory = join(path, 'fetch');
    return { path, binDirectory, program, codeDirectory, metaDirectory, fetchDirectory, wasFull };
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    throw unusable(path, `it cannot be used: ${(cause as Error).message}`, cause);
  }
}
