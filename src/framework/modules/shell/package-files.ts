/** The files of the packages that travel with a bundle. */
import { errorMessage, invalid } from '../../../base/errors.js';
import { holdsCredentials } from '../../task/shell/credentials.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { PACKAGES_FOLDER } from '../worker/sent-code.js';
import { packageOf } from './package-folders.js';

/** The paths of the files that have stayed at home, by their names among the packages. */
const secrets = new Map<string, string>();

/** Whether `filesOfPackage` has left out credentials at a place. */
export function hasSecrets(place: string): boolean {
  return [...secrets.keys()].some((name) => name.startsWith(`${place}/`));
}

/** `place`: its path, which begins with `node_modules/`. Throws MeteError INVALID_ARGUMENT. */
export function* filesOfPackage(folder: string, place: string): Generator<TreeEntry> {
  const isLinked = packageOf(`${folder}/`) === null;
  const walk = new TreeWalk({
    base: process.cwd(),
    keepsLinks: false,
    ignored: isLinked ? 'left-out' : 'sent',
    // The packages in it have their own places.
    omits: (name) => name === `${place}/node_modules` || name.endsWith('/.git'),
  });

  try {
    for (const entry of walk.entriesOf(folder, place)) {
      if (entry.kind !== 'file') continue;

      if (isLinked && holdsCredentials(folder, entry.path)) secrets.set(entry.name, entry.path);
      else yield entry;
    }
  } catch (cause) {
    throw invalid('package', folder, errorMessage(cause), 'check its permissions, or install it again', cause);
  }
}

/** The files at their places in the sandbox of an executor. Nothing is built from them, so they need no times. */
export function forExecutors(files: readonly TreeEntry[]): TreeEntry[] {
  return files.map(({ kind, name, path, mode, bytes, content }) => ({
    kind,
    name: `${PACKAGES_FOLDER}/${name}`,
    path,
    mode,
    bytes,
    ...(content && { content }),
  }));
}

/** Those of the files that have stayed at home which the user sends, at their places in the packages. */
export function secretsAmong(sent: readonly TreeEntry[]): Pick<TreeEntry, 'name' | 'path'>[] {
  return [...secrets].flatMap(([name, path]) => (sent.some((one) => one.path === path) ? [{ name, path }] : []));
}
