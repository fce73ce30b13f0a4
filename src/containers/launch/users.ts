/**
 * Looks up users by name to run processes as them: first in /etc/passwd, then with `id`, which also supports directory
 * services such as LDAP.
 */
import { spawnSync } from 'node:child_process';
import { invalid, type MeteError } from '../../base/errors.js';
import { accountName, isTaskLogin, NO_ACCOUNT } from '../../base/own-user.js';
import { readOrEmpty } from '../../platform/system/files.js';

/** A user with uid, primary gid, all gids, and home directory. */
export interface User {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  readonly home: string;
  /** Set if the shell of the account refuses to run commands, as `nologin` does. */
  readonly lacksShell?: true;
  /** Only for task users: the name that programs see. It grants nothing; ACLs apply to `name`. */
  readonly login?: string;
  /** If the machine cannot look `login` up: a directory with its account files (account-files.ts). */
  readonly accountFiles?: string;
}

function unknownUser(name: string): MeteError {
  return invalid('user', name, 'no such user on this machine', 'create the user on every agent, or use another');
}

type Account = Omit<User, 'groups'>;

function shellFacts(shell = ''): Pick<User, 'lacksShell'> {
  return /\/(?:nologin|false)\s*$/.test(shell) ? { lacksShell: true } : {};
}

/** The accounts of /etc/passwd. */
function* accounts(): Generator<Account> {
  for (const line of readOrEmpty('/etc/passwd', 'utf8').split('\n')) {
    const [name = '', , uid, gid, , home = '/', shell] = line.split(':');
    if (uid !== undefined) yield { name, uid: Number(uid), gid: Number(gid), home, ...shellFacts(shell) };
  }
}

function fromPasswd(name: string): Account | null {
  for (const account of accounts()) if (account.name === name) return account;
  return null;
}

/** An account of this machine with a uid in the range; null if there is none. */
export function accountIn(first: number, last: number): Account | null {
  for (const account of accounts()) if (account.uid >= first && account.uid <= last) return account;
  return null;
}

function runId(flag: string, name: string): number[] {
  const answer = spawnSync('id', [flag, '--', name], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  if (answer.status !== 0 || !/^\d+(?: \d+)*\n$/.test(answer.stdout)) throw unknownUser(name);
  return answer.stdout.trim().split(' ').map(Number);
}

/** The home directory is `/` where there is no getent(1), as on macOS. */
function fromDirectoryService(name: string): Account {
  const uid = runId('-u', name)[0]!;
  const entry = spawnSync('getent', ['passwd', '--', name], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  const [, , , gid, , home = '/', shell] = entry.status === 0 ? entry.stdout.split(':') : [];
  return { name, uid, gid: gid === undefined ? runId('-g', name)[0]! : Number(gid), home, ...shellFacts(shell) };
}

/** Cache time for the groups of a user. */
const GROUPS_MS = 5000;
const knownGroups = new Map<string, { readonly groups: readonly number[]; readonly untilMs: number }>();

/** All groups of a user, as initgroups(3) sets them, including those of directory services. */
function groupsOf(name: string): readonly number[] {
  const nowMs = performance.now();
  const known = knownGroups.get(name);
  if (known !== undefined && nowMs < known.untilMs) return known.groups;
  const groups = runId('-G', name);
  knownGroups.set(name, { groups, untilMs: nowMs + GROUPS_MS });
  return groups;
}

/**
 * Whether a text can be the name of a user. Numbers and groups are rejected, though `id` and Docker accept them:
 * otherwise `0` and `root:root` would bypass a rule against `root`.
 */
export function isUserName(text: string): boolean {
  return !/^\d+$/.test(text) && /^[A-Za-z0-9_.][A-Za-z0-9_.@\\-]*\$?$/.test(text);
}

type Source = (name: string) => User | null;

const sources = new Set<Source>();

/** Adds users that the machine does not know. Returns a function that removes them. */
export function addUsers(find: Source): () => void {
  sources.add(find);
  return () => void sources.delete(find);
}

/** Finds a user. Throws MeteError INVALID_ARGUMENT if the name is unknown. */
export function findUser(name: string): User {
  for (const find of sources) {
    const found = find(name);
    if (found !== null) return found;
  }
  // A login would select the task user of another principal, past the ACLs.
  if (isTaskLogin(name)) throw invalid('user', name, 'the agent chooses the task user', 'omit the user');
  if (!isUserName(name)) throw unknownUser(name);
  const account = fromPasswd(name) ?? fromDirectoryService(name);
  return { ...account, groups: groupsOf(name) };
}

let ownName: string | null = null;

/** The name of the current user. */
export function currentUser(): string {
  return (ownName ??= accountName() ?? `uid ${process.getuid?.()}`);
}

/** Whether this process can start processes as other users. */
export function canSwitchUser(): boolean {
  return process.getuid?.() === 0;
}

/**
 * The user for a process of `name`; null for the current user. Throws MeteError INVALID_ARGUMENT if the user is
 * unknown, or if a switch is needed but not permitted.
 */
export function userToRunAs(name: string | undefined, switchUser: boolean): User | null {
  if (name === undefined || !switchUser) return null;
  if (name === currentUser()) return null;
  // Clients under the same uid have no other name for it.
  if (name === NO_ACCOUNT && !canSwitchUser() && accountName() === null) return null;
  const user = findUser(name);
  if (canSwitchUser()) return user;
  const hint = 'run the agent as root, or set --switch-user=false';
  throw invalid('user', name, `this agent runs as ${currentUser()} and cannot switch users`, hint);
}
