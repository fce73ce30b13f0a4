/**
 * Where the logs of a task are stored. Among sent files, `grep WORD *` would read its own output, and `rm *` would
 * destroy it. So such a folder has its logs in a folder beside it. Twin of native/launcher/range.cc.
 */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';

export const LOGS_SUFFIX = '.mete-logs';

/** A file or folder of a task that has the name of a log shows with this ending, repeated until the name is free. */
export const OWN_SUFFIX = '.task';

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
