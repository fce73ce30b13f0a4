/**
 * Accounts for the uids of `--task-users`, since initdb, ssh and others fail if getpwuid(3) finds none. They are drop-in
 * records of nss-systemd(8), which needs no running systemd. They stay until a reboot, as tasks outlive their agent.
 */
import { execFile } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { taskLoginOf } from '../../base/own-user.js';
import { replaceFile } from '../../base/replace-file.js';

const RECORDS = '/run/userdb';
const NO_NAME = 'a task user has no name, so whoami, ssh and initdb fail in its tasks';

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

function writeAccount(uid: number, homes: string): void {
  const name = taskLoginOf(uid);
  const homeDirectory = join(homes, name);
  // A task must not be able to open the machine to logins with a file `authorized_keys`.
  const noLogin = { locked: true, shell: '/usr/sbin/nologin' };

  ensureDirectory(RECORDS, 0o755);
  writeRecord('group', uid, { groupName: name, gid: uid, disposition: 'system' });
  writeRecord('user', uid, { userName: name, uid, gid: uid, disposition: 'system', homeDirectory, ...noLogin });

  // Java and ssh ignore HOME, and write to the account's directory.
  ensureDirectory(homes, 0o755);
  ensureDirectory(homeDirectory, 0o700);
  chownSync(homeDirectory, uid, uid);
}

export class TaskAccounts {
  private readonly published = new Set<number>();
  private hasWarned = false;

  constructor(
    /** The parent of the home directories. */
    private readonly homes: string,
    private readonly log: LogFunction,
  ) {}

  /** Never throws: most tasks need no account. After a failure, the next call tries again. */
  publish(uid: number): void {
    if (this.published.has(uid)) return;

    try {
      writeAccount(uid, this.homes);
    } catch (error) {
      return this.warn(uid, { error: (error as Error).message });
    }

    this.published.add(uid);
    if (this.published.size === 1) this.checkLookup(uid);
  }

  private checkLookup(uid: number): void {
    execFile('getent', ['passwd', String(uid)], (error) => {
      const hint = 'install libnss-systemd, and list systemd for passwd and group in /etc/nsswitch.conf';
      if (error !== null) this.warn(uid, { hint });
    });
  }

  private warn(uid: number, fields: Readonly<Record<string, string>>): void {
    if (!this.hasWarned) this.log('warn', NO_NAME, { uid, ...fields });
    this.hasWarned = true;
  }
}
