/**
 * Keeps other users out of sandboxes and persistent volumes. A task owns these directories, so it can change their
 * modes, and `tar x` or `cp -a` do so unasked. The protection is therefore their parent directory, the guard: it
 * belongs to the agent, and admits only the users of the directories in it.
 */
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Owner, restrictDirectory } from '../../platform/storage/directory-access.js';
import { makeParents, unusable } from './sandbox.js';

const CLOSED_MODE = 0o700;

interface Owned extends Owner {
  readonly path: string;
}

/** The directories in a directory, without links; none if it does not exist. */
function directoriesIn(parent: string): Owned[] {
  if (lstatSync(parent, { throwIfNoEntry: false })?.isDirectory() !== true) return [];

  return readdirSync(parent).flatMap((name) => {
    const path = join(parent, name);
    const found = lstatSync(path, { throwIfNoEntry: false });
    return found?.isDirectory() === true ? [{ path, uid: found.uid, gid: found.gid }] : [];
  });
}

/** Creates a closed guard below `root`, which exists. Returns false if the guard existed. */
function createGuard(root: string, guard: string): boolean {
  if (dirname(guard) !== root) makeParents(root, dirname(guard));
  return mkdirSync(guard, { recursive: true, mode: CLOSED_MODE }) !== undefined;
}

/**
 * Admits `users` to the runs of an executor. Its id may have been used by other users before: the agent takes over
 * their ended runs and closes them.
 */
function admitToRuns(sandbox: string, users: readonly Owner[]): void {
  const runs = dirname(sandbox);

  for (const { path, uid } of directoriesIn(runs)) {
    if (path === sandbox || users.every((user) => user.uid === uid || user.uid === process.getuid?.())) continue;
    chownSync(path, process.getuid!(), -1);
    chmodSync(path, CLOSED_MODE);
  }

  restrictDirectory(runs, users);
}

/**
 * Creates the parents of the sandbox `…/runs/<containerId>`, which only `user` can then reach (null: the user of this
 * process). Throws MeteError NOT_AVAILABLE.
 */
export function guardRun(workDir: string, sandbox: string, user: Owner | null): void {
  const runs = dirname(sandbox);
  const users = user === null ? [] : [user];

  try {
    const isNew = createGuard(workDir, runs);
    if (!isNew) admitToRuns(sandbox, users);
    else if (user !== null) restrictDirectory(runs, users);
  } catch (cause) {
    throw unusable(sandbox, cause);
  }
}

/** The users of a run: its owner, or for a sandbox of the agent those of the tasks in it. */
function usersOfRun(sandbox: string): Owner[] {
  const { uid, gid } = lstatSync(sandbox);
  return uid === process.getuid?.() ? directoriesIn(join(sandbox, 'tasks')) : [{ uid, gid }];
}

/** Admits the users of the tasks that a task group has so far. Its sandbox belongs to the agent. */
export function guardGroup(sandbox: string): void {
  admitToRuns(sandbox, usersOfRun(sandbox));
}

/** Guards the runs of an executor if they are open to all users, as former releases leave them. */
export function guardFormerRuns(runs: string): void {
  if ((lstatSync(runs).mode & 0o007) === 0) return;

  const latest = join(runs, 'latest');
  if (statSync(latest, { throwIfNoEntry: false }) === undefined) return restrictDirectory(runs, []);

  const sandbox = join(runs, basename(realpathSync(latest)));
  admitToRuns(sandbox, usersOfRun(sandbox));
}

/**
 * Guards a directory in which several users have directories at the same time: the volumes of a role, or standalone
 * containers. It admits their owners, and `user`, whose directory is about to be created. `root` exists.
 */
export function guardShared(root: string, guard: string, user: Owner | null = null): void {
  createGuard(root, guard);
  restrictDirectory(guard, [...(user === null ? [] : [user]), ...directoriesIn(guard)]);
}
