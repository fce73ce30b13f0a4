/** The account of a task user in a container, whose programs know only the accounts of their image. */
import type { User } from './launch/users.js';

/** Files of /etc. */
export const ACCOUNT_FILES = ['passwd', 'group'] as const;
export type AccountFile = (typeof ACCOUNT_FILES)[number];

/** The text of an image's file with a last line for the user. An entry of the image with the same id comes first. */
export function withAccount(
  file: AccountFile,
  text: string,
  { name, login = name, uid, gid }: User,
  home: string,
): string {
  const entry = file === 'passwd' ? `${login}:x:${uid}:${gid}::${home}:/bin/sh` : `${login}:x:${gid}:`;
  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  return `${text}${separator}${entry}\n`;
}
