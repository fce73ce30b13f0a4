/**
 * Hides parts of commands before they are displayed: their variables, and the passwords and contents in their URIs.
 * Programs commonly get their credentials in both.
 */
import { displayUri } from '../../base/url-passwords.js';
import type { CommandInfo } from './common.js';

export function redactCommand(command: CommandInfo): CommandInfo {
  const { environment, ...shown } = command;
  const { uris } = command;
  const hasSecrets = uris?.some(({ value }) => value.includes('@') || value.startsWith('data:')) === true;
  if (hasSecrets) return { ...shown, uris: uris.map((uri) => ({ ...uri, value: displayUri(uri.value) })) };
  return environment === undefined ? command : shown;
}

/** An executor or a health check, with its command redacted. */
export function withRedactedCommand<T extends { readonly command?: CommandInfo }>(info: T): T {
  const { command } = info;
  if (command === undefined) return info;
  const shown = redactCommand(command);
  return shown === command ? info : { ...info, command: shown };
}
