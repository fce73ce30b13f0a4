/**
 * Records additional sessions of a container in its directory. The process that starts them (the executor, for command
 * tasks) writes the file, so that the agent can find and kill them when the executor is gone. The file is replaced
 * atomically. A line has the pid and start time of a session leader, which identify it uniquely.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { replaceFile } from '../../base/replace-file.js';
import { readUntrusted } from '../../platform/system/files.js';
import { listProcesses, readProcess } from './proc.js';

const FILE = '.sessions';

/** The recorded sessions of a container. */
export interface SessionRecords {
  add(leader: number): void;
  remove(leader: number): void;
}

/** Creates an empty record in `directory`. Write errors are reported to `onError` and otherwise ignored. */
export function openSessionRecords(directory: string, onError: (error: Error) => void): SessionRecords {
  const lines = new Map<number, string>();
  const path = join(directory, FILE);
  const write = (): void => {
    try {
      replaceFile(path, [...lines.values()].join(''), { survives: 'process-crash', mode: 0o640 });
    } catch (error) {
      onError(error as Error);
    }
  };
  return {
    add: (leader) => {
      lines.set(leader, `${leader} ${readProcess(leader)?.startTicks ?? 0}\n`);
      write();
    },
    remove: (leader) => {
      if (lines.delete(leader)) write();
    },
  };
}

/** Whether a process has exited or belongs to this user. Root may kill all processes. */
function maybeOwn(pid: number, uid: number): boolean {
  if (uid === 0) return true;
  return orElse(() => statSync(`/proc/${pid}`).uid === uid, true);
}

/** Sessions with processes of other users. A session survives its leader; its remaining processes show the owner. */
function sessionsOfOthers(uid: number): Set<number> {
  return new Set(
    listProcesses()
      .filter(({ pid }) => !maybeOwn(pid, uid))
      .map(({ session }) => session),
  );
}

/** Larger than any valid file: a line has at most 30 bytes. */
const MAX_BYTES = 1 << 20;

/** Format of a line. Linux has at most 2^22 pids. */
const LINE = /^(\d{1,7}) (\d{1,15})$/;
const MAX_PROCESSES = 2 ** 22;

/**
 * Reads the leaders of the sessions recorded in `directory`. It skips reused pids, and sessions of users other than the
 * owner of the directory, who could have written any pid.
 */
export function readSessions(directory: string): Set<number> {
  const sessions = new Set<number>();
  let text: string;
  let uid: number;
  try {
    uid = statSync(directory).uid;
    // Processes in the container can replace the file. In /tmp, for example, other users can, too.
    text = readUntrusted(join(directory, FILE), MAX_BYTES, uid).toString('latin1');
  } catch {
    return sessions;
  }
  let others: Set<number> | null = null;
  for (const line of text.split('\n')) {
    const [, leader, startTicks] = (LINE.exec(line) ?? []).map(Number);
    if (leader === undefined || leader < 2 || leader > MAX_PROCESSES) continue;
    const now = readProcess(leader);
    if (now !== null && now.startTicks !== startTicks) continue;
    const isOwn = now === null ? !(others ??= sessionsOfOthers(uid)).has(leader) : maybeOwn(leader, uid);
    if (isOwn) sessions.add(leader);
  }
  return sessions;
}
