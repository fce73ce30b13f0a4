/**
 * Where the logs of a task are stored. Among sent files, `grep -r` would read its own output, and `rm *` would destroy
 * it. So such a folder has only links, which lead to a folder beside it. Twin of native/launcher/range.cc.
 */
import { existsSync, symlinkSync } from 'node:fs';
import { basename, join, posix } from 'node:path';

export const LOGS_SUFFIX = '.mete-logs';

/** The logs, their rotated parts, and the notes of the rotation. */
export const LOG_FILE = /^(?:std(?:out|err)(?:\.\d+)?|\.std(?:out|err)-rotated)$/;

/** The folder beside a sandbox, or beside the folder of an index. It exists only if that has sent files. */
export function logsOf(folder: string): string {
  return folder + LOGS_SUFFIX;
}

/** The files to which the task in a sandbox writes. `place`: a link to it, for users who cannot enter its parents. */
export function outputIn(sandbox: string, place = sandbox): { readonly stdout: string; readonly stderr: string } {
  const logs = place === sandbox ? logsOf(sandbox) : `${place}/../${basename(logsOf(sandbox))}`;
  const folder = existsSync(logs) ? logs : place;
  return { stdout: `${folder}/stdout`, stderr: `${folder}/stderr` };
}

/** A fetched file with the name of a log stays. Throws the errors of the file system. */
export function linkLogs(sandbox: string): void {
  for (const name of ['stdout', 'stderr']) {
    try {
      symlinkSync(`../${basename(logsOf(sandbox))}/${name}`, join(sandbox, name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

/** The folders that a container needs to see its sandbox at `target`, with links that work. */
export function sandboxMounts(sandbox: string, target: string): (readonly [source: string, target: string])[] {
  const logs = logsOf(sandbox);
  const own = [sandbox, target] as const;
  return existsSync(logs) ? [own, [logs, posix.join(target, '..', basename(logs))]] : [own];
}
