/** The user of this process, as the default user of its frameworks and jobs. */
import { homedir, userInfo } from 'node:os';
import { orElse } from './or-else.js';

/** The login name of a uid of `--task-users`. */
export function taskLoginOf(uid: number): string {
  return `mete-task-${uid}`;
}

export function isTaskLogin(name: string): boolean {
  return /^mete-task-\d+$/.test(name);
}

/** The name of the account; null if the uid has none, as in many containers. */
export function accountName(): string | null {
  return orElse(() => userInfo().username, null);
}

/** The home directory. A uid without an account and without HOME has `/`, as in Docker. */
export function homeFolder(): string {
  return orElse(homedir, '/');
}

/** The user of the work of a process whose uid has no account. */
export const NO_ACCOUNT = 'nobody';

/** A task of a task user, or without an account, has the user that replaces root, so its own tasks get that user, too. */
export function ownUser(): string {
  const name = accountName();
  if (name !== null && isTaskLogin(name)) return 'root';
  return name ?? (process.env['MESOS_SANDBOX'] === undefined ? NO_ACCOUNT : 'root');
}

/**
 * The user of a framework. If none is named, the master may replace the login by the principal's task user. It also
 * replaces root, unless a user has named it: the flags of a driver have root for the default, too.
 */
export function frameworkUser(
  named?: string,
  isDriver = false,
): { readonly user: string; readonly userIsLogin?: boolean } {
  if (named === 'root' && !isDriver) return { user: named, userIsLogin: false };

  const user = named ?? ownUser();
  return named !== undefined || user === 'root' ? { user } : { user, userIsLogin: true };
}
