/** The account of a task user in a container, whose programs know only the accounts of their image. */
import { join } from 'node:path';
import { ImageFiles } from '../images/layers/image-files.js';
import { ACCOUNT_FILES, writeAccountFiles } from '../launch/account-files.js';
import type { User } from '../launch/users.js';
import { readImageFile } from './image-user.js';
import type { Mount } from './spec.js';

/** For a task user: writes copies of the image's account files with its entry to the bundle, and returns their mounts. */
export function accountMounts(user: User | null, layers: readonly string[], bundle: string, home: string): Mount[] {
  if (user?.login === undefined) return [];

  const files = new ImageFiles(layers);
  const originals = { passwd: readImageFile(files, 'etc/passwd'), group: readImageFile(files, 'etc/group') };
  writeAccountFiles(bundle, originals, user, home);

  return ACCOUNT_FILES.map((name) => ({
    destination: `/etc/${name}`,
    source: join(bundle, name),
    options: ['bind', 'ro'],
  }));
}
