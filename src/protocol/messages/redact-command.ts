/**
 * Hides parts of commands and executors before they are displayed: the passwords and contents in URIs, and the
 * environment of the master's jobs, which only those who may change a job can see.
 */
import { displayUri } from '../../base/url-passwords.js';
import type { CommandInfo } from './common.js';
import type { ExecutorInfo } from './task.js';

export function redactCommand(command: CommandInfo, runsJobs = false): CommandInfo {
  if (runsJobs) {
    const { environment: _environment, ...shown } = command;
    return redactCommand(shown);
  }
  const { uris } = command;
  if (uris === undefined || !uris.some(({ value }) => value.includes('@') || value.startsWith('data:'))) return command;
  return { ...command, uris: uris.map((uri) => ({ ...uri, value: displayUri(uri.value) })) };
}

export function redactExecutor(info: ExecutorInfo, runsJobs = false): ExecutorInfo {
  const { command } = info;
  if (command === undefined) return info;
  const shown = redactCommand(command, runsJobs);
  return shown === command ? info : { ...info, command: shown };
}
