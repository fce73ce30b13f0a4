/**
 * Accounts for the uids of `--task-users`, since initdb, ssh and others fail if getpwuid(3) finds none. They are drop-in
 * records of nss-systemd(8), which needs no running systemd. They stay until a reboot, as tasks outlive their agent.
 * Where that fails, each task gets its own view of /etc/passwd and /etc/group, in a mount namespace.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import { taskLoginOf } from '../../base/own-user.js';
import { replaceFile } from '../../base/replace-file.js';
import { writeAccountFiles } from '../../containers/launch/account-files.js';
import { switchUserCommand } from '../../containers/launch/child.js';
import type { User } from '../../containers/launch/users.js';
import { readMountInfo } from '../../containers/processes/mounts.js';

const RECORDS = '/run/userdb';
const LOOKUP_TIMEOUT_MS = 5000;
const NO_NAME = 'a task user has no name, so whoami, ssh and initdb fail in its tasks';
const USE_RECORDS = 'install libnss-systemd, and list systemd for passwd and group in /etc/nsswitch.conf';
/** In mountinfo: the root passes its mount events on to other namespaces. */
const SHARED_ROOT = /^(?:\S+ ){4}\/ \S+ shared:/m;

/** The mode of a new directory does not depend on the umask. */
function ensureDirectory(path: string, mode: number): void {
  if (mkdirSync(path, { recursive: true, mode }) !== undefined) chmodSync(path, mode);
}

/** A record is looked up by name and by id. */
function writeRecord(kind: 'user' | 'group', id: number, record: object): void {
  for (const key of [taskLoginOf(id), id]) {
    replaceFile(join(RECORDS, `${key}.${kind}`), JSON.stringify(record), { survives: 'process-crash', mode: 0o644 });
  }
}

function writeRecords(uid: number, homeDirectory: string): void {
  const name = taskLoginOf(uid);
  // A task must not be able to open the machine to logins with a file `authorized_keys`.
  const noLogin = { locked: true, shell: '/usr/sbin/nologin' };

  ensureDirectory(RECORDS, 0o755);
  writeRecord('group', uid, { groupName: name, gid: uid, disposition: 'system' });
  writeRecord('user', uid, { userName: name, uid, gid: uid, disposition: 'system', homeDirectory, ...noLogin });
}

/** Whether a process of this user finds a name for itself. */
function hasName(user: User): boolean {
  const lookup = ['id', '-un', String(user.uid)];
  const [program, ...args] = user.accountFiles === undefined ? lookup : [...switchUserCommand(user), ...lookup];
  return (
    spawnSync(program!, args, { stdio: 'ignore', env: { PATH: process.env['PATH'] }, timeout: LOOKUP_TIMEOUT_MS })
      .status === 0
  );
}

/**
 * The user or group that has this id on the machine or in its directory service, other than a task user; null if there
 * is none. Throws MeteError if the lookup hangs.
 */
export function ownerOfId(id: number): string | null {
  for (const database of ['passwd', 'group']) {
    const options = { encoding: 'utf8', env: { PATH: process.env['PATH'] }, timeout: LOOKUP_TIMEOUT_MS } as const;
    const { status, signal, stdout } = spawnSync('getent', [database, String(id)], options);
    if (signal !== null) {
      const hint = `check the directory service with getent ${database} ${id}`;
      throw new MeteError('NOT_AVAILABLE', { field: 'uid', value: id, reason: 'its lookup has timed out', hint });
    }

    const [name = ''] = status === 0 ? stdout.split(':') : [];
    if (name !== '' && name !== taskLoginOf(id)) return `${database === 'passwd' ? 'user' : 'group'} ${name}`;
  }
  return null;
}

type Method = 'records' | 'files' | 'none';

export class TaskAccounts {
  /** By uid: how its tasks find their account. */
  private readonly methods = new Map<number, Method>();
  /** By uid: the machine's files when they were copied. */
  private readonly copied = new Map<number, string>();
  private hasWarned = false;

  constructor(
    private readonly workDir: string,
    private readonly log: LogFunction,
  ) {}

  /** Returns the user for launches. Never throws: most tasks need no account. After a failure, the next call retries. */
  publish(user: User): User {
    try {
      if (!this.methods.has(user.uid)) this.methods.set(user.uid, this.addAccount(user));
      return this.methods.get(user.uid) === 'files' ? this.withFiles(user) : user;
    } catch (error) {
      this.warn(user.uid, { error: (error as Error).message });
      return user;
    }
  }

  /** Java and ssh ignore HOME, and write to the account's directory. */
  private homeOf(uid: number): string {
    return join(this.workDir, 'homes', taskLoginOf(uid));
  }

  private addAccount(user: User): Method {
    const { uid } = user;
    const home = this.homeOf(uid);
    ensureDirectory(dirname(home), 0o755);
    ensureDirectory(home, 0o700);
    chownSync(home, uid, uid);

    let hint = USE_RECORDS;
    try {
      writeRecords(uid, home);
      if (hasName(user)) return 'records';
    } catch (error) {
      hint = `make ${RECORDS} writable (${errorMessage(error)})`;
    }

    // A task in a namespace would miss later mounts, and keep using a disk that was unmounted.
    if (!SHARED_ROOT.test(readMountInfo())) {
      this.warn(user.uid, { hint: `${hint}; or run mount --make-rshared /, and restart the agent` });
      return 'none';
    }

    if (hasName(this.withFiles(user))) return 'files';

    this.warn(user.uid, { hint });
    return 'none';
  }

  private withFiles(user: User): User {
    const accountFiles = join(this.workDir, 'accounts', String(user.uid));
    const passwd = readFileSync('/etc/passwd', 'utf8');
    const group = readFileSync('/etc/group', 'utf8');

    if (this.copied.get(user.uid) !== passwd + group) {
      ensureDirectory(accountFiles, 0o755);
      writeAccountFiles(accountFiles, { passwd, group }, user, this.homeOf(user.uid));
      this.copied.set(user.uid, passwd + group);
    }
    return { ...user, accountFiles };
  }

  private warn(uid: number, fields: Readonly<Record<string, string>>): void {
    if (!this.hasWarned) this.log('warn', NO_NAME, { uid, ...fields });
    this.hasWarned = true;
  }
}
