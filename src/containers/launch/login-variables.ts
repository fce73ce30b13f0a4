/**
 * The variables that programs expect from a login, cron(8) or a service of systemd. Without HOME, git, npm and others
 * fail; without LANG, Java and others print question marks in place of letters.
 */
import { userInfo } from 'node:os';
import { findOnHost } from '../processes/host-files.js';
import type { User } from './users.js';

/** Those of the machine, which the agent got from its own service. */
const INHERITED = ['LANG', 'TZ'] as const;

/** Kept, since a lookup reads /etc/passwd or asks a directory service. */
let own: User | undefined;

function ownAccount(): User {
  const ids = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, groups: process.getgroups?.() ?? [] };
  try {
    const { username, homedir } = userInfo();
    return { ...ids, name: username, home: homedir };
  } catch {
    return { ...ids, name: '', home: '/' }; // the uid has no account
  }
}

/** False for `/`, for `/nonexistent` of `nobody`, and for the system directories of other system accounts. */
function hasUsableHome({ home, uid, gid, groups }: User): boolean {
  if (home === '/' || home === '') return false;

  try {
    const found = findOnHost(home);
    if (found === null) return false;

    const isInGroup = found.gid === gid || groups.includes(found.gid);
    const mayWrite = uid === 0 || found.uid === uid || (found.mode & (isInGroup ? 0o020 : 0o002)) !== 0;
    return found.isDirectory && mayWrite;
  } catch (error) {
    // On NFS, the user may enter directories that root may not. A task may not need a home that is silent.
    return ['EACCES', 'ETIMEDOUT'].includes((error as NodeJS.ErrnoException).code ?? '');
  }
}

/**
 * The variables for a process of a user outside of images; null: of the current user. The sandbox is the home directory
 * of a user who has no other to write to.
 */
export function loginVariables(user: User | null, sandbox: string): Record<string, string> {
  const account = user ?? (own ??= ownAccount());
  const { name, login = name, home } = account;
  const variables: Record<string, string> = login === '' ? {} : { USER: login, LOGNAME: login };
  variables['HOME'] = hasUsableHome(account) ? home : sandbox;

  // Without SHELL, bash and tmux take the shell of the account. That of a task user permits no login either.
  if (account.lacksShell === true || account.login !== undefined) variables['SHELL'] = '/bin/sh';

  // An agent in a container has no LANG. Only Linux is known to have this locale.
  if (process.platform === 'linux') variables['LANG'] = 'C.UTF-8';
  for (const inherited of INHERITED) {
    const value = process.env[inherited];
    if (value !== undefined) variables[inherited] = value;
  }
  return variables;
}
