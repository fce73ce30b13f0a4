/** Reads why the shell before a command has given up (src/protocol/messages/setup-failure.ts). */
import { closeSync, constants, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { waitStatus } from '../../containers/launch/wait-status.js';
import { SETUP_EXIT_CODE, SETUP_FILE } from '../../protocol/messages/setup-failure.js';
import type { TaskReport } from './updates.js';

const MAX_BYTES = 8192;

/** Null if the command has ended in another way. `below`: the directory of an index in the sandbox of its range. */
export function setupFailureOf(status: number, sandbox: string, below = ''): TaskReport | null {
  if (status !== waitStatus(SETUP_EXIT_CODE, null)) return null;
  let file: number | undefined;
  try {
    // The user of the task controls this path, and must not get to see the files of others.
    file = openSync(join(sandbox, below, SETUP_FILE), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const found = fstatSync(file);
    if (!found.isFile() || found.uid !== statSync(sandbox).uid) return null;
    const bytes = Buffer.alloc(MAX_BYTES);
    const message = bytes
      .toString('utf8', 0, readSync(file, bytes))
      .trim()
      .replace(/\p{Cc}/gu, ' ');
    return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message };
  } catch {
    return null;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
