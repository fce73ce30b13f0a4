/** The account of a task user in a container, whose programs know only the accounts of their image. */
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.js';
import { ImageFiles } from '../images/layers/image-files.js';
import type { User } from '../launch/users.js';
import { readImageFile } from './image-user.js';
import type { Mount } from './spec.js';

/** Files of /etc. */
const ACCOUNT_FILES = ['passwd', 'group'] as const;
type AccountFile = (typeof ACCOUNT_FILES)[number];

/** The text of an image's file with a last line for the user. An entry of the image with the same id comes first. */
function withAccount(file: AccountFile, text: string, { name, login = name, uid, gid }: User, home: string): string {
  const entry = file === 'passwd' ? `${login}:x:${uid}:${gid}::${home}:/bin/sh` : `${login}:x:${gid}:`;
  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  return `${text}${separator}${entry}\n`;
}

/** For a task user: writes copies of the image's account files with its entry to the bundle, and returns their mounts. */
export function accountMounts(user: User | null, layers: readonly string[], bundle: string, home: string): Mount[] {
  if (user?.login === undefined) return [];

  const files = new ImageFiles(layers);
  return ACCOUNT_FILES.map((name) => {
    const source = join(bundle, name);
    const text = withAccount(name, readImageFile(files, `etc/${name}`), user, home);
    replaceFile(source, text, { survives: 'process-crash', mode: 0o644 });
    return { destination: `/etc/${name}`, source, options: ['bind', 'ro'] };
  });
}
