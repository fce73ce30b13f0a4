/** Copies of /etc/passwd and /etc/group with the account of a task user. They are mounted over their originals. */
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.js';
import type { User } from './users.js';

/** Files of /etc. */
export const ACCOUNT_FILES = ['passwd', 'group'] as const;
export type AccountTexts = Readonly<Record<(typeof ACCOUNT_FILES)[number], string>>;

/** The user gets the last line of each file, so an original entry with the same id comes first. */
export function writeAccountFiles(directory: string, originals: AccountTexts, user: User, home: string): void {
  const { name, login = name, uid, gid } = user;
  const entries = { passwd: `${login}:x:${uid}:${gid}::${home}:/bin/sh`, group: `${login}:x:${gid}:` };

  for (const file of ACCOUNT_FILES) {
    const text = originals[file];
    const separator = text === '' || text.endsWith('\n') ? '' : '\n';
    replaceFile(join(directory, file), `${text}${separator}${entries[file]}\n`, {
      survives: 'process-crash',
      mode: 0o644,
    });
  }
}
