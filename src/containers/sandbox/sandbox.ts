/**
 * Creates sandboxes. A sandbox is the working directory of a container, `…/runs/<containerId>`, which its user owns;
 * guards.ts keeps other users out. It has the files `stdout` and `stderr`, and the link `latest` beside it points to the
 * newest run.
 */
import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { User } from '../launch/users.js';
import { outputIn } from './log-folder.js';

/** The owner has full access, the group can read. */
const SANDBOX_MODE = 0o750;
/** Mode of the parent directories of sandboxes. */
const WAY_MODE = 0o755;
const OTHERS_ENTER = 0o001;

export function unusable(directory: string, cause: unknown): MeteError {
  if (cause instanceof MeteError && cause.field === 'sandbox') return cause;

  return new MeteError('NOT_AVAILABLE', {
    field: 'sandbox',
    value: directory,
    reason: `it cannot be created: ${errorMessage(cause)}`,
    hint: 'check the permissions of the work directory and the free disk space',
    cause,
  });
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}

/** Directories that existed and were traversable when last checked. Commands share most of their path. */
const traversable = new Set<string>();
const MAX_TRAVERSABLE = 1000;

/** Creates a directory that every user can traverse, or makes an existing one traversable. */
function makeTraversable(path: string): void {
  if (traversable.has(path)) return;
  try {
    mkdirSync(path);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
    if (traversable.size >= MAX_TRAVERSABLE) traversable.clear();
    traversable.add(path);
    if ((statSync(path).mode & OTHERS_ENTER) !== 0) return;
  }
  chmodSync(path, WAY_MODE);
}

/**
 * Creates the directories between `root`, which exists, and `directory`, so that every user can traverse them whatever
 * the umask. Throws MeteError NOT_AVAILABLE.
 */
export function makeParents(root: string, directory: string): void {
  const names = relative(root, directory).split(sep);
  const make = (): void => {
    // The last one is always checked: its absence tells that the garbage collection has removed directories.
    traversable.delete(directory);
    let path = root;
    for (const name of names) makeTraversable((path += sep + name));
  };
  try {
    make();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw unusable(directory, error);
    // A directory was removed since it was checked.
    traversable.clear();
    try {
      make();
    } catch (cause) {
      throw unusable(directory, cause);
    }
  }
}

/** Creates a directory owned by `user` (null: by the user of this process). Throws MeteError NOT_AVAILABLE. */
export function createDirectory(directory: string, user: User | null): void {
  try {
    mkdirSync(directory, { recursive: true });
    chmodSync(directory, SANDBOX_MODE);
    if (user !== null) chownSync(directory, user.uid, user.gid);
  } catch (cause) {
    throw unusable(directory, cause);
  }
}

/** Points the link `latest` beside the directory to it. The link is replaced atomically, so it is always valid. */
function linkLatest(directory: string): void {
  const runs = dirname(directory);
  try {
    symlinkSync(basename(directory), join(runs, 'latest'));
    return;
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
  const fresh = join(runs, `.latest-${basename(directory)}`);
  rmSync(fresh, { force: true });
  symlinkSync(basename(directory), fresh);
  renameSync(fresh, join(runs, 'latest'));
}

/** Creates the sandbox of a run and points `latest` to it. Throws MeteError NOT_AVAILABLE. */
export function createSandbox(directory: string, user: User | null): void {
  createDirectory(directory, user);
  try {
    linkLatest(directory);
  } catch (cause) {
    throw unusable(directory, cause);
  }
}

/**
 * Marks the end of a run by updating the modification time of its sandbox, from which garbage collection computes its
 * age.
 */
export function markEnd(directory: string): void {
  const now = new Date();
  try {
    utimesSync(directory, now, now);
  } catch {
    // It was never created, or was removed.
  }
}

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDWR, O_WRONLY } = constants;

/**
 * The path may be a link or a pipe that was fetched into the sandbox, so it is opened without following links or
 * blocking.
 */
function openOwn(path: string, user: Pick<User, 'uid' | 'gid'> | null, access = O_WRONLY | O_APPEND): number {
  const descriptor = openSync(path, access | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0o644);
  try {
    const stat = fstatSync(descriptor);
    if (!stat.isFile() || stat.nlink > 1) throw new Error(`${path} is not a regular file, or has hard links`);
    if (user !== null) fchownSync(descriptor, user.uid, user.gid);
    return descriptor;
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
}

/** Opens a file for notes of this program about the sandbox. Throws an error if the path is not a regular file. */
export function openNotes(path: string): number {
  return openOwn(path, null, O_RDWR);
}

/** Adds a text to the error output of a task that has not started yet. Throws like `openNotes`. */
export function noteInStderr(sandbox: string, text: string): void {
  const descriptor = openOwn(outputIn(sandbox).stderr, statSync(sandbox));
  try {
    writeSync(descriptor, text);
  } finally {
    closeSync(descriptor);
  }
}

/** Output files of a process; absent: the output is discarded. */
export interface OutputFiles {
  readonly stdout?: string | undefined;
  readonly stderr?: string | undefined;
}

/** Open output files, to be closed with `closeOutput`. */
export interface OpenOutput {
  readonly stdout: number | 'ignore';
  readonly stderr: number | 'ignore';
}

/** Opens the output files for appending and transfers them to `user`. Throws MeteError NOT_AVAILABLE. */
export function openOutput({ stdout, stderr }: OutputFiles, user: User | null): OpenOutput {
  const open = (path: string | undefined): number | 'ignore' => (path === undefined ? 'ignore' : openOwn(path, user));
  let first: number | 'ignore' = 'ignore';
  try {
    first = open(stdout);
    return { stdout: first, stderr: open(stderr) };
  } catch (cause) {
    closeOutput({ stdout: first, stderr: 'ignore' });
    throw unusable(dirname(stdout ?? stderr ?? ''), cause);
  }
}

export function closeOutput({ stdout, stderr }: OpenOutput): void {
  for (const file of [stdout, stderr]) if (file !== 'ignore') closeSync(file);
}
