/** Hides the passwords and contents in the URIs of commands and executors, before they are displayed. */
import { displayUri } from '../../base/url-passwords.js';
import type { CommandInfo } from './common.js';
import type { ExecutorInfo } from './task.js';

export function redactCommand(command: CommandInfo): CommandInfo {
  const { uris } = command;
  if (uris === undefined || !uris.some(({ value }) => value.includes('@') || value.startsWith('data:'))) return command;
  return { ...command, uris: uris.map((uri) => ({ ...uri, value: displayUri(uri.value) })) };
}

export function redactExecutor(info: ExecutorInfo): ExecutorInfo {
  const { command } = info;
  if (command === undefined) return info;
  const shown = redactCommand(command);
  return shown === command ? info : { ...info, command: shown };
}
