/**
 * The uids of `--task-users`: one for each principal or role whose tasks have run here. A uid stays with its name,
 * since files in sandboxes and volumes belong to it. Agents with the same range usually choose the same uid for a name.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { taskLoginOf } from '../../base/own-user.js';
import { replaceFile } from '../../base/replace-file.js';
import { addUsers, type User } from '../../containers/launch/users.js';
import { TASK_USER } from '../core/task-users.js';
import { ownerOfId, TaskAccounts } from './task-accounts.js';
import type { WorkDir } from './work-dir.js';

export interface UidRange {
  readonly first: number;
  readonly last: number;
}

const FORM = /^\{("(?:[^"\\]|\\.)*":\d+,?)*\}$/;

/** Throws MeteError CHECKPOINT_CORRUPT: another assignment would give files to others. */
function readAssignments(path: string): Map<string, number> {
  if (!existsSync(path)) return new Map();
  const text = readFileSync(path, 'utf8');
  if (FORM.test(text)) return new Map(Object.entries(JSON.parse(text) as Record<string, number>));
  throw new MeteError('CHECKPOINT_CORRUPT', {
    field: '--task-users',
    value: path,
    reason: 'the file with the users of principals and roles is corrupted',
    hint: 'restore it; if no sandbox or volume of their tasks is left, remove it',
  });
}

function refuse(name: string, reason: string, hint: string): MeteError {
  return new MeteError('NOT_AVAILABLE', { field: 'user', value: name, reason, hint });
}

export class TaskUsers {
  private readonly uids: Map<string, number>;
  private readonly taken: Set<number>;
  /** The uids that this process has looked up, and found to belong to no other account. */
  private readonly checked = new Set<number>();

  constructor(
    private readonly path: string,
    /** Null: names keep their uids, for tasks that still run, but new ones get none. */
    private readonly range: UidRange | null,
    private readonly ownerOf: (id: number) => string | null = ownerOfId,
  ) {
    this.uids = readAssignments(path);
    this.taken = new Set(this.uids.values());
  }

  /** The user of this name; null for other names than those of task users. Throws MeteError if it can have no uid. */
  readonly find = (name: string): User | null => {
    if (!name.startsWith(`${TASK_USER}/`)) return null;
    const uid = this.uids.get(name) ?? this.assign(name);
    if (!this.checked.has(uid)) this.check(name, uid);

    return { name, login: taskLoginOf(uid), uid, gid: uid, groups: [uid], home: '/' };
  };

  /** The machine may have got an account with this uid since it was assigned. A hanging lookup stops no work. */
  private check(name: string, uid: number): void {
    const owner = orElse(() => this.ownerOf(uid), null);
    if (owner !== null) {
      const hint = `remove it from ${this.path} and restart the agent; then chown its volumes to its new uid`;
      throw refuse(name, `its uid ${uid} belongs to the ${owner}`, hint);
    }
    this.checked.add(uid);
  }

  private assign(name: string): number {
    if (this.range === null) throw refuse(name, 'this agent has no users for principals or roles', 'set --task-users');
    const { first, last } = this.range;
    const count = last - first + 1;
    const start = createHash('sha256').update(name).digest().readUIntBE(0, 6) % count;
    for (let i = 0; i < count; i++) {
      const uid = first + ((start + i) % count);
      if (this.taken.has(uid)) continue;
      if (this.ownerOf(uid) !== null) {
        this.taken.add(uid);
        continue;
      }

      this.store(new Map([...this.uids, [name, uid]]));
      this.uids.set(name, uid);
      this.taken.add(uid);
      this.checked.add(uid);
      return uid;
    }
    const reason = `each of the ${count} users of --task-users belongs to another principal, role or account`;
    throw refuse(name, reason, 'extend the range of --task-users');
  }

  /** Written before the uid is used. */
  private store(uids: ReadonlyMap<string, number>): void {
    replaceFile(this.path, JSON.stringify(Object.fromEntries(uids)), { survives: 'power-failure', mode: 0o600 });
  }
}

/** Makes the users known to this process until the returned function is called. Throws MeteError. */
export function openTaskUsers(workDir: WorkDir, range: UidRange | undefined, log: LogFunction): () => void {
  const path = join(workDir.metaDirectory, 'task-users.json');
  if (range === undefined && !existsSync(path)) return () => undefined;

  const users = new TaskUsers(path, range ?? null);
  const accounts = new TaskAccounts(workDir.path, log);
  return addUsers((name) => {
    const user = users.find(name);
    return user === null ? null : accounts.publish(user);
  });
}
